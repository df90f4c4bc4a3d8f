#!/usr/bin/python3
"""The README, typed word for word: its commands in one shell, in an empty home directory, then its
clients. Only the ports are others, as somebody may have the README's."""

import os
import re
import sys

import harness

sys.path.insert(0, harness.repository_path("tests", "clients", "node"))
import node_package  # noqa: E402

INTERPRETERS = {"sh": None, "python": "/usr/bin/python3 -B", "js": "node --input-type=module"}


def examples() -> list:
  """Returns (language, text) of each example from "Use it" on, with free ports."""
  with open("README.md", encoding="utf-8") as file:
    text = file.read()
  ports = dict(zip(("7401", "7402"), harness.free_ports(2)))
  text = re.sub(r"127\.0\.0\.1:(740\d)", lambda match: f"127.0.0.1:{ports[match[1]]}", text)
  return re.findall(r"```(\w+)\n(.*?)```", text[text.index("## Use it"):], re.DOTALL)


def script(blocks: list) -> str:
  """Returns the examples as one program for the shell."""
  lines = ["set -euo pipefail", "trap 'kill $(jobs -p); wait' EXIT"]
  for language, text in blocks:
    interpreter = INTERPRETERS[language]
    lines.append(text if interpreter is None else f"{interpreter} - <<'END'\n{text}END")
  return "\n".join(lines)


class ReadmeTest(harness.TestCase):

  def test_can_be_typed_as_it_stands(self):
    blocks = examples()
    self.assertEqual([language for language, _ in blocks], ["sh", "sh", "python", "js"])
    home = self.path("home")
    os.makedirs(home)
    programs = [os.path.dirname(program) for program in (harness.SLIPSTREAMD, harness.SLIPCTL)]
    path = ":".join([*programs, node_package.install(home)["PATH"]])
    done = harness.run(["/bin/bash", "-c", f"cd '{home}'\n{script(blocks)}"], HOME=home, PATH=path,
                       PYTHONPATH=os.path.abspath("clients/python"))
    self.assertEqual(done.code, 0, done)
    # What the shell's get and scan, Python and Node.js print.
    for line in ("hello", "user:17:name\tAda", "b'Ada'", "b'user:18:name' b'Grace'", "run 1",
                 "run 2", "config/color is blue"):
      self.assertIn(line, done.text.splitlines(), done)
    self.assertIn("proven", done.text, done)


if __name__ == "__main__":
  harness.main()

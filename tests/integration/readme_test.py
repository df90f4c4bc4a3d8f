#!/usr/bin/python3
"""The README, typed word for word: its commands in one shell, in an empty home directory, then its
clients. Only the ports are others, as somebody may have the README's."""

import os
import re

from tests import harness
from tests.harness import node_package

INTERPRETERS = {"sh": None, "python": "/usr/bin/python3 -B", "js": "node --input-type=module"}


def examples() -> list:
  """Returns (language, text) of each example from the first node on, with free ports."""
  with open("README.md", encoding="utf-8") as file:
    text = file.read()
  ports = dict(zip(("7400", "7401", "7402"), harness.free_ports(3)))
  text = re.sub(r"127\.0\.0\.1:(740\d)", lambda match: f"127.0.0.1:{ports[match[1]]}", text)
  return re.findall(r"```(\w+)\n(.*?)```", text[text.index("```console"):], re.DOTALL)


def first_node(transcript: str) -> tuple:
  """Returns the commands of a transcript as a script, and a pattern for each line of output."""
  lines = transcript.splitlines()
  start, *calls = [line[2:] for line in lines if line.startswith("$ ")]
  endpoint = re.search(r"127\.0\.0\.1:\d+", transcript)[0]
  commands = [f"export SLIPCTL_ENDPOINT={endpoint}", f"SLIPSTREAM_LISTEN={endpoint} {start}",
              "slipctl wait --converged", *calls]  # A reader waits for the ready line.
  shown = [re.sub(r"[0-9a-f]{16}", r"[0-9a-f]{16}", line.replace("...", ".*"))
           for line in lines if not line.startswith("$ ")]
  return "\n".join(commands), shown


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
    self.assertEqual([language for language, _ in blocks], ["console", "sh", "python", "js"])
    commands, shown = first_node(blocks[0][1])
    blocks[0] = ("sh", commands)
    home = self.path("home")
    os.makedirs(home)
    programs = [os.path.dirname(program) for program in (harness.SLIPSTREAMD, harness.SLIPCTL)]
    path = ":".join([*programs, node_package.install(home)["PATH"]])
    done = harness.run(["/bin/bash", "-c", f"cd '{home}'\n{script(blocks)}"], HOME=home, PATH=path,
                       PYTHONPATH=os.path.abspath("clients/python"))
    self.assertEqual(done.code, 0, done)
    for pattern in shown:
      self.assertRegex(done.text, f"(?m)^{pattern}$")
    # What the shell's scan, Python and Node.js print.
    for line in ("user:17:name\tAda", "b'Ada'", "b'user:18:name' b'Grace'", "run 1",
                 "run 2", "config/color is blue"):
      self.assertIn(line, done.text.splitlines(), done)
    self.assertIn("proven", done.text, done)


if __name__ == "__main__":
  harness.main()

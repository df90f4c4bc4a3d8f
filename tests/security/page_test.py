#!/usr/bin/python3
"""docs/security.md, typed word for word. Its hosts are ports of this one."""

import os
import pathlib
import re
import shutil
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))),
                                "integration"))
import harness  # noqa: E402

INTERPRETERS = {"sh": None, "python": "/usr/bin/python3", "js": "node"}


def script() -> str:
  """Returns the examples of the page as one program for the shell."""
  with open("docs/security.md", encoding="utf-8") as file:
    text = file.read()
  # The procedures are written for the hosts of docs/operating.md, and tested with those.
  procedures, rest = text.index("## Renew a certificate"), text.index("## The status page in a")
  text = text[:procedures] + text[rest:]
  endpoints = set(re.findall(r"10\.0\.0\.\d:\d+", text))
  for endpoint, port in zip(endpoints, harness.free_ports(len(endpoints))):
    text = text.replace(endpoint, f"127.0.0.1:{port}")
  lines = ["set -euo pipefail", "trap 'kill $(jobs -p); wait' EXIT"]
  for language, example in re.findall(r"```(\w+)\n(.*?)```", text, re.DOTALL):
    interpreter = INTERPRETERS[language]
    lines.append(example if interpreter is None else f"{interpreter} - <<'END'\n{example}END")
  return "\n".join(lines)


class PageTest(harness.TestCase):

  def test_can_be_typed_as_it_stands(self):
    home = self.path("home")
    stubs = self.path("stubs")
    os.makedirs(home)
    os.makedirs(stubs)
    os.symlink(os.path.abspath("proto"), os.path.join(home, "proto"))
    harness.generate_stubs(stubs)
    programs = [os.path.dirname(program) for program in (harness.SLIPSTREAMD, harness.SLIPCTL)]
    packages = harness.repository_path("clients", "node", "node_modules")
    node = os.path.dirname(shutil.which("node") or "")
    done = harness.run(["/bin/bash", "-c", f"cd '{home}'\n{script()}"], HOME=home,
                       PATH=":".join([*programs, node, "/usr/bin", "/bin"]), NODE_PATH=packages,
                       PYTHONPATH=stubs)
    self.assertEqual(done.code, 0, done)
    # What Python, Node.js and curl print.
    self.assertEqual(done.text.splitlines()[-3:], ["b'hello'", "hello", "hello"], done)

  def test_each_threat_names_a_test_that_is_there(self):
    table = pathlib.Path("docs/security.md").read_text("utf-8").split("## Who might do what")[1]
    tests = "".join(path.read_text("utf-8") for path in pathlib.Path("tests/security").glob("*.py"))
    rows = re.findall(r"^\|.* \| (.*) \|$", table, re.MULTILINE)[2:]
    self.assertGreater(len(rows), 10)
    for name in rows:
      self.assertTrue(f"def test_{name.replace(' ', '_')}(" in tests, name)


if __name__ == "__main__":
  harness.main()

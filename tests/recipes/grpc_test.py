#!/usr/bin/python3
"""docs/grpc.md, typed word for word. Only the port is another."""

import os
import sys

import page

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import harness  # noqa: E402

sys.path.insert(0, harness.repository_path("tests", "clients", "node"))
import node_package  # noqa: E402

COMMANDS = {"sh": None, "go": "cat >main.go", "python": "/usr/bin/python3 -", "js": "node -"}
GO_SECONDS_MAX = 600  # It compiles gRPC.


class TestCase(harness.TestCase):

  def assert_prints_its_heading(self, heading: str, **options):
    node = self.daemon().start()
    os.symlink(os.path.abspath("proto"), self.path("proto"))
    lines = ["set -euo pipefail", f"cd '{self.directory}'"]
    for language, text in page.examples("docs/grpc.md", heading):
      command = COMMANDS[language]
      lines.append(text if command is None else f"{command} <<'END'\n{text}END")
    script = "\n".join(lines).replace("127.0.0.1:7401", node.endpoint)
    done = harness.run(["/bin/bash", "-c", script], HOME=self.directory, **options)
    self.assertEqual((done.code, done.text), (0, f"{heading}\n"), done)


class GoTest(TestCase):

  def test_go(self):
    self.assert_prints_its_heading("Go", seconds=GO_SECONDS_MAX, CGO_ENABLED="0")


class ScriptsTest(TestCase):

  def test_python(self):
    self.assert_prints_its_heading("Python")

  def test_node(self):
    self.assert_prints_its_heading("Node.js", **node_package.install(self.directory))


if __name__ == "__main__":
  harness.main()

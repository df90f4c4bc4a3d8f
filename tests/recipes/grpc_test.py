#!/usr/bin/python3
"""The programs of docs/grpc.md and docs/go.md, typed word for word. Only the port is another."""

import os

from tests import harness
from tests.harness import node_package
from tests.recipes import page

COMMANDS = {"sh": None, "go": "cat >main.go", "python": "/usr/bin/python3 -", "js": "node -"}
GO_SECONDS_MAX = 800  # It compiles gRPC.


class ExamplesTestCase(harness.TestCase):

  def output_of(self, examples: list, **options) -> str:
    node = self.daemon().start()
    lines = ["set -euo pipefail", f"cd '{self.directory}'"]
    for language, text in examples:
      command = COMMANDS[language]
      lines.append(text if command is None else f"{command} <<'END'\n{text}END")
    script = "\n".join(lines).replace("127.0.0.1:7401", node.endpoint)
    done = harness.run(["/bin/bash", "-c", script], HOME=self.directory, **options)
    self.assertEqual(done.code, 0, done)
    return done.text


class GoTest(ExamplesTestCase):

  def test_a_module_outside_the_checkout_uses_the_library(self):
    os.symlink(os.getcwd(), self.path("slipstream"))
    *typed, (_, shown) = page.examples("docs/go.md", "A whole program")
    self.assertEqual(self.output_of(typed, seconds=GO_SECONDS_MAX, GOPROXY="off"), shown)


class ScriptsTest(ExamplesTestCase):

  def assert_prints_its_heading(self, heading: str, **options):
    os.symlink(os.path.abspath("proto"), self.path("proto"))
    examples = page.examples("docs/grpc.md", heading)
    self.assertEqual(self.output_of(examples, **options), f"{heading}\n")

  def test_python(self):
    self.assert_prints_its_heading("Python")

  def test_node(self):
    self.assert_prints_its_heading("Node.js", **node_package.install(self.directory))


if __name__ == "__main__":
  harness.main()

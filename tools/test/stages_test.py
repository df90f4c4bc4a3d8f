#!/usr/bin/env python3
"""Runs stages of its own in a small repository."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

STAGES = Path(__file__).resolve().with_name("stages.sh")
SCRIPT = """set -euo pipefail
source "$0"
remember "$1"
for name in a b c; do
  stage $name check $name eval "echo $name >>../ran; ${!name-true}" || true
done
sum_up
"""


class StagesTest(unittest.TestCase):

  def setUp(self):
    self.top = Path(self.enterContext(
        tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
    self.tree = self.top / "tree"
    subprocess.run(["git", "init", "--quiet", self.tree], check=True)
    (self.tree / "source").write_text("1")

  def run_stages(self, tier="all", **commands):
    """Returns the stages that have run, the exit code and the last line."""
    (self.top / "ran").write_text("")
    done = subprocess.run(["bash", "-c", SCRIPT, STAGES, tier], cwd=self.tree, text=True,
                          env={**os.environ, "XDG_CACHE_HOME": str(self.top / "cache"),
                               "TMPDIR": str(self.top), **commands},
                          capture_output=True, check=False)
    return (self.top / "ran").read_text().split(), done.returncode, done.stdout.splitlines()[-1]

  def test_a_run_goes_on_with_the_stage_in_which_it_was_killed(self):
    self.assertEqual(self.run_stages(b="kill -KILL $$")[0], ["a", "b"])
    self.assertEqual(self.run_stages(), (["b", "c"], 0, "3 passed, 0 failed"))

  def test_a_failure_before_the_cut_stands(self):
    self.run_stages(a="false", b="kill -INT $$")
    self.assertEqual(self.run_stages(), (["b", "c"], 1, "2 passed, 1 failed"))

  def test_other_files_or_another_tier_begin_anew(self):
    self.run_stages()
    os.utime(self.tree / "source", (0, 0))
    self.assertEqual(self.run_stages()[0], [])
    self.assertEqual(self.run_stages("release")[0], ["a", "b", "c"])
    (self.tree / "source").write_text("2")
    self.assertEqual(self.run_stages()[0], ["a", "b", "c"])

  def test_nothing_is_taken_from_a_run_during_which_a_file_changed(self):
    self.run_stages(b="printf 2 >source", c="printf 1 >source")
    self.assertEqual(self.run_stages()[0], ["a", "b", "c"])


if __name__ == "__main__":
  unittest.main()

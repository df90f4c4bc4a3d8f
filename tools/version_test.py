#!/usr/bin/env python3
"""The version stands in base/program_version.h. Whatever must spell it out agrees with that."""

import re
import subprocess
import unittest
from pathlib import Path

# Bazel runs a link to this file; the tree to check is the one that the link leads to.
ROOT = Path(__file__).resolve().parents[1]
NUMBER = r"\d+\.\d+\.\d+"
VERSION, = re.findall(rf'kProgramVersion = "({NUMBER})"',
                      (ROOT / "base/program_version.h").read_text(encoding="utf-8"))


class VersionTest(unittest.TestCase):

  def test_images_and_packages_are_named_with_it(self):
    # The tree may belong to another user, as in a container; git is only asked to read it.
    mentions = subprocess.run(
        ["git", "-c", "safe.directory=*", "grep", "--untracked", "--line-number", "--only-matching",
         "--perl-regexp", rf"((slipstream(-dev)?|slipctl)[-_:]|newTag: ){NUMBER}", "--",
         "README.md", "deploy", "docs"],
        cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    self.assertEqual([mention for mention in mentions if not mention.endswith(VERSION)], [])

  def test_the_changelog_begins_with_it_and_goes_back_from_there(self):
    headings = re.findall(r"(?m)^## (.*)", (ROOT / "CHANGELOG.md").read_text(encoding="utf-8"))
    self.assertEqual(headings[0], VERSION)
    versions = [tuple(map(int, heading.split("."))) for heading in headings]
    self.assertEqual(versions, sorted(set(versions), reverse=True))


if __name__ == "__main__":
  unittest.main()

#!/usr/bin/env python3
"""The users' pages have the field's words, and tell of the present version only."""

import re
import unittest
from pathlib import Path

# Bazel runs a link to this file; the tree to check is the one that the link leads to.
ROOT = Path(__file__).resolve().parents[2]
PAGES = {str(path.relative_to(ROOT)): path.read_text("utf-8")
         for pattern in ("README.md", "docs/*.md", "docs/guides/*.md")
         for path in ROOT.glob(pattern)}
VERSION, = re.findall(r'kProgramVersion = "(.*)"',
                      (ROOT / "base/program_version.h").read_text("utf-8"))

SEARCHED_WORDS = ("eventually consistent", "last write wins", "active-active", "mTLS", "ACL")
UPGRADES = "docs/upgrades.md"
# A number such as 0.4.0 that is no part of an address. Keys and folders have versions too, so
# words count only where they speak of the programs.
RELEASE = re.compile(r"(?<![\d.])0\.[1-9]\d*\.\d+(?!\.?\d)"
                     r"|(?:earlier|older|previous)\s+(?:releases?|versions\b)"
                     r"|(?:of|from|runs)\s+an\s+(?:earlier|older)\s+version")


def earlier_releases(text: str) -> list:
  return [mention for mention in RELEASE.findall(text) if mention != VERSION]


class PagesTest(unittest.TestCase):

  def test_they_are_found(self):
    self.assertGreater(len(PAGES), 30)

  def test_a_search_finds_the_words_of_the_field(self):
    for words in SEARCHED_WORDS:
      # Within one line, as grep needs them.
      self.assertTrue(words in PAGES["docs/concepts.md"], words)

  def test_only_the_page_on_upgrades_tells_of_earlier_releases(self):
    found = {page: mentions for page, text in PAGES.items() if (mentions := earlier_releases(text))}
    self.assertTrue(found.pop(UPGRADES))
    self.assertEqual(found, {})

  def test_each_form_of_mention_is_found(self):
    for text in ("since 0.4.0.", "Version 0.2.0 knows", "earlier versions", "of an older version"):
      self.assertTrue(earlier_releases(text), text)
    for text in ("0.0.0.0:7400", "127.0.0.1", "10.0.0.1", f"slipstream:{VERSION}", "0.14 s"):
      self.assertFalse(earlier_releases(text), text)

  def test_each_threat_names_a_test_that_is_there(self):
    table = (ROOT / "docs/internals/threats.md").read_text("utf-8")
    tests = "".join(path.read_text("utf-8") for path in ROOT.glob("tests/security/*.py"))
    rows = re.findall(r"^\|.* \| (.*) \|$", table, re.MULTILINE)[2:]
    self.assertGreater(len(rows), 10)
    for name in rows:
      self.assertTrue(f"def test_{name.replace(' ', '_')}(" in tests, name)


if __name__ == "__main__":
  unittest.main()

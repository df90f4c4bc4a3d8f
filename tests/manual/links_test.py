#!/usr/bin/env python3
"""Every link in a page, and every mention of a page in code, messages or alerts, has a target."""

import os
import re
import subprocess
import unittest
from pathlib import Path
from typing import Dict, Iterator, List, Set, Tuple

# Bazel runs a link to this file; the tree to check is the one that the link leads to.
ROOT = Path(__file__).resolve().parents[2]
# These tests make pages up.
EXEMPT = {"tests/manual/links_test.py", "tools/tidy_rules_test.py"}

EXAMPLE = re.compile(r"(?ms)^ *```.*?^ *```")
LINK = re.compile(r'(?:\]\(|<img src=")(?!\w+:)([^)"#\s]*)(?:#([^)\s]*))?[)"]')
MENTION = re.compile(r'(?:"(?P<before>[A-Z][^"\n]*)" in )?'
                     r"\b(?P<page>docs/(?:[a-z0-9_/-]+|README)\.md)"
                     r'(?:#(?P<anchor>[\w-]+)|, "(?P<after>[^"\n]+)")?')
COMMENT_BREAK = re.compile(r"\n *(?://|#) *")


def anchor_of(heading: str) -> str:
  return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def anchors(page: str) -> Set[str]:
  return set(map(anchor_of, re.findall(r"(?m)^#+ (.*)", EXAMPLE.sub("", page))))


def references(path: str, text: str) -> Iterator[Tuple[str, str]]:
  """Yields the path from the root, and the anchor or "", of all that a file refers to."""
  if path.endswith(".md"):
    for target, anchor in LINK.findall(EXAMPLE.sub("", text)):
      yield os.path.normpath(Path(path).parent / target) if target else path, anchor
  for found in MENTION.finditer(COMMENT_BREAK.sub(" ", text)):
    yield found["page"], found["anchor"] or anchor_of(found["before"] or found["after"] or "")


def broken(files: Dict[str, str]) -> List[str]:
  """Returns a line for each reference without a target. `files` maps paths to their text."""
  paths = files.keys() | {str(folder) for path in files for folder in Path(path).parents}
  return sorted({f"{path}: {target}#{anchor}".rstrip("#")
                 for path in files.keys() - EXEMPT
                 for target, anchor in references(path, files[path])
                 if target not in paths or anchor and anchor not in anchors(files.get(target, ""))})


def repository() -> Dict[str, str]:
  # The tree may belong to another user, as in a container; git is only asked to read it.
  listing = subprocess.run(
      ["git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others",
       "--exclude-standard"], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout
  return {path: (ROOT / path).read_text("utf-8", errors="replace")
          for path in listing.split("\0") if (ROOT / path).is_file()}


class LinksTest(unittest.TestCase):

  def test_every_reference_has_a_target(self):
    found = broken(repository())
    self.assertEqual(len(found), 0, "\n" + "\n".join(found))

  def test_the_index_names_every_page(self):
    files, index = repository(), "docs/README.md"
    pages = {path for path in files if re.fullmatch(r"docs/(?!decisions/).*\.md", path)}
    self.assertEqual(pages - {target for target, _ in references(index, files[index])}, {index})

  def test_each_form_of_reference_is_checked(self):
    page = {"docs/a.md": "## The `old` way\n```sh\n# The new way\n```\n", "docs/old.md": ""}
    for path, text in (("docs/b.md", "[a](old.md)"),
                       ("docs/b.md", '<img src="old.md">'),
                       ("docs/c/b.md", "[a](../a.md#the-old-way)"),
                       ("docs/b.md", "# Old\n[a](#old)"),
                       ("rules.yml", "runbook: docs/a.md#the-old-way"),
                       ("a.cc", 'Log("see docs/old.md");'),
                       ("a.h", '// See docs/a.md, "The\n// old way".'),
                       ("a.py", '# See "The old way" in\n# docs/a.md.')):
      with self.subTest(text):
        self.assertEqual(broken({**page, path: text}), [])
        self.assertEqual(len(broken({**page, path: text.replace("old", "new")})), 1)


if __name__ == "__main__":
  unittest.main()

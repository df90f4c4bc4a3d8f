#!/usr/bin/env python3

import unittest

import groups

# (tags, the group by default, with --all, with --release)
CASES = [
    ([], "other", "other", "other"),
    (["no_tsan", "integration"], "integration", "integration", "integration"),
    (["integration", "solo"], "solo", "solo", "solo"),
    (["integration", "heavy"], "heavy", "heavy", "heavy"),
    (["all_only", "manual", "deterministic"], "left_out", "deterministic", "deterministic"),
    (["release_only", "manual", "integration"], "left_out", "left_out", "integration"),
    # A test with daemons never takes its result from the cache.
    (["deterministic", "integration"], "integration", "integration", "integration"),
    (["sample"], "other", None, "other"),
    (["manual", "integration"], None, None, None),
]


def query(tags):
  strings = "".join(f'<string value="{tag}"/>' for tag in tags)
  return (f'<?xml version="1.1" encoding="UTF-8"?><query><rule name="//a:b">'
          f'<list name="args"><string value="solo"/></list><list name="tags">{strings}</list>'
          f'</rule></query>')


class GroupsTest(unittest.TestCase):

  def test_the_tags_decide_when_and_how_a_test_runs(self):
    for tags, *expected in CASES:
      for tier, group in zip(("default", "all", "release"), expected):
        with self.subTest(tags=tags, tier=tier):
          self.assertEqual(list(groups.sort_tests(query(tags), tier)),
                           [(group, "//a:b")] if group else [])

  def test_a_deep_test_that_a_wildcard_would_run_is_refused(self):
    with self.assertRaisesRegex(SystemExit, "//a:b is beyond the default tier"):
      list(groups.sort_tests(query(["all_only"]), "all"))


if __name__ == "__main__":
  unittest.main()

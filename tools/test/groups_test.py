#!/usr/bin/env python3

import unittest

import groups

# (tags, the group by default, with --all, with --release)
CASES = [
    ([], "other", "other", "other"),
    (["no_tsan", "integration"], "integration", "integration", "integration"),
    (["integration", "solo"], "solo", "solo", "solo"),
    (["all_only", "deterministic"], "left_out", "deterministic", "deterministic"),
    (["release_only", "integration"], "left_out", "left_out", "integration"),
    # A test with daemons never takes its result from the cache.
    (["deterministic", "integration"], "integration", "integration", "integration"),
    (["manual", "integration"], None, None, None),
]


def query(tags):
  strings = "".join(f'<string value="{tag}"/>' for tag in tags)
  return (f'<?xml version="1.1" encoding="UTF-8"?><query><rule name="//a:b">'
          f'<list name="args"><string value="solo"/></list><list name="tags">{strings}</list>'
          f'</rule></query>')


class GroupsTest(unittest.TestCase):

  def test_each_tier_adds_to_the_one_before(self):
    for tags, *expected in CASES:
      for tier, group in zip(("default", "all", "release"), expected):
        with self.subTest(tags=tags, tier=tier):
          self.assertEqual(list(groups.sort_tests(query(tags), tier)),
                           [(group, "//a:b")] if group else [])


if __name__ == "__main__":
  unittest.main()

#!/usr/bin/env python3
"""groups.py TIER: sorts the tests that `bazel query --output=xml` prints into those of a run.

TIER is default, all or release. It prints a line for each test: its group, and its label.
"""

import sys
import xml.etree.ElementTree as ElementTree
from typing import Iterator

# The tags of the tests that each tier leaves out.
LEFT_OUT: dict[str, set[str]] = {
    "default": {"all_only", "release_only"}, "all": {"release_only"}, "release": set()}
# The first of these tags that a test has names its group.
GROUPS = ("solo", "heavy", "integration", "deterministic")


def group_of(tags: set[str], tier: str) -> str:
  if tags & LEFT_OUT[tier]:
    return "left_out"
  return next((group for group in GROUPS if group in tags), "other")


def sort_tests(xml: str, tier: str) -> Iterator[tuple[str, str]]:
  """Yields group and label of each test, but for those that a script runs.

  With --all, a sample gives way to its whole test. Exits if `//...` would run a test that is beyond
  the default tier.
  """
  for rule in ElementTree.fromstring(xml).iter("rule"):
    label = rule.attrib["name"]
    tags = {tag.attrib["value"] for tag in rule.findall("list[@name='tags']/string")}
    is_deep = bool(tags & LEFT_OUT["default"])
    if is_deep and "manual" not in tags:
      sys.exit(f"{label} is beyond the default tier: make it with a rule of bazel/slipstream.bzl")
    if (is_deep or "manual" not in tags) and not (tier == "all" and "sample" in tags):
      yield group_of(tags, tier), label


if __name__ == "__main__":
  for group, label in sort_tests(sys.stdin.read(), sys.argv[1]):
    print(group, label)

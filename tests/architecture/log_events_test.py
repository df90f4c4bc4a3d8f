#!/usr/bin/env python3
"""Every event that the daemon logs has a row in docs/log.md, and every row an event."""

import os
import pathlib
import re
import sys

EVENT = r'"([a-z]+(?:_[a-z]+)*)"'


def main() -> int:
  # Bazel runs a link to this file; the tree to check is the one that the link leads to.
  root = pathlib.Path(os.path.realpath(__file__)).parents[2]
  code = "".join(path.read_text(encoding="utf-8")
                 for path in sorted((root / "node/daemon").glob("*.cc"))
                 if "_test" not in path.name)
  # The event follows the level. Where the level depends on something, so does the event.
  logged = set(re.findall(r"LogLevel::k\w+,\s*(?:\.name = )?" + EVENT, code))
  for either in re.findall(rf"LogLevel::k\w+,\s*\w+ \? {EVENT} : {EVENT}", code):
    logged.update(either)
  # The table of conditions names the events of their beginning and their end.
  table = (root / "gossip/condition.cc").read_text(encoding="utf-8")
  for both in re.findall(rf"[eE]vents = {{{EVENT}(?:,\s*{EVENT})?", table):
    logged.update(event for event in both if event)
  page = (root / "docs/log.md").read_text(encoding="utf-8")
  documented = set(
      re.findall(r"^\| `(\w+)` \| (?:info|warning|error)[a-z, ]* \|", page, re.MULTILINE))
  assert {"draining", "member_up", "connections_taken"} <= logged, logged
  for event in sorted(logged ^ documented):
    print(f"{event}: " + ("has no row in docs/log.md" if event in logged else "is never logged"))
  return 1 if logged != documented else 0


if __name__ == "__main__":
  sys.exit(main())

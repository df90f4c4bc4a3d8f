#!/usr/bin/env python3
"""Readers get their data through node/read/read_view.h, and ask no question that it answers."""

import os
import re
import subprocess
import sys

READERS = re.compile(
    r"^node/(service|rpc|gateway|redis|mirror)/.*(?<!_test)(?<!_benchmark)\.(cc|h)$")
# For each way past the gate: its pattern, and the files that may take it.
BYPASSES = {
    # A start looks for lost records before any call; standing asks whether the engine has failed.
    r"\bengine\(\)": {"node/mirror/lost_records.cc", "node/redis/standing.cc"},
    r"\bclock_trust\(\)|\bquarantine\(\)": set(),
    # The first makes the view; a read at a level has asked it for gaps before it began.
    r"\bReadParts\(|\bstore(_|\(\))?(\.|->)Read\(": {
        "node/service/service.cc", "node/service/quorum_read.cc"},
    r"\breplica_?(\.|->)reads_through\(|\bgaps_?->Check\(": {"node/service/service.cc"},
    # The census only estimates numbers for INFO.
    r"\breplica_?(\.|->)(Get|List|Count|Scan)\(|\bScanStore\(": {
        "node/service/range_cursors.cc", "node/mirror/lost_records.cc",
        "node/redis/commands/census.cc"},
}


def main() -> int:
  # Bazel runs a link to this file; the tree to check is the one that the link leads to.
  os.chdir(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", ".."))
  files = subprocess.run(["git", "-c", "safe.directory=*", "ls-files"], check=True,
                         stdout=subprocess.PIPE, text=True).stdout.splitlines()
  readers = [path for path in files if READERS.search(path) and os.path.exists(path)]
  assert "node/service/key_calls.cc" in readers, "no readers found: this test looks at nothing"
  findings = []
  for path in readers:
    with open(path, encoding="utf-8") as file:
      for number, line in enumerate(file, 1):
        findings += [f"{path}:{number}: {line.strip()}\n  Read through Service::Read instead."
                     for pattern, allowed in BYPASSES.items()
                     if path not in allowed and re.search(pattern, line.split("//")[0])]
  print("\n".join(findings))
  return 1 if findings else 0


if __name__ == "__main__":
  sys.exit(main())

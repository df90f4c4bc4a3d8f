#!/usr/bin/env python3
"""No two folders include each other, be it through others, and none is too full to look around in.

Tests, benchmarks and what only they share may look wherever they need to.
"""

import collections
import graphlib
import os
import re
import subprocess
import sys

FILES_MAX = 55
TESTS = re.compile(r"^(tests|examples)/|/testing/|_(test|benchmark)\.cc$")
# One-line headers for programs outside the repository: nothing here includes them by these paths.
PUBLIC = "storage/public/"


def main() -> int:
  # Bazel runs a link to this file; the tree to check is the one that the link leads to.
  os.chdir(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", ".."))
  files = subprocess.run(["git", "-c", "safe.directory=*", "ls-files"], check=True,
                         stdout=subprocess.PIPE, text=True).stdout.splitlines()
  crowded = [f"{folder}: {count} files, at most {FILES_MAX}"
             for folder, count in collections.Counter(map(os.path.dirname, files)).items()
             if count > FILES_MAX and "testdata" not in folder]

  sources = {path for path in files if path.endswith((".h", ".cc")) and os.path.exists(path)}
  arrows = collections.defaultdict(set)
  for path in sources:
    if TESTS.search(path) or path.startswith(PUBLIC):
      continue
    with open(path, encoding="utf-8") as file:
      included = sources.intersection(re.findall(r'^#include "([^"]+)"', file.read(), re.MULTILINE))
    arrows[os.path.dirname(path)] |= {os.path.dirname(other) for other in included}
  for folder, others in arrows.items():
    others.discard(folder)
  assert arrows["storage/engine"], "no includes found: this test looks at nothing"
  try:
    graphlib.TopologicalSorter(arrows).prepare()
    cycle = []
  except graphlib.CycleError as error:
    cycle = ["a cycle of includes: " + " <- ".join(error.args[1])]

  print("\n".join(crowded + cycle))
  return 1 if crowded or cycle else 0


if __name__ == "__main__":
  sys.exit(main())

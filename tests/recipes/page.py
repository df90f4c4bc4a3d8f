"""Reads the examples of a page of the manual."""

import re
from pathlib import Path
from typing import List, Tuple

# Bazel runs a link to this file; the pages are in the tree that the link leads to.
_ROOT = Path(__file__).resolve().parents[2]


def examples(path: str, heading: str) -> List[Tuple[str, str]]:
  """Returns (language, text) of each example in a section."""
  section = (_ROOT / path).read_text("utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]
  return re.findall(r"```(\w+)\n(.*?)```", section, re.DOTALL)

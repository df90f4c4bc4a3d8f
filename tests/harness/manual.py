"""Reads a section of the manual as steps: each example, and where the page says to type it."""

import re
from pathlib import Path
from typing import List, NamedTuple

# Bazel runs a link to this file; the pages are in the tree that the link leads to.
_DOCS = Path(__file__).resolve().parents[2] / "docs"
_EXAMPLE = re.compile(r"(.*?)```(\w+)\n(.*?)```", re.DOTALL)
_PLACE = re.compile(r"\b[Oo]n (your machine|each host(?: but `\w+`)?|`\w+`)")


class Step(NamedTuple):
  place: str  # As the page has it: "your machine", "each host", "each host but `n3`" or "`n3`".
  language: str  # "sh" for commands, "toml" for lines of the configuration.
  text: str

  def host_names(self, all_names: List[str]) -> List[str]:
    """Returns on which of the hosts it is typed; none if on the operator's machine."""
    named = re.findall(r"`(\w+)`", self.place)
    if self.place.startswith("each host"):
      return [name for name in all_names if name not in named]
    return named


def _sections(page: str) -> dict:
  _, *parts = re.split(r"(?m)^## (.*)\n", (_DOCS / f"{page}.md").read_text("utf-8"))
  return dict(zip(parts[::2], parts[1::2]))


def headings_with_examples(page: str) -> List[str]:
  return [heading for heading, text in _sections(page).items() if "```" in text]


def steps(page: str, heading: str) -> List[Step]:
  found = []
  for before, language, text in _EXAMPLE.findall(_sections(page)[heading]):
    places = _PLACE.findall(" ".join(before.split()))
    if not places:
      raise AssertionError(f"docs/{page}.md does not say where to type:\n{text}")
    found.append(Step(places[-1], language, text))
  return found

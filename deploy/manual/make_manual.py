#!/usr/bin/env python3
"""make_manual.py TEMPLATE [EMULATOR...] PROGRAM: prints the manual page of slipstreamd or slipctl.

Commands, options and examples come from the program's --help, so the page cannot drift from them.
They take the place of the line @HELP@ in the template, which has what --help does not say.
"""

import os
import re
import subprocess
import sys
from typing import Callable, Iterator, NamedTuple

# What roff would otherwise take for markup, or print as typography that no shell understands.
ESCAPES = str.maketrans({"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", '"': r"\(dq",
                         "~": r"\(ti", "^": r"\(ha"})


class Block(NamedTuple):
  """Lines of a help text between two empty ones."""
  heading: str  # "Examples" if they begin with the line "Examples:"; else empty.
  lines: list[str]


def read_help(*command: str) -> list[Block]:
  text = subprocess.run([*command, "--help"], check=True, stdout=subprocess.PIPE, text=True,
                        env={"LC_ALL": "C"}).stdout
  blocks = []
  for part in re.split(r"\n\n+", text.strip()):
    lines = part.splitlines()
    heading = lines.pop(0)[:-1] if re.fullmatch(r"[A-Z][\w ,]*:", lines[0]) else ""
    blocks.append(Block(heading, lines))
  return blocks


def escaped(line: str) -> str:
  return re.sub(r"^\.", r"\\&.", line.strip().translate(ESCAPES))


def paragraph(lines: list[str]) -> Iterator[str]:
  """Yields prose and lists. A term is indented by two, or has a gap between it and its meaning."""
  is_continued = False
  for index, line in enumerate(lines):
    term, _, meaning = line.strip().partition("  ")
    if is_continued:
      yield from (".TQ", rf"\fB    {escaped(line)}\fR")
    elif re.match(r"  \S|\S+  ", line):
      yield from (".TP", rf"\fB{escaped(term)}\fR")
      if meaning:
        yield escaped(meaning)
    else:
      if index == 0:
        yield ".PP"
      elif term.startswith(("Default:", "Also called:")):
        yield ".br"
      yield escaped(line)
    is_continued = line.endswith("\\")


def examples(lines: list[str]) -> Iterator[str]:
  yield from (".PP", "Examples:", ".RS 4")
  yield "\n.br\n".join(escaped(line) for line in lines)
  yield ".RE"


def slipstreamd(program: list[str]) -> Iterator[str]:
  _usage, *blocks = read_help(*program)
  for block in blocks:
    if block.heading:
      yield f".SH {block.heading.upper()}"
    yield from paragraph(block.lines)


def slipctl_command(program: list[str], *names: str) -> Iterator[str]:
  summary, usage, *blocks = read_help(*program, *names)
  yield ".SS " + escaped(usage.lines[0].removeprefix("Usage: "))
  yield from paragraph([summary.lines[0] + ".", *usage.lines[1:]])
  for block in blocks:
    if block.heading == "Examples":
      yield from examples(block.lines)
    elif block.heading != "Flags of all commands":
      yield from paragraph(block.lines)
  for block in blocks:
    if block.heading == "Actions":
      for action in re.findall(r"(?m)^  (\w+)", "\n".join(block.lines)):
        yield from slipctl_command(program, *names, action)


def slipctl(program: list[str]) -> Iterator[str]:
  _summary, _usage, *groups, flags, exit_codes, _examples = read_help(*program)
  yield ".SH OPTIONS"
  yield from paragraph([flags.heading + ":", *flags.lines])
  for group in groups:
    yield f".SH COMMANDS: {group.heading.upper()}"
    for line in group.lines:
      yield from slipctl_command(program, line.split()[0])
  yield ".SH EXIT STATUS"
  for code, meaning in re.findall(r"(\d+) (\D+)", " ".join(exit_codes.lines)):
    yield from (".TP", f".B {code}", escaped(meaning))


PAGES: dict[str, Callable[[list[str]], Iterator[str]]] = {
    "slipstreamd": slipstreamd, "slipctl": slipctl}


def main(template: str, program: list[str]) -> None:
  text = "\n".join(PAGES[os.path.basename(program[-1])](program))
  # A heading begins a paragraph by itself.
  text = re.sub(r"^(\.S[HS] .*)\n\.PP$", r"\1", text, flags=re.MULTILINE)
  with open(template, encoding="utf-8") as file:
    sys.stdout.write(file.read().replace("@HELP@", text))


if __name__ == "__main__":
  if len(sys.argv) < 3:
    sys.exit(__doc__)
  main(sys.argv[1], sys.argv[2:])

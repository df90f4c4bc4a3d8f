#!/usr/bin/env python3
"""Checks what neither the compiler nor clang-format does: sizes, names and forbidden words.

Prints `path:line: message` for each finding in the files that git tracks or would track, and exits
with 1 if there is any. The allow-lists below may only shrink.
"""

import ast
import collections
import itertools
import os
import re
import subprocess
import sys
from typing import Iterator, NamedTuple

LINE_LENGTH_MAX = 100
HEADER_LINES_MAX = 250
SOURCE_LINES_MAX = 600
FUNCTION_LINES_MAX = 70

CHECKED = re.compile(
    # What others wrote, what protoc generates, or what a test reads, keeps its shape.
    r"(?!.*(^|/)(testdata|_generated)/)"
    r".*(\.(cc|h|proto|py|sh|bzl|js|tsx?|css|md)|BUILD\.bazel|\.bazelrc|WORKSPACE|\.ci/run)$")
# Repositories and workspaces of their own, which see nothing that is not public.
NOT_OURS = r"bazel/(rules_cc|rules_shell|remote_coverage_tools)/|tests/outside/bazel/"

# Where targets stand that programs outside the repository use.
PUBLIC = frozenset(f"{folder}/BUILD.bazel" for folder in (
    "base", "cli", "node", "proto/slipstream/v1", "storage"))

MUTANTS = "tests/sim/mutants/BUILD.bazel"

CPP = r".*\.(cc|h)$"
PURE_NODE = r"node/(clock|read|store|record|replica|service|mirror)/"
CORE = r"((base|storage|merkle|gossip)/|" + PURE_NODE + r").*\.(cc|h)$"
CORE_BUT_TESTS = r"(?!.*_(test|benchmark|fuzz)\.cc$)" + CORE
PROGRAMS_BUT_TESTS = (r"(?!.*_(test|benchmark)\.cc$|.*/testing/)"
                      r"(base|storage|merkle|gossip|node|cli)/.*\.(cc|h)$")
# The files that a unity build may join with their neighbours, unless they have a main().
JOINED = (PROGRAMS_BUT_TESTS +
          r"|(?!.*_test\.cc$)tests/(bench(?!/engine)|linearizability|model/\w+|sim)/.*\.(cc|h)$")
TESTS = r"(tests/.*|.*_test)\.(cc|h)$"


class Ban(NamedTuple):
  """A pattern that may not occur in the code (comments and strings aside) of some files."""
  pattern: str
  message: str
  where: str = CPP


BANS = [
    Ban(r"\bstd::string_view\b", "absl::string_view, which is another type here"),
    Ban(r"\bstd::random_device\b|(?<![\w.>])s?rand(om)?\(", "take a base::Random*"),
    Ban(r"\babsl::Now\(|\bstd::chrono::\w+_clock\b", "take the time as an argument", where=CORE),
    Ban(r"\b(SleepFor|sleep_for|sleep_until|u?sleep|nanosleep)\(", "wait for the event itself",
        where=TESTS),
    # Abseil's timed waits, and deadlines of that clock, come late when the clock is set back. So do
    # those of some builds of the C++ library.
    Ban(r"\b[A-Z]\w*With(Timeout|Deadline)\(|\bwait_(for|until)\(|\bset_deadline\(absl::",
        "wait by the steady clock: node/threads/steady_condition.h", where=PROGRAMS_BUT_TESTS),
    # These return a share in what another thread replaces. A temporary gives it up too early.
    Ban(r"(\bfor \([^;{]* :|(&|string_view) \w+ =)\s[\w.>*-]*"
        r"\b(view|view\.Get|credentials)\(\)(\.runs)?->",
        "keep the shared pointer in a variable while you use what it points to"),
    Ban(r"\bDISABLED_|\bGTEST_SKIP\b", "mend the test or delete it"),
]


class Include(NamedTuple):
  """A header that only some files may include."""
  pattern: str
  message: str
  only_in: str


INCLUDES = [
    Include(r"grpc|google/protobuf/|proto/|slipstream/v\d",
            "gRPC and Protobuf stay out of the core",
            only_in=r"(?!" + CORE + ")"),
    Include(r"thread$|pthread\.h$", "the core starts no thread",
            only_in=r"(?!" + CORE_BUT_TESTS + ")"),
    Include(r"random$|absl/random/", "take a base::Random*",
            only_in=r"(?!" + CORE + ")"),
    Include(r"openssl/|isa-l", "use base/digest.h or base/crc32c.h", only_in=r"(base|node)/"),
    Include(r"(zstd|lz4)", "storage compresses, behind its own interface", only_in=r"storage/"),
    Include(r"liburing", "storage reads, behind its own interface", only_in=r"storage/"),
    Include(r"event2/", "use node/http/http_server.h", only_in=r"node/(http|redis/port)/"),
    Include(r"(leveldb/|lmdb\.h|tkrzw_)", "only to be compared with",
            only_in=r"tests/bench/engine/"),
]

PREPROCESSOR = re.compile(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", re.MULTILINE)
COMMENT_OR_LITERAL = re.compile(
    r"//[^\n]*"
    r"|/\*.*?\*/"
    r'|R"([^()\\\s]*)\(.*?\)\1"'
    r'|"(?:\\.|[^"\\\n])*"'
    # Not the apostrophes of 1'000'000.
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'",
    re.DOTALL)
# Its name, unless it is an alias. By clang-format's layout it begins in the first column.
DECLARATION = re.compile(
    r"^(?!template\b|static_assert\b|using\b|namespace\b)(?=[A-Za-z\[])"
    r"(?:[^\n=(){};<]|<[^\n={};]*>)*?(?<![\w:])(?!alignas\b)(\w+)(?: final)?"
    r"(?:[(\[{;]| [={]|\s+: )",
    re.MULTILINE)


def blank(match: re.Match[str]) -> str:
  """Returns spaces for what matched, so that line numbers stay."""
  return re.sub(r"[^\n]", " ", match.group())


def functions(code: str) -> Iterator[tuple[int, int]]:
  """Yields (first line, line count) of each function body, lambdas inside it included.

  A heuristic on braces: a body opens at file, namespace or class level after a parameter list.
  """
  code = PREPROCESSOR.sub(blank, code)
  open_braces: list[str] = []  # Each "scope", "function" or "other".
  function_starts = []
  statement = 0  # Where the text before the next brace begins.
  for match in re.finditer(r"[{};]", code):
    before = re.sub(r"alignas\([^)]*\)", "", code[statement:match.start()]).strip()
    statement = match.end()
    at_scope = not open_braces or open_braces[-1] == "scope"
    if match.group() == "{":
      if re.search(r"\b(namespace|class|struct|union|enum|extern)\b[^()]*$", before):
        open_braces.append("scope")
      # Nothing before: the body behind a constructor's brace-initialised members.
      elif at_scope and not before.endswith("=") and (before == "" or ")" in before):
        open_braces.append("function")
        function_starts.append(match.start())
      else:
        open_braces.append("other")
    elif match.group() == "}" and open_braces and open_braces.pop() == "function":
      start = function_starts.pop()
      yield code.count("\n", 0, start) + 1, code.count("\n", start, match.end()) + 1


def check_cpp(path: str, text: str) -> Iterator[tuple[int, str]]:
  """Yields (line, message) for what holds for C++ alone."""
  lines = text.splitlines()
  is_header = path.endswith(".h")
  limit = HEADER_LINES_MAX if is_header else SOURCE_LINES_MAX
  if len(lines) > limit:
    yield limit + 1, f"{len(lines)} lines, at most {limit}"

  if is_header:
    guard = "SLIPSTREAM_" + re.sub(r"\W", "_", path).upper() + "_"
    opening = re.search(r"^#ifndef (\w+)\n#define (\w+)$", text, re.MULTILINE)
    if not opening or set(opening.groups()) != {guard}:
      yield 1, f"the guard is {guard}"

  for number, line in enumerate(lines, 1):
    include = re.match(r'#include [<"]([^>"]+)[>"]', line)
    if not include:
      continue
    for rule in INCLUDES:
      if re.match(rule.pattern, include.group(1)) and not re.match(rule.only_in, path):
        yield number, f"<{include.group(1)}>: {rule.message}"

  code = COMMENT_OR_LITERAL.sub(blank, text)
  for ban in BANS:
    if re.match(ban.where, path):
      for match in re.finditer(ban.pattern, code):
        yield code.count("\n", 0, match.start()) + 1, f"{match.group()}: {ban.message}"

  for number, length in functions(code):
    if length > FUNCTION_LINES_MAX:
      yield number, f"a function of {length} lines, at most {FUNCTION_LINES_MAX}"


def local_names(code: str) -> Iterator[tuple[int, str]]:
  """Yields (line, name) for what the anonymous namespaces declare."""
  for block in re.finditer(r"^namespace \{$.*?^\} +$", code, re.MULTILINE | re.DOTALL):
    for match in DECLARATION.finditer(code, block.start(), block.end()):
      yield code.count("\n", 0, match.start()) + 1, match.group(1)


def check_unity(texts: dict[str, str]) -> Iterator[tuple[str, int, str]]:
  """Yields (path, line, message) for each local name that means something else in a neighbour.

  A unity build joins the files of a folder, and a call could then go to the wrong function.
  """
  of_headers: set[str] = set()
  of_test_headers: set[str] = set()
  folders: dict[str, dict[str, str]] = collections.defaultdict(dict)
  for path, text in texts.items():
    if re.match(JOINED, path) and "\nint main(" not in text:
      code = COMMENT_OR_LITERAL.sub(blank, text)
      if path.endswith(".cc"):
        folders[os.path.dirname(path)][path] = code
      else:
        (of_test_headers if path.startswith("tests/") else of_headers).update(
            DECLARATION.findall(code))

  for folder in folders.values():
    names = {path: {name: line for line, name in local_names(folder[path])} for path in folder}
    for path, other in itertools.permutations(folder, 2):
      for name, line in names[path].items():
        declared = name in of_headers or (path.startswith("tests/") and name in of_test_headers)
        hides = declared and re.search(rf"(?<![\w.>:]){name}\b", folder[other])
        if hides or name in names[other]:
          yield path, line, f"{name}: {other} has another of this name; share it, or rename it"


def check_mutants(texts: dict[str, str]) -> Iterator[tuple[str, int, str]]:
  """Yields (path, line, message) for each mutant that its source file no longer fits.

  The build finds that too, but only after it has compiled for minutes.
  """
  for call in ast.walk(ast.parse(texts[MUTANTS])):
    if isinstance(call, ast.Call) and ast.unparse(call.func) == "mutant_test":
      arguments = {keyword.arg: keyword.value for keyword in call.keywords}
      source, right = (ast.literal_eval(arguments[name]) for name in ("source", "right"))
      count = texts.get(source, "").count(right)
      if count != 1:
        yield MUTANTS, arguments["right"].lineno, f"{source} has this {count} times, not once"


def check_prose(text: str) -> Iterator[tuple[int, str]]:
  """Yields (line, message) for lines of prose that are too long; tables and examples may be."""
  in_example = False
  for number, line in enumerate(text.splitlines(), 1):
    in_example ^= line.lstrip().startswith("```")
    is_prose = not in_example and not line.startswith("|") and "](" not in line
    if is_prose and len(line) > LINE_LENGTH_MAX:
      yield number, f"{len(line)} characters, at most {LINE_LENGTH_MAX}"


def check_build(path: str, text: str) -> Iterator[tuple[int, str]]:
  """Yields (line, message) for what holds for BUILD files alone."""
  if 'package(default_visibility = ["//visibility:private"])' not in text:
    yield 1, 'open with package(default_visibility = ["//visibility:private"])'
  for number, line in enumerate(text.splitlines(), 1):
    if "//visibility:" + "public" in line and path not in PUBLIC:
      yield number, "other programs have no use for it: name a group of the root BUILD.bazel"


def check_python_test(text: str) -> Iterator[tuple[int, str]]:
  """Yields (line, message) for what holds for the Python files in tests."""
  for number, line in enumerate(text.splitlines(), 1):
    if re.search(r"\bsys\.path\b|\bfrom sys import .*\bpath\b|\baddsitedir\b", line.split("#")[0]):
      yield number, "leave sys.path to tests/python.sh, and import from the package tests"


def check(path: str, text: str) -> Iterator[tuple[int, str]]:
  """Yields (line, message) for each finding; `path` is relative to the workspace."""
  if path.endswith(".md"):
    yield from check_prose(text)
    return
  for number, line in enumerate(text.splitlines(), 1):
    if len(line) > LINE_LENGTH_MAX:
      yield number, f"{len(line)} characters, at most {LINE_LENGTH_MAX}"
    if re.search(r"\bFIX" + r"ME\b", line):
      yield number, "mend it, or file it as a TODO(issue-N)"
    if re.search(r"\bTO" + r"DO\b(?!\(issue-(\d+|N)\))", line):
      yield number, "write TODO(issue-N), with the event that ends it"
  if re.match(CPP, path):
    yield from check_cpp(path, text)
  if re.match(r"tests/.*\.py$", path):
    yield from check_python_test(text)
  if path.endswith("BUILD.bazel") and not re.match(NOT_OURS, path):
    yield from check_build(path, text)


def main() -> int:
  # Bazel runs a link to this file; the tree to check is the one that the link leads to.
  root = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
  listing = subprocess.run(
      # The tree may belong to another user, as in a container; git is only asked to read it.
      ["git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others",
       "--exclude-standard"],
      cwd=root, check=True, stdout=subprocess.PIPE, text=True).stdout
  paths = [path for path in listing.split("\0") if CHECKED.match(path)]
  if not paths:
    print(f"{root}: git lists no files to check", file=sys.stderr)
    return 1
  texts = {}
  for path in paths:
    try:
      with open(os.path.join(root, path), encoding="utf-8") as file:
        texts[path] = file.read()
    except FileNotFoundError:  # Deleted, and not yet in git.
      continue
  findings = [(path, *finding) for path, text in texts.items() for finding in check(path, text)]
  findings += check_unity(texts)
  findings += check_mutants(texts)
  for path, line, message in sorted(findings):
    print(f"{path}:{line}: {message}")
  print(f"{len(paths)} files, {len(findings)} findings")
  return 1 if findings else 0


if __name__ == "__main__":
  sys.exit(main())

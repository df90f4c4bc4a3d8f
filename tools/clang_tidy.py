#!/usr/bin/env python3
"""Runs clang-tidy on the C++ files that release 0.5.0 did not have, or on the given ones.

It needs neither a build nor the history. It prints the findings, and exits with 1 if there is any.

Nearly all of clang-tidy's time goes into the system's headers, so the files of a folder are checked
as one unit. If that does not compile, as when two files use one name, each is checked alone.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple, Optional

ROOT = Path(__file__).resolve().parents[1]
OLD_FILES = "tests/released/cpp_files_0.5.0.txt"
CONFIG = ".clang-tidy"
CLANG_TIDY, CLANG = "clang-tidy-22", "clang-22"
# Those of the optimized build. Warnings are left to the build.
FLAGS = ("-xc++", "-std=c++23", "-w", "-DNDEBUG", "-DFMT_HEADER_ONLY", "-I.")
CACHE_SECONDS_MAX = 30 * 86400

# A finding, with its lines of source and its notes.
FINDING = re.compile(r"^(?:(.+?):\d+:\d+: )?(?:warning|error): .*\[([\w.,-]+)\]\n"
                     r"(?:(?!(?:.+?:\d+:\d+: )?(?:warning|error): ).*\n)*", re.MULTILINE)


class Result(NamedTuple):
  findings: list[str]
  compiles: bool = True
  is_cached: bool = False


def list_files(*patterns: str) -> list[str]:
  """Returns the files that git tracks or would track."""
  listing = subprocess.run(
      # The tree may belong to another user, as in a container; git is only asked to read it.
      ["git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others",
       "--exclude-standard", "--", *patterns, ":!*/testdata/*"],
      check=True, stdout=subprocess.PIPE, text=True).stdout
  # A deleted file stays in git's list until it is staged.
  return sorted({path for path in listing.split("\0") if os.path.isfile(path)})


def list_new_files() -> list[str]:
  old = set(Path(OLD_FILES).read_text(encoding="utf-8").splitlines())
  return [path for path in list_files("*.cc", "*.h") if path not in old]


def generate_headers(folder: Path) -> None:
  """Writes the headers of all Protobuf files to `folder`, under the paths that Bazel gives them."""
  for path in list_files("*.proto"):
    top = "proto" if path.startswith("proto/") else "."
    (folder / top).mkdir(exist_ok=True)
    subprocess.run(["protoc", f"-I{top}", f"--cpp_out={folder / top}", f"--grpc_out={folder / top}",
                    f"--plugin=protoc-gen-grpc={shutil.which('grpc_cpp_plugin')}", path],
                   check=True)


def is_test(path: str) -> bool:
  return path.endswith("_test.cc")


def split_into_units(paths: list[str]) -> list[list[str]]:
  """Returns the files of each folder; a program or a fuzz target is a unit of its own."""
  units = collections.defaultdict(list)
  for path in paths:
    is_program = re.search(rb"\bint (main|LLVMFuzzerTestOneInput)\(", Path(path).read_bytes())
    units[path if is_program else os.path.dirname(path)].append(path)
  return [sorted(unit, key=is_test) for unit in units.values()]


def enclose(path: str) -> str:
  """Returns a test file with its own namespace around the anonymous one, as in bazel/unity.bzl."""
  text = Path(path).read_text(encoding="utf-8")
  text = re.sub(r"(?m)^namespace \{$", rf"namespace {Path(path).stem} {{ \g<0>", text)
  return re.sub(r"(?m)^\}  // namespace$", r"}\g<0>", text)


class Checker:
  """Checks units, and remembers those without a finding. Thread-safe."""

  def __init__(self, scratch: Path, cache: Optional[Path]):
    self._scratch, self._cache = scratch, cache
    self._flags = [*FLAGS, f"-isystem{scratch}", f"-isystem{scratch}/proto"]
    self._tools = hashlib.sha256()
    for path in (shutil.which(CLANG_TIDY) or CLANG_TIDY, __file__, CONFIG):
      self._tools.update(hashlib.sha256(Path(path).read_bytes()).digest())

  def check(self, paths: list[str]) -> Result:
    """Returns the findings in `paths`, and the errors of the compiler in any file."""
    source, origins = self._write_source(paths)
    key = self._find_key(source, paths)
    if self._cache and key and (self._cache / key).exists():
      (self._cache / key).touch()
      return Result([], is_cached=True)
    result = self._run_clang_tidy(source, origins)
    if not result.compiles and len(paths) > 1:
      result = Result([finding for path in paths for finding in self.check([path]).findings])
    # A file may have been edited meanwhile.
    if self._cache and key and not result.findings and key == self._find_key(source, paths):
      (self._cache / key).touch()
    return result

  def _write_source(self, paths: list[str]) -> tuple[Path, dict[str, str]]:
    """Returns a file that includes `paths`, and each of those by the real path of what it reads."""
    folder = Path(tempfile.mkdtemp(dir=self._scratch))
    origins = {}
    for path in paths:
      included = Path(path)
      if is_test(path) and len(paths) > 1:
        included = folder / included.name
        included.write_text(enclose(path), encoding="utf-8")
      origins[os.path.realpath(included)] = path
    source = folder / "unit.cc"
    source.write_text("".join(f'#include "{path}"\n' for path in origins), encoding="utf-8")
    return source, origins

  def _find_key(self, source: Path, paths: list[str]) -> Optional[str]:
    """Returns a hash of the tools and of all that `source` reads; None if a header is missing."""
    rule = subprocess.run([CLANG, *self._flags, "-M", "-MT", "unit", source], check=False,
                          capture_output=True, text=True)
    if rule.returncode != 0:
      return None
    key = self._tools.copy()
    key.update(repr(paths).encode())
    # The first two words are the rule's target and `source`.
    for word in re.findall(r"(?:\\ |[^\s\\])+", rule.stdout)[2:]:
      path = name = os.path.realpath(word.replace("\\ ", " "))
      # All runs and all clones get the same key.
      for folder in (source.parent, self._scratch, ROOT):
        name = name.removeprefix(f"{folder}/")
      key.update(name.encode() + hashlib.sha256(Path(path).read_bytes()).digest())
    return key.hexdigest()

  def _run_clang_tidy(self, source: Path, origins: dict[str, str]) -> Result:
    done = subprocess.run(
        [CLANG_TIDY, "--quiet", f"--config-file={CONFIG}", "--header-filter=.*", source, "--",
         *self._flags], check=False, capture_output=True, text=True, errors="replace")
    findings, compiles = [], True
    for match in FINDING.finditer(done.stdout):
      is_error = match[2] == "clang-diagnostic-error"
      compiles = compiles and not is_error
      # The tool's own filters would also pass a finding in an old header with a note in a new file.
      if is_error or os.path.realpath(match[1] or "") in origins:
        findings.append(match[0])
    for included, path in origins.items():
      findings = [finding.replace(included, path) for finding in findings]
    if done.returncode != 0 and compiles:
      findings.append(f"{CLANG_TIDY} has failed on {' '.join(origins.values())}:\n{done.stderr}")
    return Result(findings, compiles)


def open_cache() -> Path:
  """Returns the folder of the cache, without what no run has used for a long time."""
  cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "slipstream/clang-tidy")
  cache.mkdir(parents=True, exist_ok=True)
  for entry in cache.iterdir():
    # Another clone may trim meanwhile.
    with contextlib.suppress(FileNotFoundError):
      if entry.stat().st_mtime < time.time() - CACHE_SECONDS_MAX:
        entry.unlink()
  return cache


def main() -> int:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("files", nargs="*", metavar="FILE", help="a C++ file, old or new")
  parser.add_argument("--no-cache", action="store_true", help="neither read nor write the cache")
  arguments = parser.parse_args()
  for path in arguments.files:
    if not os.path.isfile(path):
      parser.error(f"{path} is no file")
  if not shutil.which(CLANG_TIDY):
    parser.error(f"{CLANG_TIDY} is missing: run tools/setup.sh")
  given = sorted({os.path.relpath(os.path.realpath(path), ROOT) for path in arguments.files})
  os.chdir(ROOT)
  paths = given or list_new_files()
  # The largest go first, so that no core works alone at the end.
  units = sorted(split_into_units(paths), key=len, reverse=True)
  with tempfile.TemporaryDirectory() as name:
    scratch = Path(name).resolve()
    generate_headers(scratch)
    checker = Checker(scratch, None if arguments.no_cache else open_cache())
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
      results = list(pool.map(checker.check, units))
  findings = sorted({finding for result in results for finding in result.findings})
  cached_count = sum(len(unit) for unit, result in zip(units, results) if result.is_cached)
  print(*findings, f"{len(paths)} files, {cached_count} from the cache, {len(findings)} findings",
        sep="")
  return 1 if findings else 0


if __name__ == "__main__":
  sys.exit(main())

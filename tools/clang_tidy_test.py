#!/usr/bin/env python3
"""clang_tidy.py with the project's checks, in a small tree that has no history."""

import hashlib
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
OLD_FILES = "tests/released/cpp_files_0.5.0.txt"
HALF = "inline double Half(int number) { return number / 2 * 1.0; }\n"
TEST = "namespace {\nint Helper() { return 1; }\n}  // namespace\n"


class ClangTidyTest(unittest.TestCase):

  def setUp(self):
    self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
    self.tree = self.top / "a tree"
    for path in ("tools/clang_tidy.py", ".clang-tidy"):
      self.write(path, (ROOT / path).read_text(encoding="utf-8"))
    self.write(OLD_FILES, "a/old.h\na/old.cc\n")
    self.write("a/old.h", HALF)
    self.write("a/old.cc", '#include "a/old.h"\nint WrongName = 0;\n')
    subprocess.run(["git", "init", "--quiet", self.tree], check=True)

  def write(self, path: str, text: str):
    (self.tree / path).parent.mkdir(parents=True, exist_ok=True)
    (self.tree / path).write_text(text, encoding="utf-8")

  def run_tool(self, *arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run(["python3", "tools/clang_tidy.py", *arguments], cwd=self.tree, text=True,
                          env={**os.environ, "XDG_CACHE_HOME": str(self.top / "cache")},
                          capture_output=True, check=False)

  def expect(self, findings: list, *arguments: str) -> str:
    """Each finding is its path, its line and its check. Returns the last line of the output."""
    done = self.run_tool(*arguments)
    self.assertEqual(list(map(" ".join, re.findall(r"(?m)^(\S+:\d+):\d+: .* \[(.+)\]$",
                                                   done.stdout))), findings, done)
    self.assertEqual(done.returncode, 1 if findings else 0, done)
    return done.stdout.splitlines()[-1]

  def test_checks_new_sources_tests_and_headers_that_nothing_includes(self):
    self.write("a/new.h", HALF)
    self.write("a/new.cc", "\nint WrongName = 0;\n")
    self.write("a/new_test.cc", TEST + "class Number {\n  Number(int value);\n};\n")
    self.expect(["a/new.cc:2 readability-identifier-naming",
                 "a/new.h:1 bugprone-integer-division",
                 "a/new_test.cc:5 google-explicit-constructor"])

  def test_tells_nothing_of_old_files_unless_they_are_named(self):
    self.write("a/new.cc", '#include "a/old.h"\n')
    self.assertEqual(self.expect([]), "1 files, 0 from the cache, 0 findings")
    self.expect(["a/old.cc:2 readability-identifier-naming"], "a/old.cc")

  def test_checks_each_file_alone_if_two_use_one_name(self):
    self.write("a/first.cc", TEST)
    self.write("a/second.cc", TEST)
    self.expect([])
    self.write("a/second.cc", TEST + HALF)
    self.expect(["a/second.cc:4 bugprone-integer-division"])

  def test_a_file_that_does_not_compile_fails(self):
    self.write("a/new.cc", '#include "a/missing.h"\n')
    self.expect(["a/new.cc:1 clang-diagnostic-error"])

  def test_a_configuration_that_cannot_be_read_fails(self):
    self.write("a/new.cc", "")
    self.write(".clang-tidy", "Chicks: none\n")
    done = self.run_tool()
    self.assertEqual(done.returncode, 1, done)
    self.assertIn("Chicks", done.stdout)

  def test_a_pass_is_cached_for_all_clones_and_a_finding_is_not(self):
    self.write("a/new.cc", '#include "a/old.h"\n')
    self.write("a/new_test.cc", TEST)
    self.write("b/new.cc", HALF)
    findings = ["b/new.cc:1 bugprone-integer-division"]
    self.assertIn(" 0 from the cache", self.expect(findings))
    self.tree = self.tree.rename(self.top / "clone")
    self.assertIn(" 2 from the cache", self.expect(findings))
    self.assertIn(" 0 from the cache", self.expect(findings, "--no-cache"))

  def test_the_cache_minds_comments_old_headers_and_the_checks(self):
    config = (self.tree / ".clang-tidy").read_text(encoding="utf-8")
    sound = {
        ".clang-tidy": config,
        "a/old.h": "struct Base {};\n",
        "a/new.cc": ('#include "a/old.h"\n'
                     "struct Derived : Base { void Run(); };\n"
                     "int WrongName = 0;  // NOLINT(readability-identifier-naming)\n")}
    for path, text in sound.items():
      self.write(path, text)
    self.expect([])
    for path, text, finding in (
        ("a/new.cc", sound["a/new.cc"].replace("NOLINT", "LINT"),
         "a/new.cc:3 readability-identifier-naming"),
        ("a/old.h", "struct Base { virtual void Run(); };\n", "a/new.cc:2 modernize-use-override"),
        (".clang-tidy", config.replace("-*,", "-*,llvm-else-after-return,"),
         None)):
      with self.subTest(path):
        self.write(path, text)
        self.assertIn(" 0 from the cache", self.expect([finding] if finding else []))
        self.write(path, sound[path])
        self.assertIn(" 1 from the cache", self.expect([]))

  def test_finds_the_headers_of_protobuf_files_without_a_build(self):
    self.write("proto/v1/a.proto", 'syntax = "proto3";\nenum Kind { NONE = 0; }\n')
    self.write("a/new.cc", '#include "v1/a.pb.h"\nKind kind = NONE;\n')
    self.expect([])
    self.write("proto/v1/a.proto", 'syntax = "proto3";\nenum Kind { OTHER = 0; }\n')
    self.expect(["a/new.cc:2 clang-diagnostic-error"])


class OldFilesTest(unittest.TestCase):

  def test_the_list_is_that_of_the_release(self):
    # This is the SHA-256 of: git ls-tree -r --name-only a1a95b25 | grep -E '\.(cc|h)$'
    _, paths = (ROOT / OLD_FILES).read_bytes().split(b"\n", 1)
    self.assertEqual(hashlib.sha256(paths).hexdigest(),
                     "f6e4edcb0a20591b083cf520b5dc69f94e338ae782a1a4305d3872d5aa1a66d6")


if __name__ == "__main__":
  unittest.main()

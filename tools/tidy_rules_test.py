#!/usr/bin/env python3
"""Each rule of tidy.py sees its offence, and lets the nearest innocent pass."""

import unittest

import tidy

GUARDED = "#ifndef SLIPSTREAM_BASE_A_H_\n#define SLIPSTREAM_BASE_A_H_\n{}\n#endif\n"
PRIVATE = 'package(default_visibility = ["//visibility:private"])\n'

# (path, text, what the one message holds)
OFFENCES = [
    ("base/a.cc", "x" * 101, "at most 100"),
    ("base/a.cc", "\n" * 601, "601 lines, at most 600"),
    ("base/a.h", GUARDED.format("\n" * 247), "251 lines, at most 250"),
    ("base/a.h", "#ifndef A_H_\n#define A_H_\n#endif\n", "SLIPSTREAM_BASE_A_H_"),
    ("base/a.h", "#pragma once\n", "SLIPSTREAM_BASE_A_H_"),
    ("tools/a.sh", "# FIX" + "ME: later", "mend it"),
    ("base/a.cc", "// TO" + "DO: later", "issue-N"),
    ("base/a.cc", "// TO" + "DO(anna): later", "issue-N"),
    ("base/a.cc", "void F(std::string_view s);", "absl::string_view"),
    ("node/a.cc", "std::random_device device;", "base::Random"),
    ("node/a.cc", "int i = rand();", "base::Random"),
    ("merkle/a.cc", "Tick(absl::Now());", "time as an argument"),
    ("storage/a_test.cc", "auto t = std::chrono::steady_clock::now();", "time as an argument"),
    ("node/replica/a.cc", "Tick(absl::Now());", "time as an argument"),
    ("node/server_test.cc", "absl::SleepFor(absl::Seconds(1));", "the event itself"),
    ("tests/sim/cluster.cc", "std::this_thread::sleep_for(1s);", "the event itself"),
    ("node/a.cc", "mutex_.AwaitWithTimeout(condition, timeout);", "by the steady clock"),
    ("cli/a.cc", "done.WaitForNotificationWithDeadline(time);", "by the steady clock"),
    ("node/a.cc", "changed_.wait_for(lock, timeout);", "by the steady clock"),
    ("node/a.cc", "context.set_deadline(absl::ToChronoTime(time));", "by the steady clock"),
    ("base/a_test.cc", "TEST(ATest, DISABLED_Works) {}", "mend the test"),
    ("base/a_test.cc", "GTEST_SKIP();", "mend the test"),
    ("storage/a.cc", "#include <thread>", "starts no thread"),
    ("storage/a.h", GUARDED.format("#include <random>").replace("BASE", "STORAGE"), "base::Random"),
    ("gossip/a.cc", '#include "grpcpp/server.h"', "stay out of the core"),
    ("gossip/a_test.cc", '#include "slipstream/v1/peer.pb.h"', "stay out of the core"),
    ("base/a.cc", "#include <google/protobuf/message.h>", "stay out of the core"),
    ("merkle/a.cc", "#include <openssl/evp.h>", "base/digest.h"),
    ("node/a.cc", "#include <zstd.h>", "storage compresses"),
    ("storage/a.cc", '#include "leveldb/db.h"', "to be compared with"),
    ("base/a.cc", "int F() {" + "\n" * 70 + "}", "71 lines, at most 70"),
    ("base/a.cc", "A::A()\n    : b_{1}, c_{2} {" + "\n" * 70 + "}", "71 lines, at most 70"),
    ("base/a.cc", "namespace a {\nclass B {\n void F() {" + "\n" * 70 + "}\n};\n}", "at most 70"),
    ("base/a.cc", "template <class T>\nT F() {" + "\n" * 70 + "}", "at most 70"),
    ("tests/redis/a_test.py", 'sys.path.insert(0, "..")', "tests/python.sh"),
    ("tests/harness/a.py", '  sys.path[:0] = [".."]', "tests/python.sh"),
    ("tests/redis/a_test.py", "from sys import argv, path", "tests/python.sh"),
    ("base/BUILD.bazel", "", "open with package"),
    ("docs/a.md", "a" * 101, "at most 100"),
    ("merkle/BUILD.bazel", PRIVATE + '"//visibility:' + 'public"', "have no use for it"),
]

INNOCENTS = [
    ("tests/redis/a_test.py", "os.path.join(sys.prefix)  # Not sys.path."),
    ("base/a.cc", "x" * 100),
    ("base/a.cc", "\n" * 600),
    ("base/a.h", GUARDED.format("\n" * 246)),
    ("base/a.cc", "// TO" + "DO(issue-12): when the format changes."),
    ("base/a.cc", "// Not a std::string_view, and no rand() nor absl::Now()."),
    ("base/a.cc", 'Log("std::random_device"); int million = 1\'000\'000;'),
    ("base/a.cc", "uint64_t x = random_->Next(); y = Brand();"),
    ("node/server.cc", "Tick(absl::Now());"),
    ("node/server.cc", "#include <thread>"),
    ("node/server_test.cc", "EXPECT_TRUE(failed.WaitForNotificationWithTimeout(kTestTimeout));"),
    ("node/testing/server.cc", "context.set_deadline(absl::ToChronoTime(time));"),
    ("base/a_test.cc", "#include <thread>"),
    ("node/wire.cc", '#include "slipstream/v1/peer.pb.h"'),
    ("base/digest.cc", "#include <openssl/evp.h>"),
    ("storage/codec.cc", "#include <zstd.h>"),
    ("tests/bench/engine/a.cc", '#include "lmdb.h"'),
    ("base/a.cc", "int F() {" + "\n" * 69 + "}"),
    ("base/a.cc", "namespace a {" + "\n" * 99 + "}"),
    ("base/a.cc", "constexpr int kTable[] = {" + "\n" * 99 + "};"),
    ("base/a.cc", "int F() { return '{'; }" + "\n" * 99 + 'int G() { return "}"; }'),
    ("base/BUILD.bazel", PRIVATE),
    ("bazel/rules_cc/cc/BUILD.bazel", '"//visibility:' + 'public"'),
    ("docs/a.md", f"| {'a' * 100} |\n```\n{'a' * 101}\n```"),
    ("storage/BUILD.bazel", PRIVATE + '"//visibility:' + 'public"'),
]

# Each declares the name Same.
LOCALS = [
    "constexpr int Same = 1;",
    "constexpr char Same[] = {1};",
    "const std::vector<int> Same{1};",
    "void Same(int a) {\n  Inner(a);\n}",
    "absl::StatusOr<std::optional<Pair>> Same(\n    int a);",
    "std::function<void(int)> Same();",
    "template <typename T>\nstruct Same;",
    "class Same final : public Base {\n};",
    "class Same final\n    : public Base {\n};",
    "enum class Same { kOne };",
]


def local(declaration):
  return f"namespace a {{\nnamespace {{\n{declaration}\n}}  // namespace\n}}  // namespace a\n"


class TidyTest(unittest.TestCase):

  def test_sees_each_offence_once(self):
    for path, text, message in OFFENCES:
      with self.subTest(path=path, text=text[:60]):
        found = [message for _, message in tidy.check(path, text)]
        self.assertEqual(len(found), 1, found)
        self.assertIn(message, found[0])

  def test_lets_innocents_pass(self):
    for path, text in INNOCENTS:
      with self.subTest(path=path, text=text[:60]):
        self.assertEqual(list(tidy.check(path, text)), [])

  def test_sees_a_local_name_in_two_files_of_a_folder(self):
    for declaration in LOCALS:
      with self.subTest(declaration):
        texts = {"node/a.cc": local("int Same(long a);"), "node/b.cc": local(declaration)}
        found = {path: message for path, _, message in tidy.check_unity(texts)}
        self.assertIn("Same: node/b.cc", found["node/a.cc"])
        self.assertIn("Same: node/a.cc", found["node/b.cc"])

  def test_sees_a_local_name_that_hides_what_a_neighbour_takes_from_a_header(self):
    texts = {"node/rpc/c.h": "int Same(int a);", "node/a.cc": local("int Same(long a);")}
    self.assertEqual(list(tidy.check_unity({**texts, "node/b.cc": "int b = c.Same(1);"})), [])
    (path, line, message), = tidy.check_unity({**texts, "node/b.cc": "int b = Same(1);"})
    self.assertEqual((path, line), ("node/a.cc", 3))
    self.assertIn("Same: node/b.cc", message)

  def test_lets_local_names_pass_that_are_never_joined_or_do_not_clash(self):
    same = local("int Same(long a);\nint Same(int a);")
    for path, text in [
        ("node/b_test.cc", same),
        ("node/rpc/b.cc", same),
        ("node/b.cc", local("Same Other(Same a) {\n  Same(a);\n}")),
        ("node/b.cc", local("// Same(1)\nvoid Other::Same() {}")),
        ("node/b.cc", local("") + "int Same(char a);\n"),
    ]:
      with self.subTest(path=path, text=text):
        self.assertEqual(list(tidy.check_unity({"node/a.cc": same, path: text})), [])

  def test_sees_a_mutant_whose_quote_is_not_there_exactly_once(self):
    build = 'mutant_test(\n  right = "a;\\n",\n  source = "node/a.cc",\n)'
    for text, lines in [("a;\nb;\n", []), ("b;\n", [2]), ("a;\na;\n", [2])]:
      with self.subTest(text):
        found = tidy.check_mutants({tidy.MUTANTS: build, "node/a.cc": text})
        self.assertEqual([line for _, line, _ in found], lines)

  def test_names_the_line(self):
    self.assertEqual([line for line, _ in tidy.check("base/a.cc", "\n\nint i = rand();")], [3])
    self.assertEqual([line for line, _ in tidy.check("a.cc", "\nint F() {" + "\n" * 70 + "}")], [2])


if __name__ == "__main__":
  unittest.main()

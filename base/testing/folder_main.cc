// main() of the program that holds all tests of a folder.
//
//   test_program [FILE] [GTEST_FLAG...]
//
// With FILE, a name such as engine_test.cc, it runs only the tests of that file. So each file keeps
// a target, a time limit and a process of its own.

#include <iostream>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace {

// Returns `filter` without the tests of other files than `file`. Fails wherever a test would be run
// for no file at all.
absl::StatusOr<std::string> Narrow(std::string filter, absl::string_view file) {
  if (!absl::StrContains(filter, '-')) filter += '-';
  const testing::UnitTest& program = *testing::UnitTest::GetInstance();
  std::set<std::string> names;
  bool has_tests = false;
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const std::string name = absl::StrCat(suite.name(), ".", test.name());
      if (!names.insert(name).second) {
        return absl::AlreadyExistsError(absl::StrCat("two tests of the folder are named ", name));
      }
      if (!absl::EndsWith(test.file(), "_test.cc")) {
        return absl::FailedPreconditionError(absl::StrCat(name, " is in no file NAME_test.cc"));
      }
      if (absl::EndsWith(test.file(), absl::StrCat("/", file))) {
        has_tests = true;
      } else {
        absl::StrAppend(&filter, ":", name);
      }
    }
  }
  if (!has_tests) return absl::NotFoundError(absl::StrCat("there is no test in ", file));
  return filter;
}

// GoogleTest prints its filter after it has applied it, and a narrowed one would fill pages.
class FilterRestorer : public testing::EmptyTestEventListener {
  void OnTestProgramStart(const testing::UnitTest&) override { GTEST_FLAG_SET(filter, filter_); }

  const std::string filter_ = GTEST_FLAG_GET(filter);
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  if (argc > 1) {
    const absl::StatusOr<std::string> filter = Narrow(GTEST_FLAG_GET(filter), argv[1]);
    if (!filter.ok()) {
      std::cerr << filter.status().message() << "\n";
      return 1;
    }
    testing::UnitTest::GetInstance()->listeners().Append(new FilterRestorer);
    GTEST_FLAG_SET(filter, *filter);
  }
  return RUN_ALL_TESTS();
}

// slipctl reads errors as the libraries do.

#include <fstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/error_reason.h"
#include "cli/client/classify.h"
#include "cli/terminal/error_message.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

absl::Status ErrorOfRow(const std::string& reason, const std::string& code_name) {
  int code = 1;
  while (code < 16 && absl::StatusCodeToString(static_cast<absl::StatusCode>(code)) != code_name)
    ++code;
  const absl::Status error = MarkAsOfCall(absl::Status(static_cast<absl::StatusCode>(code), "no"));
  return reason == code_name || reason == "SERVER_OLD" ? error : base::WithReason(error, reason);
}

TEST(SlipctlVerdictsTest, FollowsTheTable) {
  std::ifstream table("tests/clients/verdicts.tsv");
  int row_count = 0;
  for (std::string line; std::getline(table, line);) {
    if (absl::StartsWith(line, "#")) continue;
    const std::vector<std::string> cells = absl::StrSplit(line, '\t');
    ASSERT_EQ(cells.size(), 5U) << line;
    const ErrorMeaning meaning = Classify(WithMessage(ErrorOfRow(cells[0], cells[1]), "reworded"));
    EXPECT_EQ(meaning.retry_here, cells[2] == "yes") << line;
    EXPECT_EQ(meaning.try_next, cells[3] == "yes") << line;
    EXPECT_EQ(meaning.may_be_done, cells[4] == "yes") << line;
    ++row_count;
  }
  EXPECT_GT(row_count, 50);
}

TEST(SlipctlVerdictsTest, BlamesNoNodeForItsOwnErrors) {
  EXPECT_FALSE(IsTransient(absl::CancelledError("interrupted")));
  EXPECT_FALSE(IsTransient(absl::InternalError("cannot write the file")));
  EXPECT_TRUE(IsTransient(absl::UnavailableError("not yet")));
  EXPECT_FALSE(Classify(absl::UnavailableError("not yet")).try_next);
}

TEST(SlipctlVerdictsTest, RepeatsAnUnansweredReadButNoWrite) {
  const absl::Status silence = NoAnswerError({.endpoint = "n1", .timeout = absl::Seconds(1)});
  EXPECT_TRUE(IsForAnotherNode(silence, Effect::kNone));
  EXPECT_FALSE(IsForAnotherNode(silence, Effect::kWrite));
}

}  // namespace
}  // namespace slipstream::cli

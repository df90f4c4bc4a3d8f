#include "node/service/ranges/list_request.h"

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/key_list.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using storage::KeyOrder;
using storage::ListRange;
using ::testing::HasSubstr;

RangeRequest Range(absl::string_view prefix, absl::string_view from, absl::string_view to) {
  return {.prefix = prefix, .from = from, .to = to};
}

void ExpectRefused(const absl::Status& status, absl::string_view reason, const std::string& what) {
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(what)));
  EXPECT_EQ(base::ReasonOf(status), reason);
}

TEST(ListRangeOfTest, AllConditionsHold) {
  const storage::Limits limits;
  EXPECT_THAT(ListRangeOf({}, limits), IsOkAndHolds(ListRange{}));
  EXPECT_THAT(ListRangeOf(Range("b", "", ""), limits),
              IsOkAndHolds(ListRange{.first = "b", .end = "c"}));
  EXPECT_THAT(ListRangeOf(Range("b", "a", "bm"), limits),
              IsOkAndHolds(ListRange{.first = "b", .end = "bm"}));
  EXPECT_TRUE(ListRangeOf(Range("", "b", "b"), limits)->is_empty());
  EXPECT_TRUE(ListRangeOf(Range("a", "b", ""), limits)->is_empty());
}

TEST(ListRangeOfTest, RefusesBoundsInTheWrongOrder) {
  ExpectRefused(ListRangeOf(Range("", "b", "a"), {}).status(), base::kReasonMessageInvalid,
                "range.from: \"b\" is greater than range.to, \"a\"; swap them");
}

TEST(ListRangeOfTest, RefusesBoundsThatAreLongerThanAKey) {
  const std::string longest(4096, 'k');
  const std::string too_long(4097, 'k');
  EXPECT_OK(ListRangeOf(Range(longest, longest, longest), {}));
  const std::string what = "4097 bytes, of at most 4096";
  ExpectRefused(ListRangeOf(Range(too_long, "", ""), {}).status(), base::kReasonKeySize,
                absl::StrCat("range.prefix: ", what));
  ExpectRefused(ListRangeOf(Range("", too_long, ""), {}).status(), base::kReasonKeySize,
                absl::StrCat("range.from: ", what));
  ExpectRefused(ListRangeOf(Range("", "", too_long), {}).status(), base::kReasonKeySize,
                absl::StrCat("range.to: ", what));
}

TEST(DeletedRangeOfTest, NeedsACondition) {
  ExpectRefused(DeletedRangeOf({}, {}).status(), base::kReasonMessageInvalid,
                "range: has no condition; to delete all keys");
  const std::string zero(1, '\0');
  EXPECT_THAT(DeletedRangeOf(Range("", zero, ""), {}), IsOkAndHolds(ListRange{.first = zero}));
  EXPECT_OK(DeletedRangeOf(Range("p", "", ""), {}));
  EXPECT_OK(DeletedRangeOf(Range("", "", "t"), {}));
}

ListRequest Request(const RangeRequest& range, bool reverse, absl::string_view token) {
  return {.range = range,
          .order = reverse ? KeyOrder::kFalling : KeyOrder::kRising,
          .page_token = token};
}

TEST(ListTokenTest, LeadsBackToItsKey) {
  for (const bool reverse : {false, true}) {
    const RangeRequest range = Range("user:", "", "user:5");
    absl::StatusOr<ListOptions> options = ListOptionsOf(Request(range, reverse, ""), {});
    ASSERT_OK(options);
    EXPECT_EQ(options->after, "");
    for (const std::string& key : {std::string(), std::string("user:\0\xff", 7)}) {
      const std::string token = ListTokenOf(*options, key);
      EXPECT_NE(token, "") << "that would end the list";
      EXPECT_EQ(ListOptionsOf(Request(range, reverse, token), {})->after, key);
    }
  }
}

// The digest was made with another implementation of SHA-256, from the words of the format.
TEST(ListTokenTest, ThoseOfOldStayValid) {
  const std::string token = absl::HexStringToBytes("026bf69acc30c4407d757365723a3137");
  EXPECT_EQ(ListOptionsOf(Request(Range("user:", "", ""), false, token), {})->after, "user:17");
  const std::string reverse = absl::HexStringToBytes("027aadb7b9541014676b");
  EXPECT_EQ(ListOptionsOf(Request({}, true, reverse), {})->after, "k");
}

TEST(ListTokenTest, ThatOfAnotherListIsRefused) {
  const RangeRequest range = Range("user:", "", "");
  const std::string token = ListTokenOf(*ListOptionsOf(Request(range, false, ""), {}), "user:1");
  for (const ListRequest& other :
       {Request(range, true, token), Request(Range("user", "", ""), false, token),
        Request({}, false, token), Request(Range("user:", "user:0", ""), false, token)}) {
    ExpectRefused(ListOptionsOf(other, {}).status(), base::kReasonMessageInvalid,
                  "page_token: is of another list; send it with the range and the reverse");
  }
}

TEST(ListTokenTest, WhatIsNoneIsRefused) {
  const RangeRequest range = Range("user:", "", "");
  const std::string token = ListTokenOf(*ListOptionsOf(Request(range, false, ""), {}), "");
  const std::string scan_token = absl::StrCat("\1", std::string(20, 'i'));
  for (const std::string& invalid :
       {std::string("x"), token.substr(0, 1), token.substr(0, token.size() - 1), scan_token,
        absl::StrCat(token, "other"), absl::StrCat(token, "user:", std::string(4092, 'k'))}) {
    ExpectRefused(ListOptionsOf(Request(range, false, invalid), {}).status(),
                  base::kReasonMessageInvalid, "page_token: is none that a list has returned");
  }
}

}  // namespace
}  // namespace slipstream::node

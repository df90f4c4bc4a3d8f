#include "node/service/access.h"

#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;

// All strings of up to `size` bytes over the least byte, a letter, the next one and the greatest.
std::vector<std::string> ShortStrings(size_t size) {
  std::vector<std::string> all = {""};
  for (size_t i = 0; all[i].size() < size; ++i) {
    for (const char byte : {'\0', 'a', 'b', '\xff'}) all.push_back(all[i] + byte);
  }
  return all;
}

TEST(GrantsTest, WritingIncludesReadingAndGrantsAddUp) {
  const Grants grants = *Grants::Limit(
      Role::kWriter, {{Access::kRead, "a/"}, {Access::kWrite, "a/b/"}, {Access::kWrite, "c"}});
  EXPECT_OK(grants.CheckKey("a/", Access::kRead));
  EXPECT_OK(grants.CheckKey("a/b/1", Access::kWrite));
  EXPECT_OK(grants.CheckKey("cd", Access::kRead));
  EXPECT_THAT(grants.CheckKey("a", Access::kRead), StatusIs(absl::StatusCode::kPermissionDenied));
  EXPECT_THAT(grants.CheckKey("a/1", Access::kWrite),
              StatusIs(absl::StatusCode::kPermissionDenied,
                       R"(this call needs a grant to write the key "a/1", and the client may )"
                       R"(only read "a/", write "a/b/", write "c")"));
}

TEST(GrantsTest, ARangeIsAllowedOnlyIfEachOfItsKeysIs) {
  const std::vector<std::string> bounds = ShortStrings(2);
  const std::vector<std::string> keys = ShortStrings(3);
  std::vector<absl::optional<std::string>> ends(bounds.begin(), bounds.end());
  ends.emplace_back();
  for (const std::string& prefix : absl::MakeSpan(bounds).subspan(1)) {
    const Grants grants = *Grants::Limit(Role::kReader, {{Access::kRead, prefix}});
    ASSERT_OK(grants.CheckRange(storage::RangeOfPrefix(prefix), Access::kRead));
    ASSERT_FALSE(grants.CheckRange(storage::RangeOfPrefix(prefix), Access::kWrite).ok());
    for (const std::string& first : bounds) {
      for (const auto& end : ends) {
        const storage::ListRange range{.first = first, .end = end};
        if (!grants.CheckRange(range, Access::kRead).ok()) continue;
        for (const std::string& key : keys)
          ASSERT_TRUE(!range.Contains(key) || key.starts_with(prefix));
      }
    }
  }
}

TEST(GrantsTest, AFaultOfStorageNamesNoHashToALimitedCaller) {
  for (const absl::Status& fault :
       {base::WithReason(absl::DataLossError("key_id 0123"), base::kReasonRecordDamaged),
        base::WithReason(absl::UnavailableError("key_id 0123"), base::kReasonEngineFailed)}) {
    EXPECT_EQ(Grants().Conceal(fault), fault);
    const absl::Status told = Grants::Limit(Role::kReader, {{Access::kRead, "a"}})->Conceal(fault);
    EXPECT_THAT(told, StatusIs(fault.code(), ::testing::Not(::testing::HasSubstr("0123"))));
    EXPECT_EQ(base::ReasonOf(told), base::ReasonOf(fault));
  }
}

TEST(GrantsTest, AnEdgeWritesAllBehindItsAnchorButItsLimit) {
  const Grants edge = Grants::Limit(Role::kWriter, {{Access::kWrite, "mirror:sale/"}}).value();
  for (const char* key : {"mirror:sale/", "mirror:sale/,replaced:sale/a,bytes-max"})
    EXPECT_OK(edge.CheckKey(key, Access::kWrite));
  EXPECT_OK(edge.CheckRange(storage::RangeOfPrefix("mirror:sale/,replaced:"), Access::kWrite));
  EXPECT_OK(edge.CheckKey("mirror:sale/,bytes-max", Access::kRead));
  EXPECT_TRUE(absl::IsPermissionDenied(edge.CheckKey("mirror:sale/,bytes-max", Access::kWrite)));
  for (const char* prefix : {"mirror:sale/", "mirror:sale/,", "mirror:sale/,bytes"}) {
    EXPECT_TRUE(
        absl::IsPermissionDenied(edge.CheckRange(storage::RangeOfPrefix(prefix), Access::kWrite)));
  }
  const Grants manager = Grants::Limit(Role::kWriter, {{Access::kWrite, "mirror:"}}).value();
  EXPECT_OK(manager.CheckKey("mirror:sale/,bytes-max", Access::kWrite));
}

}  // namespace
}  // namespace slipstream::node

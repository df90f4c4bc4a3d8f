#include "node/rpc/operations.h"

#include "absl/status/status.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(ListRequestOfTest, KnowsEveryDetailAndNoOther) {
  v1::ListRequest request;
  EXPECT_EQ(ListRequestOf(request)->detail, ListDetail::kValues);
  request.set_detail(v1::LIST_DETAIL_KEYS);
  EXPECT_EQ(ListRequestOf(request)->detail, ListDetail::kKeys);
  request.set_detail(v1::LIST_DETAIL_VERSIONS);
  EXPECT_EQ(ListRequestOf(request)->detail, ListDetail::kVersions);
  request.set_detail(v1::LIST_DETAIL_VALUES);
  EXPECT_EQ(ListRequestOf(request)->detail, ListDetail::kValues);
  request.set_detail(static_cast<v1::ListDetail>(4));
  const absl::Status refusal = ListRequestOf(request).status();
  EXPECT_THAT(refusal,
              base::testing::StatusIs(absl::StatusCode::kInvalidArgument,
                                      ::testing::HasSubstr("detail: 4 is none; must be 1 (keys)")));
  EXPECT_EQ(base::ReasonOf(refusal), base::kReasonMessageInvalid);
}

}  // namespace
}  // namespace slipstream::node

#include "node/edge/edge_grants.h"

#include <string>

#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

v1::CheckInRequest RequestWith(const std::string& prefix, bool uploads) {
  v1::CheckInRequest request;
  v1::MirrorStatus& mirror = *request.mutable_report()->add_mirrors();
  mirror.set_prefix(prefix);
  mirror.set_uploads(uploads);
  return request;
}

bool Counts(Role role, const Grants& grants, v1::CheckInRequest request) {
  EXPECT_OK(LimitToGrants(role, grants, request));
  return request.report().mirrors_size() == 1;
}

TEST(EdgeGrantsTest, AnEdgeSpeaksOnlyForThePrefixesThatItCouldMirror) {
  ASSERT_OK_AND_ASSIGN(const Grants grants,
                       Grants::Limit(Role::kWriter, {{Access::kRead, "price/"},
                                                     {Access::kRead, "mirror:price/"},
                                                     {Access::kWrite, "sale/1/"},
                                                     {Access::kWrite, "mirror:sale/1/"},
                                                     {Access::kRead, "public/"}}));
  EXPECT_TRUE(Counts(Role::kWriter, grants, RequestWith("price/", false)));
  EXPECT_TRUE(Counts(Role::kWriter, grants, RequestWith("sale/1/", true)));
  EXPECT_FALSE(Counts(Role::kWriter, grants, RequestWith("price/", true)));
  EXPECT_FALSE(Counts(Role::kWriter, grants, RequestWith("sale/2/", true)));
  EXPECT_FALSE(Counts(Role::kWriter, grants, RequestWith("public/", false)));
}

TEST(EdgeGrantsTest, AReaderOfAllKeysHasNoUpload) {
  EXPECT_TRUE(Counts(Role::kReader, {}, RequestWith("price/", false)));
  EXPECT_FALSE(Counts(Role::kReader, {}, RequestWith("sale/1/", true)));
}

TEST(EdgeGrantsTest, AClientWithoutTheGrantOfAnAnchorIsNoEdge) {
  ASSERT_OK_AND_ASSIGN(const Grants grants,
                       Grants::Limit(Role::kReader, {{Access::kRead, "public/"}}));
  v1::CheckInRequest request;
  EXPECT_TRUE(absl::IsPermissionDenied(LimitToGrants(Role::kReader, grants, request)));
}

}  // namespace
}  // namespace slipstream::node

#include "node/tls/identity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/error_reason.h"
#include "base/testing/status_matchers.h"

namespace slipstream::node {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;

TEST(IdentityTest, IsReadAsItIsWritten) {
  const Identity identity{.cluster = "shop", .role = Role::kWriter, .name = "cart-1.eu"};
  EXPECT_EQ(ToUri(identity), "slipstream://shop/writer/cart-1.eu");
  EXPECT_THAT(ParseIdentity(ToUri(identity)), IsOkAndHolds(identity));
}

TEST(IdentityTest, NothingElseIsRead) {
  for (const std::string uri :
       {"", "slipstream://", "slipstream://shop/writer", "slipstream://shop/writer/",
        "slipstream:///writer/a", "slipstream://shop/writer/a/b", "slipstream://shop/owner/a",
        "slipstream://shop/Writer/a", "spiffe://shop/writer/a", "slipstream://shop/writer/a b",
        "slipstream://shop/writer/..", "slipstream://shop/writer/a%2fb"}) {
    EXPECT_THAT(ParseIdentity(uri), StatusIs(absl::StatusCode::kInvalidArgument)) << uri;
  }
  EXPECT_THAT(ParseIdentity("slipstream://shop/writer/" + std::string(65, 'a')),
              StatusIs(absl::StatusCode::kInvalidArgument));
  EXPECT_OK(ParseIdentity("slipstream://shop/writer/" + std::string(64, 'a')));
}

TEST(IdentityTest, ARoleMayDoWhatItsNameSays) {
  const auto allowed = [](Role role) {
    std::string accesses;
    if (MayDo(role, Access::kRead)) accesses += "read ";
    if (MayDo(role, Access::kWrite)) accesses += "write ";
    if (MayDo(role, Access::kAdminister)) accesses += "administer ";
    if (MayDo(role, Access::kReplicate)) accesses += "replicate ";
    return accesses;
  };
  EXPECT_EQ(allowed(Role::kReader), "read ");
  EXPECT_EQ(allowed(Role::kWriter), "read write ");
  EXPECT_EQ(allowed(Role::kAdmin), "read write administer ");
  EXPECT_EQ(allowed(Role::kPeer), "read replicate ");
}

TEST(IdentityTest, ARefusalSaysWhoNeedsWhat) {
  const absl::Status status =
      CheckAccess({.cluster = "shop", .role = Role::kReader, .name = "bob"}, Access::kWrite);
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kPermissionDenied,
                               "reader bob of the cluster shop may not do this: it needs the role "
                               "writer or admin"));
  EXPECT_EQ(base::ReasonOf(status), "ACCESS_DENIED");
}

TEST(IdentityTest, GrantsOfAnyBytesAreReadAsTheyAreWritten) {
  const Identity identity{
      .cluster = "c",
      .role = Role::kWriter,
      .name = "n",
      .grants = *Grants::Limit(Role::kWriter, {{Access::kRead, "a.b/"},
                                               {Access::kWrite, std::string("&read=%\0\xff", 9)}})};
  EXPECT_EQ(ToUri(identity), "slipstream://c/writer/n?read=a.b%2F&write=%26read%3D%25%00%FF");
  EXPECT_THAT(ParseIdentity(ToUri(identity)), IsOkAndHolds(identity));
}

TEST(IdentityTest, DoubtfulGrantsMakeItInvalid) {
  for (const std::string rest :
       {"writer/n?", "writer/n?read=", "writer/n?read", "writer/n?read=a&", "writer/n?deny=a",
        "writer/n?read=a/", "writer/n?read=%2", "writer/n?read=%", "writer/n?read=%2g",
        "writer/n?read=a?", "reader/n?write=a", "admin/n?read=a", "peer/n?read=a"}) {
    EXPECT_THAT(ParseIdentity("slipstream://c/" + rest),
                StatusIs(absl::StatusCode::kInvalidArgument))
        << rest;
  }
}

TEST(IdentityTest, GrantsAreLimitedInNumberAndBytes) {
  std::string uri = "slipstream://c/reader/n?read=a";
  for (int count = 1; count < 16; ++count) uri += "&read=a";
  EXPECT_FALSE(ParseIdentity(uri + "&read=a").ok());
  uri.resize(2048, 'a');
  EXPECT_OK(ParseIdentity(uri));
  EXPECT_FALSE(ParseIdentity(uri + "a").ok());
}

TEST(IdentityTest, EachOfARowHasTheRightsOfThoseBeforeIt) {
  const std::string row[] = {"reader/n?read=ab", "reader/n?read=a", "writer/n?read=a&write=ab",
                             "writer/n?write=a", "writer/n",        "admin/n"};
  for (const std::string& one : row) {
    for (const std::string& other : row) {
      EXPECT_EQ(HasRightsOf(*ParseIdentity("slipstream://c/" + one),
                            *ParseIdentity("slipstream://c/" + other)),
                &one >= &other)
          << one << " " << other;
    }
  }
}

}  // namespace
}  // namespace slipstream::node

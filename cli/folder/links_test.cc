#include "cli/folder/links.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(LinksTest, TakesThoseThatEndInTheFolder) {
  const Links links = {{"enabled/relative", "../available/shop"},
                       {"enabled/absolute", "/etc/nginx/available/shop"},
                       {"round", "../nginx/./enabled//relative"},
                       {"top", "."}};
  EXPECT_THAT(FindOutsideLinks(links, "/etc/nginx"), IsEmpty());
  EXPECT_THAT(FindOutsideLinks(links, "/srv/nginx"), ElementsAre("enabled/absolute"));
}

TEST(LinksTest, NamesThoseThatLeaveIt) {
  for (const char* target : {"..", "../passwd", "/", "/etc", "/etc/nginx2/a", "a/../../passwd",
                             "../other/../nginx/a", "link"}) {
    EXPECT_THAT(FindOutsideLinks({{"link", target}}, "/etc/nginx"), ElementsAre("link")) << target;
  }
}

TEST(LinksTest, FollowsOtherLinksBeforeItGoesUp) {
  const Links links = {{"a/b/top", "../.."}, {"out", "a/b/top/../passwd"}, {"via", "out/x"}};
  EXPECT_THAT(FindOutsideLinks(links, "/etc/nginx"), ElementsAre("out", "via"));
}

}  // namespace
}  // namespace slipstream::cli

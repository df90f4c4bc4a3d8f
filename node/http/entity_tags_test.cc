#include "node/http/entity_tags.h"

#include "absl/types/optional.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;
using ::testing::FieldsAre;
using ::testing::IsEmpty;
using ::testing::Optional;

TEST(EntityTagsTest, AStarIsAnyTag) {
  EXPECT_THAT(ParseEntityTags(" * "), Optional(FieldsAre(true, IsEmpty(), IsEmpty())));
  EXPECT_THAT(ParseEntityTags(R"("*")"), Optional(FieldsAre(false, ElementsAre("*"), IsEmpty())));
}

TEST(EntityTagsTest, ReadsAListOfStrongAndWeakTags) {
  EXPECT_THAT(ParseEntityTags(R"(,"a,b" , W/"c",, d,"",)"),
              Optional(FieldsAre(false, ElementsAre("a,b", "d", ""), ElementsAre("c"))));
  EXPECT_THAT(ParseEntityTags(""), Optional(FieldsAre(false, IsEmpty(), IsEmpty())));
}

TEST(EntityTagsTest, RefusesWhatIsNoList) {
  for (const char* text : {R"("a)", R"(a")", R"("a" "b")", R"("a"b)", R"(*, "a")", "W/", "a b"}) {
    EXPECT_FALSE(ParseEntityTags(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace slipstream::node

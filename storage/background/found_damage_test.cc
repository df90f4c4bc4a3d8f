#include "storage/background/found_damage.h"

#include <cstdint>
#include <vector>

#include "base/key_id.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/scrub_progress.h"

namespace slipstream::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(FoundDamageTest, TellsEachPlaceOnce) {
  FoundDamage found;
  const base::KeyId first = base::KeyIdOf("first");
  const base::KeyId second = base::KeyIdOf("second");
  found.Know({.segment_number = 1, .first_offset = 4096});
  for (int turn = 0; turn < 2; ++turn) {
    found.Note({.segment_number = 1, .offset = 4096}, "told by Open", &first);
    found.Note({.segment_number = 2, .offset = 4160}, "why", &first);
    found.Note({.segment_number = 2, .offset = 8256}, "why else", &second);
  }
  const std::vector<ScrubFinding> findings = found.Take();
  ASSERT_EQ(findings.size(), 1u);
  EXPECT_EQ(findings[0].segment_number, 2u);
  EXPECT_EQ(findings[0].place_count, 2u);
  EXPECT_EQ(findings[0].cause, "why");
  EXPECT_THAT(findings[0].key_ids, ElementsAre(first, second));
  EXPECT_TRUE(findings[0].knows_keys);
  found.Note({.segment_number = 2, .offset = 4160}, "why", &first);
  EXPECT_THAT(found.Take(), IsEmpty());
}

TEST(FoundDamageTest, IsBounded) {
  FoundDamage found;
  const auto note_in = [&found](uint32_t segment_number) {
    found.Note({.segment_number = segment_number, .offset = 4096}, "why", nullptr);
  };
  for (uint32_t number = 1; number <= FoundDamage::kFindingsMax + 1; ++number) note_in(number);
  EXPECT_EQ(found.Take().size(), FoundDamage::kFindingsMax);
  // What found no room is news when it is met again.
  note_in(FoundDamage::kFindingsMax + 1);
  EXPECT_EQ(found.Take().size(), 1u);
}

}  // namespace
}  // namespace slipstream::storage

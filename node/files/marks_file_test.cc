#include "node/files/marks_file.h"

#include <cstddef>
#include <string>

#include "absl/strings/escaping.h"
#include "base/crc32c.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

constexpr base::ActorId kA{1};
constexpr base::ActorId kB{2};
constexpr base::ActorId kC{3};

std::string FileAsDocumented() {
  const std::string body = absl::HexStringToBytes(
      "01000000"                                                    // Format.
      "0200000000000000"                                            // Actor.
      "0900000000000000"                                            // LSN.
      "03000000"                                                    // Flags.
      "0100000004000000000000000100000000000000"                    // Base.
      "00000000"                                                    // Earlier actors.
      "0100000008000000000000000300000000000000"                    // Ahead.
      "010000000a000000000000000300000000000000060000000000000001"  // Peers.
      "04000000000000000100000000000000ffffffffffffffff00000000");  // Marks.
  std::string head = "SLIPMARK";
  gossip::AppendLittle(base::Crc32c(body), head);
  return head + body;
}

TEST(MarksFileTest, HasTheDocumentedBytes) {
  MarksFile file{.actor = kB,
                 .lsn = 9,
                 .votes = true,
                 .is_exact = true,
                 .base = {{4, kA}},
                 .ahead = {{8, kC}},
                 .others = {{.node_id = 10, .actor = kC, .lsn = 6, .is_rolled_back = true}}};
  file.marks.Raise({4, kA});
  EXPECT_EQ(EncodeMarksFile(file), FileAsDocumented());
  ASSERT_OK_AND_ASSIGN(const MarksFile read, DecodeMarksFile(FileAsDocumented()));
  EXPECT_EQ(EncodeMarksFile(read), FileAsDocumented());
}

TEST(MarksFileTest, EveryFlippedBitAndEveryCutIsFound) {
  const std::string bytes = FileAsDocumented();
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string damaged = bytes;
    damaged[bit / 8] ^= 1 << bit % 8;
    EXPECT_TRUE(absl::IsDataLoss(DecodeMarksFile(damaged).status())) << bit;
    EXPECT_TRUE(absl::IsDataLoss(DecodeMarksFile(bytes.substr(0, bit / 8)).status())) << bit;
  }
}

}  // namespace
}  // namespace slipstream::node

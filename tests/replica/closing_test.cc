// The catch-ups that raise the stable mark, while writes are on their way.

#include <cstddef>
#include <string>
#include <variant>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

// The node 1 closes a timestamp of the node 0, which gets more keys than a sample has just before
// it answers.
class ClosingTest : public GrownFixture {
 protected:
  static constexpr int kKeyCount = 300;

  ClosingTest() {
    BootNew({.join = {"node0"}});
    Settle();
  }

  // Ends as soon as the stable mark has risen, and expects the keys to be there by then.
  void Close(absl::FunctionRef<void(const std::string& key)> write) {
    const base::Hlc written = cluster_.Put(0, "cause", "v").versions[0].hlc;
    cluster_.interceptor =
        [&](size_t, size_t to,
            const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      if (std::holds_alternative<PushRecordsRequest>(request) && loses_pushes_ && call_count_ > 0)
        return absl::ResourceExhaustedError("too busy");
      const bool is_of_repair = std::holds_alternative<ListChangesRequest>(request) ||
                                std::holds_alternative<FetchRecordsRequest>(request) ||
                                std::holds_alternative<merkle::ReconcileRequest>(request);
      if (to == 0 && is_of_repair && ++call_count_ == 1) {
        for (int i = 0; i < kKeyCount; ++i) write(absl::StrCat(i));
      }
      return absl::nullopt;
    };
    for (const absl::Time end = cluster_.now() + kGrace;
         cluster_.at(1).store().ledger().stable() < written;) {
      ASSERT_LT(cluster_.now(), end);
      cluster_.Run(absl::Milliseconds(1));
    }
    for (int i = 0; i < kKeyCount; ++i) ASSERT_EQ(cluster_.Get(1, absl::StrCat(i)), "v") << i;
  }

  // Its push leaves with the next tick.
  void Put(const std::string& key) {
    ASSERT_OK(cluster_.at(0).Write({{.key = key, .value = "v"}}, storage::Atomicity::kEach,
                                   cluster_.now()));
  }

  bool loses_pushes_ = false;
  size_t call_count_ = 0;
};

TEST_F(ClosingTest, TakesOneCallIfPushesBringTheRest) {
  Close([this](const std::string& key) { Put(key); });
  EXPECT_EQ(call_count_, 1);
}

TEST_F(ClosingTest, SearchesIfThePushesAreLost) {
  loses_pushes_ = true;
  Close([this](const std::string& key) { Put(key); });
  EXPECT_GT(call_count_, 1);
}

TEST_F(ClosingTest, SearchesForWritesThatThePeerHoldsBeyondItsMarks) {
  base::Hlc hlc = base::HlcFromTime(cluster_.now());
  Close([&](const std::string& key) {
    const storage::Record orphan{
        .key = key, .value = "v", .version = {++hlc, base::ActorId{7}}, .sequence = 1};
    ASSERT_OK(cluster_.at(0).store().Apply({orphan}, storage::Atomicity::kEach, cluster_.now()));
  });
  EXPECT_GT(call_count_, 1);
}

}  // namespace
}  // namespace slipstream::node

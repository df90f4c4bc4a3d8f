#include "node/wire/wire_serial.h"

#include "base/key_id.h"
#include "gtest/gtest.h"
#include "node/wire/wire_marks.h"

namespace slipstream::node {
namespace {

TEST(WireSerialTest, APollKeepsItsKeysAndVersions) {
  const ConfirmRequest request{.key_ids = {base::KeyIdOf("a"), base::KeyIdOf("b")}};
  EXPECT_EQ(FromProto(ToProto(request)).value().key_ids, request.key_ids);
  const ConfirmResponse response{.versions = {{}, {7, base::ActorId{8}}}};
  EXPECT_EQ(FromProto(ToProto(response)).value().versions, response.versions);
}

TEST(WireSerialTest, APollWithAPartOfAKeyIdIsRefused) {
  v1::ConfirmRequest message;
  message.set_key_ids("short");
  EXPECT_TRUE(absl::IsInvalidArgument(FromProto(message).status()));
}

TEST(WireSerialTest, AHeartbeatKeepsWhatLeadersAreJudgedBy) {
  v1::Standing message = ToProto(gossip::Heartbeat{
      .progress = {.sure_term = 3, .disk = gossip::DiskState::kSlow}, .busy_step = 4});
  const gossip::Heartbeat heard = FromProto(message).value();
  EXPECT_EQ(heard.progress.sure_term, 3);
  EXPECT_EQ(heard.progress.disk, gossip::DiskState::kSlow);
  EXPECT_EQ(heard.busy_step, 4);

  message.mutable_membership()->set_disk(256);
  EXPECT_EQ(FromProto(message).value().progress.disk, gossip::DiskState::kHanging);
}

}  // namespace
}  // namespace slipstream::node

// Epochs, promises, keys in quarantine and the file `members` from hostile bytes: refused, or read
// as something that keeps the rules of an epoch and is read again as it is written. The checksum of
// the file is made to fit.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "node/files/members_file.h"
#include "node/files/quarantine_file.h"

namespace slipstream::node {
namespace {

void CheckEpoch(const gossip::Epoch& epoch) {
  SLIP_CHECK(gossip::UnpackEpoch(gossip::PackEpoch(epoch)).value() == epoch);
  SLIP_CHECK(epoch.Voters().empty() == (epoch.number == 0));
  SLIP_CHECK(epoch.seats.size() <= gossip::kSeatsMax);
  for (const gossip::Seat& seat : epoch.seats) {
    SLIP_CHECK(epoch.Find(seat.id) == &seat);
    SLIP_CHECK(epoch.SeatOf(seat.node_id) == &seat);
  }
}

void Check(absl::string_view bytes) {
  if (const auto epoch = gossip::UnpackEpoch(bytes); epoch.ok()) CheckEpoch(*epoch);
  if (const auto promise = gossip::UnpackPromise(bytes); promise.ok())
    CheckEpoch(promise->accepted);

  if (const auto keys = UnpackQuarantined(bytes); keys.ok())
    SLIP_CHECK(UnpackQuarantined(PackQuarantined(*keys)).value().size() == keys->size());
  std::string head = "SLIPMEMB";
  gossip::AppendLittle(base::Crc32c(bytes), head);
  const auto file = DecodeMembersFile(head + std::string(bytes));
  SLIP_CHECK(file.ok() || absl::IsDataLoss(file.status()));
  if (!file.ok()) return;
  CheckEpoch(file->epoch);
  CheckEpoch(file->promise.accepted);
  const std::string encoded = EncodeMembersFile(*file);
  SLIP_CHECK(EncodeMembersFile(DecodeMembersFile(encoded).value()) == encoded);
}

}  // namespace
}  // namespace slipstream::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::node::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}

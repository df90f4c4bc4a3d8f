// A stored group of a push from hostile bytes. Its records get valid checksums first, which no
// fuzzer would find by itself. What passes reads the same in place and by Protobuf, and an engine
// that has taken it opens again without damage.

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/random.h"
#include "node/messages/peer_messages.h"
#include "node/record/record_groups.h"
#include "node/wire/wire.h"
#include "node/wire/wire_checksum.h"
#include "slipstream/v1/peer.pb.h"
#include "storage/engine.h"
#include "storage/format/record.h"
#include "storage/io/memory_file_system.h"
#include "storage/testing/small_store.h"

namespace slipstream::node {
namespace {

// Returns the records that `bytes` claim to be.
std::vector<storage::RecordView> FixChecksums(std::string& bytes) {
  std::vector<storage::RecordView> records;
  for (size_t offset = 0; storage::ClaimedRecordBytes(bytes.substr(offset)) != 0;) {
    storage::RecordView& record =
        records.emplace_back(storage::ViewRecord(absl::string_view(bytes).substr(offset)));
    record.header.crc32c = storage::RecordCrc(record.header, record.key, record.value);
    std::memcpy(&bytes[offset], &record.header.crc32c, sizeof(record.header.crc32c));
    offset += record.bytes();
  }
  return records;
}

void CheckEngineTakes(const std::vector<storage::RecordView>& records) {
  storage::MemoryFileSystem fs;
  base::Random rng(1);
  const auto open = [&] {
    return storage::Engine::Open(&fs, "/data", storage::testing::SmallOptions(), &rng, nullptr)
        .value();
  };
  std::unique_ptr<storage::Engine> engine = open();
  const auto atomicity =
      records[0].header.tx_id == 0 ? storage::Atomicity::kEach : storage::Atomicity::kAll;
  const absl::Status status = engine->ApplyStored(records, atomicity).status();
  SLIP_CHECK(status.ok() || absl::IsDataLoss(status) || absl::IsInvalidArgument(status));
  SLIP_CHECK_OK(engine->Close());
  engine.reset();
  SLIP_CHECK(open()->recovery_report().damaged.empty());
}

void CheckPush(std::string stored) {
  const std::vector<storage::RecordView> records = FixChecksums(stored);
  v1::PushRecordsRequest message;
  message.add_groups()->set_stored(stored);
  const absl::StatusOr<PeerRequest> in_place =
      DecodeRequest(KindOf<PushRecordsRequest>(), WithChecksum(message.SerializeAsString()));
  const absl::StatusOr<PushRecordsRequest> parsed = FromProto(message);
  SLIP_CHECK(in_place.ok() == parsed.ok());
  if (!parsed.ok()) return;
  const RecordGroups& groups = std::get<PushRecordsRequest>(*in_place).groups;
  SLIP_CHECK(groups.bytes() == parsed->groups.bytes());
  SLIP_CHECK(groups.StoredAt(0) == stored);
  SLIP_CHECK(groups[0].record_count == records.size());
  CheckEngineTakes(records);
}

}  // namespace
}  // namespace slipstream::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  // It shares the corpus of a frame's records, whose first byte is their count.
  if (size > 0) slipstream::node::CheckPush({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}

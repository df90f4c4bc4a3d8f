#include "node/wire/wire.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/token.h"
#include "node/messages/peer_messages.h"
#include "node/record/record_check.h"
#include "node/wire/wire_checksum.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

// Children are told apart by so many bits.
constexpr int kChildBits = 4;
constexpr size_t kFingerprintBytes = 8;
// As an HLC's milliseconds.
constexpr uint64_t kClockMsMax = (uint64_t{1} << 48) - 1;

absl::Status CheckCount(absl::string_view field, size_t count) {
  if (count <= kPeerElementsMax) return absl::OkStatus();
  return InvalidField(field, absl::StrCat(count, " elements, of at most ", kPeerElementsMax));
}

// What a node says whose tree is settling. No tree has this root, so that it differs from all
// others.
base::Digest NoRoot() {
  base::Digest root;
  root.bytes.fill(0xff);
  return root;
}

v1::NodeSummary SummaryToProto(NodeSummary summary) {
  v1::NodeSummary message;
  message.set_node_id(summary.node_id);
  message.set_actor(static_cast<uint64_t>(summary.actor));
  message.set_name(std::move(summary.name));
  message.set_root(std::string((summary.settling ? NoRoot() : summary.root).view()));
  message.set_key_count(summary.key_count);
  message.set_expired_count(summary.expired_count);
  message.set_hlc(summary.hlc);
  message.set_run(summary.run);
  message.set_cluster_name(std::move(summary.cluster_name));
  message.set_cluster_id(summary.cluster_id);
  message.set_certificate_name(std::move(summary.machine.certificate));
  message.set_redis_rules_crc(summary.redis_rules_crc);
  message.set_stored_form(summary.stored_form);
  message.set_is_name_given(!summary.machine.node.empty());
  message.set_clock_ms(summary.clock_ms);
  message.set_trusts_clock(summary.trusts_clock);
  for (const uint64_t node_id : summary.repairs_with) message.add_repairs_with(node_id);
  return message;
}

absl::StatusOr<NodeSummary> SummaryFromProto(v1::NodeSummary message) {
  NodeSummary summary;
  summary.cluster_id = message.cluster_id();
  if (message.name().size() > kNodeNameBytesMax) {
    return InvalidField(
        "name", absl::StrCat(message.name().size(), " bytes, of at most ", kNodeNameBytesMax));
  }
  if (message.certificate_name().size() > kNodeNameBytesMax)
    return InvalidField("certificate_name", "is too long");
  if (!message.cluster_name().empty() && !storage::IsClusterName(message.cluster_name())) {
    return InvalidField("cluster_name", "is no name of a cluster");
  }
  if (message.clock_ms() > kClockMsMax) {
    return InvalidField("clock_ms", absl::StrCat(message.clock_ms(), ", of at most ", kClockMsMax));
  }
  if (const size_t count = message.repairs_with_size(); count > kRepairsWithMax) {
    return InvalidField("repairs_with",
                        absl::StrCat(count, " nodes, of at most ", kRepairsWithMax));
  }
  SLIP_ASSIGN_OR_RETURN(summary.root, DigestFromBytes("root", message.root()));
  summary.settling = summary.root == NoRoot();
  summary.node_id = message.node_id();
  summary.actor = base::ActorId{message.actor()};
  summary.name = std::move(*message.mutable_name());
  summary.redis_rules_crc = message.redis_rules_crc();
  summary.stored_form = message.stored_form();
  summary.machine = {message.certificate_name(), message.is_name_given() ? summary.name : ""};
  summary.key_count = message.key_count();
  summary.expired_count = std::min(message.expired_count(), message.key_count());
  summary.hlc = message.hlc();
  summary.run = message.run();
  summary.cluster_name = std::move(*message.mutable_cluster_name());
  summary.clock_ms = message.clock_ms();
  summary.trusts_clock = message.trusts_clock();
  summary.repairs_with.assign(message.repairs_with().begin(), message.repairs_with().end());
  return summary;
}

void ChildrenToProto(const merkle::ChildFingerprints& children, v1::ChildFingerprints& message) {
  message.set_prefix(PackPrefix(children.prefix));
  message.set_bit_count(children.prefix.bit_count);
  message.set_present(children.present);
  std::string bytes(children.fingerprints.size() * kFingerprintBytes, '\0');
  for (size_t index = 0; index < children.fingerprints.size(); ++index) {
    base::StoreLittle<uint64_t>(children.fingerprints[index],
                                bytes.data() + index * kFingerprintBytes);
  }
  message.set_fingerprints(std::move(bytes));
}

absl::StatusOr<merkle::ChildFingerprints> ChildrenFromProto(const v1::ChildFingerprints& message) {
  merkle::ChildFingerprints children;
  SLIP_ASSIGN_OR_RETURN(children.prefix, UnpackPrefix(message.prefix(), message.bit_count()));
  if (children.prefix.bit_count % kChildBits != 0 ||
      children.prefix.bit_count > base::kKeyIdBits - kChildBits) {
    return InvalidField("bit_count",
                        absl::StrCat(message.bit_count(), ", must be a multiple of ", kChildBits,
                                     " of at most ", base::kKeyIdBits - kChildBits));
  }
  if (message.present() > UINT16_MAX) {
    return InvalidField("present", absl::StrCat(message.present(), ", of at most ", UINT16_MAX));
  }
  children.present = static_cast<uint16_t>(message.present());
  const size_t count = std::popcount(children.present);
  if (message.fingerprints().size() != count * kFingerprintBytes) {
    return InvalidField("fingerprints",
                        absl::StrCat(message.fingerprints().size(), " bytes, must be ",
                                     count * kFingerprintBytes, " for ", count, " children"));
  }
  base::ByteReader reader(message.fingerprints());
  children.fingerprints.reserve(count);
  for (size_t index = 0; index < count; ++index) {
    children.fingerprints.push_back(reader.ReadLittle<uint64_t>());
  }
  return children;
}

void ListToProto(const merkle::EntryList& list, v1::EntryList& message) {
  message.set_prefix(PackPrefix(list.prefix));
  message.set_bit_count(list.prefix.bit_count);
  message.set_entries(PackEntries(list.prefix, list.entries));
}

absl::StatusOr<merkle::EntryList> ListFromProto(const v1::EntryList& message) {
  merkle::EntryList list;
  SLIP_ASSIGN_OR_RETURN(list.prefix, UnpackPrefix(message.prefix(), message.bit_count()));
  SLIP_ASSIGN_OR_RETURN(list.entries, UnpackEntries("entries", list.prefix, message.entries()));
  const auto not_ascending = std::adjacent_find(
      list.entries.begin(), list.entries.end(),
      [](const auto& left, const auto& right) { return left.key_id >= right.key_id; });
  if (not_ascending != list.entries.end()) {
    return InvalidField("entries", absl::StrCat("entry ", not_ascending - list.entries.begin(),
                                                " is not before the next in key_id order"));
  }
  return list;
}

void VerdictToProto(const merkle::ListVerdict& verdict, v1::ListVerdict& message) {
  message.set_prefix(PackPrefix(verdict.prefix));
  message.set_bit_count(verdict.prefix.bit_count);
  message.set_wanted(PackKeyIds(verdict.prefix, verdict.wanted));
  message.set_newer(PackEntries(verdict.prefix, verdict.newer));
}

absl::StatusOr<merkle::ListVerdict> VerdictFromProto(const v1::ListVerdict& message) {
  merkle::ListVerdict verdict;
  SLIP_ASSIGN_OR_RETURN(verdict.prefix, UnpackPrefix(message.prefix(), message.bit_count()));
  SLIP_ASSIGN_OR_RETURN(verdict.wanted, UnpackKeyIds("wanted", verdict.prefix, message.wanted()));
  SLIP_ASSIGN_OR_RETURN(verdict.newer, UnpackEntries("newer", verdict.prefix, message.newer()));
  return verdict;
}

// Converts each element of a repeated field, naming the one that is refused. Elements are moved
// from where `messages` is not const.
template <typename Messages, typename Convert, typename Value>
absl::Status ConvertElements(absl::string_view field, Messages& messages, Convert convert,
                             std::vector<Value>& values) {
  SLIP_RETURN_IF_ERROR(CheckCount(field, messages.size()));
  values.reserve(messages.size());
  for (auto& message : messages) {
    absl::StatusOr<Value> value = convert(message);
    if (!value.ok()) return InElement(field, values.size(), value.status());
    values.push_back(*std::move(value));
  }
  return absl::OkStatus();
}

absl::StatusOr<storage::Record> TakeRecord(v1::Record& message) {
  return FromProto(std::move(message));
}

// Parses a `Message` and hands it to FromProto, which finds its own struct.
template <typename Message, typename Variant>
absl::StatusOr<Variant> Decode(absl::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return InvalidField(Message::descriptor()->name(),
                        absl::StrCat(bytes.size(), " bytes that are no such message"));
  }
  auto value = FromProto(std::move(message));
  if (!value.ok()) return InField(Message::descriptor()->name(), value.status());
  return Variant(*std::move(value));
}

// Returns a push without its groups.
v1::PushRecordsRequest StretchToProto(const gossip::Stretch& stretch) {
  v1::PushRecordsRequest message;
  if (stretch.through == 0) return message;
  *message.mutable_through() = ToProto(base::Version{stretch.through, stretch.actor});
  message.set_after(stretch.after);
  if (!stretch.base.empty()) message.set_base(gossip::PackToken(stretch.base));
  return message;
}

// Compressed records may be more than their message.
absl::Status CheckUnpackedSize(const RecordGroups& groups) {
  size_t bytes = 0;
  for (size_t index = 0; index < groups.size(); ++index)
    bytes += groups[index].message_bytes - groups[index].record_count * kRecordOverheadBytes;
  if (bytes <= kPeerMessageBytesMax) return absl::OkStatus();
  return InvalidField("groups",
                      absl::StrCat(bytes, " raw bytes, of at most ", kPeerMessageBytesMax));
}

// Takes the groups over as they are. Protobuf reads the fields behind them. It reads the whole of
// a push that another encoder has laid out otherwise, and of one to be refused, to name the field.
absl::StatusOr<PeerRequest> DecodePush(absl::string_view bytes) {
  absl::string_view rest = bytes;
  size_t record_count = 0;
  RecordGroups groups = RecordGroups::TakeFront(rest, [&record_count](const RecordRef& record) {
    return ++record_count <= kPeerElementsMax && CheckRecordFields(record).ok();
  });
  absl::StatusOr<PeerRequest> request = Decode<v1::PushRecordsRequest, PeerRequest>(rest);
  if (groups.empty()) return request;
  if (!request.ok() || !std::get<PushRecordsRequest>(*request).groups.empty()) {
    return Decode<v1::PushRecordsRequest, PeerRequest>(bytes);
  }
  SLIP_RETURN_IF_ERROR(CheckUnpackedSize(groups));
  std::get<PushRecordsRequest>(*request).groups = std::move(groups);
  return request;
}

// Returns the bytes of the message that has arrived as `bytes`.
absl::StatusOr<absl::string_view> Unwrap(absl::string_view bytes) {
  if (bytes.size() <= kPeerMessageBytesMax) return WithoutChecksum(bytes);
  return InvalidField("message",
                      absl::StrCat(bytes.size(), " bytes, of at most ", kPeerMessageBytesMax));
}

// Returns the bytes that are sent for `message`, behind the fields that are `encoded` already.
std::string Wrap(const google::protobuf::MessageLite& message, absl::string_view encoded = "") {
  const size_t size = message.ByteSizeLong();
  std::string bytes;
  bytes.reserve(kChecksumFieldBytes + encoded.size() + size);
  bytes.append(kChecksumFieldBytes, '\0').append(encoded.data(), encoded.size()).append(size, '\0');
  message.SerializeWithCachedSizesToArray(
      reinterpret_cast<uint8_t*>(bytes.data() + bytes.size() - size));
  FillInChecksum(bytes);
  return bytes;
}

}  // namespace

v1::ExchangeRootsRequest ToProto(ExchangeRootsRequest request) {
  v1::ExchangeRootsRequest message;
  *message.mutable_sender() = SummaryToProto(std::move(request.sender));
  message.set_sender_endpoint(std::move(request.sender_endpoint));
  message.set_interval_ms(static_cast<uint32_t>(absl::ToInt64Milliseconds(request.interval)));
  message.set_is_unreached(request.is_unreached);
  if (request.application.has_value())
    *message.mutable_application() = ToProto(*request.application);
  return message;
}

v1::ExchangeRootsResponse ToProto(ExchangeRootsResponse response) {
  v1::ExchangeRootsResponse message;
  *message.mutable_responder() = SummaryToProto(std::move(response.responder));
  *message.mutable_standing() = ToProto(response.heartbeat);
  return message;
}

absl::StatusOr<ExchangeRootsRequest> FromProto(v1::ExchangeRootsRequest message) {
  if (!message.has_sender()) return InvalidField("sender", "is missing");
  absl::StatusOr<NodeSummary> sender = SummaryFromProto(std::move(*message.mutable_sender()));
  if (!sender.ok()) return InField("sender", sender.status());
  if (const size_t bytes = message.sender_endpoint().size(); bytes > kEndpointBytesMax) {
    return InvalidField("sender_endpoint",
                        absl::StrCat(bytes, " bytes, of at most ", kEndpointBytesMax));
  }
  ExchangeRootsRequest request{.sender = *std::move(sender),
                               .sender_endpoint = std::move(*message.mutable_sender_endpoint()),
                               .interval = absl::Milliseconds(message.interval_ms()),
                               .is_unreached = message.is_unreached()};
  if (message.has_application()) {
    SLIP_ASSIGN_OR_RETURN(request.application, FromProto(message.application()));
  }
  return request;
}

absl::StatusOr<ExchangeRootsResponse> FromProto(v1::ExchangeRootsResponse message) {
  if (!message.has_responder()) return InvalidField("responder", "is missing");
  absl::StatusOr<NodeSummary> responder = SummaryFromProto(std::move(*message.mutable_responder()));
  if (!responder.ok()) return InField("responder", responder.status());
  ExchangeRootsResponse response{.responder = *std::move(responder)};
  SLIP_ASSIGN_OR_RETURN(response.heartbeat, FromProto(message.standing()));
  return response;
}

v1::ReconcileRequest ToProto(const merkle::ReconcileRequest& request) {
  v1::ReconcileRequest message;
  message.set_salt(request.salt.data(), request.salt.size());
  for (const auto& subtree : request.subtrees) ChildrenToProto(subtree, *message.add_subtrees());
  for (const auto& list : request.lists) ListToProto(list, *message.add_lists());
  return message;
}

absl::StatusOr<merkle::ReconcileRequest> FromProto(const v1::ReconcileRequest& message) {
  merkle::ReconcileRequest request;
  if (message.salt().size() != request.salt.size()) {
    return InvalidField(
        "salt", absl::StrCat(message.salt().size(), " bytes, must be ", request.salt.size()));
  }
  std::copy(message.salt().begin(), message.salt().end(), request.salt.begin());
  SLIP_RETURN_IF_ERROR(
      ConvertElements("subtrees", message.subtrees(), ChildrenFromProto, request.subtrees));
  SLIP_RETURN_IF_ERROR(ConvertElements("lists", message.lists(), ListFromProto, request.lists));
  return request;
}

v1::ReconcileResponse ToProto(const merkle::ReconcileResponse& response) {
  v1::ReconcileResponse message;
  message.set_handled_count(response.handled_count);
  for (const auto& subtree : response.subtrees) ChildrenToProto(subtree, *message.add_subtrees());
  for (const auto& list : response.lists) ListToProto(list, *message.add_lists());
  for (const auto& verdict : response.verdicts) VerdictToProto(verdict, *message.add_verdicts());
  message.set_is_partial(response.is_partial);
  return message;
}

absl::StatusOr<merkle::ReconcileResponse> FromProto(const v1::ReconcileResponse& message) {
  merkle::ReconcileResponse response;
  response.handled_count = message.handled_count();
  response.is_partial = message.is_partial();
  SLIP_RETURN_IF_ERROR(
      ConvertElements("subtrees", message.subtrees(), ChildrenFromProto, response.subtrees));
  SLIP_RETURN_IF_ERROR(ConvertElements("lists", message.lists(), ListFromProto, response.lists));
  SLIP_RETURN_IF_ERROR(
      ConvertElements("verdicts", message.verdicts(), VerdictFromProto, response.verdicts));
  return response;
}

v1::FetchRecordsRequest ToProto(const FetchRecordsRequest& request) {
  v1::FetchRecordsRequest message;
  message.set_copy_id(request.copy_id);
  message.set_key_ids(PackKeyIds(base::KeyPrefix{}, request.key_ids));
  return message;
}

absl::StatusOr<FetchRecordsRequest> FromProto(const v1::FetchRecordsRequest& message) {
  FetchRecordsRequest request;
  request.copy_id = message.copy_id();
  SLIP_RETURN_IF_ERROR(CheckCount("key_ids", message.key_ids().size() / base::kKeyIdBytes));
  SLIP_ASSIGN_OR_RETURN(request.key_ids,
                        UnpackKeyIds("key_ids", base::KeyPrefix{}, message.key_ids()));
  return request;
}

v1::FetchRecordsResponse ToProto(FetchRecordsResponse response) {
  v1::FetchRecordsResponse message;
  message.set_has_more(response.has_more);
  for (storage::Record& record : response.records) {
    *message.add_records() = ToProto(std::move(record));
  }
  message.set_handled_count(response.handled_count);
  return message;
}

absl::StatusOr<FetchRecordsResponse> FromProto(v1::FetchRecordsResponse message) {
  FetchRecordsResponse response;
  response.has_more = message.has_more();
  response.handled_count = message.handled_count();
  SLIP_RETURN_IF_ERROR(
      ConvertElements("records", *message.mutable_records(), TakeRecord, response.records));
  return response;
}

// EncodeRequest does without it. Tests hold the bytes of RecordGroups against this message's.
v1::PushRecordsRequest ToProto(const PushRecordsRequest& request) {
  v1::PushRecordsRequest message = StretchToProto(request.stretch);
  for (size_t index = 0; index < request.groups.size(); ++index) {
    v1::RecordGroup& group = *message.add_groups();
    if (request.groups[index].form != RecordGroups::Form::kPlain) {
      group.set_stored(std::string(request.groups.StoredAt(index)));
      continue;
    }
    for (storage::Record& record : request.groups.Unpack(index)) {
      *group.add_records() = ToProto(std::move(record));
    }
  }
  return message;
}

absl::StatusOr<PushRecordsRequest> FromProto(v1::PushRecordsRequest message) {
  PushRecordsRequest request;
  const auto take_group =
      [](v1::RecordGroup& group) -> absl::StatusOr<std::vector<storage::Record>> {
    std::vector<storage::Record> records;
    if (!group.stored().empty()) {
      if (!group.records().empty()) return InvalidField("records", "must not be beside stored");
      SLIP_RETURN_IF_ERROR(CheckStored(group.stored()));
      return records;
    }
    if (group.records().empty()) return InvalidField("records", "must not be empty");
    SLIP_RETURN_IF_ERROR(ConvertElements("records", *group.mutable_records(), TakeRecord, records));
    return records;
  };
  std::vector<std::vector<storage::Record>> groups;
  SLIP_RETURN_IF_ERROR(ConvertElements("groups", *message.mutable_groups(), take_group, groups));
  for (int index = 0; index < message.groups_size(); ++index) {
    const std::string& stored = message.groups(index).stored();
    stored.empty() ? request.groups.Add(groups[index]) : request.groups.AddStored(stored);
  }
  SLIP_RETURN_IF_ERROR(CheckUnpackedSize(request.groups));
  const base::Version through = FromProto(message.through());
  request.stretch = {.actor = through.actor, .after = message.after(), .through = through.hlc};
  SLIP_ASSIGN_OR_RETURN(request.stretch.base, TokenFromBytes("base", message.base()));
  return request;
}

v1::PushRecordsResponse ToProto(const PushRecordsResponse& response) {
  v1::PushRecordsResponse message;
  message.set_applied_count(response.applied_count);
  message.set_held_back_count(response.held_back_count);
  message.set_actor(static_cast<uint64_t>(response.actor));
  message.set_mark(response.mark);
  message.set_lsn(response.lsn);
  message.set_is_unsynced(response.is_unsynced);
  message.set_trusted_clock_ms(response.trusted_clock_ms);
  for (const gossip::Superseded& superseded : response.superseded) {
    v1::Superseded& added = *message.add_superseded();
    added.mutable_version()->set_hlc(superseded.hlc);
    *added.mutable_by() = ToProto(superseded.by);
  }
  return message;
}

absl::StatusOr<PushRecordsResponse> FromProto(const v1::PushRecordsResponse& message) {
  SLIP_RETURN_IF_ERROR(CheckCount("superseded", message.superseded_size()));
  PushRecordsResponse response{
      .applied_count = message.applied_count(),
      .held_back_count = message.held_back_count(),
      .actor = base::ActorId{message.actor()},
      .mark = message.mark(),
      .lsn = message.lsn(),
      .is_unsynced = message.is_unsynced(),
      .trusted_clock_ms = std::min(message.trusted_clock_ms(), kClockMsMax)};
  for (const v1::Superseded& superseded : message.superseded()) {
    response.superseded.push_back({superseded.version().hlc(), FromProto(superseded.by())});
  }
  return response;
}

std::string EncodeRequest(const PeerRequest& request) {
  if (const auto* const push = std::get_if<PushRecordsRequest>(&request)) {
    return Wrap(StretchToProto(push->stretch), push->groups.bytes());
  }
  return std::visit([](const auto& value) { return Wrap(ToProto(value)); }, request);
}

std::string EncodeResponse(const PeerResponse& response) {
  return std::visit([](const auto& value) { return Wrap(ToProto(value)); }, response);
}

absl::StatusOr<PeerRequest> DecodeRequest(size_t index, absl::string_view bytes) {
  SLIP_CHECK(index < kPeerMessageKinds);
  SLIP_ASSIGN_OR_RETURN(bytes, Unwrap(bytes));
  constexpr absl::StatusOr<PeerRequest> (*kDecoders[])(absl::string_view) = {
      Decode<v1::ExchangeRootsRequest, PeerRequest>, Decode<v1::ReconcileRequest, PeerRequest>,
      Decode<v1::FetchRecordsRequest, PeerRequest>,  DecodePush,
      Decode<v1::AskStandingRequest, PeerRequest>,   Decode<v1::ListChangesRequest, PeerRequest>,
      Decode<v1::ReadVersionsRequest, PeerRequest>,  Decode<v1::ChooseEpochRequest, PeerRequest>,
      Decode<v1::ForwardRequest, PeerRequest>,       Decode<v1::ConfirmRequest, PeerRequest>};
  static_assert(std::size(kDecoders) == kPeerMessageKinds);
  return kDecoders[index](bytes);
}

absl::StatusOr<PeerResponse> DecodeResponse(size_t index, absl::string_view bytes) {
  SLIP_CHECK(index < kPeerMessageKinds);
  SLIP_ASSIGN_OR_RETURN(bytes, Unwrap(bytes));
  constexpr absl::StatusOr<PeerResponse> (*kDecoders[])(absl::string_view) = {
      Decode<v1::ExchangeRootsResponse, PeerResponse>,
      Decode<v1::ReconcileResponse, PeerResponse>,
      Decode<v1::FetchRecordsResponse, PeerResponse>,
      Decode<v1::PushRecordsResponse, PeerResponse>,
      Decode<v1::AskStandingResponse, PeerResponse>,
      Decode<v1::ListChangesResponse, PeerResponse>,
      Decode<v1::ReadVersionsResponse, PeerResponse>,
      Decode<v1::ChooseEpochResponse, PeerResponse>,
      Decode<v1::ForwardResponse, PeerResponse>,
      Decode<v1::ConfirmResponse, PeerResponse>};
  static_assert(std::size(kDecoders) == kPeerMessageKinds);
  return kDecoders[index](bytes);
}

}  // namespace slipstream::node

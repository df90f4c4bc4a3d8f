#include "node/wire/wire.h"

#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/wire/wire_checksum.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

constexpr absl::StatusCode kInvalid = absl::StatusCode::kInvalidArgument;
constexpr size_t kExchangeRoots = 0;
constexpr size_t kReconcile = 1;
constexpr size_t kFetchRecords = 2;
constexpr size_t kPushRecords = 3;

NodeSummary SomeSummary() {
  NodeSummary summary{.node_id = 1,
                      .actor = base::ActorId{2},
                      .name = "n",
                      .key_count = 3,
                      .hlc = 4,
                      .run = 6,
                      .cluster_name = "c",
                      .clock_ms = 7};
  summary.root.bytes.fill(5);
  return summary;
}

storage::Record SomeRecord(std::string key) {
  return {.key = std::move(key), .value = "v", .version = {.hlc = 1}, .sequence = 1};
}

base::KeyPrefix SomePrefix(int bit_count) {
  base::KeyId key_id;
  key_id.bytes.fill(0xa5);
  return base::MakePrefix(key_id, bit_count);
}

merkle::ChildFingerprints SomeChildren() {
  return {.prefix = SomePrefix(12), .present = 0x8001, .fingerprints = {1, ~uint64_t{0}}};
}

merkle::EntryList SomeList() {
  base::KeyId first = SomePrefix(160).bits;
  base::KeyId second = first;
  second.bytes.back() = 0xff;
  return {.prefix = SomePrefix(16),
          .entries = {{first, {.hlc = 6}}, {second, {.hlc = 7, .actor = base::ActorId{8}}}}};
}

merkle::ReconcileRequest SomeReconcileRequest() {
  merkle::ReconcileRequest request;
  request.salt.fill(9);
  request.subtrees = {SomeChildren()};
  request.lists = {SomeList()};
  return request;
}

// Returns `bytes` without their checksum.
std::string Unchecked(const std::string& bytes) { return bytes.substr(kChecksumFieldBytes); }

// Expects `decode` to refuse `bytes` with any one bit changed, and when they are cut short.
void ExpectDamageFound(std::string bytes, const auto& decode) {
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    const auto flip = [&] { bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8); };
    flip();
    ASSERT_THAT(decode(bytes), StatusIs(kInvalid, HasSubstr("damaged"))) << bit;
    flip();
  }
  for (size_t size = 0; size < bytes.size(); ++size)
    ASSERT_THAT(decode(bytes.substr(0, size)), StatusIs(kInvalid, HasSubstr("damaged"))) << size;
}

// The bytes of one encoding say all that a message holds: equal bytes, equal messages.
void ExpectRoundTrip(const PeerRequest& request) {
  const std::string bytes = EncodeRequest(request);
  ASSERT_OK_AND_ASSIGN(const PeerRequest parsed, DecodeRequest(request.index(), bytes));
  EXPECT_EQ(parsed.index(), request.index());
  EXPECT_EQ(EncodeRequest(parsed), bytes);
}

void ExpectRoundTrip(const PeerResponse& response) {
  const std::string bytes = EncodeResponse(response);
  ASSERT_OK_AND_ASSIGN(const PeerResponse parsed, DecodeResponse(response.index(), bytes));
  EXPECT_EQ(parsed.index(), response.index());
  EXPECT_EQ(EncodeResponse(parsed), bytes);
}

TEST(WireTest, RequestsComeBackAsTheyWere) {
  ExpectRoundTrip(PeerRequest(ExchangeRootsRequest{SomeSummary()}));
  ExpectRoundTrip(PeerRequest(SomeReconcileRequest()));
  ExpectRoundTrip(PeerRequest(FetchRecordsRequest{{SomePrefix(160).bits, base::KeyId{}}}));
  ExpectRoundTrip(PeerRequest(PushRecordsRequest{
      {{SomeRecord("a"), SomeRecord("b")}, {SomeRecord(std::string(4096, 'c'))}}}));
}

TEST(WireTest, ResponsesComeBackAsTheyWere) {
  ExpectRoundTrip(PeerResponse(ExchangeRootsResponse{SomeSummary()}));
  merkle::ReconcileResponse reconcile{
      .handled_count = 2, .subtrees = {SomeChildren()}, .lists = {SomeList()}};
  reconcile.verdicts = {{.prefix = SomeList().prefix,
                         .wanted = {SomeList().entries[0].key_id},
                         .newer = SomeList().entries}};
  ExpectRoundTrip(PeerResponse(reconcile));
  ExpectRoundTrip(
      PeerResponse(FetchRecordsResponse{.records = {SomeRecord("a")}, .handled_count = 2}));
  ExpectRoundTrip(PeerResponse(PushRecordsResponse{.applied_count = 1, .held_back_count = 2}));
}

TEST(WireTest, FindsDamageAnywhereInAMessage) {
  for (const PeerRequest& request : std::vector<PeerRequest>{
           ExchangeRootsRequest{SomeSummary()}, AskStandingRequest{},
           PushRecordsRequest{.groups = {{SomeRecord("a")}}, .stretch = {.through = 9}}}) {
    ExpectDamageFound(EncodeRequest(request), [&](const std::string& bytes) {
      return DecodeRequest(request.index(), bytes);
    });
  }
  ExpectDamageFound(
      EncodeResponse(FetchRecordsResponse{.records = {SomeRecord("a")}, .handled_count = 1}),
      [](const std::string& bytes) { return DecodeResponse(kFetchRecords, bytes); });
}

TEST(WireTest, RefusesAMessageWithoutAChecksumAndSaysHowToUpgrade) {
  const absl::Status refusal = OldPeerError();
  EXPECT_THAT(refusal, StatusIs(kInvalid, HasSubstr("upgrade it to 0.6.0 first, or stop")));
  EXPECT_EQ(base::ReasonOf(refusal), base::kReasonMessageInvalid);
  const std::string request = Unchecked(EncodeRequest(ExchangeRootsRequest{SomeSummary()}));
  const std::string response = Unchecked(EncodeResponse(ExchangeRootsResponse{SomeSummary()}));
  for (size_t kind = 0; kind < kPeerMessageKinds; ++kind) {
    EXPECT_EQ(DecodeRequest(kind, request).status(), refusal);
    EXPECT_EQ(DecodeResponse(kind, response).status(), refusal);
    EXPECT_EQ(DecodeResponse(kind, "").status(), refusal);
  }
}

TEST(WireTest, TellsProtocolFiveAndRefusesAPeerWithALowerOne) {
  v1::ExchangeRootsResponse message = ToProto(ExchangeRootsResponse{SomeSummary()});
  EXPECT_EQ(message.standing().membership().protocol(), 5u);
  message.mutable_standing()->mutable_membership()->set_protocol(6);
  EXPECT_OK(FromProto(message));
  message.mutable_standing()->mutable_membership()->set_protocol(4);
  EXPECT_EQ(FromProto(message).status(), OldPeerError());
  message.mutable_standing()->clear_membership();
  EXPECT_EQ(FromProto(message).status(), OldPeerError());
  message.clear_standing();
  EXPECT_EQ(FromProto(message).status(), OldPeerError());
}

TEST(WireTest, ProtobufTakesTheChecksumForAnUnknownField) {
  const FetchRecordsRequest request{{SomePrefix(160).bits}};
  v1::FetchRecordsRequest message;
  ASSERT_TRUE(message.ParseFromString(EncodeRequest(request)));
  EXPECT_EQ(message.key_ids(), ToProto(request).key_ids());
  const auto& unknown = v1::FetchRecordsRequest::GetReflection()->GetUnknownFields(message);
  ASSERT_EQ(unknown.field_count(), 1);
  EXPECT_EQ(unknown.field(0).number(), 2047);
}

TEST(WireTest, FieldsKeepTheirValues) {
  ASSERT_OK_AND_ASSIGN(const ExchangeRootsRequest exchange,
                       FromProto(ToProto(ExchangeRootsRequest{SomeSummary()})));
  EXPECT_EQ(exchange.sender.node_id, 1u);
  EXPECT_EQ(exchange.sender.actor, base::ActorId{2});
  EXPECT_EQ(exchange.sender.name, "n");
  EXPECT_EQ(exchange.sender.key_count, 3u);
  EXPECT_EQ(exchange.sender.hlc, 4u);
  EXPECT_EQ(exchange.sender.run, 6u);
  EXPECT_EQ(exchange.sender.cluster_name, "c");
  EXPECT_EQ(exchange.sender.clock_ms, 7u);
  EXPECT_EQ(exchange.sender.root, SomeSummary().root);
  ASSERT_OK_AND_ASSIGN(const merkle::ReconcileRequest reconcile,
                       FromProto(ToProto(SomeReconcileRequest())));
  EXPECT_EQ(reconcile.salt, SomeReconcileRequest().salt);
  EXPECT_EQ(reconcile.subtrees[0].prefix, SomeChildren().prefix);
  EXPECT_EQ(reconcile.subtrees[0].present, SomeChildren().present);
  EXPECT_EQ(reconcile.subtrees[0].fingerprints, SomeChildren().fingerprints);
  EXPECT_EQ(reconcile.lists[0].prefix, SomeList().prefix);
  EXPECT_EQ(reconcile.lists[0].entries, SomeList().entries);
}

TEST(WireTest, ACommandKeepsItsFields) {
  using Is = storage::Precondition::Kind;
  const base::Version version{.hlc = 3, .actor = base::ActorId{4}};
  const Command command{
      .kind = Command::Kind::kCompare,
      .key = "k",
      .value = "v",
      .ttl = absl::Nanoseconds(1),
      .by = -2,
      .must_exist = true,
      .conditions = {{Is::kAbsent}, {Is::kPresent}, {Is::kVersion, version}, {Is::kValue, {}, ""}},
      .token = {version},
      .timeout = absl::Milliseconds(5),
      .hop_count = 2};
  ASSERT_OK_AND_ASSIGN(const ForwardRequest parsed, FromProto(ToProto(ForwardRequest{{command}})));
  const auto fields_of = [](const Command& each) {
    return std::tie(each.kind, each.key, each.value, each.ttl, each.by, each.must_exist, each.token,
                    each.timeout, each.hop_count);
  };
  EXPECT_TRUE(fields_of(parsed.commands.at(0)) == fields_of(command));
  for (size_t index = 0; index < command.conditions.size(); ++index) {
    EXPECT_EQ(parsed.commands[0].conditions.at(index).kind, command.conditions[index].kind);
    EXPECT_EQ(parsed.commands[0].conditions.at(index).version, command.conditions[index].version);
  }
  EXPECT_LE(ToProto(ForwardRequest{{command}}).ByteSizeLong(), command.MessageBytes());
}

TEST(WireTest, BoundsTheCommandsOfOneRequest) {
  ForwardRequest request{std::vector<Command>(kForwardedCountMax)};
  EXPECT_OK(FromProto(ToProto(request)));
  request.commands.emplace_back();
  EXPECT_THAT(FromProto(ToProto(request)), StatusIs(kInvalid, HasSubstr("commands")));
}

TEST(WireTest, RefusesBytesThatAreNoMessage) {
  const absl::StatusOr<PeerRequest> request = DecodeRequest(kReconcile, WithChecksum("\x0a\xff"));
  EXPECT_THAT(request, StatusIs(kInvalid, HasSubstr("ReconcileRequest: 2 bytes")));
  EXPECT_EQ(base::ReasonOf(request.status()), base::kReasonMessageInvalid);
  EXPECT_THAT(DecodeResponse(kPushRecords, WithChecksum("\x08")), StatusIs(kInvalid));
}

TEST(WireTest, RefusesMessageBeyondItsBound) {
  // A field of a later version fills the message; its tag and length take 6 bytes.
  v1::FetchRecordsRequest message;
  message.GetReflection()->MutableUnknownFields(&message)->AddLengthDelimited(
      31, std::string(kPeerMessageBytesMax - kChecksumFieldBytes - 6, 'x'));
  const std::string bytes = WithChecksum(message.SerializeAsString());
  ASSERT_EQ(bytes.size(), kPeerMessageBytesMax);
  EXPECT_OK(DecodeRequest(kFetchRecords, bytes));
  EXPECT_THAT(DecodeRequest(kFetchRecords, bytes + '\0'),
              StatusIs(kInvalid, HasSubstr("message: 8396801 bytes, of at most 8396800")));
  EXPECT_THAT(DecodeResponse(kFetchRecords, bytes + '\0'),
              StatusIs(kInvalid, HasSubstr("message: 8396801 bytes, of at most 8396800")));
}

TEST(WireTest, TakesOneRecordAtItsCeiling) {
  storage::Record record = SomeRecord(std::string(kWireKeyBytesMax, 'k'));
  record.value.assign(kWireValueBytesMax, 'v');
  record.sequence = ~uint64_t{0};
  record.expires_at_ms = ~uint64_t{0};
  const std::string bytes = EncodeRequest(PushRecordsRequest{{{record}}});
  EXPECT_LE(bytes.size(), kPeerMessageBytesMax);
  EXPECT_OK(DecodeRequest(kPushRecords, bytes));
}

TEST(WireTest, RefusesSummaryThatIsMissingOrWrong) {
  EXPECT_THAT(DecodeRequest(kExchangeRoots, WithChecksum("")),
              StatusIs(kInvalid, HasSubstr("sender: is missing")));
  EXPECT_THAT(DecodeResponse(kExchangeRoots, WithChecksum("")),
              StatusIs(kInvalid, HasSubstr("responder: is missing")));
  v1::ExchangeRootsRequest message = ToProto(ExchangeRootsRequest{SomeSummary()});
  message.mutable_sender()->set_name(std::string(kNodeNameBytesMax, 'n'));
  EXPECT_OK(FromProto(message));
  message.mutable_sender()->set_name(std::string(kNodeNameBytesMax + 1, 'n'));
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("sender.name: 256 bytes")));
  message = ToProto(ExchangeRootsRequest{SomeSummary()});
  message.mutable_sender()->set_root("short");
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("sender.root: 5 bytes")));
  message = ToProto(ExchangeRootsRequest{SomeSummary()});
  message.mutable_sender()->set_cluster_name("two words");
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("sender.cluster_name")));
  message = ToProto(ExchangeRootsRequest{SomeSummary()});
  message.mutable_sender()->set_clock_ms(uint64_t{1} << 48);
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("sender.clock_ms")));
}

TEST(WireTest, ASummaryWhileTheTreeSettlesHasNoRoot) {
  NodeSummary summary = SomeSummary();
  summary.settling = true;
  const v1::ExchangeRootsRequest message = ToProto(ExchangeRootsRequest{summary});
  ASSERT_OK_AND_ASSIGN(const ExchangeRootsRequest request, FromProto(message));
  EXPECT_TRUE(request.sender.settling);
  // Neither empty, which peers refuse, nor zero, the root of a node without keys.
  EXPECT_EQ(request.sender.root.view(), std::string(32, '\xff'));
  EXPECT_EQ(request.sender.key_count, summary.key_count);
}

TEST(WireTest, ASummarySaysWhomItsNodeRepairs) {
  NodeSummary summary = SomeSummary();
  summary.repairs_with.assign(kRepairsWithMax, 7);
  v1::ExchangeRootsResponse message = ToProto(ExchangeRootsResponse{summary});
  ASSERT_OK_AND_ASSIGN(const ExchangeRootsResponse response, FromProto(message));
  EXPECT_EQ(response.responder.repairs_with, summary.repairs_with);
  message.mutable_responder()->add_repairs_with(8);
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("responder.repairs_with")));
}

TEST(WireTest, AnExchangeSaysWhereItsSenderIsAndHowOftenItAsks) {
  v1::ExchangeRootsRequest message =
      ToProto(ExchangeRootsRequest{SomeSummary(), "d:1", absl::Hours(1)});
  ASSERT_OK_AND_ASSIGN(const ExchangeRootsRequest request, FromProto(message));
  EXPECT_EQ(request.sender_endpoint, "d:1");
  EXPECT_EQ(request.interval, absl::Hours(1));
  message.set_sender_endpoint(std::string(kEndpointBytesMax + 1, 'd'));
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("sender_endpoint")));
}

TEST(WireTest, NamesTheRecordThatItRefuses) {
  v1::PushRecordsRequest message =
      ToProto(PushRecordsRequest{{{SomeRecord("a")}, {SomeRecord("b"), SomeRecord("c")}}});
  message.mutable_groups(1)->mutable_records(1)->clear_key();
  EXPECT_THAT(DecodeRequest(kPushRecords, WithChecksum(message.SerializeAsString())),
              StatusIs(kInvalid,
                       "PushRecordsRequest.groups[1].records[1].key: "
                       "0 bytes, of 1 to 4096"));
}

TEST(WireTest, RefusesEmptyGroup) {
  v1::PushRecordsRequest message;
  message.add_groups();
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("groups[0].records")));
}

TEST(WireTest, BoundsTheElementsOfEachList) {
  v1::PushRecordsRequest push;
  for (size_t i = 0; i < kPeerElementsMax + 1; ++i) push.add_groups();
  EXPECT_THAT(FromProto(push), StatusIs(kInvalid, HasSubstr("groups: 65537 elements")));
  v1::ReconcileRequest reconcile = ToProto(SomeReconcileRequest());
  while (reconcile.lists_size() <= static_cast<int>(kPeerElementsMax)) reconcile.add_lists();
  EXPECT_THAT(FromProto(reconcile), StatusIs(kInvalid, HasSubstr("lists: 65537 elements")));
  reconcile.mutable_lists()->RemoveLast();
  EXPECT_OK(FromProto(reconcile));
  v1::FetchRecordsRequest fetch;
  fetch.set_key_ids(std::string(kPeerElementsMax * 20, 'k'));
  EXPECT_OK(FromProto(fetch));
  fetch.mutable_key_ids()->append(20, 'k');
  EXPECT_THAT(FromProto(fetch), StatusIs(kInvalid, HasSubstr("key_ids: 65537 elements")));
}

TEST(WireTest, RefusesSaltOfAnotherLength) {
  v1::ReconcileRequest message = ToProto(SomeReconcileRequest());
  message.mutable_salt()->push_back('x');
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("salt: 17 bytes, must be 16")));
}

TEST(WireTest, RefusesFingerprintsThatDoNotFitTheirChildren) {
  v1::ReconcileRequest message = ToProto(SomeReconcileRequest());
  message.mutable_subtrees(0)->set_present(0x8003);
  EXPECT_THAT(FromProto(message),
              StatusIs(kInvalid, HasSubstr("subtrees[0].fingerprints: 16 bytes, must be 24")));
  message.mutable_subtrees(0)->set_present(0x10001);
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("present: 65537")));
}

TEST(WireTest, RefusesSubtreeThatHasNoChildren) {
  v1::ReconcileRequest message = ToProto(SomeReconcileRequest());
  v1::ChildFingerprints& subtree = *message.mutable_subtrees(0);
  for (const int bit_count : {0, 4, 156}) {
    subtree.set_bit_count(bit_count);
    subtree.set_prefix(PackPrefix(SomePrefix(bit_count)));
    EXPECT_OK(FromProto(message));
  }
  for (const int bit_count : {2, 158, 160}) {
    subtree.set_bit_count(bit_count);
    subtree.set_prefix(PackPrefix(SomePrefix(bit_count)));
    EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("subtrees[0].bit_count")));
  }
}

TEST(WireTest, RefusesListOutOfOrder) {
  merkle::ReconcileRequest request = SomeReconcileRequest();
  std::swap(request.lists[0].entries[0], request.lists[0].entries[1]);
  EXPECT_THAT(FromProto(ToProto(request)),
              StatusIs(kInvalid, HasSubstr("lists[0].entries: entry 0")));
  request.lists[0].entries[0] = request.lists[0].entries[1];
  EXPECT_THAT(FromProto(ToProto(request)), StatusIs(kInvalid, HasSubstr("entries: entry 0")));
}

TEST(WireTest, RefusesVerdictOutsideOfItsPrefix) {
  v1::ReconcileResponse message;
  v1::ListVerdict& verdict = *message.add_verdicts();
  verdict.set_prefix("\xa0");
  verdict.set_bit_count(4);
  verdict.set_wanted(std::string(20, '\xb0'));
  EXPECT_THAT(FromProto(message), StatusIs(kInvalid, HasSubstr("verdicts[0].wanted")));
}

// Has every field at random, with lengths and numbers on both sides of a varint's steps.
storage::Record DrawRecord(base::Random& rng) {
  const auto number = [&rng] { return rng.Below(UINT64_MAX) >> rng.Below(64); };
  storage::Record record{.key = std::string(1 + rng.Below(200), 'k'),
                         .version = {.hlc = 1 + number(), .actor = base::ActorId{rng.Below(2)}},
                         .sequence = 1 + number(),
                         .expires_at_ms = rng.OneIn(2) ? 0 : number(),
                         .tombstone = rng.OneIn(3)};
  if (!record.tombstone) record.value.assign(rng.Below(rng.OneIn(8) ? 20'000 : 200), 'v');
  if (rng.OneIn(4)) record.dropped_digest.emplace().bytes.fill(7);
  return record;
}

PushRecordsRequest DrawPush(base::Random& rng) {
  PushRecordsRequest push;
  for (uint64_t left = rng.Below(4); left > 0; --left) {
    std::vector<storage::Record> group(1 + rng.Below(3));
    for (storage::Record& record : group) record = DrawRecord(rng);
    push.groups.Add(group);
    EXPECT_EQ(push.groups.Unpack(push.groups.size() - 1), group);
  }
  if (rng.OneIn(2)) push.stretch = {.actor = base::ActorId{3}, .after = rng.Below(2), .through = 9};
  return push;
}

TEST(WireTest, APushHasTheBytesThatProtobufGivesIt) {
  base::Random rng(1);
  for (int round = 0; round < 300; ++round) {
    const PushRecordsRequest push = DrawPush(rng);
    ASSERT_EQ(Unchecked(EncodeRequest(push)), ToProto(push).SerializeAsString()) << round;
  }
}

TEST(WireTest, APushWithChangedBytesIsReadOrRefusedAsByProtobuf) {
  base::Random rng(2);
  int read_count = 0;
  int refused_count = 0;
  for (int round = 0; round < 3000; ++round) {
    std::string bytes = Unchecked(EncodeRequest(DrawPush(rng)));
    // Only the bytes between keys and values make a difference.
    for (char& byte : bytes) {
      if (byte != 'k' && byte != 'v' && rng.OneIn(100)) byte = static_cast<char>(rng.Below(256));
    }
    v1::PushRecordsRequest message;
    const absl::StatusOr<PushRecordsRequest> expected =
        message.ParseFromString(bytes) ? FromProto(message) : absl::InvalidArgumentError("");
    const absl::StatusOr<PeerRequest> read = DecodeRequest(kPushRecords, WithChecksum(bytes));
    ASSERT_EQ(read.ok(), expected.ok()) << round;
    if (read.ok()) ASSERT_EQ(EncodeRequest(*read), EncodeRequest(*expected)) << round;
    ++(read.ok() ? read_count : refused_count);
  }
  EXPECT_GT(read_count, 300);
  EXPECT_GT(refused_count, 300);
}

TEST(WireTest, ReadsAPushThatAnotherEncoderHasLaidOutOtherwise) {
  const std::string first = Unchecked(EncodeRequest(PushRecordsRequest{{{SomeRecord("a")}}}));
  const std::string stretch =
      Unchecked(EncodeRequest(PushRecordsRequest{.stretch = {.through = 9}}));
  v1::PushRecordsRequest second = ToProto(PushRecordsRequest{{{SomeRecord("b")}}});
  v1::Record& record = *second.mutable_groups(0)->mutable_records(0);
  v1::Record::GetReflection()->MutableUnknownFields(&record)->AddVarint(/*number=*/99, 1);

  ASSERT_OK_AND_ASSIGN(
      const PeerRequest read,
      DecodeRequest(kPushRecords, WithChecksum(first + stretch + second.SerializeAsString())));
  EXPECT_EQ(EncodeRequest(read),
            EncodeRequest(PushRecordsRequest{.groups = {{SomeRecord("a")}, {SomeRecord("b")}},
                                             .stretch = {.through = 9}}));
}

}  // namespace
}  // namespace slipstream::node

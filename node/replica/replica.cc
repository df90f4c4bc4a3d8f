#include "node/replica/replica.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/told_conditions.h"
#include "gossip/members/fitness.h"
#include "gossip/node_check.h"
#include "node/messages/peer_answer.h"
#include "node/replica/cluster_view.h"
#include "node/replica/own_conditions.h"
#include "node/replica/push_queue.h"
#include "node/replica/replica_protocol.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"
#include "node/store/write_order.h"
#include "storage/engine.h"
#include "storage/io/nonblocking.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// Messages of less could not hold a step of a reconciliation.
constexpr size_t kMessageBytesMin = 4096;
// Some 16 to 64 entries each: about what a step reads of the log in small records.
// A load ends between two groups, so several of them fill one.
constexpr size_t kStoredGroupBytesMax = 32 << 10;
constexpr size_t kBucketsPerScrub = 16;
constexpr uint64_t kLeavesPerScrub = 32 * kBucketsPerScrub;
// How long a call waits for its level while a member has just come.
constexpr absl::Duration kFormingWaitMax = absl::Milliseconds(1500);
// With less time left, it no longer waits for the members to get ready in a new epoch.
constexpr absl::Duration kChangingWaitMin = absl::Milliseconds(50);

absl::Status ValidateOptions(const ReplicaOptions& options) {
  if (options.gossip_interval <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "gossip_interval ", absl::FormatDuration(options.gossip_interval), " must be above 0"));
  }
  if (options.expired_grace <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "expired_grace ", absl::FormatDuration(options.expired_grace), " must be above 0"));
  }
  if (options.message_bytes_max < kMessageBytesMin) {
    return absl::InvalidArgumentError(absl::StrCat("message_bytes_max ", options.message_bytes_max,
                                                   " must be at least ", kMessageBytesMin));
  }
  return absl::OkStatus();
}

absl::Status CheckReadable(absl::Span<const storage::Precondition> preconditions,
                           const Quarantine& quarantine, absl::Time now) {
  if (quarantine.inherited_count() == 0) return absl::OkStatus();
  if (storage::Nonblocking::IsOn() && !preconditions.empty()) return storage::WouldBlockError();
  for (const storage::Precondition& each : preconditions)
    SLIP_RETURN_IF_ERROR(quarantine.CheckCondition(base::KeyIdOf(each.key), now));
  return absl::OkStatus();
}

// Whether the caller takes the answer to `request` as proof of a copy on this node's disk.
bool CountsForLevel(const PeerRequest& request) {
  if (const auto* ask = std::get_if<AskStandingRequest>(&request)) return ask->wants_sync;
  // The write-back of a read has no stretch.
  if (const auto* push = std::get_if<PushRecordsRequest>(&request)) {
    return push->stretch.through == 0;
  }
  return std::holds_alternative<ReadVersionsRequest>(request) ||
         std::holds_alternative<ConfirmRequest>(request);
}

// Verifies the next buckets, and returns how many differ. After the last one, `place` is none.
size_t VerifySome(merkle::Tree& tree, absl::optional<merkle::Tree::VerifyPlace>& place) {
  // A call of Verify ends with its shard, which may be nearly empty.
  const uint64_t shard_leaf_count = 1 + tree.leaf_count() / base::kShardCount;
  size_t difference_count = 0;
  for (uint64_t done = 0; place.has_value() && done < kLeavesPerScrub; done += shard_leaf_count) {
    const merkle::Tree::Verified verified = tree.Verify(*place, kBucketsPerScrub);
    difference_count += verified.difference_count;
    place = verified.next;
    if (place->shard == 0 && place->bucket == 0) place.reset();
  }
  return difference_count;
}

// Writes `record` with a new version, unless its key has changed.
absl::Status WriteAnew(Replica* replica, const storage::Record& record, absl::Time now) {
  const storage::Precondition unchanged{
      .kind = storage::Precondition::Kind::kVersion, .key = record.key, .version = record.version};
  const storage::Mutation put{
      .key = record.key, .value = record.value, .expires_at_ms = record.expires_at_ms};
  storage::Lsn lsn = 0;
  return replica->Transact({unchanged}, {put}, now, &lsn).status();
}

}  // namespace

Replica::Replica(const ReplicaOptions& options, std::unique_ptr<ReplicaStore> store,
                 base::Random* rng)
    : options_(options),
      store_(std::move(store)),
      protocol_(std::make_unique<ReplicaProtocol>(store_.get(), options_, rng,
                                                  std::bind_front(&WriteAnew, this))) {}

Replica::~Replica() = default;

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(storage::FileSystem* fs,
                                                       absl::string_view directory,
                                                       const ReplicaOptions& options,
                                                       base::Random* rng) {
  SLIP_RETURN_IF_ERROR(ValidateOptions(options));
  StoreOptions store_options{.storage = options.storage,
                             .waiting_bytes_max = options.push_queue_bytes_max,
                             .expired_grace = options.expired_grace};
  store_options.storage.actor_change = storage::ActorChange::kAlways;
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<ReplicaStore> store,
                        ReplicaStore::Open(fs, directory, store_options, rng));
  return std::unique_ptr<Replica>(new Replica(options, std::move(store), rng));
}

absl::StatusOr<storage::WriteResult> Replica::Write(absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity, absl::Time now) {
  SLIP_RETURN_IF_ERROR(CheckClock(now));
  return WriteInOrder(mutations, atomicity,
                      [&] { return engine().Write(mutations, atomicity, now); });
}

absl::StatusOr<storage::WriteResult> Replica::Transact(
    absl::Span<const storage::Precondition> preconditions,
    absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn,
    const storage::HlcRange& within) {
  *lsn = 0;
  // A condition may be about a key that expires.
  if (!mutations.empty() || (!preconditions.empty() && store_->clock_trust().is_disputed()))
    SLIP_RETURN_IF_ERROR(CheckClock(now));
  SLIP_RETURN_IF_ERROR(CheckReadable(preconditions, store_->quarantine(), now));
  const auto write = [&] {
    return WriteInOrder(mutations, storage::Atomicity::kAll,
                        [&] { return engine().Transact(preconditions, mutations, now, within); });
  };
  const bool is_serial = within.through != storage::HlcRange().through;
  absl::StatusOr<storage::WriteResult> result =
      is_serial ? protocol_->confirmer().Sign(within.through, write) : write();
  // What a conflict tells of had been appended by now.
  *lsn = result.ok() ? result->lsn : store_->ExposedLsn();
  return result;
}

absl::StatusOr<storage::WriteResult> Replica::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    absl::Time now, storage::Lsn* lsn) {
  *lsn = 0;
  SLIP_RETURN_IF_ERROR(CheckClock(now));
  SLIP_RETURN_IF_ERROR(CheckReadable(preconditions, store_->quarantine(), now));
  absl::StatusOr<storage::WriteResult> result = WriteInOrder({}, storage::Atomicity::kAll, [&] {
    absl::StatusOr<storage::WriteResult> committed =
        engine().CommitStream(preconditions, stream, now);
    for (size_t index = 0; committed.ok() && index < stream.keys.size(); ++index) {
      store_->feed().PublishLoss(stream.keys[index]);
    }
    return committed;
  });
  *lsn = result.ok() ? result->lsn : store_->ExposedLsn();
  return result;
}

absl::StatusOr<storage::ReadResult> Replica::Get(absl::string_view key, absl::Time now) {
  return store_->Read(now).Get(key);
}

absl::StatusOr<ScanPage> Replica::Scan(const ScanOptions& options, absl::Time now) {
  return ScanStore(*store_, options, now);
}

absl::StatusOr<merkle::Tree::RootedProof> Replica::Prove(absl::string_view key, storage::Lsn* lsn) {
  absl::StatusOr<merkle::Tree::RootedProof> proof = tree().Prove(base::KeyIdOf(key));
  *lsn = store_->ExposedLsn();
  return proof;
}

NodeSummary Replica::Summary(storage::Lsn* lsn) {
  NodeSummary own = protocol_->roots().DescribeForClient(RootKeeper::kMuch).responder;
  *lsn = store_->ExposedLsn();
  return own;
}

ExchangeRootsResponse Replica::Describe(storage::Lsn* lsn) {
  ExchangeRootsResponse own = protocol_->roots().DescribeForClient(RootKeeper::kBrief);
  *lsn = store_->ExposedLsn();
  return own;
}

absl::StatusOr<PeerResponse> Replica::Answer(PeerRequest request, absl::Time now, storage::Lsn* lsn,
                                             const PeerCaller& caller) {
  // In the words of the caller, who shows them.
  SLIP_RETURN_IF_ERROR(gossip::CheckCluster(engine().cluster_name(), caller.cluster_name));
  store_->disk().NoteCall();
  // Peers then pass this node by as they do a dead one, and can say why.
  if (store_->disk().hangs()) return gossip::DiskHangsError();
  const bool counts_for_level = CountsForLevel(request);
  SLIP_ASSIGN_OR_RETURN(PeerResponse response, protocol_->Answer(std::move(request), caller, now));
  // After the state was read: whatever is in the response had been appended by now. A record that a
  // push did not need to apply may be there and not be durable, so this holds for pushes, too.
  *lsn = store_->ExposedLsn();
  if (counts_for_level) *lsn = store_->LevelLsn(*lsn);
  return response;
}

absl::Status Replica::CheckWriter(const PeerCaller& caller) const {
  SLIP_RETURN_IF_ERROR(gossip::CheckCluster(store_->engine().cluster_name(), caller.cluster_name));
  return protocol_->CheckCaller(caller, ReplicaProtocol::Asks::kToWrite);
}

bool Replica::Admits(const gossip::Token& token, gossip::Level level) const {
  return (token.empty() || store_->ledger().Covers(token)) && CheckLevel(level).ok() &&
         !clock().is_awaited();
}

void Replica::Admit(gossip::Token token, gossip::Level level, absl::Duration timeout,
                    absl::AnyInvocable<void(const absl::Status&)> done) {
  if (Admits(token, level)) return done(absl::OkStatus());
  if (const absl::Status status = CheckDuty(gossip::Duty::kRead); !status.ok()) return done(status);
  if (clock().is_awaited()) {
    auto go_on = [=, this, done = std::move(done)](const absl::Status& status, auto) mutable {
      if (!status.ok()) return done(gossip::RefusalFor({gossip::Condition::Kind::kClockUnproven}));
      const absl::Duration left = timeout - std::min(timeout / 2, gossip::ClockStanding::kWaitMax);
      Admit(std::move(token), level, left, std::move(done));
    };
    return Await({.timeout = timeout, .needs_clock = true, .done = std::move(go_on)});
  }
  const absl::Status refusal = CheckLevel(level);
  if (refusal.ok()) {
    auto go_on = [this, level, timeout, done = std::move(done)](const absl::Status& status,
                                                                auto) mutable {
      status.ok() ? Admit({}, level, timeout / 2, std::move(done)) : done(status);
    };
    return Await({.token = std::move(token), .timeout = timeout, .done = std::move(go_on)});
  }
  const std::shared_ptr<const ClusterView> view = protocol_->view();
  const bool is_changing = view->is_changing && timeout >= kChangingWaitMin;
  if (!view->removal.ok() || (!view->is_forming && !is_changing)) return done(refusal);
  const absl::Duration grace = is_changing ? timeout / 2 : std::min(timeout / 2, kFormingWaitMax);
  auto try_again = [=, this, done = std::move(done)](const absl::Status&, auto) mutable {
    const absl::Status status = CheckLevel(level);
    const bool waits_on = protocol_->view()->is_changing && timeout >= 2 * kChangingWaitMin;
    if (!status.ok() && !waits_on) return done(status);
    Admit(std::move(token), level, timeout - grace, std::move(done));
  };
  Await({.level = level, .timeout = grace, .done = std::move(try_again)});
}

absl::StatusOr<absl::optional<gossip::Token>> Replica::TokenOfAll(const gossip::Token& given,
                                                                  storage::Lsn* lsn) {
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const bool has_more, store_->keeper().Survey());
    if (!has_more) break;
    if (given.empty()) return absl::nullopt;
  }
  gossip::Token held = store_->keeper().Held();
  *lsn = std::max(*lsn, store_->ExposedLsn());
  return held;
}

absl::Status Replica::Close() {
  // If it fails, so does Close.
  if (engine().Flush(storage::Engine::FlushMode::kSync).ok()) {
    store_->keeper().Save();
    store_->restore_watch().Save();
    // An older file claims less.
    store_->floors().Save().IgnoreError();
  }
  return engine().Close();
}

PeerCaller Replica::caller() const {
  return {.node_id = store_->engine().node_id(), .cluster_name = store_->engine().cluster_name()};
}

absl::StatusOr<ScrubStep> Replica::Scrub() {
  ScrubStep step{.has_peers = has_peers()};
  absl::MutexLock lock(&scrub_mutex_);
  if (!has_scrubbed_log_) {
    SLIP_ASSIGN_OR_RETURN(step.store, engine().Scrub());
    has_scrubbed_log_ = step.store.ended_pass;
  }
  const bool was_sweeping = store_->floors().is_sweeping();
  const size_t difference_count = VerifySome(tree(), verify_place_);
  // A pass covers all of both.
  step.store.ended_pass = has_scrubbed_log_ && !verify_place_.has_value();
  if (step.store.ended_pass) {
    has_scrubbed_log_ = false;
    verify_place_.emplace();
  }
  // Of an engine that fails entries may be missing.
  SLIP_RETURN_IF_ERROR(engine().status());
  // Until the sweep has told it, the tree has the expired keys that a new floor hides.
  if (difference_count == 0 || was_sweeping || engine().stats().swept_floor != engine().floor()) {
    return step;
  }
  step.tree_difference_count = difference_count;
  tree_difference_count_.fetch_add(difference_count, std::memory_order_relaxed);
  return step;
}

std::string Replica::VoteProblem() const {
  const std::shared_ptr<const ClusterView> view = protocol_->view();
  const std::string doubt = InWords(store_->ledger().doubt());
  const bool is_voter = view->epoch.role == gossip::MemberRole::kVoter;
  if (!has_peers() || !is_voter || doubt.empty()) return "";
  return absl::StrCat(doubt, "; the node counts for no quorum until ",
                      view->epoch.number != 0
                          ? "a majority of the voters has admitted it, and it has caught up"
                          : "it has caught up with every member: start them all, with the same "
                            "--peers and no damaged keys");
}

RepairStats Replica::repair_stats() const {
  RepairStats stats = protocol_->repairer().stats();
  stats.held_back_record_count += push_stats().held_back_record_count;
  return stats;
}

gossip::Fitness Replica::FitnessAt(absl::Time now) const {
  using Kind = gossip::Condition::Kind;
  const std::shared_ptr<const ClusterView> view = protocol_->view();
  gossip::Fitness fitness{OwnConditions(*store_, *view, now), ReliefOf(*store_, *view)};
  const gossip::ClockState state = ClockAt(now);
  if (has_peers()) {
    if (auto found = ConditionOf(state, options_.clock_skew_max))
      fitness.conditions.push_back(*std::move(found));
  } else if (const absl::Duration ahead = base::TimeFromHlc(state.last_hlc) - now;
             ahead > options_.clock_skew_max) {
    fitness.conditions.push_back({Kind::kAloneAhead, gossip::DistanceInWords(ahead)});
  }
  if (clock().trust() == gossip::ClockStanding::Trust::kUnproven)
    fitness.conditions.push_back({Kind::kClockUnproven});
  return fitness;
}

absl::Status Replica::CheckDuty(gossip::Duty duty) const {
  if (protocol_->is_removed()) return protocol_->view()->removal;
  const gossip::DiskState disk = store_->disk().state();
  if (disk == gossip::DiskState::kSound) return absl::OkStatus();
  const gossip::Fitness fitness{ConditionsOf(disk), ReliefOf(*store_, *protocol_->view())};
  return fitness.Can(duty) ? absl::OkStatus() : RefusalFor(*fitness.Obstacle(duty));
}

gossip::ClockState Replica::ClockAt(absl::Time now) const {
  return {.now = now,
          .error = clock().error(),
          .last_hlc = store_->engine().last_hlc(),
          .is_cut_off = protocol_->is_cut_off(),
          .has_sound_majority = protocol_->has_sound_majority()};
}

// Refuses what the clock may not sign. Who is alone has nobody to agree with.
absl::Status Replica::CheckClock(absl::Time now) const {
  if (!protocol_->has_peers()) return absl::OkStatus();
  return gossip::CheckClock(ClockAt(now), options_.clock_skew_max);
}

void Replica::Await(gossip::Wait wait) { protocol_->waiter().Await(std::move(wait)); }

void Replica::LimitWaits(absl::Duration timeout) { protocol_->waiter().LimitWaits(timeout); }

bool Replica::outruns_peers() const { return protocol_->pusher().outruns_peers(); }

absl::Status Replica::CheckLevel(gossip::Level level) const {
  SLIP_RETURN_IF_ERROR(CheckDuty(gossip::Duty::kRead));
  return level == gossip::Level::kOne ? absl::OkStatus() : protocol_->view()->Check(level);
}

gossip::DebtKind Replica::DebtAt(absl::Time wall) const { return protocol_->debtor().DebtAt(wall); }

bool Replica::is_blank() const { return protocol_->debtor().is_blank(); }

void Replica::Owe(gossip::MemberWrites writes) { protocol_->debtor().Owe(std::move(writes)); }

void Replica::NoteSoftWaitInVain() { protocol_->debtor().NoteSoftWaitInVain(); }

gossip::Token Replica::OrphansOf(const gossip::Token& token) const {
  gossip::Token orphans;
  if (!protocol_->debtor().may_have_orphans() || store_->ledger().Covers(token)) return orphans;
  const std::shared_ptr<const ClusterView> view = protocol_->view();
  const gossip::Token ahead = store_->ledger().ahead();
  for (const base::Version& version : token) {
    const auto has_written = [&version](const MemberState& member) {
      return member.reachable && member.summary->actor == version.actor;
    };
    if (ahead.Covers(version) && !store_->ledger().Covers({version}) &&
        std::ranges::none_of(view->members, has_written))
      orphans.Add(version);
  }
  return orphans;
}

std::shared_ptr<const ClusterView> Replica::view() const { return protocol_->view(); }

gossip::Lead Replica::lead() const { return protocol_->view()->lead; }

void Replica::Forward(const Command* command, Forwarded done) {
  protocol_->forwarder().Forward(command, std::move(done));
}

bool Replica::was_cut_off_lately() const { return protocol_->was_cut_off_lately(); }

gossip::Heartbeat Replica::heartbeat() const {
  return protocol_->heartbeats().Own(store_->ledger().heads());
}

void Replica::ChangeMembers(MemberChange change) {
  protocol_->changer().Request(std::move(change));
}

void Replica::Tick(absl::Time now, Outbox& outbox) { protocol_->Tick(now, outbox); }

absl::Time Replica::next_tick() const { return protocol_->next_tick(); }

void Replica::NoteClockLead(absl::Duration lead) { protocol_->NoteClockLead(lead); }

void Replica::NoteListening(std::string endpoint) {
  protocol_->roots().NoteListening(std::move(endpoint));
}

void Replica::SetPeers(const std::vector<std::string>& endpoints, absl::Time now) {
  protocol_->SetPeers(endpoints, now);
}

void Replica::OnReply(CallId call_id, absl::StatusOr<PeerResponse> response, const WireBytes& bytes,
                      absl::Time now, Outbox& outbox) {
  protocol_->OnReply(call_id, std::move(response), bytes, now, outbox);
}

void Replica::OnTaskEnded(CallId call_id, absl::Time now, Outbox& outbox) {
  protocol_->OnReply(call_id, PeerResponse(), {}, now, outbox);
}

void Replica::SetGossipInterval(absl::Duration interval) {
  protocol_->roots().SetInterval(interval);
}

bool Replica::has_outgoing() const { return protocol_->is_tick_due(); }

bool Replica::has_peers() const { return protocol_->has_peers(); }

ClusterView Replica::cluster() const { return *protocol_->view(); }

absl::Duration Replica::round_trip_max() const { return protocol_->view()->round_trip_max; }

OwnClock& Replica::clock() const { return protocol_->clock(); }

PushStats Replica::push_stats() const { return protocol_->pusher().stats(); }

const base::DurationHistogram& Replica::difference_durations() const {
  return protocol_->repairer().difference_durations();
}

absl::StatusOr<storage::WriteResult> Replica::WriteInOrder(
    absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
    absl::FunctionRef<absl::StatusOr<storage::WriteResult>()> write) {
  if (!storage::Nonblocking::IsOn()) storage::NoteDiskWait("writing");
  const base::Hlc last_hlc = engine().last_hlc();
  store_->order().Begin(last_hlc);
  // Asked only now: a member that takes over from a removed node waits for the writes under way.
  absl::StatusOr<storage::WriteResult> result =
      protocol_->is_removed() ? protocol_->view()->removal : write();
  if (result.ok()) result->lsn = store_->ReleaseLsn(result->lsn);
  PushBatch batch;
  if (result.ok() && !result->versions.empty()) {
    if (!result->stored.empty()) {
      batch =
          MakeStoredBatch(std::exchange(result->stored, {}),
                          std::min(kStoredGroupBytesMax, options().message_bytes_max), result->lsn);
    } else if (protocol_->pusher().is_wanted() && !mutations.empty()) {
      batch = MakePushBatch(mutations, atomicity, *result, result->lsn);
    }
    for (size_t index = 0; index < mutations.size(); ++index) {
      if (!store_->feed().Watches(mutations[index].key)) continue;
      storage::Record record;
      Assign(RecordWritten(mutations, *result, index), record);
      store_->Publish(record);
    }
    batch.after = result->versions.front().hlc - 1;
    batch.through = result->versions.back().hlc;
  }
  store_->order().End(last_hlc, std::move(batch), [this](PushBatch released) {
    store_->ledger().Raise({released.through, engine().actor()}, store_->keeper().base());
    if (protocol_->pusher().is_wanted())
      protocol_->pusher().Push(std::make_shared<const PushBatch>(std::move(released)));
  });
  protocol_->waiter().OnMarksRisen();
  store_->feed().Wake();
  return result;
}

}  // namespace slipstream::node

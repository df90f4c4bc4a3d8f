#include "node/mirror/copier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "storage/frame_size.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

constexpr size_t kFirstBatchKeys = 16;
// Nobody is at an edge to delete its copies of what the hub has lost.
constexpr absl::Duration kHubValueLife = absl::Hours(24 * 30);

KeyContent CopyOfHubValue(const KeyContent& at_hub, absl::Time now) {
  return {at_hub.value, static_cast<uint64_t>(absl::ToUnixMillis(now + kHubValueLife))};
}

// Of a key that is too long for that, its hash replaces the end.
std::string KeyOfCopy(absl::string_view prefix, absl::string_view key, absl::Time now) {
  std::string end = absl::StrCat("@", absl::ToUnixMillis(now));
  const size_t room = storage::Limits().key_bytes_max - prefix.size();
  if (key.size() + end.size() > room)
    end = absl::StrCat("~", absl::BytesToHexString(base::KeyIdOf(key).view()), end);
  return absl::StrCat(prefix, key.substr(0, room - end.size()), end);
}

int64_t LogBytesOf(const std::string& key, const MaybeContent& content) {
  if (!content.has_value()) return 0;
  return static_cast<int64_t>(storage::kRecordHeaderBytes + key.size() + content->value.size());
}

}  // namespace

void ReadHubClock(MirrorState* state, const MirrorSides& sides,
                  std::function<void(const RangeDigests&)> then) {
  const auto take = [state, sides, asked_at = state->host.Now(),
                     then = std::move(then)](const RangeDigests& hub) {
    const absl::Duration skew = std::max(asked_at - hub.clock, hub.clock - state->host.Now());
    if (!state->options.mirrored.uploads() || skew <= state->options.clock_skew_max)
      return then(hub);
    sides.callbacks.End(base::WithReason(
        absl::UnavailableError(absl::StrCat("the clocks of this node and the hub are ",
                                            absl::ToInt64Seconds(skew),
                                            " s apart; set them right")),
        base::kReasonClockWrong));
  };
  sides.hub.Digest({}, gossip::Level::kOne, sides.callbacks.OnSuccess(take));
}

Copier::Copier(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence, DirtySet* dirty)
    : way_(way),
      state_(*state),
      sides_(sides),
      fence_(*fence),
      notes_(state, fence),
      dirty_(*dirty),
      keys_max_(std::min(kFirstBatchKeys, state->options.batch_keys_max)) {}

Copier::~Copier() {
  if (work_.has_value() && work_->is_sent) state_.needs_proof = true;
  dirty_.EndBatch(0);
}

void Copier::CopyBatch(Executor::Task then) {
  dirty_.BeginBatch(keys_max_);
  work_ = Work{.then = std::move(then), .count = dirty_.batch().size()};
  std::vector<std::string> keys = fence_.HubKeys();
  for (std::string& key : Keys()) keys.push_back(std::move(key));
  const auto take = sides_.callbacks.OnOutcome(std::bind_front(&Copier::TakeFromHub, this));
  sides_.hub.Read(std::move(keys), gossip::Level::kQuorum, take);
}

void Copier::RetrySkipped() {
  if (!work_.has_value()) hub_bytes_.reset();
  has_found_room_ = false;
  skipped_.Retry(SkippedKeys::Room::kUnknown, state_.host.Now(), dirty_);
}

std::vector<std::string> Copier::Keys() const {
  std::vector<std::string> keys;
  for (size_t index = 0; index < work_->count; ++index) keys.push_back(dirty_.batch()[index].key);
  return keys;
}

void Copier::TakeFromHub(absl::StatusOr<Contents> read) {
  // A new run would only add a comparison to the hub's work.
  if (base::ReasonOf(read.status()) == base::kReasonTooBusy) {
    return sides_.callbacks.After(state_.options.pause_max * state_.rng.Fraction(),
                                  [this] { EndBatch(0); });
  }
  if (absl::IsDataLoss(read.status())) {
    if (work_->count > 1) return EndBatch(0);
    work_->keys = {{.is_damaged_at_hub = true}};
    return ReadEdge({});
  }
  if (!read.ok()) return sides_.callbacks.End(read.status());
  const absl::Status anchored = fence_.TakeHubKeys(
      *read, way_ == Way::kFetch ? Fence::OtherUploads::kAllowed : Fence::OtherUploads::kForbidden);
  if (!anchored.ok()) return sides_.callbacks.End(anchored);
  read->empty() ? ReadLargeValue() : ReadEdge(*std::move(read));
}

// The first value does not fit into one answer with the anchor.
void Copier::ReadLargeValue() {
  work_->count = 1;
  const auto take = [this](Contents read) {
    // That a key is gone is believed only beside the anchor.
    read[0].has_value() ? ReadEdge(std::move(read)) : EndBatch(0);
  };
  sides_.hub.Read(Keys(), gossip::Level::kQuorum, sides_.callbacks.OnSuccess(take));
}

void Copier::ReadEdge(Contents at_hub) {
  for (MaybeContent& each : at_hub) work_->keys.push_back({.at_hub = std::move(each)});
  work_->count = work_->keys.size();
  const auto take = sides_.callbacks.OnOutcome(std::bind_front(&Copier::TakeFromEdge, this));
  sides_.edge.ReadRecords(Keys(), take);
}

void Copier::TakeFromEdge(absl::StatusOr<std::vector<KeyRecord>> read) {
  if (absl::IsDataLoss(read.status()) && work_->count > 1) return EndBatch(0);
  if (!read.ok()) return sides_.callbacks.End(read.status());
  work_->count = read->size();
  for (size_t index = 0; index < work_->count; ++index)
    work_->keys[index].at_edge = std::move((*read)[index]);
  if (!state_.options.mirrored.uploads()) return Plan(state_.host.Now());
  const auto plan = [this] {
    ReadHubClock(&state_, sides_, [this](const RangeDigests& hub) { Plan(hub.clock); });
  };
  way_ == Way::kUp ? MeasureHubThen(plan) : ReadNotesThen(plan);
}

void Copier::ReadNotesThen(Executor::Task then) {
  notes_.Read(Keys(), sides_, [this, then = std::move(then)](const std::vector<Note>& notes) {
    work_->count = notes.size();
    for (size_t index = 0; index < notes.size(); ++index) {
      const std::string& noted = notes[index].fingerprint;
      if (noted.empty()) continue;
      KeySides& key = work_->keys[index];
      key.is_hub_noted = key.at_hub.has_value() && notes_.FingerprintOf(*key.at_hub) == noted;
      key.is_edge_noted = key.at_edge.state == KeyRecord::State::kStored &&
                          notes_.FingerprintOf(key.at_edge.content) == noted;
      key.is_fetched = notes[index].origin == Note::Origin::kFetched;
      key.may_be_unseen = notes[index].origin != Note::Origin::kHeld;
    }
    const bool drops = state_.resume.has_value() && state_.resume->side == ResumeSide::kEdgeOnly;
    drops ? ReadFormerThen(notes, then) : then();
  });
}

// Reads the copies of the values that the fetch has replaced. One that is gone stays so.
void Copier::ReadFormerThen(const std::vector<Note>& notes, Executor::Task then) {
  std::vector<std::string> copies;
  for (size_t index = 0; index < notes.size(); ++index) {
    copies.push_back(KeyOfCopy(kReplacedPrefix, dirty_.batch()[index].key,
                               absl::FromUnixMillis(notes[index].copied_at_ms)));
  }
  const auto take = [this, then = std::move(then)](absl::StatusOr<std::vector<KeyRecord>> read) {
    if (absl::IsDataLoss(read.status()) && work_->count > 1) return EndBatch(0);
    if (!read.ok()) return sides_.callbacks.End(read.status());
    work_->count = read->size();
    work_->former = *std::move(read);
    then();
  };
  sides_.edge.ReadRecords(std::move(copies), sides_.callbacks.OnOutcome(take));
}

void Copier::MeasureHubThen(Executor::Task then) {
  if (!fence_.bytes_max().has_value()) hub_bytes_.reset();
  if (!fence_.bytes_max().has_value() || hub_bytes_.has_value()) return then();
  const auto take = [this, then = std::move(then)](const RangeDigests& hub) {
    hub_bytes_ = static_cast<int64_t>(hub.digests[0].bytes);
    then();
  };
  sides_.hub.Digest({state_.options.mirrored.range()}, gossip::Level::kOne,
                    sides_.callbacks.OnSuccess(take));
}

void Copier::Plan(absl::Time now) {
  // The floor is read after the keys, as it may have risen meanwhile.
  const EdgeSide::Facts facts = sides_.edge.facts();
  const bool prunes = state_.stage == MirrorStage::kPruning ||
                      (!facts.lacks_records && facts.floor > state_.copied);
  const PlanTerms terms{.way = way_,
                        .now = now,
                        .clock_skew_max = state_.options.clock_skew_max,
                        .keeps = state_.keeps,
                        .prunes = prunes,
                        .copied = state_.copied,
                        .own_after = state_.own_after,
                        .resumed = state_.resumed,
                        .side = state_.resume.has_value() ? state_.resume->side : ResumeSide::kNone,
                        .asks_first = state_.resume.has_value() && state_.resume->asks_first};
  for (size_t index = 0; index < work_->count; ++index) {
    const KeySides& key = work_->keys[index];
    const DirtySet::Entry& entry = dirty_.batch()[index];
    work_->bytes +=
        entry.key.size() + std::max(key.at_edge.content.value.size(),
                                    key.at_hub.has_value() ? key.at_hub->value.size() : 0);
    // A download uses all that it has read, as that has crossed the link already.
    if (index > 0 && way_ != Way::kDown && work_->bytes > state_.options.batch_bytes_max) {
      work_->count = index;
      break;
    }
    if (!entry.copy_write.has_value() && HasExpiredUnsent(key.at_edge, terms))
      ++work_->tally.expired;
    const Deed deed = PlanKey(key, terms);
    work_->raises_mark |=
        way_ == Way::kUp && deed == Deed::kNothing && key.at_edge.hlc > state_.copied;
    Prepare(deed, index, now);
  }
  // A value that loses a conflict must be safe at the hub before the edge gives it up.
  if (way_ == Way::kMerge) return WriteHub([this] { WriteEdge([this] { Conclude(); }); });
  WriteEdge([this] { WriteHub([this] { Conclude(); }); });
}

void Copier::Prepare(Deed deed, size_t index, absl::Time now) {
  const DirtySet::Entry& entry = dirty_.batch()[index];
  KeySides& key = work_->keys[index];
  Tally& tally = work_->tally;
  if (deed != Deed::kPutAtHub && deed != Deed::kSupersede) skipped_.Remove(entry.key);
  switch (deed) {
    case Deed::kNothing:
      return;
    case Deed::kCountConflict:
      return tally.conflicts.push_back(entry.key);
    case Deed::kCountDoomed:
      ++tally.doomed;
      return;
    case Deed::kSkipConflict:
      return skipped_.Add(
          entry.key,
          {.why = absl::FailedPreconditionError("the hub has another value"), .is_gap = true});
    case Deed::kSkipDamaged:
      return Skip(index, absl::DataLossError("it is damaged at the hub"),
                  SkippedKeys::Until::kLater);
    case Deed::kSkipUnsent:
      return skipped_.Add(entry.key,
                          {absl::DataLossError("it is damaged here, and the hub lacks its value; "
                                               "put it again, or delete it")});
    case Deed::kSkipExpired:
      return skipped_.Add(entry.key,
                          {absl::UnavailableError(
                              "it has long expired by this node's clock, but not by the hub's")});
    case Deed::kPutAtHub:
    case Deed::kSupersede:
      if (state_.keeps) key.at_edge.content.expires_at_ms = 0;
      if (PrepareAtHub(index, std::move(key.at_edge.content)) && deed == Deed::kSupersede)
        SetAsideAtHub(index, *key.at_hub, now);
      return;
    case Deed::kPruneAtHub:
      ++tally.pruned;
      PrepareCopy(index, CopyOfHubValue(*key.at_hub, now), now);
      [[fallthrough]];
    case Deed::kDeleteAtHub:
      PrepareAtHub(index, absl::nullopt);
      return;
    case Deed::kDeleteAtEdge:
      if (state_.phase() == MirrorPhase::kCatchingUp) ++tally.pruned;
      key.at_hub.reset();
      [[fallthrough]];
    case Deed::kPutAtEdge:
      if (entry.copy_write.has_value()) ++tally.undone;
      return work_->at_edge.writes.push_back({entry.key, std::move(key.at_hub)});
    case Deed::kFetch:
      return PrepareFetch(index);
    case Deed::kNote:
      return PrepareNote(index, {});
    case Deed::kRefresh:
    case Deed::kReplace:
    case Deed::kYield:
    case Deed::kOverrule:
    case Deed::kDrop:
      return PrepareMerge(deed, index, now);
  }
}

void Copier::PrepareMerge(Deed deed, size_t index, absl::Time now) {
  const std::string& name = dirty_.batch()[index].key;
  KeySides& key = work_->keys[index];
  const KeyContent& own = key.at_edge.content;
  const bool is_stored = key.at_edge.state == KeyRecord::State::kStored;
  if (deed == Deed::kOverrule) {
    SetAsideAtHub(index, *key.at_hub, now);
    PrepareCopy(index, CopyOfHubValue(*key.at_hub, now), now);
    return PrepareNote(index, {});  // So that another try sets it aside no more.
  }
  work_->at_edge.conditions.push_back({name, LiveContent(key.at_edge, state_.host.Now())});
  if (deed == Deed::kDrop) {
    PrepareCopy(index, CopyOfHubValue(key.at_hub.value_or(own), now), now);
    MaybeContent former = LiveContent(work_->former[index], now);
    if (former.has_value() && key.at_hub.has_value()) SetAsideAtHub(index, *key.at_hub, now);
    return work_->at_edge.writes.push_back({name, std::move(former)});
  }
  if (is_stored) PrepareCopy(index, own, now);
  if (is_stored && deed == Deed::kYield)
    SetAsideAtHub(index, {own.value, state_.keeps ? 0 : own.expires_at_ms}, now);
  if (key.at_hub.has_value()) {
    ++work_->tally.fetched;
    PrepareNote(index,
                deed == Deed::kRefresh
                    ? Note{Note::Origin::kFetched, {}, is_stored ? absl::ToUnixMillis(now) : 0}
                    : Note());
    if (state_.keeps) key.at_hub->expires_at_ms = own.expires_at_ms;
  }
  work_->at_edge.writes.push_back({name, std::move(key.at_hub)});
}

void Copier::PrepareFetch(size_t index) {
  const std::string& name = dirty_.batch()[index].key;
  KeySides& key = work_->keys[index];
  ++work_->tally.fetched;
  using Origin = Note::Origin;
  if (way_ != Way::kUp)
    PrepareNote(index,
                {state_.stage == MirrorStage::kFilling ? Origin::kFilled : Origin::kFetched});
  if (state_.keeps) key.at_hub->expires_at_ms = key.at_edge.content.expires_at_ms;
  work_->at_edge.lacking_keys.push_back(name);
  work_->at_edge.writes.push_back({name, std::move(key.at_hub)});
}

// The note is of the hub's value.
void Copier::PrepareNote(size_t index, Note note) {
  note.fingerprint = notes_.FingerprintOf(*work_->keys[index].at_hub);
  work_->at_edge.writes.push_back(notes_.WriteOf(dirty_.batch()[index].key, note));
}

void Copier::SetAsideAtHub(size_t index, KeyContent content, absl::Time now) {
  ++work_->tally.set_aside;
  work_->at_hub.writes.push_back({KeyOfCopy(ReplacedAtHubPrefixOf(state_.options.mirrored.prefix),
                                            dirty_.batch()[index].key, now),
                                  std::move(content)});
}

bool Copier::PrepareAtHub(size_t index, MaybeContent wanted) {
  const DirtySet::Entry& entry = dirty_.batch()[index];
  const int64_t growth =
      LogBytesOf(entry.key, wanted) - LogBytesOf(entry.key, work_->keys[index].at_hub);
  if (growth > 0 && hub_bytes_.has_value() &&
      static_cast<uint64_t>(std::max<int64_t>(0, *hub_bytes_ + work_->hub_growth) + growth) >
          *fence_.bytes_max()) {
    Skip(index,
         absl::ResourceExhaustedError(
             absl::StrCat("the hub takes no more than ", *fence_.bytes_max(),
                          " bytes of it; slipctl mirror add --bytes-max raises that")),
         SkippedKeys::Until::kRoom);
    return false;
  }
  work_->has_room = work_->has_room || (growth > 0 && skipped_.waits_for_room(entry.key));
  skipped_.Remove(entry.key);
  work_->hub_growth += growth;
  if (entry.copy_write.has_value()) ++work_->tally.undone;
  work_->at_hub.writes.push_back({entry.key, std::move(wanted)});
  return true;
}

void Copier::PrepareCopy(size_t index, KeyContent content, absl::Time now) {
  work_->copies.writes.push_back(
      {KeyOfCopy(kReplacedPrefix, dirty_.batch()[index].key, now), std::move(content)});
}

void Copier::WriteEdge(Executor::Task then) {
  MirrorSide::Batch batch =
      std::exchange(work_->copies.writes.empty() ? work_->at_edge : work_->copies, {});
  if (batch.writes.empty()) return then();
  const auto take = [this,
                     then = std::move(then)](const absl::StatusOr<MirrorSide::Written>& written) {
    const absl::Status& error = written.status();
    if (absl::IsAborted(error)) return EndBatch(0);  // A client has written one of the keys.
    // An edge that has no room for what it fetches goes on uploading, or goes on to its stop.
    const bool only_fetches = way_ == Way::kUp || way_ == Way::kFetch;
    const bool is_of_key = absl::IsInvalidArgument(error) || absl::IsDataLoss(error) ||
                           (only_fetches && base::ReasonOf(error) == base::kReasonDiskFull);
    if (!error.ok()) return is_of_key ? Isolate(error) : sides_.callbacks.End(error);
    if (way_ == Way::kDown) {
      dirty_.NoteOwnWrites(written->versions);
      state_.progress.copied_count += written->versions.size();
    }
    WriteEdge(then);
  };
  sides_.edge.Write(std::move(batch), sides_.callbacks.OnOutcome(take));
}

void Copier::WriteHub(Executor::Task then) {
  // The copied mark will cover such a write, so no copy of the disk that lacks it may upload.
  if (work_->at_hub.writes.empty()) return work_->raises_mark ? fence_.Advance(then) : then();
  const auto take = [this,
                     then = std::move(then)](const absl::StatusOr<MirrorSide::Written>& written) {
    if (absl::IsInvalidArgument(written.status())) return Isolate(written.status());
    if (!written.ok()) return sides_.callbacks.End(written.status());
    fence_.NoteWritten(*written);
    dirty_.NoteOwnWrites(written->versions);
    state_.progress.copied_count += written->versions.size() - work_->tally.set_aside;
    if (hub_bytes_.has_value()) *hub_bytes_ += work_->hub_growth;
    then();
  };
  const auto send = [this, take] {
    fence_.Guard(work_->at_hub);
    work_->is_sent = true;
    sides_.hub.Write(std::move(work_->at_hub), sides_.callbacks.OnOutcome(take));
  };
  // A merge stores its generation last. An upload stores one only now, so that a copy of the disk
  // that has this generation has all that the batch holds.
  way_ == Way::kMerge ? send() : fence_.Advance(send);
}

void Copier::Isolate(const absl::Status& error) {
  if (work_->count > 1) return EndBatch(0);
  using Until = SkippedKeys::Until;
  Skip(0, error, absl::IsInvalidArgument(error) ? Until::kChanged : Until::kLater);
  EndBatch(1);
}

void Copier::Skip(size_t index, const absl::Status& why, SkippedKeys::Until until) {
  const KeyRecord::State state = work_->keys[index].at_edge.state;
  const bool has_answer = state == KeyRecord::State::kStored ||
                          (state == KeyRecord::State::kDeleted && way_ != Way::kDown);
  skipped_.Add(dirty_.batch()[index].key, {why, until, /*is_gap=*/!has_answer});
}

void Copier::Conclude() {
  const Tally& tally = work_->tally;
  questions_.doomed_count += tally.doomed;
  questions_.conflict_count += tally.conflicts.size();
  for (const std::string& key : tally.conflicts) {
    if (questions_.conflicts.size() < MergeQuestions::kNamedMax)
      questions_.conflicts.push_back(key);
  }
  MirrorProgress& progress = state_.progress;
  progress.undone_count += tally.undone;
  if (tally.undone > 0)
    progress.undone_before_at = std::exchange(progress.undone_at, state_.host.Now());
  progress.expired_count += tally.expired;
  progress.fetched_count += tally.fetched;
  progress.pruned_count += tally.pruned;
  if (work_->has_room && !std::exchange(has_found_room_, true))
    skipped_.Retry(SkippedKeys::Room::kFound, state_.host.Now(), dirty_);
  EndBatch(work_->count);
}

void Copier::EndBatch(size_t done_count) {
  const size_t bytes_max = state_.options.batch_bytes_max;
  if (done_count == 0) {
    keys_max_ = std::max<size_t>(1, work_->count / 2);
  } else if (way_ == Way::kDown && work_->bytes > bytes_max) {
    keys_max_ = std::max<size_t>(1, done_count * bytes_max / work_->bytes);
  } else if (done_count < dirty_.batch().size()) {
    keys_max_ = done_count;
  } else if (done_count == keys_max_ && work_->bytes <= bytes_max / 2) {
    keys_max_ = std::min(2 * keys_max_, state_.options.batch_keys_max);
  }
  dirty_.EndBatch(done_count);
  const Executor::Task then = std::move(work_->then);
  work_.reset();
  then();
}

}  // namespace slipstream::node

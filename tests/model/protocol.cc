#include "tests/model/protocol.h"

#include <algorithm>

namespace slipstream::model {
namespace {

constexpr Set kAllKeys = {.bits = (1 << kKeyCount) - 1};

// What one node does in one event. Not thread-safe; owned by After().
class Step {
 public:
  Step(State* state, int node, Flaw flaw)
      : state_(*state),
        world_(state->world),
        node_(node),
        flaw_(flaw),
        own_(state->nodes[node]),
        directory_(own_.directory),
        life_(own_.life),
        ledger_(life_.ledger),
        catch_up_(life_.catch_up),
        links_(state->links[node]) {}

  void Take(const Event& event) {
    using enum Action;
    switch (event.action) {
      case kWrite:
        BeginWrite(event);
        return EndWrite(event.write);
      case kBeginWrite:
        --world_.budget.slow_writes;
        return BeginWrite(event);
      case kEndWrite:
        return EndWrite(event.write);
      case kRead:
        return Read();
      case kPush:
        Apply(event.write);
        return AddStretch(event.write);
      case kHoldBack:
        return AddStretch(event.write);
      case kCatchUp:
        return MakeCatchUp(event.peer);
      case kBeginCatchUp:
        --world_.budget.slow_catch_ups;
        return BeginCatchUp(event.peer);
      case kList:
        return List(event.peer, event.key);
      case kDescend:
        return Descend();
      case kCompare:
        return Compare(event.peer, event.key);
      case kFetch:
        return Fetch(event.peer, event.key);
      case kAbandonCatchUp:
        return ForgetCatchUp();
      case kHandOver:
        return HandOver(event.peer, event.key);
      case kExpire:
        directory_.entries[event.key] = 0;
        return;
      case kBeginRound:
        return BeginRound();
      case kHear:
        return Hear(event.peer);
      case kSave:
        --world_.budget.saves;
        return Save();
      case kRestart:
        Save();
        return Restart();
      case kCrash:
        return Restart();
      case kWipe:
        return Wipe();
      case kCopy:
        return Copy();
      case kPutCopyBack:
        return PutCopyBack();
      case kBeginSnapshot:
        return BeginSnapshot();
      case kEndSnapshot:
        return EndSnapshot();
      case kRestore:
        return Restore();
    }
  }

  // Every write asks for QUORUM and gets it as early as it could. An answer may be slow, so it
  // counts whatever has become of its sender.
  void Confirm() {
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (!ledger_.votes || world_.acknowledged.Has(write) || !state_.Covers(node_, write))
        continue;
      if (!state_.Runs(world_.writes[write].actor) && flaw_ != Flaw::kWaitOutlivesWriter) continue;
      own_.confirmed.Add(write);
      for (const int peer : PeersOf(node_)) {
        if (state_.nodes[peer].confirmed.Has(write)) world_.acknowledged.Add(write);
      }
    }
  }

 private:
  void BeginWrite(const Event& event) {
    --world_.budget.writes;
    if (event.is_delete) --world_.budget.deletes;
    if (directory_.actor == 0) {
      directory_.actor = event.write;
      world_.bases[directory_.actor] = directory_.base;
    }
    world_.writes[event.write] = {.actor = directory_.actor,
                                  .key = static_cast<uint8_t>(event.key),
                                  .is_delete = event.is_delete};
    own_.written.Add(event.write);
    life_.under_way.Add(event.write);
  }

  void EndWrite(Hlc ended) {
    Apply(ended);
    life_.under_way.Remove(ended);
    life_.unreleased.Add(ended);
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (life_.under_way.Has(write) && flaw_ != Flaw::kOwnMarkOvertakes) break;
      if (!life_.unreleased.Has(write)) continue;
      life_.unreleased.Remove(write);
      world_.writes[write].after = ledger_.marks.all.of[directory_.actor];
      world_.pushes.Add(write);
      RaiseOwn(write);
    }
  }

  // The token of a scan, which leans on bases the most.
  void Read() {
    --world_.budget.reads;
    world_.seen = directory_.entries;
    world_.token = state_.Heads(node_);
    world_.token.Add(ledger_.ahead);
  }

  // The one way in which a record reaches the log.
  void Apply(Hlc write) {
    const bool is_covered = state_.Covers(node_, write);
    if (!is_covered) ledger_.ahead.Raise(world_.writes[write].actor, write);
    if (state_.Holds(node_, write)) return;
    if (is_covered) world_.has_fault = true;
    const int key = world_.writes[write].key;
    if (flaw_ == Flaw::kStaleDigest) life_.stale_digests[key] = directory_.entries[key];
    directory_.entries[key] = write;
    if (own_.is_copied) ++directory_.log_length;
    for (const int peer : PeersOf(node_)) {
      if (state_.links[peer][node_].is_source)
        state_.nodes[peer].life.catch_up.changed_keys.Add(key);
    }
  }

  void Raise(Actor actor, Hlc hlc, const Token& base) {
    ledger_.marks.all.Raise(actor, hlc);
    if (!base.empty()) ledger_.marks.known_bases.Add(actor);
    ledger_.ahead.RemoveCovered(ledger_.marks.all);
  }

  void RaiseOwn(Hlc hlc) { Raise(directory_.actor, hlc, world_.bases[directory_.actor]); }

  void AddMarks(const Marks& marks) {
    ledger_.marks.all.Add(marks.all);
    ledger_.marks.known_bases.bits |= marks.known_bases.bits;
    ledger_.ahead.RemoveCovered(ledger_.marks.all);
    SettleStretches();
  }

  void AddStretch(Hlc write) {
    life_.stretches.Add(write);
    SettleStretches();
  }

  bool HasReached(const Write& write) const {
    const Token& marks = ledger_.marks.all;
    if (write.after == 0)
      return marks.Covers(world_.bases[write.actor]) || flaw_ == Flaw::kBaseIgnored;
    return marks.of[write.actor] >= write.after || flaw_ == Flaw::kStretchOverGap;
  }

  void SettleStretches() {
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (!life_.stretches.Has(write) || !HasReached(world_.writes[write])) continue;
      life_.stretches.Remove(write);
      const Write& pushed = world_.writes[write];
      Raise(pushed.actor, write, pushed.after == 0 ? world_.bases[pushed.actor] : Token{});
      return SettleStretches();  // Another may have waited for this one.
    }
  }

  void MakeCatchUp(int peer) {
    BeginCatchUp(peer);
    for (int key = 0; key < kKeyCount; ++key) {
      List(peer, key);
      if (catch_up_.wanted[key] != 0) Fetch(peer, key);
    }
  }

  void BeginCatchUp(int peer) {
    Hear(peer);
    links_[peer].is_source = true;
    catch_up_ = {.noted = state_.ledger(peer).marks,
                 .unlisted_keys = kAllKeys,
                 .is_of_round = links_[peer].owes_catch_up,
                 .due = state_.entries(peer)};
  }

  void List(int peer, int key) {
    if (catch_up_.has_lost_peer) return ForgetCatchUp();
    Token known = ledger_.marks.all;
    known.Add(state_.BasesOf(peer, known));
    Hlc entry = state_.entries(peer)[key];
    if (flaw_ == Flaw::kCatchUpSkipsTombstones) entry = state_.Live(entry);
    const bool is_covered = entry <= known.of[world_.writes[entry].actor];
    if (!is_covered && (!catch_up_.descends || IsInClosingList(key, entry))) Want(key, entry);
    catch_up_.unlisted_keys.Remove(key);
    if (flaw_ == Flaw::kMarksNotedAfterVisit) catch_up_.noted = state_.ledger(peer).marks;
    EndCatchUpIfComplete(peer);
  }

  // What the descent may have missed: a tombstone, or a put that has replaced one meanwhile. A real
  // stamp may take more keys for changed. That adds only live entries which the descent has seen.
  bool IsInClosingList(int key, Hlc entry) const {
    const Write& write = world_.writes[entry];
    const bool is_noted = entry <= catch_up_.noted.all.of[write.actor];
    if (write.is_delete && flaw_ == Flaw::kClosingSkipsUncoveredTombstones) return is_noted;
    if (write.is_delete && flaw_ != Flaw::kClosingSkipsTombstones) return true;
    return !is_noted && catch_up_.changed_keys.Has(key) && flaw_ != Flaw::kClosingSkipsChanges;
  }

  void Descend() {
    --world_.budget.descents;
    catch_up_.descends = true;
    catch_up_.uncompared_keys = kAllKeys;
  }

  void Compare(int peer, int key) {
    const Hlc entry = state_.entries(peer)[key];
    const Hlc digest =
        flaw_ == Flaw::kStaleDigest ? state_.nodes[peer].life.stale_digests[key] : entry;
    if (state_.Live(digest) != state_.Live(directory_.entries[key])) Want(key, entry);
    catch_up_.uncompared_keys.Remove(key);
    EndCatchUpIfComplete(peer);
  }

  // A peer that has lost its disk since the sample may offer less than it has listed.
  void Want(int key, Hlc entry) {
    if (entry > std::max(directory_.entries[key], catch_up_.wanted[key]))
      catch_up_.wanted[key] = entry;
  }

  void Fetch(int peer, int key) {
    const Hlc entry = state_.entries(peer)[key];
    if (entry < catch_up_.wanted[key]) return ForgetCatchUp();
    Apply(entry);
    catch_up_.wanted[key] = 0;
    EndCatchUpIfComplete(peer);
  }

  void EndCatchUpIfComplete(int peer) {
    if (!catch_up_.unlisted_keys.empty() || !catch_up_.uncompared_keys.empty()) return;
    if (catch_up_.wanted != Entries{}) return;
    for (const Hlc write : catch_up_.due) {
      if (!state_.Holds(node_, write)) world_.has_short_catch_up = true;
    }
    AddMarks(catch_up_.noted);
    if (catch_up_.is_of_round) {
      links_[peer].owes_catch_up = false;
      if (!state_.IsInRound(node_) || flaw_ == Flaw::kRoundOfOneCatchUp) EndRound();
    }
    ForgetCatchUp();
  }

  void ForgetCatchUp() {
    catch_up_ = {};
    for (Link& link : links_) link.is_source = false;
  }

  void HandOver(int peer, int key) {
    const Entries& theirs = state_.entries(peer);
    Apply(theirs[key]);
    const bool have_one_root =
        std::equal(theirs.begin(), theirs.end(), directory_.entries.begin(),
                   [this](Hlc left, Hlc right) { return state_.Live(left) == state_.Live(right); });
    if (have_one_root && flaw_ == Flaw::kHandOverGivesMarks) AddMarks(state_.ledger(peer).marks);
  }

  void BeginRound() {
    ForgetRound();
    for (const int peer : PeersOf(node_)) links_[peer].owes_catch_up = true;
    if (flaw_ != Flaw::kOrphansNeverCovered) life_.orphans = state_.Orphans(node_);
    if (!life_.orphans.empty()) GiveUpLostWrites();
    if (flaw_ == Flaw::kOrphansWithoutRound) AddMarks({.all = life_.orphans});
  }

  // History: the writes that the orphans imply, and that no member holds. The two intervals before
  // the round are taken to outlast their pushes.
  void GiveUpLostWrites() {
    Token implied = life_.orphans;
    for (int depth = 1; depth < kWritesMax; ++depth) {
      for (Actor actor = 1; actor <= kWritesMax; ++actor) {
        if (implied.of[actor] != 0) implied.Add(world_.bases[actor]);
      }
    }
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (write > implied.of[world_.writes[write].actor]) continue;
      if (state_.Holds(0, write) || state_.Holds(1, write) || state_.Holds(2, write)) continue;
      world_.given_up.Add(write);
      if (flaw_ != Flaw::kLatePush) world_.pushes.Remove(write);
    }
  }

  void EndRound() {
    AddMarks({.all = life_.orphans});
    ledger_.votes = true;
    ForgetRound();
  }

  void ForgetRound() {
    life_.orphans = {};
    catch_up_.is_of_round = false;
    for (Link& link : links_) link.owes_catch_up = false;
  }

  // Of a standing, the model needs only what tells an old copy.
  void Hear(int peer) {
    if (const Node& theirs = state_.nodes[peer]; theirs.is_copied) {
      Sighting& sighting = links_[peer].sighting;
      const bool has_recovered = theirs.life.was_rolled_back && theirs.life.ledger.votes;
      sighting = {.log_length = theirs.directory.log_length,
                  .is_of_present_life = true,
                  .is_rolled_back = ShowsOldCopy(sighting, theirs.life) && !has_recovered};
    }
    if (!life_.was_rolled_back && ShowsOldCopy(state_.links[peer][node_].sighting, life_)) {
      life_.was_rolled_back = true;
      if (flaw_ != Flaw::kOldCopyVotes) ledger_.votes = false;
    }
  }

  static bool ShowsOldCopy(const Sighting& sighting, const Life& life) {
    return sighting.is_rolled_back ||
           (!sighting.is_of_present_life && sighting.log_length > life.opened_log_length);
  }

  void Save() { directory_.file = ledger_; }

  void Restart() {
    --world_.budget.restarts;
    const int sighting_count = CountSightings();
    Start();
    if (CountSightings() < sighting_count && flaw_ != Flaw::kCopyOutgrowsSighting) {
      world_.has_unseen_copy = true;
    }
  }

  void Wipe() {
    --world_.budget.wipes;
    StartInNewDirectory({.marks = flaw_ == Flaw::kMarksOutliveDisk ? ledger_.marks : Marks{}});
  }

  void BeginSnapshot() {
    life_.takes_snapshot = true;
    world_.snapshot = {.marks = ledger_.marks};
    if (flaw_ == Flaw::kSnapshotMarksAfterEntries)
      world_.snapshot = {.entries = directory_.entries};
  }

  void EndSnapshot() {
    life_.takes_snapshot = false;
    world_.snapshot.is_complete = true;
    if (flaw_ == Flaw::kSnapshotMarksAfterEntries) {
      world_.snapshot.marks = ledger_.marks;
    } else {
      world_.snapshot.entries = directory_.entries;
    }
  }

  void Restore() {
    StartInNewDirectory(world_.snapshot);
    if (--world_.budget.restores == 0) world_.snapshot = {};
  }

  void StartInNewDirectory(const Snapshot& contents) {
    world_.has_lost_disk = true;
    directory_ = {.entries = contents.entries,
                  .file = {.marks = contents.marks, .votes = flaw_ == Flaw::kVoteWithoutRound}};
    links_ = {};
    Start();
  }

  void Copy() {
    own_.is_copied = true;
    world_.copy = directory_;
  }

  void PutCopyBack() {
    --world_.budget.old_copies;
    world_.has_lost_disk = true;
    directory_ = world_.copy;
    world_.copy = {};
    Start();
    if (CountSightings() < kNodeCount - 1 && flaw_ != Flaw::kCopyUnseen) {
      world_.has_unseen_copy = true;
    }
  }

  // History: how many peers can tell that this node runs on an old copy.
  int CountSightings() const {
    int count = 0;
    for (const int peer : PeersOf(node_)) {
      if (ShowsOldCopy(state_.links[peer][node_].sighting, life_)) ++count;
    }
    return count;
  }

  // Ends the life, and begins the next from the directory.
  void Start() {
    world_.given_up.bits |= life_.under_way.bits;
    ForgetCatchUp();
    ForgetRound();
    life_ = {.ledger = directory_.file, .opened_log_length = directory_.log_length};
    const Entries& entries = directory_.entries;
    const Hlc last_hlc = *std::max_element(entries.begin(), entries.end());
    if (directory_.actor != 0 && last_hlc != 0) RaiseOwn(last_hlc);
    for (const Hlc entry : entries) Apply(entry);  // The survey.
    directory_.actor = 0;
    directory_.base = state_.Heads(node_);
    for (const int peer : PeersOf(node_)) {
      directory_.base.of[state_.nodes[peer].directory.actor] = 0;
      Step(&state_, peer, flaw_).OnPeerStarted(node_);
    }
    Save();
  }

  // Only a page names the peer's actor. Descent and fetches go on, and a catch-up or round that
  // needs no more pages from that peer may end before the node hears of the restart.
  void OnPeerStarted(int peer) {
    Link& link = links_[peer];
    link.sighting.is_of_present_life = false;
    if (flaw_ == Flaw::kCatchUpOutlivesPeer) return;
    if (link.is_source && !catch_up_.unlisted_keys.empty()) catch_up_.has_lost_peer = true;
    const bool may_end = link.is_source && catch_up_.is_of_round && !catch_up_.has_lost_peer;
    if (link.owes_catch_up && !may_end) ForgetRound();
  }

  State& state_;
  World& world_;
  const int node_;
  const Flaw flaw_;
  Node& own_;
  Directory& directory_;
  Life& life_;
  Ledger& ledger_;
  CatchUp& catch_up_;
  std::array<Link, kNodeCount>& links_;
};

void ForgetUnreadableOfCatchUp(Node& node, const Budget& budget) {
  CatchUp& catch_up = node.life.catch_up;
  catch_up.changed_keys.bits &= catch_up.unlisted_keys.bits;
  if (!catch_up.descends && budget.descents == 0) catch_up.changed_keys = {};
  for (int key = 0; key < kKeyCount; ++key) {
    if (catch_up.due[key] <= node.directory.entries[key]) catch_up.due[key] = 0;
  }
  if (!catch_up.has_lost_peer) return;
  catch_up.noted = {};
  catch_up.changed_keys = {};
  catch_up.due = {};
}

// Clears what no later event can read, so that states which differ only there are one.
void ForgetUnreadable(State& state) {
  Budget& budget = state.world.budget;
  const bool can_start = budget.restarts > 0 || budget.old_copies > 0;
  if (!can_start) budget.saves = 0;
  if (budget.writes == 0) budget.deletes = budget.slow_writes = 0;
  for (Node& node : state.nodes) {
    if (!can_start) node.directory.file = {};
    if (budget.writes == 0) node.directory.base = {};
    node.confirmed.bits &= ~state.world.acknowledged.bits;
    ForgetUnreadableOfCatchUp(node, budget);
  }
}

}  // namespace

State After(State state, const Event& event, Flaw flaw) {
  Step step(&state, event.node, flaw);
  step.Take(event);
  step.Confirm();
  ForgetUnreadable(state);
  return state;
}

}  // namespace slipstream::model

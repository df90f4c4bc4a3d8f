#include "tests/model/protocol.h"

#include <algorithm>

namespace slipstream::model {
namespace {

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
      case kPass:
        return MakePass(event.peer);
      case kBeginPass:
        --world_.budget.slow_passes;
        return BeginPass(event.peer);
      case kList:
        return List(event.peer, event.key);
      case kFetch:
        return Fetch(event.peer, event.key);
      case kAbandonPass:
        return ForgetPass();
      case kRepair:
        return Repair(event.peer, event.key);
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
    directory_.entries[world_.writes[write].key] = write;
    if (own_.is_copied) ++directory_.log_length;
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

  void MakePass(int peer) {
    BeginPass(peer);
    for (int key = 0; key < kKeyCount; ++key) {
      List(peer, key);
      if (life_.pass.wanted[key] != 0) Fetch(peer, key);
    }
  }

  void BeginPass(int peer) {
    Hear(peer);
    links_[peer].is_source = true;
    life_.pass = {.noted = state_.ledger(peer).marks, .is_of_round = links_[peer].owes_pass};
    for (int key = 0; key < kKeyCount; ++key) life_.pass.unlisted_keys.Add(key);
  }

  void List(int peer, int key) {
    Token known = ledger_.marks.all;
    known.Add(state_.BasesOf(peer, known));
    Hlc entry = state_.entries(peer)[key];
    if (flaw_ == Flaw::kPassSkipsTombstones) entry = state_.Live(entry);
    if (entry > known.of[world_.writes[entry].actor] && entry > directory_.entries[key]) {
      life_.pass.wanted[key] = entry;
    }
    life_.pass.unlisted_keys.Remove(key);
    if (flaw_ == Flaw::kMarksNotedAfterVisit) life_.pass.noted = state_.ledger(peer).marks;
    EndPassIfComplete(peer);
  }

  void Fetch(int peer, int key) {
    const Hlc entry = state_.entries(peer)[key];
    if (entry < life_.pass.wanted[key]) return ForgetPass();
    Apply(entry);
    life_.pass.wanted[key] = 0;
    EndPassIfComplete(peer);
  }

  void EndPassIfComplete(int peer) {
    if (!life_.pass.unlisted_keys.empty() || life_.pass.wanted != Entries{}) return;
    AddMarks(life_.pass.noted);
    if (life_.pass.is_of_round) {
      links_[peer].owes_pass = false;
      if (!state_.IsInRound(node_) || flaw_ == Flaw::kRoundOfOnePass) EndRound();
    }
    ForgetPass();
  }

  void ForgetPass() {
    life_.pass = {};
    for (Link& link : links_) link.is_source = false;
  }

  void Repair(int peer, int key) {
    const Entries& theirs = state_.entries(peer);
    Apply(theirs[key]);
    const bool have_one_root =
        std::equal(theirs.begin(), theirs.end(), directory_.entries.begin(),
                   [this](Hlc left, Hlc right) { return state_.Live(left) == state_.Live(right); });
    if (have_one_root && flaw_ == Flaw::kTreeGivesMarks) AddMarks(state_.ledger(peer).marks);
  }

  void BeginRound() {
    ForgetRound();
    for (const int peer : PeersOf(node_)) links_[peer].owes_pass = true;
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
    life_.pass.is_of_round = false;
    for (Link& link : links_) link.owes_pass = false;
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
    world_.has_lost_disk = true;
    directory_ = {.file = {.votes = flaw_ == Flaw::kVoteWithoutRound}};
    if (flaw_ == Flaw::kMarksOutliveDisk) directory_.file.marks = ledger_.marks;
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
    ForgetPass();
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

  // Only a page names the peer's actor. A pass or round that needs no more pages from that peer
  // may end before the node hears of the restart.
  void OnPeerStarted(int peer) {
    Link& link = links_[peer];
    link.sighting.is_of_present_life = false;
    if (flaw_ == Flaw::kPassOutlivesPeer) return;
    if (link.is_source && !life_.pass.unlisted_keys.empty()) ForgetPass();
    if (link.owes_pass && !(link.is_source && life_.pass.is_of_round)) ForgetRound();
  }

  State& state_;
  World& world_;
  const int node_;
  const Flaw flaw_;
  Node& own_;
  Directory& directory_;
  Life& life_;
  Ledger& ledger_;
  std::array<Link, kNodeCount>& links_;
};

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

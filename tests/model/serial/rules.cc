#include "tests/model/serial/rules.h"

#include <algorithm>
#include <utility>

namespace slipstream::model::serial {

namespace {

void Copy(int from, int to, State& state) {
  state.held[to] = std::max(state.held[to], state.held[from]);
}

// The leader hears from `voter`, which has entered its epoch for that.
void CatchUpFrom(int voter, State& state) {
  Copy(voter, state.leader(), state);
  if (voter != state.leader()) state.leads_in[voter] = 0;
}

Record Sign(uint8_t term, uint8_t value, State& state) {
  return {.term = term, .count = ++state.terms[term].record_count, .value = value};
}

Record Winner(const State& state) {
  return *std::max_element(state.held.begin(), state.held.end());
}

// Not thread-safe.
class Stepper {
 public:
  Stepper(const State& state, const Scenario& scenario) : state_(state), scenario_(scenario) {}

  std::vector<Step> All() && {
    Spread();
    for (int voter = 0; voter < kVoterCount; ++voter) {
      Elect(voter);
      Write(voter);
      scenario_.write_count == 0 ? PutPlainly(voter) : Wipe(voter);
    }
    if (state_.term == 0 || state_.leads_in[state_.leader()] != state_.term)
      return std::move(steps_);
    RaiseFloor();
    Inherit();
    for (int voter = 0; voter < kVoterCount; ++voter) {
      if (voter == state_.leader()) continue;
      TellSure(voter);
      Read(voter);
    }
    return std::move(steps_);
  }

 private:
  bool Has(Flaw flaw) const { return scenario_.flaw == flaw; }
  State& Add(const char* name) { return steps_.emplace_back(Step{name, state_}).next; }

  void Spread() {
    for (int from = 0; from <= kOutsider; ++from) {
      for (int to = 0; to <= kOutsider; ++to) {
        if (state_.held[from] > state_.held[to]) Copy(from, to, Add("copy"));
      }
    }
    if (state_.plain_put.value == 0) return;
    if (std::count(state_.held.begin(), state_.held.begin() + kVoterCount, state_.plain_put) > 1) {
      Add("acknowledge").is_put_acknowledged = true;
    }
    if (state_.is_put_acknowledged && Winner(state_).value == 0) {
      Add("converge").violation = Violation::kPutUndone;
    }
  }

  // An election with its state transfer is one step.
  void Elect(int leader) {
    if (state_.term == scenario_.term_count) return;
    if (scenario_.loses_only_sure_leaders && state_.sure_term < state_.term) return;
    for (int voter = 0; voter < kVoterCount; ++voter) {
      if (voter == leader) continue;
      State& next = Add("elect");
      next.leads_in[leader] = ++next.term;
      next.terms[next.term].leader = leader;
      next.has_inherited = false;
      if (next.term == 1) next.sure_term = 1;
      CatchUpFrom(voter, next);
    }
  }

  // A leader that was replaced unawares writes too, unless its clock has left its window.
  void Write(int voter) {
    const uint8_t term = state_.leads_in[voter];
    if (term == 0 || state_.held[voter].term > term) return;
    if (state_.write_count == scenario_.write_count) return;
    State& next = Add("write");
    next.parents[++next.write_count] = next.held[voter].value;
    next.held[voter] = Sign(term, next.write_count, next);
  }

  void PutPlainly(int voter) {
    if (state_.plain_put.value != 0) return;
    State& next = Add("put");
    next.plain_put = next.held[voter] = Sign(next.term, /*value=*/1, next);
  }

  void Wipe(int voter) {
    if (state_.was_wiped || state_.term == 0) return;
    State& next = Add("wipe");
    next.was_wiped = true;
    next.leads_in[voter] = 0;
    next.held[voter] = {};
    for (int other = 0; other < kVoterCount; ++other) Copy(other, voter, next);
    for (int term = 1; term <= next.term; ++term) {
      if (next.terms[term].leader == voter) next.terms[term].is_lost = true;
    }
  }

  void RaiseFloor() {
    State& next = Add("raise the floor");
    for (int voter = 0; voter < kVoterCount; ++voter) CatchUpFrom(voter, next);
    for (int voter = 0; voter < kVoterCount; ++voter) Copy(next.leader(), voter, next);
    next.has_inherited = next.sure_term < next.term;
    // No member takes a record below its floor.
    if (next.held[kOutsider].term < next.term && !Has(Flaw::kSureByStableMark)) {
      next.held[kOutsider] = {};
    }
  }

  void Inherit() {
    if (state_.sure_term == state_.term) return;
    State next = state_;
    const int first = Has(Flaw::kSureByLastLeader) ? next.term - 1 : next.sure_term;
    for (int term = first; term < next.term; ++term) {
      if (next.terms[term].is_lost && !Has(Flaw::kSureByLostDirectory)) return;
      CatchUpFrom(next.terms[term].leader, next);
    }
    next.has_inherited = true;
    Add("inherit") = next;
  }

  void TellSure(int voter) {
    if (!state_.has_inherited) return;
    State& next = Add("tell that the term is sure");
    if (!Has(Flaw::kToldWithoutMajority)) Copy(next.leader(), voter, next);
    next.leads_in[voter] = 0;
    next.sure_term = next.term;
    next.has_inherited = false;
  }

  bool MustRewrite(const Record& record) const {
    const bool is_old = record.term < state_.term;
    if (Has(Flaw::kAlwaysRewrites)) return is_old || record == state_.plain_put;
    if (Has(Flaw::kNeverRewrites) || state_.has_inherited) return false;
    return is_old && state_.term - state_.sure_term > (Has(Flaw::kRewritesUntilSure) ? 0 : 1);
  }

  // This stands for the answer to a write too. `voter` answers the poll.
  void Read(int voter) {
    State& next = Add("read");
    next.leads_in[voter] = 0;
    if (!Has(Flaw::kPollWithoutVersions)) Copy(voter, next.leader(), next);
    Record& record = next.held[next.leader()];
    if (MustRewrite(record)) {
      record = Sign(next.term, record.value, next);
      return;
    }
    if (!Has(Flaw::kReportsWithoutMajority)) Copy(next.leader(), voter, next);

    uint8_t ancestor = record.value;
    while (ancestor != 0 && ancestor != next.reported) ancestor = next.parents[ancestor];
    if (scenario_.write_count > 0 && ancestor != next.reported) {
      next.violation = Violation::kNotLinearizable;
    }
    if (next.is_put_acknowledged && record.value == 0 && Winner(next) == next.plain_put) {
      next.violation = Violation::kPutMissed;
    }
    next.reported = record.value;
  }

  const State state_;
  const Scenario scenario_;
  std::vector<Step> steps_;
};

}  // namespace

std::vector<Step> StepsFrom(const State& state, const Scenario& scenario) {
  return Stepper(state, scenario).All();
}

}  // namespace slipstream::model::serial

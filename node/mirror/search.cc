#include "node/mirror/search.h"

#include <string>
#include <utility>
#include <vector>

namespace slipstream::node {

Search::Search(MirrorState* state, const MirrorSides& sides, DirtySet* dirty,
               Executor::Task on_step)
    : state_(*state),
      sides_(sides),
      dirty_(*dirty),
      on_step_(std::move(on_step)),
      found_count_(dirty->added_count()) {
  // No root tells whether a history has lost something while the edge was away.
  if (state_.keeps) BeginCheck();
}

void Search::Compare(const MirrorRoots& roots) {
  const storage::ListRange range = state_.options.mirrored.range();
  due_ = dirty_.DueKeys();
  comparison_.emplace(sides_, state_.options.comparison, range, roots);
  AddDamagedKeys();
  EndStep();
}

void Search::Step() {
  if (is_stepping_) return;
  if (is_done()) return dirty_.set_has_overflowed(false);
  if (!dirty_.has_room()) return dirty_.set_has_overflowed(true);
  is_stepping_ = true;
  if (comparison_.has_value()) return CompareOn();
  if (dirty_.unsearched().has_value() && state_.keeps) return ListOn();
  if (check_.has_value() && !dirty_.is_incomplete()) return CheckOn();
  dirty_.NoteSearchBegins();
  const storage::ListRange range = state_.options.mirrored.range();
  if (!state_.keeps) return ReadRoots(sides_, range, std::bind_front(&Search::Compare, this));
  dirty_.unsearched() = range;
  BeginCheck();
  ListOn();
}

bool Search::is_done() const {
  return !is_stepping_ && !comparison_.has_value() && !check_.has_value() &&
         !dirty_.unsearched().has_value() && !dirty_.is_incomplete();
}

bool Search::has_caught_up() const {
  return is_done() && (dirty_.oldest() == nullptr || dirty_.oldest()->number >= found_count_);
}

void Search::CompareOn() {
  comparison_->Step([this](std::vector<std::string> keys) {
    const absl::Time now = state_.host.Now();
    for (std::string& key : keys) {
      if (!due_.contains(key)) dirty_.AddFound(std::move(key), now);
    }
    EndStep();
  });
}

void Search::ListOn() {
  const auto take = [this](EdgeSide::Writes found) {
    for (EdgeSide::Writes::Write& each : found.writes)
      dirty_.AddFound(std::move(each.key), base::TimeFromHlc(each.hlc));
    dirty_.unsearched() = std::move(found.rest);
    EndStep();
  };
  sides_.edge.ListWrites(*dirty_.unsearched(), state_.copied, sides_.callbacks.OnSuccess(take));
}

void Search::BeginCheck() {
  check_.emplace(&state_, sides_, &state_.checked_pages);
  AddDamagedKeys();
}

void Search::CheckOn() {
  check_->Step([this](const ValueCheck::Findings& findings) {
    for (const ValueCheck::Values values : findings.missing) {
      for (const ValueCheck::Value& each : values) dirty_.AddFound(each.key, state_.host.Now());
    }
    if (check_->is_done()) check_.reset();
    EndStep();
  });
}

// No digest has them. So one that the other side lacks would stay damaged.
void Search::AddDamagedKeys() {
  for (std::string& key : sides_.edge.DamagedKeys(state_.options.mirrored.range()))
    dirty_.AddFound(std::move(key), state_.host.Now());
}

void Search::EndStep() {
  if (comparison_.has_value() && comparison_->is_done()) {
    has_missed_damage_ = comparison_->has_missed_damage();
    comparison_.reset();
    due_.clear();
  }
  found_count_ = dirty_.added_count();
  is_stepping_ = false;
  on_step_();
}

}  // namespace slipstream::node

#include "tests/sim/plain/promises.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace slipstream::sim::plain {
namespace {

// A write that names no level is acknowledged from one disk. Between sound nodes its push has
// arrived after this time, and until then it may be lost with that disk.
constexpr absl::Duration kPushTime = absl::Milliseconds(200);

}  // namespace

Promises::Write& Promises::Begin(const std::string& key, size_t node, Numbers value) {
  Writes& writes = writes_[key];
  if (writes.empty()) writes.emplace_back();
  return writes.emplace_back(Write{.value = value, .node = node});
}

void Promises::Acknowledge(Write& write) {
  write.acknowledged_at = world_.scheduler.now();
  write.holders.set(write.node);
  if (!truth_.unstruck()[write.node]) return;
  world_.scheduler.After(kPushTime, [this, &write, sound = truth_.unstruck()] {
    if (truth_.unstruck()[write.node]) write.holders |= sound & truth_.unstruck();
  });
}

void Promises::NoteLoss(size_t node) {
  for (auto& [key, writes] : writes_) {
    for (Write& write : writes) {
      if (write.holders == Nodes().set(node)) write.holders.reset();
    }
  }
}

void Promises::NoteRest() {
  for (auto& [key, writes] : writes_) {
    for (Write& write : writes) {
      if (write.holders.any()) write.holders = truth_.all();
    }
  }
}

size_t Promises::FindDue(const Visit& visit, const Writes& writes) const {
  size_t index = writes.size() - 1;
  while (index > 0 && (writes[index].acknowledged_at + kNewsTime > visit.begin ||
                       !truth_.MustSee(visit, writes[index].holders)))
    --index;
  return index;
}

bool Promises::MayArrive(const Visit& visit, const std::string& key) const {
  const auto known = writes_.find(key);
  return known != writes_.end() && FindDue(visit, known->second) + 1 < known->second.size();
}

Numbers Promises::Expect(const Visit& visit, const std::string& key) const {
  const auto known = writes_.find(key);
  if (known == writes_.end()) return {};
  const Writes& writes = known->second;
  Numbers bounds = writes.back().value;
  for (size_t index = FindDue(visit, writes); index < writes.size(); ++index) {
    bounds.least = std::min(bounds.least, writes[index].value.least);
    bounds.most = std::max(bounds.most, writes[index].value.most);
  }
  return bounds;
}

bool Promises::MustSeeFirst(const Visit& visit, const std::string& key) const {
  return FindDue(visit, writes_.at(key)) != 0;
}

void Promises::CheckKey(absl::string_view invariant, const Visit& visit, const std::string& key,
                        uint64_t found) {
  const auto known = writes_.find(key);
  if (known == writes_.end()) return Check(invariant, visit, key, Writes(1), 1, found);
  Check(invariant, visit, key, known->second, known->second.size(), found);
}

void Promises::CheckBeforeLast(absl::string_view invariant, const Visit& visit,
                               const std::string& key, uint64_t found) {
  const Writes& writes = writes_.at(key);
  Check(invariant, visit, key, writes, writes.size() - 1, found);
}

void Promises::Check(absl::string_view invariant, const Visit& visit, const std::string& key,
                     const Writes& writes, size_t count, uint64_t found) {
  const size_t due = FindDue(visit, writes);
  for (size_t index = due; index < count; ++index) {
    if (writes[index].value.least <= found && found <= writes[index].value.most) return;
  }
  const auto text_of = [](uint64_t value) { return value == 0 ? "absent" : absl::StrCat(value); };
  const Write& missed = writes[due];
  const std::string why =
      due == 0 ? "nobody has written that"
               : absl::StrFormat("node %d had made it %s, %.1f s before the call", missed.node,
                                 text_of(missed.value.least),
                                 absl::ToDoubleSeconds(visit.begin - missed.acknowledged_at));
  world_.failures.Report(invariant, absl::StrFormat("node %d takes %s for %s; %s", visit.node, key,
                                                    text_of(found), why));
}

void Promises::CheckRange(absl::string_view invariant, const Visit& visit, absl::string_view prefix,
                          const Contents& found) {
  for (const auto& [key, number] : found) CheckKey(invariant, visit, key, number);
  for (const std::string& key : KeysWith(prefix)) {
    if (!found.contains(key)) CheckKey(invariant, visit, key, 0);
  }
}

void Promises::CheckCount(absl::string_view invariant, const Visit& visit, absl::string_view prefix,
                          uint64_t count) {
  Numbers bounds;
  for (const std::string& key : KeysWith(prefix)) {
    const Numbers value = Expect(visit, key);
    if (value.least != 0) ++bounds.least;
    if (value.most != 0) ++bounds.most;
  }
  if (bounds.least <= count && count <= bounds.most) return;
  world_.failures.Report(
      invariant, absl::StrFormat("node %d counts %d keys in %s, of %d to %d", visit.node, count,
                                 prefix, bounds.least, bounds.most));
}

std::vector<std::string> Promises::KeysWith(absl::string_view prefix) const {
  std::vector<std::string> keys;
  for (auto each = writes_.lower_bound(prefix);
       each != writes_.end() && absl::StartsWith(each->first, prefix); ++each)
    keys.push_back(each->first);
  return keys;
}

}  // namespace slipstream::sim::plain

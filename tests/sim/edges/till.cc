#include "tests/sim/edges/till.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "node/mirror/state/prefixes.h"
#include "node/store/replica_list.h"
#include "tests/sim/edges/edge_judge.h"

namespace slipstream::sim {
namespace {

std::map<std::string, std::string> ValuesAt(NodeHost& node, const std::string& prefix) {
  std::map<std::string, std::string> values;
  node::ReplicaList list =
      node.replica().List({.range = storage::RangeOfPrefix(prefix), .after = ""});
  for (node::ListPage page; !page.is_last;) {
    page = list.Next({}, node.Now()).value();
    for (const node::ListItem& item : page.items) values[item.key] = item.value;
  }
  return values;
}

std::set<std::string> ValueSetOf(const std::map<std::string, std::string>& pairs) {
  std::set<std::string> values;
  for (const auto& [key, value] : pairs) values.insert(value);
  return values;
}

}  // namespace

Till::Till(NodeHost* edge, uint64_t* write_count, Write write, MayRead may_read)
    : edge_(*edge),
      write_count_(*write_count),
      prefix_(absl::StrCat(kTillPrefix, ++*write_count, "/")),
      write_(std::move(write)),
      may_read_(std::move(may_read)) {}

void Till::Sell() {
  const std::string counter = prefix_ + "counter";
  if (!may_read_(counter)) return;
  const std::string text = Read(counter).value_or("0");
  uint64_t number = 0;
  if (!absl::SimpleAtoi(text.substr(0, text.find(' ')), &number)) return;
  Put(counter, absl::StrCat(++number, " ", ++write_count_));
  const std::string key = absl::StrCat(prefix_, "sale/", number);
  // It sells only under a number that is free on its disk.
  if (!may_read_(key) || Read(key).has_value()) return;
  const std::string value = absl::StrCat("sale ", ++write_count_);
  Put(key, value);
  if (last_writes_[key] == value) sales_.insert(value);
}

void Till::Void(Promise promise) {
  for (const auto& [key, last] : last_writes_) {
    const absl::optional<std::string> value = Read(key);
    if (!value.has_value() || !sales_.contains(*value)) continue;
    if (!write_({.kind = storage::Mutation::Kind::kDelete, .key = key, .value = {}})) return;
    sales_.erase(*value);
    if (promise == Promise::kLasts) voided_.insert(*value);
    last_writes_[key] = absl::nullopt;
    return;
  }
}

void Till::ForgetLost(NodeHost& hub) {
  std::set<std::string> held = ValueSetOf(ValuesAt(hub, prefix_));
  for (const auto& [key, last] : last_writes_) held.insert(Read(key).value_or(""));
  std::erase_if(sales_, [&held](const std::string& sale) { return !held.contains(sale); });
}

std::string Till::Audit(NodeHost& hub, bool keeps) const {
  const std::set<std::string> live = ValueSetOf(ValuesAt(hub, prefix_));
  const std::set<std::string> aside =
      ValueSetOf(ValuesAt(hub, node::ReplacedAtHubPrefixOf(kUp) + prefix_));
  for (const std::string& sale : sales_) {
    if (!live.contains(sale) && !aside.contains(sale)) return "the hub lacks " + sale;
  }
  for (const std::string& sale : voided_) {
    if (!keeps && live.contains(sale)) return sale + " is back after its void";
  }
  return "";
}

std::string Till::FindUndone(NodeHost& hub) const {
  const std::map<std::string, std::string> values = ValuesAt(hub, prefix_);
  for (const auto& [key, last] : last_writes_) {
    const auto found = values.find(key);
    if (last != (found == values.end() ? absl::nullopt : absl::make_optional(found->second)))
      return "the resume has undone a write of " + key;
  }
  return "";
}

absl::optional<std::string> Till::Read(const std::string& key) const {
  const absl::StatusOr<storage::ReadResult> read = edge_.replica().Get(key, edge_.Now());
  return read.ok() && read->found ? absl::make_optional(read->value) : absl::nullopt;
}

void Till::Put(const std::string& key, const std::string& value) {
  if (write_({.key = key, .value = value})) last_writes_[key] = value;
}

}  // namespace slipstream::sim

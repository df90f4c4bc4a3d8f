#include "tests/sim/checkers/serial_checker.h"

#include <algorithm>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "tests/linearizability/call.h"
#include "tests/linearizability/checker.h"

namespace slipstream::sim {

void SerialChecker::OnSerialBegun(const SerialCall& call) {
  is_used_ = true;
  if (IsExcused() || call.key == kMixedKey) return;
  calls_[call.id] = call;
  term_mins_[call.id] = answered_term_;
}

void SerialChecker::OnSerialEnded(const SerialCall& call) {
  if (IsExcused() || call.key == kMixedKey) return;
  calls_[call.id] = call;
  const uint64_t term_min = term_mins_.extract(call.id).mapped();
  if (call.seen.outcome != linearizability::Outcome::kOk) return;
  ++success_count_;
  const uint64_t term = terms_[call.version];
  answered_term_ = std::max(answered_term_, term);
  // A read reports a version of any term, also a late write.
  if (call.seen.request.kind == linearizability::Kind::kGet) return;
  const std::string told = absl::StrCat(call.seen.client, " is told of ", call.key, "@",
                                        base::ToString(call.version), " of term ", term);
  if (term < term_min) {
    failures_->Report("P11 term", absl::StrCat(told, " after an answer of term ", term_min));
  }
  const auto span = signed_by_term_.find(term);
  if (span != signed_by_term_.end() && call.version.hlc > span->second.spread) {
    failures_->Report("P11 term", absl::StrCat(told, ", which no peer got in that term"));
  }
}

void SerialChecker::OnRecordReceived(size_t, const storage::Record& record) {
  const auto term = terms_.find(record.version);
  if (term == terms_.end() || signed_by_term_.empty()) return;
  auto& [last_term, span] = *signed_by_term_.rbegin();
  if (term->second == last_term) span.spread = std::max(span.spread, record.version.hlc);
}

void SerialChecker::OnExecuted(size_t node, const ExecutedWrite& write) {
  if (write.term == 0 || IsExcused()) return;
  const base::Version& version = write.records[0].version;
  terms_[version] = write.term;
  signed_by_term_.try_emplace(write.term, Span{.least = version.hlc}).first->second.greatest =
      version.hlc;
  for (const auto& [term, span] : signed_by_term_) {
    if (term == write.term) continue;
    if (term < write.term ? span.greatest < version.hlc : version.hlc < span.least) continue;
    failures_->Report("P11 order of terms",
                      absl::StrCat("node ", node, " signs ", base::ToString(version), " in term ",
                                   write.term, ", and term ", term, " has ", absl::Hex(span.least),
                                   " to ", absl::Hex(span.greatest)));
  }
  base::Hlc& greatest = signed_by_epoch_[epochs_[node]];
  greatest = std::max(greatest, version.hlc);
  CheckWindows();
}

void SerialChecker::OnEntered(size_t node, const gossip::Epoch& epoch) {
  epochs_[node] = epoch.number;
  if (is_used_ || epoch.leader.term == 0) return;
  failures_->Report("P11 idle", absl::StrCat("epoch ", epoch.number, " has a leader for nothing"));
}

void SerialChecker::OnWindowKept(uint64_t epoch, base::Hlc end) {
  if (IsExcused()) return;
  base::Hlc& least = kept_by_epoch_.try_emplace(epoch, end).first->second;
  least = std::min(least, end);
  CheckWindows();
}

void SerialChecker::OnPeerCalled(size_t node, const node::PeerRequest& request) {
  const bool is_serial = std::holds_alternative<node::ForwardRequest>(request) ||
                         std::holds_alternative<node::ConfirmRequest>(request);
  if (is_used_ || !is_serial) return;
  failures_->Report("P11 idle", absl::StrCat("node ", node, " forwards or confirms for nothing"));
}

void SerialChecker::OnQuiesced(const std::vector<RestingNode>&) {
  std::map<std::string, std::vector<linearizability::Call>> histories;
  for (const auto& [id, call] : calls_) histories[call.key].push_back(call.seen);
  for (const auto& [key, history] : histories) {
    const absl::Status verdict = linearizability::Check(history);
    if (verdict.ok()) continue;
    failures_->Report("P11 linearizability", absl::StrCat(key, ": ", verdict.message()));
  }
}

void SerialChecker::CheckWindows() {
  for (const auto& [signed_in, hlc] : signed_by_epoch_) {
    for (auto kept = kept_by_epoch_.upper_bound(signed_in); kept != kept_by_epoch_.end(); ++kept) {
      if (hlc <= kept->second) continue;
      failures_->Report("P11 window",
                        absl::StrCat(absl::Hex(hlc), " is signed in epoch ", signed_in,
                                     ", and a node is ready in ", kept->first,
                                     " whose window ends at ", absl::Hex(kept->second)));
    }
  }
}

}  // namespace slipstream::sim

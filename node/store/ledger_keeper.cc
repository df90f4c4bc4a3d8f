#include "node/store/ledger_keeper.h"

#include <algorithm>
#include <cstddef>

#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "storage/format/replace_file.h"
#include "storage/io/shared_thread.h"
#include "storage/recovery_report.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kLedgerSaveInterval = absl::Seconds(1);
// Without peers, an older file only makes the survey after a crash find more. And such a node is
// often an edge, whose card wears with each sync.
constexpr absl::Duration kLoneSaveDelay = absl::Minutes(1);
constexpr size_t kSurveyEntriesMax = 1 << 14;

}  // namespace

bool HasLostDurable(const storage::RecoveryReport& report) {
  const auto has_lost = [](const storage::DamagedRange& range) {
    return range.lost_count() > 0 || range.is_open_ended;
  };
  return report.new_actor && (report.manifest_damaged || report.log_missing ||
                              std::any_of(report.damaged.begin(), report.damaged.end(), has_lost));
}

absl::Status LedgerKeeper::Load(base::ActorId last_actor) {
  opened_lsn_ = parts_.engine->appended_lsn();
  is_surveyed_ = parts_.engine->recovery_report().created;
  const absl::StatusOr<MarksFile> file = ReadMarksFile(parts_.fs, parts_.directory);
  if (file.ok()) {
    set_others(file->others);
    line_ = file->line;  // It stays true whatever the log has lost.
    const storage::RecoveryReport& report = parts_.engine->recovery_report();
    // Marks from the time of a loss know nothing of the records that have returned, here or at
    // peers.
    if (file->lsn > opened_lsn_ || HasLostDurable(report) || report.has_regained) {
      parts_.ledger->set_doubt(gossip::Doubt::kLostRecords);
    } else if (file->actor == last_actor) {  // Else a life in between may have lost something.
      TakeOver(*file);
    }
  } else if (!absl::IsNotFound(file.status()) && !absl::IsDataLoss(file.status())) {
    return file.status();
  }
  Save();
  return absl::OkStatus();
}

void LedgerKeeper::TakeOver(const MarksFile& file) {
  gossip::Ledger& ledger = *parts_.ledger;
  ledger.Add(file.marks);
  for (const base::Version& version : file.ahead) ledger.NoteHeld(version);
  is_surveyed_ = file.is_exact && file.lsn == opened_lsn_;
  if (parts_.engine->recovery_report().new_actor) {
    // Under a weak sync policy others may have seen what never reached the disk.
    ledger.set_doubt(gossip::Doubt::kLostRecords);
  } else {
    if (file.votes) ledger.set_doubt(gossip::Doubt::kNone);
    if (!is_surveyed_) ledger.Raise({parts_.engine->last_hlc(), file.actor}, file.base);
  }
  line_.Add(base::Version{ledger.Of(file.actor), file.actor});
  base_ = ledger.heads();
  base_.RemoveThrough({~base::Hlc{0}, gossip::kEveryActor});
  // Their marks will rise, and be heads again.
  for (const gossip::Sighting& other : file.others)
    base_.RemoveThrough({~base::Hlc{0}, other.actor});
}

absl::StatusOr<bool> LedgerKeeper::Step(absl::Duration steady) {
  SLIP_ASSIGN_OR_RETURN(const bool has_more, Survey());
  absl::MutexLock lock(&step_mutex_);
  if (const storage::Lsn lsn = parts_.engine->appended_lsn(); !has_more && lsn != sampled_lsn_) {
    sampled_lsn_ = lsn;
    parts_.changes->TakeCensus([this] { return Held(); });
  }
  const absl::Duration delay = others().empty() ? kLoneSaveDelay : absl::ZeroDuration();
  const bool is_due = steady >= next_capture_ + delay && !captured_.has_value();
  if (is_due || captured_vote_ != parts_.ledger->votes()) {
    next_capture_ = steady + kLedgerSaveInterval;
    captured_ = Capture();
    captured_vote_ = captured_->votes;
  }
  WriteCaptured();
  return has_more;
}

absl::StatusOr<bool> LedgerKeeper::Survey() {
  if (is_surveyed_) return false;
  storage::NoteDiskWait("surveying the store");
  absl::MutexLock lock(&step_mutex_);
  gossip::Ledger& ledger = *parts_.ledger;
  gossip::Token known = ledger.Expand(ledger.Held());
  known.Add(base::Version{~base::Hlc{0}, parts_.engine->actor()});
  SLIP_ASSIGN_OR_RETURN(const ChangePage page,
                        parts_.changes->List(*parts_.engine, {.known = known,
                                                              .from = survey_from_,
                                                              .entries_max = kSurveyEntriesMax}));
  for (const auto& entry : page.entries) ledger.NoteHeld(entry.version);
  if (page.next.has_value()) {
    survey_from_ = *page.next;
  } else {
    is_surveyed_ = true;
  }
  return !is_surveyed_;
}

void LedgerKeeper::Save() {
  absl::MutexLock lock(&step_mutex_);
  captured_ = Capture();
  captured_vote_ = captured_->votes;
  // A flush that fails ends the engine, which tells of that itself.
  if (captured_->lsn > parts_.engine->durable_lsn())
    parts_.engine->Flush(storage::Engine::FlushMode::kSync).IgnoreError();
  WriteCaptured();
}

std::string LedgerKeeper::MarksForSnapshot() const {
  MarksFile file{.actor = parts_.engine->actor(), .base = base_, .marks = parts_.ledger->marks()};
  file.lsn = parts_.engine->appended_lsn();  // After the marks: the log has all that they cover.
  return EncodeMarksFile(file);
}

gossip::Token LedgerKeeper::Held() const {
  const base::Hlc written = parts_.order->AwaitWritten(parts_.engine->last_hlc());
  gossip::Token held = parts_.ledger->Held();
  held.Add(base::Version{written, parts_.engine->actor()});
  return held;
}

MarksFile LedgerKeeper::Capture() const {
  const storage::Lsn lsn_before = parts_.engine->appended_lsn();
  // In this order: what leaves `ahead` meanwhile is in the marks, and the log has all of both.
  MarksFile file{.actor = parts_.engine->actor(),
                 .votes = parts_.ledger->votes(),
                 .is_exact = is_surveyed_ && parts_.order->is_idle(),
                 .base = base_,
                 .line = line_,
                 .ahead = parts_.ledger->ahead(),
                 .others = others(),
                 .marks = parts_.ledger->marks()};
  // Its mark does not show that this life has written, once the floor has passed that mark.
  file.line.Add(base::Version{parts_.order->AwaitWritten(0), file.actor});
  file.lsn = parts_.engine->appended_lsn();
  if (file.lsn != lsn_before) file.is_exact = false;
  return file;
}

void LedgerKeeper::WriteCaptured() {
  if (!captured_.has_value() || captured_->lsn > parts_.engine->durable_lsn()) return;
  std::string bytes = EncodeMarksFile(*std::exchange(captured_, absl::nullopt));
  // The directory of an engine that has failed may be another's by now.
  if (bytes == written_ || !parts_.engine->status().ok()) return;
  const absl::Status status =
      storage::ReplaceFile(parts_.fs, parts_.directory, kMarksFileName, bytes);
  written_ = status.ok() ? std::move(bytes) : "";
  absl::MutexLock lock(&mutex_);
  save_error_ = status;
}

std::vector<gossip::Sighting> LedgerKeeper::others() const {
  absl::MutexLock lock(&mutex_);
  return others_;
}

void LedgerKeeper::set_others(std::vector<gossip::Sighting> others) {
  absl::MutexLock lock(&mutex_);
  others_ = std::move(others);
}

absl::Status LedgerKeeper::save_error() const {
  absl::MutexLock lock(&mutex_);
  return save_error_;
}

}  // namespace slipstream::node

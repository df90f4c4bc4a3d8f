#include "node/store/members_keeper.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "node/files/members_file.h"
#include "node/store/ledger_keeper.h"
#include "storage/format/replace_file.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {

namespace {

// Whether the marks of an earlier version show a node that has written, and has never met another.
bool HasBeenAlone(const LedgerKeeper& marks, const gossip::Ledger& ledger) {
  const gossip::Token held = ledger.Expand(ledger.Held());
  return !held.empty() && marks.others().empty() &&
         std::all_of(held.begin(), held.end(),
                     [&marks](const base::Version& version) { return marks.IsOwn(version.actor); });
}

// The file has a spare, since a node that cannot enter the next epoch can hand no write over.
absl::Status SaveMembersFile(storage::FileSystem* fs, absl::string_view directory,
                             const MembersFile& file) {
  const std::string path = storage::JoinPath(directory, kMembersFileName);
  const std::string bytes = EncodeMembersFile(file);
  SLIP_RETURN_IF_ERROR(storage::ReplaceWithSpare(fs, path, bytes.size(), [&] {
    return storage::ReplaceFile(fs, directory, kMembersFileName, bytes);
  }));
  // The file is saved all the same, and its next change tries again.
  storage::KeepSpare(fs, path, bytes.size()).IgnoreError();
  return absl::OkStatus();
}

}  // namespace

absl::Status MembersKeeper::Load(base::ActorId last_actor, const LedgerKeeper& marks,
                                 gossip::Ledger& ledger) {
  const storage::RecoveryReport& report = engine_.recovery_report();
  const base::Hlc floor = engine_.floor().hlc;
  absl::StatusOr<MembersFile> read = ReadMembersFile(fs_, directory_);
  if (!read.ok() && !absl::IsNotFound(read.status()) && !absl::IsDataLoss(read.status())) {
    return read.status();
  }
  MembersFile file = read.value_or(MembersFile());
  if (read.ok()) {
    absl::MutexLock lock(&mutex_);
    file_ = file;
    // A life in between may have lost records, and have died before it could say so here.
    if (file.actor != last_actor || file.lsn > engine_.appended_lsn()) file.stable = 0;
  } else {
    file.is_pristine = report.created || HasBeenAlone(marks, ledger);
    file.has_lost_epoch = absl::IsDataLoss(read.status()) && !marks.others().empty();
    file.deletes.RaiseFloor(floor);
    // A restored snapshot has all that its node had, and that node was not stale.
    if (absl::IsNotFound(read.status())) file.stable = floor;
    if (absl::IsDataLoss(read.status())) ledger.set_doubt(gossip::Doubt::kLostRecords);
  }
  // The first start may have crashed before it wrote this file.
  if (report.created || (!read.ok() && engine_.appended_lsn() == 0)) file.is_blank = true;
  // While a loss is open the stable mark does not count, but the records may yet return.
  const bool is_open = report.open_loss_id != 0;
  if ((HasLostDurable(report) && !is_open) || report.floor_damaged) file.stable = 0;
  if (file.stable != 0) file.actor = engine_.actor();
  ledger.set_stable(is_open ? 0 : file.stable);

  // A node starts on a full disk too. Then the next start takes it for one that has lost records.
  Change([&file](MembersFile& saved) { saved = file; }).IgnoreError();
  absl::MutexLock lock(&mutex_);
  Set(std::move(file));
  return absl::OkStatus();
}

void MembersKeeper::Set(MembersFile file) {
  file_ = std::move(file);
  absl::MutexLock lock(&saved_mutex_);
  saved_ = std::make_shared<const MembersFile>(file_);
}

std::shared_ptr<const MembersFile> MembersKeeper::saved() const {
  absl::MutexLock lock(&saved_mutex_);
  return saved_;
}

MembersFile MembersKeeper::file() const {
  storage::NoteDiskWait("the lock of the members");
  absl::MutexLock lock(&mutex_);
  return file_;
}

absl::Status MembersKeeper::Change(absl::FunctionRef<void(MembersFile&)> change) {
  storage::NoteDiskWait("the lock of the members");
  absl::MutexLock lock(&mutex_);
  MembersFile next = file_;
  change(next);
  const bool is_same = next == file_;
  // After an error even the same file is written, as only that shows that the disk works again.
  if (is_same && save_error().ok()) return absl::OkStatus();
  const DiskWatch::Operation saving(disk_);
  next.actor = engine_.actor();
  // The directory of an engine that has failed may be another's by now.
  absl::Status status = engine_.status();
  if (status.ok()) status = SaveMembersFile(fs_, directory_, next);
  if (status.ok()) Set(std::move(next));
  absl::MutexLock error_lock(&saved_mutex_);
  save_error_ = status;
  return is_same ? absl::OkStatus() : status;
}

absl::Status MembersKeeper::EndPristine() {
  if (!saved()->is_pristine) return absl::OkStatus();
  return Change([](MembersFile& file) { file.is_pristine = false; });
}

absl::Status MembersKeeper::save_error() const {
  absl::MutexLock lock(&saved_mutex_);
  return save_error_;
}

}  // namespace slipstream::node

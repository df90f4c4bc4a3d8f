#include "node/store/loss_keeper.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "storage/format/segment.h"
#include "storage/frame_size.h"
#include "storage/io/aligned_buffer.h"

namespace slipstream::node {
namespace {

// A bad sector may take seconds to fail.
constexpr size_t kRereadPagesPerStep = 8;

absl::Status ReadPage(storage::FileSystem* fs, absl::string_view directory,
                      const storage::Location& page) {
  const std::string path =
      storage::JoinPath(directory, storage::SegmentFileName(page.segment_number));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file,
                        fs->OpenDirect(path, storage::OpenMode::kRead));
  storage::AlignedBuffer buffer(storage::kPageBytes);
  return file->Read(page.offset, storage::kPageBytes, buffer.data());
}

}  // namespace

LossKeeper::LossKeeper(Parts parts)
    : parts_(std::move(parts)),
      report_(parts_.engine->recovery_report()),
      is_open_(report_.open_loss_id != 0) {}

bool LossKeeper::Step(absl::Duration steady) {
  const size_t count = unread_page_count();
  if (count == 0 || has_returned_ || !schedule_.Next(steady, 0).has_value()) return false;
  const size_t end = std::min(count, next_page_ + kRereadPagesPerStep);
  // A page that fails, for whatever cause, stays unread until the next pass.
  for (; next_page_ < end && !has_returned_; ++next_page_)
    has_returned_ = ReadPage(parts_.fs, parts_.directory, report_.unread_pages[next_page_]).ok();
  if (next_page_ < count) return !has_returned_;
  next_page_ = 0;
  schedule_.NoteStep(steady, absl::nullopt);
  return false;
}

absl::Status LossKeeper::End() {
  if (!is_open_) return absl::OkStatus();
  // The file has kept the stable mark from before the loss, in case that the records return.
  SLIP_RETURN_IF_ERROR(parts_.members->Change(
      [this](MembersFile& file) { file.stable = std::min(file.stable, parts_.ledger->stable()); }));
  SLIP_RETURN_IF_ERROR(parts_.engine->AcceptLoss());
  is_open_ = false;
  return absl::OkStatus();
}

absl::Status LossKeeper::CheckAcceptable(absl::string_view id) const {
  if (!is_open_) return absl::FailedPreconditionError("this node has no loss to accept");
  if (id != this->id()) {
    return absl::FailedPreconditionError(
        "the loss of this node is another; `slipctl status` on it names that");
  }
  if (has_returned_)
    return absl::FailedPreconditionError("the disk works again, and the node reads its log anew");
  return absl::OkStatus();
}

size_t LossKeeper::unread_page_count() const { return is_open_ ? report_.unread_pages.size() : 0; }

size_t LossKeeper::lost_record_count() const {
  size_t count = 0;
  for (const storage::DamagedRange& range : report_.damaged)
    count += range.lost_count() % storage::kOpenEndLsnCount;
  return is_open_ ? std::max<size_t>(count, 1) : 0;
}

std::string LossKeeper::id() const {
  return absl::StrFormat("%016x", report_.open_loss_id ^ parts_.engine->node_id());
}

std::string LossKeeper::InWords() const {
  const size_t page_count = unread_page_count();
  const std::string cause =
      page_count == 0
          ? "its log is damaged"
          : absl::StrCat("its disk fails to read ", page_count * storage::kPageBytes >> 10,
                         " KiB of its log, which it keeps trying; mend the disk first");
  return absl::StrCat(
      "about ", lost_record_count(), " of this node's records are missing, as ", cause,
      ". A whole voter heals that, or a hub if all keys here are mirrored. Else give them up ",
      "with `slipctl accept-loss ", id(), "`");
}

}  // namespace slipstream::node

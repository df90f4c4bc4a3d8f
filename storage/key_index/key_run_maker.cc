#include "storage/key_index/key_run_maker.h"

#include <utility>

#include "base/status_macros.h"

namespace slipstream::storage {
namespace {

// What a key costs beyond its bytes, so that a step of short keys is no longer than others.
constexpr size_t kBytesPerKey = 16;

}  // namespace

KeyRunMaker::KeyRunMaker(FileSystem* fs, std::string directory, const KeyRunIdentity& identity,
                         KeyCursors newest_first, GoneKeys gone_keys, const Floor& floor)
    : fs_(fs),
      directory_(std::move(directory)),
      identity_(identity),
      gone_keys_(gone_keys),
      floor_(floor),
      keys_(std::move(newest_first), KeyOrder::kRising) {}

void KeyRunMaker::Abandon() {
  if (writer_ != nullptr) writer_->Abandon();
}

absl::StatusOr<bool> KeyRunMaker::Step(size_t bytes) {
  for (size_t done = 0; done < bytes;) {
    SLIP_RETURN_IF_ERROR(keys_.Next());
    if (!keys_.valid()) {
      SLIP_RETURN_IF_ERROR(Finish());
      return false;
    }
    done += keys_.key().size() + kBytesPerKey;
    const KeyState state = HasLapsed(keys_.state(), floor_) ? KeyState::kGone : keys_.state();
    if (state == KeyState::kGone && gone_keys_ == GoneKeys::kLeaveOut) continue;
    if (writer_ == nullptr) {
      SLIP_ASSIGN_OR_RETURN(writer_, KeyRunWriter::Create(fs_, directory_, identity_));
    }
    SLIP_RETURN_IF_ERROR(writer_->Add(keys_.key(), state));
  }
  return true;
}

absl::Status KeyRunMaker::Finish() {
  if (writer_ == nullptr) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(writer_->Finish());
  SLIP_ASSIGN_OR_RETURN(run_, KeyRun::Open(fs_, directory_, identity_));
  writer_.reset();
  return absl::OkStatus();
}

}  // namespace slipstream::storage

#include "storage/background/cold_search.h"

#include <utility>

#include "base/key_id.h"

namespace slipstream::storage {

ColdSearch::ColdSearch(FileSystem* fs, KeyDir* keydir, const SortedLog* sorted_log,
                       size_t bytes_max)
    : fs_(fs), keydir_(keydir), sorted_log_(sorted_log), bytes_max_(bytes_max) {}

bool ColdSearch::IsNeeded() const {
  return !sorted_log_->runs().empty() && !keydir_->stats().complete;
}

bool ColdSearch::Note(const RecordView& record, const Location& from) {
  if (!search_.has_value()) search_.emplace(fs_, bytes_max_);
  if (search_->full()) return false;
  const base::KeyId key_id = base::KeyIdOf(record.key);
  KeyDir::Exclusive locked(keydir_, StripeOf(key_id.shard()));
  const KeyDir::Shard& shard = locked.shard(key_id.shard());
  const bool is_hot = shard.complete || shard.table.Find(key_id).has_value();
  if (!is_hot) search_->Want(key_id, from);
  return true;
}

absl::StatusOr<bool> ColdSearch::Step(uint64_t read_bytes_max) {
  if (!search_.has_value()) return false;
  if (!search_->started()) {
    // After the look into memory: what had left it is in these runs. So a record that they do not
    // name is dead for good.
    SortedLog::View view = sorted_log_->view();
    generation_ = view.generation;
    search_->Start(std::move(view.runs));
  }
  return search_->Step(read_bytes_max);
}

RunSearch::Found ColdSearch::Find(const Location& from) const {
  return search_.has_value() ? search_->Find(from) : RunSearch::Found{};
}

}  // namespace slipstream::storage

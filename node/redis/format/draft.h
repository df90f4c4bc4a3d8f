// Draft: a decoded hash, set, list or sorted set that takes many changes, each in a time that does
// not grow with its size. It gives the same results as the functions of value_edits.h.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_DRAFT_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_DRAFT_H_

#include <cstddef>
#include <deque>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/format/resp.h"
#include "node/redis/format/stored_value.h"
#include "node/redis/format/value_edits.h"

namespace slipstream::node::redis {

// Thread-compatible. Each method is only for the types that its namesake takes.
class Draft {
 public:
  // `value` must outlive the draft. DATA_LOSS if it is malformed.
  static absl::StatusOr<Draft> Decode(absl::string_view value);
  Draft(Draft&&) = default;
  Draft& operator=(Draft&&) = default;

  std::string Encode() const;

  Type type() const { return type_; }
  size_t size() const { return fields_.size() + scores_.size() + list_.size(); }
  // An estimate, which never falls.
  size_t memory_bytes() const { return memory_bytes_; }

  absl::optional<absl::string_view> FindField(absl::string_view field) const;
  // Returns how many fields were added or removed.
  size_t ChangeFields(const FieldChanges& changes);
  void FindScores(ScoresByMember& scores) const;
  void ChangeScores(const ScoresByMember& before, const ScoresByMember& after);
  void PushElements(Side side, Words elements);

 private:
  explicit Draft(Type type) : type_(type) {}

  // Returns a copy of `word` that lasts as long as the draft.
  absl::string_view Keep(absl::string_view word);

  Type type_;
  Collection fields_;
  absl::flat_hash_map<absl::string_view, double> scores_;
  std::deque<absl::string_view> list_;
  std::deque<std::string> words_;
  size_t memory_bytes_ = 0;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_DRAFT_H_

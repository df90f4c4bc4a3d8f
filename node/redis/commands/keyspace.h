// Keyspace: the keys of one database as a command sees them, on the records of an Update.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_KEYSPACE_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_KEYSPACE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/redis/commands/session.h"
#include "node/redis/commands/shared.h"
#include "node/redis/format/draft.h"
#include "node/redis/format/stored_value.h"
#include "node/redis/format/value_edits.h"
#include "node/service/update.h"

namespace slipstream::node::redis {

// What WATCH remembers of a key.
struct Stamp {
  bool exists = false;
  Session::Versions versions = {};  // Other keys use only the first.

  // A version that has fallen is that of a tombstone which was collected.
  bool HasChangedSince(const Stamp& old) const {
    return exists != old.exists ||
           !std::equal(versions.begin(), versions.end(), old.versions.begin(), std::less_equal<>());
  }
};

// Not thread-safe. A write beyond a limit fails the whole update.
//
// A collection that is changed again and again becomes a draft. Any other use of its key writes
// that first, and whoever has changed a collection calls WriteDrafts before the update ends.
class Keyspace {
 public:
  // All must outlive this object. With an empty `prefix`, names are whole keys.
  Keyspace(Update* update, const Shared* shared, absl::string_view prefix)
      : update_(*update), shared_(*shared), rules_(*shared->rules), prefix_(prefix) {}

  absl::optional<Item> Find(absl::string_view name);
  // Quicker, as it mostly needs no value.
  bool Exists(absl::string_view name);
  // Announces Find or Exists of each of `names`, so that their reads go to the disk together.
  void ReadAhead(absl::Span<const absl::string_view> names, Session::Detail detail);
  // WRONGTYPE if the key holds something else.
  absl::StatusOr<absl::optional<Item>> Find(absl::string_view name, Type type);
  // The same without the expiry, which is quicker.
  absl::StatusOr<absl::optional<absl::string_view>> FindValue(absl::string_view name, Type type);
  // In all that follow, an absent key counts as empty.
  absl::StatusOr<Collection> FindCollection(absl::string_view name, Type type);
  absl::StatusOr<List> FindList(absl::string_view name);
  absl::StatusOr<SortedSet> FindSortedSet(absl::string_view name);
  // These are as in stored_value.h and value_edits.h. ChangeFields returns how many it has added
  // or removed.
  absl::StatusOr<size_t> CountElements(absl::string_view name, Type type);
  absl::StatusOr<absl::optional<absl::string_view>> FindField(absl::string_view name, Type type,
                                                              absl::string_view field);
  absl::Status FindScores(absl::string_view name, ScoresByMember& scores);
  absl::StatusOr<size_t> ChangeFields(absl::string_view name, Type type,
                                      const FieldChanges& changes);
  absl::Status ChangeScores(absl::string_view name, const ScoresByMember& before,
                            const ScoresByMember& after);
  absl::Status PushElements(absl::string_view name, Side side, Words elements);
  void WriteDrafts();
  // The command is about to have so many decoded elements. Fails the update if there is no room.
  void HoldElements(size_t count) {
    update_.HoldBeside(draft_bytes_ + count * kDecodedElementBytes);
  }

  Stamp StampOf(absl::string_view name);

  // `expires_at_ms` is 0 for never.
  void Put(absl::string_view name, std::string value, int64_t expires_at_ms);
  // The same for a value that a client has made, which must not pass for another type.
  void PutString(absl::string_view name, std::string value, int64_t expires_at_ms);
  // Takes an encoded value of such a type. One without elements deletes the key.
  enum class Expiry { kKept, kNone };
  void PutElements(absl::string_view name, std::string value, Expiry expiry = Expiry::kKept);
  // Gives `item`, which was found under `name`, another expiry. One that has passed deletes it.
  void PutExpiry(absl::string_view name, const Item& item, int64_t expires_at_ms);
  // It writes even if the key is absent, as it may be on its way here.
  void Delete(absl::string_view name);

  int64_t now_ms() const { return absl::ToUnixMillis(update_.now()); }
  Update& update() { return update_; }
  absl::string_view prefix() const { return prefix_; }
  // How often a key was looked for and found, and how often not.
  size_t hit_count() const { return hit_count_; }
  size_t miss_count() const { return miss_count_; }

 private:
  absl::optional<Item> Read(const std::string& key);
  // Returns the value as it is stored.
  absl::StatusOr<absl::string_view> FindElements(absl::string_view name, Type type);
  // The same, if there is room to decode it.
  absl::StatusOr<absl::string_view> FindElementsToDecode(absl::string_view name, Type type);
  // Returns the key with its prefix, and writes its draft.
  std::string UseKey(absl::string_view name);

  // Tells the operator if another node has written the collection while this one was active.
  void NoteIfShared(const std::string& key);

  Draft* FindDraft(absl::string_view name, Type type);
  // As PutElements, for a small change. After many of those the key gets a draft.
  absl::Status PutEdited(absl::string_view name, std::string value);
  // `draft` took `earlier_bytes` before it was changed.
  void NoteDrafted(absl::string_view name, const Draft& draft, size_t earlier_bytes);
  void WriteDraft(absl::string_view name);

  Update& update_;
  const Shared& shared_;
  const KeyRules& rules_;
  const absl::string_view prefix_;
  size_t hit_count_ = 0;
  size_t miss_count_ = 0;
  size_t edit_count_ = 0;
  std::map<std::string, size_t, std::less<>> edit_counts_;  // Since the key's last draft.
  std::map<std::string, Draft, std::less<>> drafts_;
  size_t draft_bytes_ = 0;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_KEYSPACE_H_

// Session: a key of the mode `session`, made of its four records. The rules are in
// docs/internals/redis.md.
//
// The last write of a record wins. So only a save writes the value, and whatever must hold beside a
// save has a record of its own.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_SESSION_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_SESSION_H_

#include <array>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/service/update.h"

namespace slipstream::node::redis {

// What a Redis key holds. The value lasts until its update writes that key.
struct Item {
  absl::string_view value;
  int64_t expires_at_ms = 0;  // 0: never.
};

// Not thread-safe. It is good for one write.
class Session {
 public:
  // The saved value, the deadline, the keep-alive and the marker.
  using RecordKeys = std::array<std::string, 4>;
  using Versions = std::array<base::Version, 4>;
  static RecordKeys RecordKeysOf(absl::string_view key);
  // Returns those of them that are read whole for Detail::kLiveness.
  static absl::Span<const std::string> BesideValue(const RecordKeys& keys) {
    return absl::MakeConstSpan(keys).subspan(1);
  }

  // Returns the value of a session that its last save keeps alive, and that never had a logout.
  // Most are such, and this spares them the read of the keep-alive.
  static absl::optional<absl::string_view> FreshValueOf(absl::string_view key, Update& update);

  // Reads the records. `update` must outlive this object.
  // With kLiveness it is only good for telling whether Find finds something.
  enum class Detail { kValue, kLiveness };
  Session(Update* update, absl::string_view key, Detail detail = Detail::kValue);

  // Asks a majority before it calls the session absent.
  absl::optional<Item> Find();
  Versions versions() const;

  // `expires_at_ms` is 0, or in the future.
  void Put(std::string value, int64_t expires_at_ms);
  // Gives a session that was found another expiry, which is in the future.
  void PutExpiry(int64_t expires_at_ms);
  void LogOut();

 private:
  void ReadDeadline();
  // Whether a part of a save may still be on its way here.
  bool IsInDoubt();
  absl::optional<absl::string_view> Value() const;
  // Checks that the session may be written. Returns its new lifetime, which is 0 for no expiry.
  int64_t BeginWrite(int64_t expires_at_ms);
  void Save(std::string value, int64_t lifetime_ms);
  void KeepAlive(int64_t lifetime_ms);
  void MoveDeadline(int64_t lifetime_ms);

  Update& update_;
  const int64_t now_ms_;
  const RecordKeys keys_;
  const storage::ReadResult& saved_;
  const storage::ReadResult& deadline_;
  const storage::ReadResult& keep_alive_;
  const storage::ReadResult& marker_;
  int64_t saved_until_ms_ = 0;
  int64_t deadline_ms_ = 0;
  int64_t lifetime_ms_ = 0;
  int64_t end_ms_ = 0;
  absl::optional<Item> item_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_SESSION_H_

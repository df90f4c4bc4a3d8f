// Listing: what SCAN, KEYS or DBSIZE has found so far. A script runs them within its update, and
// node/redis/walk.h runs them for a client.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_LISTING_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_LISTING_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/scan_request.h"

namespace slipstream::node::redis {

// Not thread-safe.
class Listing {
 public:
  // `shared` must outlive it, and so must `database`, the prefix of the client's keys.
  Listing(const Shared* shared, absl::string_view database)
      : shared_(*shared), database_(database) {}

  // Reads the command. Without that, it is for all keys.
  absl::Status Parse(Words words);
  bool is_scan() const { return kind_ == Kind::kScan; }
  const ScanRequest& wanted() const { return wanted_; }
  // How many keys to list at a time.
  size_t page_size() const;

  // Adds those of `keys`, which a KeyLister has returned, that are wanted. Waits for the disk.
  absl::Status Take(absl::Span<const std::string> keys);
  // The same for a key as an update sees it.
  void Take(absl::string_view key, Update& update);

  const Reply& names() const { return names_; }
  // `cursor` is where a SCAN goes on.
  void Answer(uint64_t cursor, Reply& reply) const;

 private:
  enum class Kind { kScan, kKeys, kCount };

  absl::string_view NameOfKey(absl::string_view key) const { return key.substr(database_.size()); }
  void Add(absl::string_view key);

  const Shared& shared_;
  const absl::string_view database_;
  Kind kind_ = Kind::kCount;
  ScanRequest wanted_;
  size_t count_ = 0;
  std::string names_text_;
  Reply names_{&names_text_, Protocol::kResp2};
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_LISTING_H_

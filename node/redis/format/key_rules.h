// KeyRules: where the keys of each Redis database are stored, and which mode a key has.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_KEY_RULES_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_KEY_RULES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/redis/format/glob.h"

namespace slipstream::node::redis {

// What each gives and loses: docs/redis.md.
enum class Mode { kLocal, kSession, kSerial };

// A session's further records have its key behind these.
inline constexpr absl::string_view kDeadlinePrefix = "deadline:";
inline constexpr absl::string_view kKeepAlivePrefix = "keep-alive:";
inline constexpr absl::string_view kMarkerPrefix = "logout:";

// The prefix of a database, unless --redis-databases names another.
std::string DefaultPrefixOf(int64_t database);

// Immutable.
class KeyRules {
 public:
  // The texts of --redis-keys and --redis-databases.
  struct Texts {
    absl::string_view keys;
    absl::string_view databases = {};
  };

  // INVALID_ARGUMENT that begins with the flag.
  static absl::StatusOr<KeyRules> Parse(const Texts& texts);

  // `key` has its database's prefix.
  Mode ModeOf(absl::string_view key) const;
  // Whether a key that begins with `prefix` may be a session.
  bool MayHaveSessions(absl::string_view prefix) const;

  // The prefixes by their numbers, of which 0 is one.
  const std::map<int64_t, std::string>& databases() const { return databases_; }
  // Returns what Parse takes for these rules. It refers to this object.
  Texts texts() const { return {keys_text_, databases_text_}; }
  // Returns both in one. Equal rules have equal texts.
  std::string text() const;

 private:
  struct Rule {
    Glob pattern;
    Mode mode;
  };

  KeyRules() = default;
  absl::Status AddDatabase(absl::string_view text);
  absl::Status AddRule(absl::string_view text);
  absl::Status CheckRoomForSessions() const;

  std::map<int64_t, std::string> databases_;
  std::vector<Rule> rules_;
  std::string keys_text_;
  std::string databases_text_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_KEY_RULES_H_

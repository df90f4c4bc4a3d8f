// Consistency: the level and the token that a command's requests carry, and the token that it
// leaves to the next command. What they give: docs/consistency.md.
#ifndef SLIPSTREAM_CLI_CLIENT_CONSISTENCY_H_
#define SLIPSTREAM_CLI_CLIENT_CONSISTENCY_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/behind.h"
#include "gossip/marks/token.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Thread-compatible.
class Consistency {
 public:
  // The server's own level, and no token.
  Consistency() = default;
  // `token_path` may be empty. Errors as of OpenTokenFile.
  static absl::StatusOr<Consistency> Open(v1::Level level, const std::string& token_path);

  v1::Level level() const { return level_; }
  // Whether a node that ignores levels and tokens would break them.
  bool is_binding() const { return level_ > v1::LEVEL_ONE || !token_path_.empty(); }

  Behind behind() const { return behind_; }
  void set_behind(Behind behind) { behind_ = behind; }

  // Returns `request` with the token, and with the level and `allow_behind` if it has those fields.
  template <typename Request>
  Request Attach(Request request) const {
    if constexpr (requires { request.set_level(level_); }) request.set_level(level_);
    if constexpr (requires { request.allow_behind(); }) {
      if (behind_ == Behind::kAllowed) request.set_allow_behind(true);
    }
    request.set_token(given_);
    return request;
  }

  // Notes the token of an answer, which may be empty.
  absl::Status Note(absl::string_view token);
  // Puts all that was noted into the token file, unless that has it.
  absl::Status Save();

 private:
  v1::Level level_ = v1::LEVEL_UNSPECIFIED;
  Behind behind_ = Behind::kRefused;
  std::string token_path_;
  std::string given_;
  std::string saved_;
  // Of the answers alone: each implies `given_`, and may be shorter.
  std::optional<gossip::Token> seen_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CONSISTENCY_H_

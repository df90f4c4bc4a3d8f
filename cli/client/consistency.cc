#include "cli/client/consistency.h"

#include <utility>

#include "base/status_macros.h"
#include "cli/client/token_file.h"

namespace slipstream::cli {

absl::StatusOr<Consistency> Consistency::Open(v1::Level level, const std::string& token_path) {
  Consistency consistency;
  consistency.level_ = level;
  if (token_path.empty()) return consistency;
  consistency.token_path_ = token_path;
  SLIP_ASSIGN_OR_RETURN(consistency.given_, OpenTokenFile(token_path));
  consistency.saved_ = consistency.given_;
  return consistency;
}

absl::Status Consistency::Note(absl::string_view token) {
  if (token_path_.empty() || token.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(gossip::Token seen, gossip::ParseToken(token));
  if (seen_.has_value()) seen.Add(*seen_);
  seen_ = std::move(seen);
  return absl::OkStatus();
}

absl::Status Consistency::Save() {
  if (!seen_.has_value()) return absl::OkStatus();
  std::string text = gossip::ToString(*seen_);
  if (text == saved_) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(WriteTokenFile(token_path_, text));
  saved_ = std::move(text);
  return absl::OkStatus();
}

}  // namespace slipstream::cli

#include "cli/client/terms.h"

#include <utility>

#include "base/status_macros.h"
#include "cli/client/token_file.h"

namespace slipstream::cli {

absl::StatusOr<Terms> Terms::Open(v1::Level level, const std::string& token_path) {
  Terms terms;
  terms.level_ = level;
  if (token_path.empty()) return terms;
  terms.token_path_ = token_path;
  SLIP_ASSIGN_OR_RETURN(terms.given_, OpenTokenFile(token_path));
  terms.saved_ = terms.given_;
  return terms;
}

absl::Status Terms::Note(absl::string_view token) {
  if (token_path_.empty() || token.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(gossip::Token seen, gossip::ParseToken(token));
  if (seen_.has_value()) seen.Add(*seen_);
  seen_ = std::move(seen);
  return absl::OkStatus();
}

absl::Status Terms::Save() {
  if (!seen_.has_value()) return absl::OkStatus();
  std::string text = gossip::ToString(*seen_);
  if (text == saved_) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(WriteTokenFile(token_path_, text));
  saved_ = std::move(text);
  return absl::OkStatus();
}

}  // namespace slipstream::cli

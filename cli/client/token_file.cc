#include "cli/client/token_file.h"

#include <cstddef>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/terminal/input.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"
#include "cli/transfer/text/text_decoder.h"
#include "gossip/marks/token.h"

namespace slipstream::cli {
namespace {

constexpr size_t kFileBytesMax = 1 << 20;

absl::StatusOr<std::string> TokenIn(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const DetectedEncoding detected, DetectEncoding(bytes));
  TextDecoder decoder(detected.encoding);
  std::string text;
  SLIP_RETURN_IF_ERROR(decoder.Decode(bytes.substr(detected.mark_bytes), text));
  SLIP_RETURN_IF_ERROR(decoder.Finish());
  absl::StripAsciiWhitespace(&text);
  SLIP_RETURN_IF_ERROR(gossip::ParseToken(text).status());
  return text;
}

absl::Status Unfit(const std::string& path, absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat("--token-file: \"", Escape(path), "\" ", why));
}

}  // namespace

absl::StatusOr<std::string> OpenTokenFile(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_status found = std::filesystem::status(path, error);
  if (path == "-" || (exists(found) && !is_regular_file(found))) return Unfit(path, "is no file");
  // After a write it would be too late to find that its token cannot be kept.
  SLIP_RETURN_IF_ERROR(OutputFile::Create(path, OnExisting::kReplace).status());
  if (found.type() == std::filesystem::file_type::not_found) return "";
  return ReadTokenFile(path);
}

absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  std::istringstream no_standard_input;
  Input input(no_standard_input);
  SLIP_RETURN_IF_ERROR(input.Open(path));
  SLIP_ASSIGN_OR_RETURN(const std::string bytes, input.ReadAll(path, kFileBytesMax));
  absl::StatusOr<std::string> token = TokenIn(bytes);
  if (token.ok()) return token;
  return Unfit(path, "holds no token; name another file, or remove it to begin without one");
}

absl::Status WriteTokenFile(const std::string& path, absl::string_view token) {
  return WriteFile(path, absl::StrCat(token, "\n"), OnExisting::kReplace);
}

}  // namespace slipstream::cli

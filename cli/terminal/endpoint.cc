#include "cli/terminal/endpoint.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"

namespace slipstream::cli {
namespace {

constexpr uint32_t kPortMax = 65535;

constexpr absl::string_view kExample = "127.0.0.1:7400";

absl::Status WrongEndpoint(absl::string_view text, absl::string_view what,
                           absl::string_view example = kExample) {
  return absl::InvalidArgumentError(
      absl::StrCat("\"", text, "\" ", what, "; write HOST:PORT, for example ", example));
}

bool IsNumber(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

absl::Status CheckEndpoint(absl::string_view text);

// Tells what people paste instead of an address; OK if it may be one.
absl::Status CheckKind(absl::string_view text) {
  if (text.empty()) {
    return WrongEndpoint(text, "is not an address (is a variable unset, or a comma too many?)");
  }
  if (const size_t scheme = text.find("://"); scheme != absl::string_view::npos) {
    const absl::string_view rest = text.substr(std::max(scheme + 3, text.rfind('@') + 1));
    const absl::string_view address = rest.substr(0, rest.find('/'));
    return WrongEndpoint(text, "is a URL", CheckEndpoint(address).ok() ? address : kExample);
  }
  if (std::any_of(text.begin(), text.end(), absl::ascii_isspace)) {
    return WrongEndpoint(text, "has a space in it");
  }
  if (text[0] == '/')
    return absl::InvalidArgumentError(absl::StrCat("write a socket as unix:", text));
  if (text.find('/') != absl::string_view::npos) return WrongEndpoint(text, "has a slash in it");
  return absl::OkStatus();
}

absl::Status CheckEndpoint(absl::string_view text) {
  if (IsUnixSocket(text)) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(CheckKind(text));
  if (IsNumber(text)) return WrongEndpoint(text, "has no host", absl::StrCat("127.0.0.1:", text));
  const size_t colon = text.rfind(':');
  if (colon == absl::string_view::npos) {
    return WrongEndpoint(text, "has no port", absl::StrCat(text, ":7400"));
  }
  const absl::string_view host = text.substr(0, colon);
  const absl::string_view port = text.substr(colon + 1);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (host.empty()) return WrongEndpoint(text, "has no host");
  if (!bracketed && host.find_first_of("[]:") != absl::string_view::npos) {
    return WrongEndpoint(text, "is not an address", "[::1]:7400");
  }
  uint32_t number = 0;
  if (!IsNumber(port) || !absl::SimpleAtoi(port, &number) || number == 0 || number > kPortMax) {
    return WrongEndpoint(text, "has no valid port");
  }
  return absl::OkStatus();
}

}  // namespace

bool IsUnixSocket(absl::string_view endpoint) {
  return absl::ConsumePrefix(&endpoint, "unix:") && !endpoint.empty() && !IsNumber(endpoint);
}

absl::StatusOr<std::vector<std::string>> ParseEndpoints(absl::string_view text) {
  std::vector<std::string> endpoints;
  for (absl::string_view part : absl::StrSplit(text, ',')) {
    part = absl::StripAsciiWhitespace(part);
    SLIP_RETURN_IF_ERROR(CheckEndpoint(part));
    std::string endpoint(part);
    if (std::find(endpoints.begin(), endpoints.end(), endpoint) == endpoints.end()) {
      endpoints.push_back(std::move(endpoint));
    }
  }
  return endpoints;
}

}  // namespace slipstream::cli

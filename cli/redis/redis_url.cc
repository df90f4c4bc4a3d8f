#include "cli/redis/redis_url.h"

#include <arpa/inet.h>

#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "cli/terminal/exit_code.h"
#include "node/redis/format/resp.h"

namespace slipstream::cli {
namespace {

std::string PercentDecoded(absl::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    const bool is_escape = text.size() >= 3 && text[0] == '%' && absl::ascii_isxdigit(text[1]) &&
                           absl::ascii_isxdigit(text[2]);
    bytes += is_escape ? absl::HexStringToBytes(text.substr(1, 2))[0] : text[0];
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return bytes;
}

// Messages name the host, so a misplaced login must not pass for one.
bool IsHost(const std::string& text) {
  if (in6_addr address; absl::StrContains(text, ':'))
    return inet_pton(AF_INET6, text.substr(0, text.find('%')).c_str(), &address) == 1;
  return !text.empty() && absl::c_all_of(text, [](char letter) {
    return absl::ascii_isalnum(letter) || absl::StrContains(".-_", letter);
  });
}

}  // namespace

bool IsRedisUrl(absl::string_view text) {
  return absl::StartsWith(text, "redis://") || absl::StartsWith(text, "rediss://");
}

bool MayHoldPassword(absl::string_view text) {
  return (absl::StrContains(text, ':') && absl::StrContains(text, '@')) ||
         absl::StrContains(absl::AsciiStrToLower(text), "password=");
}

absl::StatusOr<RedisUrl> ParseRedisUrl(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "redis://"))
    return UsageError(
        "import cannot speak TLS to a Redis; reach it through a tunnel, such as stunnel");
  RedisUrl url;
  if (const size_t at = text.rfind('@'); at != text.npos) {
    const absl::string_view login = std::exchange(text, text.substr(at + 1)).substr(0, at);
    const size_t colon = login.find(':');
    if (colon != login.npos) url.user = PercentDecoded(login.substr(0, colon));
    url.password = PercentDecoded(colon == login.npos ? login : login.substr(colon + 1));
  }
  absl::string_view host = text.substr(0, text.find('/'));
  const absl::string_view database = absl::ClippedSubstr(text, host.size() + 1);
  if (!database.empty()) url.database = node::redis::ParseInteger(database).value_or(-1);
  if (const size_t colon = host.rfind(':'); colon != host.npos && !absl::EndsWith(host, "]")) {
    if (!absl::SimpleAtoi(host.substr(colon + 1), &url.port)) url.port = 0;
    host = host.substr(0, colon);
  }
  url.host = std::string(absl::StripSuffix(absl::StripPrefix(host, "["), "]"));
  if (!IsHost(url.host) || url.port < 1 || url.port > 65535 || url.database.value_or(0) < 0)
    return UsageError(kRedisUrlAdvice);
  return url;
}

}  // namespace slipstream::cli

#include "node/tls/host_name.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace slipstream::node {
namespace {

constexpr size_t kHostNameBytesMax = 253;
constexpr absl::string_view kAnyLabel = "*.";

bool IsLabel(absl::string_view label) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_';
  };
  return !label.empty() && std::all_of(label.begin(), label.end(), is_allowed);
}

}  // namespace

std::string PlainHost(absl::string_view host) {
  if (absl::StartsWith(host, "[") && absl::EndsWith(host, "]")) {
    host = host.substr(1, host.size() - 2);
  }
  in6_addr address = {};
  if (inet_pton(AF_INET6, std::string(host.substr(0, host.find('%'))).c_str(), &address) == 1) {
    char text[INET6_ADDRSTRLEN] = {};
    return inet_ntop(AF_INET6, &address, text, sizeof(text));
  }
  return absl::AsciiStrToLower(absl::StripSuffix(host, "."));
}

std::string AddressBytesOf(const std::string& plain_host) {
  char bytes[sizeof(in6_addr)] = {};
  if (inet_pton(AF_INET, plain_host.c_str(), bytes) == 1) return {bytes, sizeof(in_addr)};
  if (inet_pton(AF_INET6, plain_host.c_str(), bytes) == 1) return {bytes, sizeof(in6_addr)};
  return "";
}

bool IsHostName(absl::string_view plain_host) {
  const std::vector<absl::string_view> labels =
      absl::StrSplit(absl::StripPrefix(plain_host, kAnyLabel), '.');
  return plain_host.size() <= kHostNameBytesMax &&
         std::all_of(labels.begin(), labels.end(), IsLabel);
}

bool StandsFor(absl::string_view certified, absl::string_view host) {
  // Whatever follows a zero byte would be lost on the way to an address.
  if (absl::StrContains(certified, '\0')) return false;
  const std::string pattern = PlainHost(certified);
  const std::string plain = PlainHost(host);
  if (!absl::StartsWith(pattern, kAnyLabel)) return plain == pattern;
  absl::string_view label = plain;
  return AddressBytesOf(plain).empty() && absl::ConsumeSuffix(&label, pattern.substr(1)) &&
         IsLabel(label);
}

}  // namespace slipstream::node

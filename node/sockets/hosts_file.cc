#include "node/sockets/hosts_file.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace slipstream::node {
namespace {

bool IsNumericAddress(const std::string& text) {
  in6_addr parsed = {};
  return inet_pton(AF_INET, text.c_str(), &parsed) == 1 ||
         inet_pton(AF_INET6, text.c_str(), &parsed) == 1;
}

}  // namespace

std::vector<std::string> FindInHostsFile(std::istream& file, absl::string_view name) {
  const auto is_name = [name](absl::string_view word) {
    return absl::EqualsIgnoreCase(word, name);
  };
  std::vector<std::string> addresses;
  for (std::string line; std::getline(file, line);) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(absl::string_view(line).substr(0, line.find('#')), absl::ByAnyChar(" \t\r"),
                       absl::SkipEmpty());
    if (words.empty() || std::none_of(words.begin() + 1, words.end(), is_name)) continue;
    const std::string address(words.front());
    if (IsNumericAddress(address) && !absl::c_linear_search(addresses, address))
      addresses.push_back(address);
  }
  return addresses;
}

}  // namespace slipstream::node

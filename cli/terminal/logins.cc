#include "cli/terminal/logins.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Returns the part of `word` that may hold the password of a URL, from the ":/" on; else nothing.
absl::string_view LoginOf(absl::string_view word) {
  const absl::string_view rest = absl::ClippedSubstr(word, word.find(":/"));
  if (absl::StrContains(rest, "password=") || absl::StrContains(rest, "auth=") ||
      absl::StrContains(rest, "auth["))
    return rest;
  return absl::StrContains(rest, '@') ? rest.substr(0, rest.rfind('@') + 1) : "";
}

}  // namespace

// A message may repeat a word as it is or escaped, and within quotes also cut short.
std::string WithoutLogins(std::string text, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (LoginOf(word).empty()) continue;
    const std::string forms[] = {std::string(LoginOf(word)), Escape(LoginOf(word))};
    for (const std::string& login : forms)
      absl::StrReplaceAll({{login, login.back() == '@' ? "://***@" : "://***"}}, &text);
    // The longest cut comes first, as a password may have a quote of its own.
    for (size_t size = std::min(forms[1].size(), text.size()); size > std::strlen("://"); --size) {
      for (const std::string& login : forms) {
        const std::string part = login.substr(0, size);
        absl::StrReplaceAll({{part + "…", "://***…"}, {part + "\"", "://***\""}}, &text);
      }
    }
  }
  return text;
}

}  // namespace slipstream::cli

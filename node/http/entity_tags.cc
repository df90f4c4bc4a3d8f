#include "node/http/entity_tags.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"

namespace slipstream::node {
namespace {

// Cuts a tag off the front of `text`, and returns it without quotes. Within quotes it may have
// commas.
absl::optional<absl::string_view> TakeTag(absl::string_view& text) {
  const bool is_quoted = absl::ConsumePrefix(&text, "\"");
  const size_t end = std::min(text.find_first_of(is_quoted ? "\"" : "\"*, \t"), text.size());
  const absl::string_view tag = text.substr(0, end);
  text.remove_prefix(end);
  const bool is_whole = is_quoted ? absl::ConsumePrefix(&text, "\"") : !tag.empty();
  return is_whole ? absl::make_optional(tag) : absl::nullopt;
}

}  // namespace

absl::optional<EntityTags> ParseEntityTags(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  if (text == "*") return EntityTags{.is_any = true};
  EntityTags tags;
  while (!text.empty()) {
    if (text.front() != ',') {  // A list may have empty elements.
      std::vector<std::string>& kind = absl::ConsumePrefix(&text, "W/") ? tags.weak : tags.strong;
      const absl::optional<absl::string_view> tag = TakeTag(text);
      if (!tag.has_value()) return absl::nullopt;
      kind.emplace_back(*tag);
      text = absl::StripLeadingAsciiWhitespace(text);
    }
    if (!text.empty() && !absl::ConsumePrefix(&text, ",")) return absl::nullopt;
    text = absl::StripLeadingAsciiWhitespace(text);
  }
  return tags;
}

}  // namespace slipstream::node

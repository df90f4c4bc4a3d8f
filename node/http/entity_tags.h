// EntityTags: the value of an If-Match or If-None-Match header (RFC 9110, 13.1). What a tag stands
// for is no matter of this file.
#ifndef SLIPSTREAM_NODE_HTTP_ENTITY_TAGS_H_
#define SLIPSTREAM_NODE_HTTP_ENTITY_TAGS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::node {

// Thread-compatible.
struct EntityTags {
  bool is_any = false;              // "*"; then there are no tags.
  std::vector<std::string> strong;  // Without their quotes.
  std::vector<std::string> weak;    // Those that had a W/ in front, likewise.
};

// Parses `*`, or a list like `"a", W/"b"`, which may be empty. A tag without quotes is taken too,
// as a shell takes them away. Returns nothing if `text` is neither.
absl::optional<EntityTags> ParseEntityTags(absl::string_view text);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_ENTITY_TAGS_H_

#include "node/redis/format/elements.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

absl::Status MalformedCollection() {
  return absl::DataLossError("the value has the tag of a Redis type, but not its form");
}

std::string BeginValue(Type type, size_t element_count) {
  return absl::StrCat(kTagStart, kTagLetters.substr(static_cast<size_t>(type) - 1, 1), "*",
                      element_count * (HasContents(type) ? 2 : 1), "\r\n");
}

absl::StatusOr<size_t> ConsumeHead(absl::string_view& value) {
  const Type type = TypeOf(value);
  if (type == Type::kString || type == Type::kUnknown) return MalformedCollection();
  value.remove_prefix(kTagStart.size() + 1);
  if (!absl::ConsumePrefix(&value, "*")) return MalformedCollection();
  const size_t word_count = ParseInteger(ConsumeLine(value).value_or("")).value_or(-1);
  const size_t words_per_element = HasContents(type) ? 2 : 1;
  if (word_count > value.size() || word_count % words_per_element != 0)
    return MalformedCollection();
  return word_count / words_per_element;
}

void AppendWord(absl::string_view word, std::string& value) {
  Reply(&value, Protocol::kResp2).Bulk(word);
}

void AppendScored(const Scored& scored, std::string& value) {
  char bytes[sizeof(scored.score)];
  base::StoreLittle(std::bit_cast<uint64_t>(scored.score), bytes);
  AppendWord(scored.member, value);
  AppendWord({bytes, sizeof(bytes)}, value);
}

}  // namespace slipstream::node::redis

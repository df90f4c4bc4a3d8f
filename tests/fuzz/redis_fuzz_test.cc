// The parsers of the Redis port. Requests are the same however their bytes are cut, and what else
// is taken can be written again.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/check.h"
#include "node/redis/format/key_rules.h"
#include "node/redis/format/request_reader.h"
#include "node/redis/format/stored_value.h"
#include "node/redis/format/users.h"
#include "node/redis/format/value_edits.h"

namespace slipstream::node::redis {
namespace {

std::vector<std::vector<std::string>> RequestsIn(absl::string_view bytes, size_t step) {
  constexpr RequestLimits kLimits = {
      .bytes_max = 40, .skipped_bytes_max = 99, .words_max = 9, .line_bytes_max = 60};
  std::vector<std::vector<std::string>> requests;
  RequestReader reader;
  for (size_t place = 0; place < bytes.size(); place += step) {
    reader.Append(bytes.substr(place, step));
    while (true) {
      std::vector<absl::string_view> words;
      const absl::StatusOr<bool> has_next = reader.Next(kLimits, words);
      if (!has_next.ok()) return requests;
      if (!*has_next) break;
      requests.emplace_back(words.begin(), words.end());
    }
    reader.Trim();
  }
  return requests;
}

// An edit must give what decoding, changing and encoding gives, and bear any other bytes.
void CheckStoredValue(absl::string_view text) {
  const auto with_field = ChangeFields(text, {{"a", absl::nullopt}, {"b", ""}});
  if (auto read = DecodeCollection(text); read.ok()) {
    SLIP_CHECK(EncodeCollection(TypeOf(text), *read) == text);
    read->erase("a");
    (*read)["b"] = "";
    SLIP_CHECK(EncodeCollection(TypeOf(text), *read) == with_field->value);
  }
  const auto pushed = PushElements(text, Side::kRight, {"a"});
  if (auto list = DecodeList(text); list.ok()) {
    list->push_back("a");
    SLIP_CHECK(EncodeList(*list) == *pushed);
  }
  ScoresByMember scores = {{"a", absl::nullopt}};
  if (!FindScores(text, scores).ok()) return;
  const auto with_score = ChangeScores(text, scores, {{"a", 1}});
  if (const auto set = DecodeSortedSet(text); set.ok()) {
    SLIP_CHECK(EncodeSortedSet(*set) == text);
    SLIP_CHECK_OK(DecodeSortedSet(with_score->value).status());
  }
}

void CheckParsers(absl::string_view text) {
  SLIP_CHECK(RequestsIn(text, 1) == RequestsIn(text, text.size()));
  CheckStoredValue(text);
  if (const auto users = ParseUsers(text); users.ok())
    SLIP_CHECK(ParseUsers(FormatUsers(*users)) == users);
  if (const auto rules = KeyRules::Parse({text}); rules.ok())
    SLIP_CHECK(rules->ModeOf(text) != Mode::kSession || rules->MayHaveSessions(text));
}

}  // namespace
}  // namespace slipstream::node::redis

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::node::redis::CheckParsers({reinterpret_cast<const char*>(data), size});
  return 0;
}

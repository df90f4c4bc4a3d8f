#include "node/mirror/notes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {
namespace {

// As in Note::Origin.
constexpr std::array<absl::string_view, 3> kOriginWords = {"held", "filled", "fetched"};

Note ParseNote(absl::string_view text) {
  const std::vector<absl::string_view> words = absl::StrSplit(text, ' ');
  if (words.size() < 3 || words[0] != "n1") return {};
  const auto* const origin = std::ranges::find(kOriginWords, words[1]);
  if (origin == kOriginWords.end()) return {};
  Note note{static_cast<Note::Origin>(origin - kOriginWords.begin()), std::string(words[2])};
  if (words.size() > 3 && !absl::SimpleAtoi(words[3], &note.copied_at_ms)) return {};
  return note;
}

}  // namespace

// By its hash, as the key may be too long for a prefix.
std::string Notes::KeyOf(absl::string_view key) const {
  return NotePrefixOf(state_.options.mirrored.prefix) +
         absl::BytesToHexString(base::KeyIdOf(key).view());
}

std::string Notes::FingerprintOf(const base::ValueDigest& digest, uint64_t expires_at_ms) const {
  const std::string text = absl::StrCat(fence_.anchor().id, " ", fence_.cluster_id(), " ",
                                        state_.keeps ? 0 : expires_at_ms, " ", digest.view());
  return absl::BytesToHexString(base::KeyIdOf(text).view());
}

std::string Notes::FingerprintOf(const KeyContent& content) const {
  return FingerprintOf(base::DigestOfValue(content.value), content.expires_at_ms);
}

KeyAndContent Notes::WriteOf(absl::string_view key, const Note& note) const {
  std::string text =
      absl::StrCat("n1 ", kOriginWords[static_cast<size_t>(note.origin)], " ", note.fingerprint);
  if (note.copied_at_ms != 0) absl::StrAppend(&text, " ", note.copied_at_ms);
  return {KeyOf(key), KeyContent{std::move(text)}};
}

void Notes::Read(absl::Span<const std::string> keys, const MirrorSides& sides,
                 std::function<void(std::vector<Note>)> then) const {
  std::vector<std::string> note_keys;
  for (const std::string& key : keys) note_keys.push_back(KeyOf(key));
  const auto take = [notes = *this, first = keys.front(), count = keys.size(), sides,
                     then = std::move(then)](const absl::StatusOr<std::vector<KeyRecord>>& read) {
    if (absl::IsDataLoss(read.status()) && count > 1) return notes.Read({first}, sides, then);
    if (!read.ok()) return sides.callbacks.End(read.status());
    std::vector<Note> found;
    for (const KeyRecord& record : *read) found.push_back(ParseNote(record.content.value));
    then(std::move(found));
  };
  sides.edge.ReadRecords(std::move(note_keys), sides.callbacks.OnOutcome(take));
}

void Notes::Clear(const MirrorSides& sides, Executor::Task then) const {
  const auto take = [notes = *this, sides, then = std::move(then)](MirrorSide::Page page) {
    if (page.keys.empty()) return then();
    MirrorSide::Batch batch;
    for (std::string& key : page.keys) batch.writes.push_back({std::move(key), absl::nullopt});
    const auto go_on = [notes, sides, then](const MirrorSide::Written&) {
      notes.Clear(sides, then);
    };
    sides.edge.Write(std::move(batch), sides.callbacks.OnSuccess(go_on));
  };
  sides.edge.List(storage::RangeOfPrefix(NotePrefixOf(state_.options.mirrored.prefix)),
                  state_.options.batch_keys_max, sides.callbacks.OnSuccess(take));
}

}  // namespace slipstream::node

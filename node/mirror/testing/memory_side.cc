#include "node/mirror/testing/memory_side.h"

#include <utility>

namespace slipstream::node {

void MemoryKeys::Set(const std::string& key, MaybeContent content) {
  const base::ValueDigest digest = base::DigestOfValue(content.value_or(KeyContent()).value);
  held_[key] = {std::move(content), digest};
}

MaybeContent MemoryKeys::Get(const std::string& key) const {
  if (const auto own = held_.find(key); own != held_.end()) return own->second.content;
  return base_ == nullptr ? absl::nullopt : base_->Get(key);
}

RangeDigest MemoryKeys::Digest(const storage::ListRange& range) const {
  if (base_ == nullptr) return Hash(range);
  RangeHasher changes;
  for (auto own = held_.lower_bound(range.first); own != held_.end() && range.Contains(own->first);
       ++own) {
    const MaybeContent& content = own->second.content;
    changes.Add(own->first, content.has_value() ? content->expires_at_ms : UINT64_MAX,
                own->second.digest);
  }
  const auto [known, is_new] = base_->digests_.try_emplace(
      {range.first, range.end, std::string(changes.Finish().digest.view())});
  if (is_new) known->second = Hash(range);
  return known->second;
}

RangeDigest MemoryKeys::Hash(const storage::ListRange& range) const {
  RangeHasher hasher;
  Visit(range, [&hasher](const std::string& key, const Held& held) {
    hasher.Add(key, held.content->expires_at_ms, held.digest);
    return true;
  });
  return hasher.Finish();
}

MirrorSide::Page MemoryKeys::List(const storage::ListRange& range, size_t count_max) const {
  MirrorSide::Page page{.is_last = true};
  Visit(range, [&](const std::string& key, const Held&) {
    page.is_last = page.keys.size() < count_max;
    if (page.is_last) page.keys.push_back(key);
    return page.is_last;
  });
  return page;
}

void MemoryKeys::Visit(const storage::ListRange& range,
                       absl::FunctionRef<bool(const std::string&, const Held&)> visit) const {
  const std::map<std::string, Held>& below = base_ == nullptr ? held_ : base_->held_;
  auto own = held_.lower_bound(range.first);
  auto other = below.lower_bound(range.first);
  while (own != held_.end() || other != below.end()) {
    const int order = own == held_.end()     ? 1
                      : other == below.end() ? -1
                                             : own->first.compare(other->first);
    const auto& [key, held] = order <= 0 ? *own : *other;
    if (!range.Contains(key) || (held.content.has_value() && !visit(key, held))) return;
    if (order <= 0) ++own;
    if (order >= 0) ++other;
  }
}

void MemorySide::Watch(const storage::ListRange&, Reply<News> reply) {
  reply(News{.is_first = true});
}

void MemorySide::Digest(std::vector<storage::ListRange> ranges, gossip::Level,
                        Reply<RangeDigests> reply) {
  RangeDigests result;
  for (const storage::ListRange& range : ranges) result.digests.push_back(keys_.Digest(range));
  reply(std::move(result));
}

void MemorySide::List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) {
  reply(keys_.List(range, count_max));
}

void MemorySide::Read(std::vector<std::string> keys, gossip::Level,
                      Reply<std::vector<MaybeContent>> reply) {
  std::vector<MaybeContent> contents;
  for (const std::string& key : keys) contents.push_back(keys_.Get(key));
  reply(std::move(contents));
}

void MemorySide::ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) {
  std::vector<KeyRecord> records;
  for (const std::string& key : keys) {
    const MaybeContent content = keys_.Get(key);
    records.push_back(content.has_value() ? KeyRecord{.state = KeyRecord::State::kStored,
                                                      .content = *content,
                                                      .hlc = content->hlc}
                                          : KeyRecord());
  }
  reply(std::move(records));
}

void MemorySide::Write(Batch batch, Reply<Written> reply) {
  for (auto& [key, content] : batch.writes) keys_.Set(key, std::move(content));
  reply(Written{.versions = std::vector<base::Version>(batch.writes.size())});
}

}  // namespace slipstream::node

// MemorySide: a side of a mirror whose keys are in a map. Nothing expires there, and nothing fails.
#ifndef SLIPSTREAM_NODE_MIRROR_TESTING_MEMORY_SIDE_H_
#define SLIPSTREAM_NODE_MIRROR_TESTING_MEMORY_SIDE_H_

#include <cstddef>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "node/mirror/edge_side.h"

namespace slipstream::node {

// Not thread-safe.
class MemoryKeys {
 public:
  MemoryKeys() = default;
  // Begins with the keys of `base`, which must outlive it, stay as it is, and have no base itself.
  explicit MemoryKeys(const MemoryKeys* base) : base_(base) {}

  void Set(const std::string& key, MaybeContent content);
  MaybeContent Get(const std::string& key) const;
  RangeDigest Digest(const storage::ListRange& range) const;
  MirrorSide::Page List(const storage::ListRange& range, size_t count_max) const;

 private:
  struct Held {
    MaybeContent content;
    base::ValueDigest digest;
  };

  RangeDigest Hash(const storage::ListRange& range) const;
  // Visits the live keys in order, while `visit` returns true.
  void Visit(const storage::ListRange& range,
             absl::FunctionRef<bool(const std::string&, const Held&)> visit) const;

  const MemoryKeys* base_ = nullptr;
  std::map<std::string, Held> held_;
  // Of those that have this base, by the range and by how they differ from it there. One process
  // can then be many edges, each of which would have a processor of its own.
  mutable std::map<std::tuple<std::string, absl::optional<std::string>, std::string>, RangeDigest>
      digests_;
};

// It answers at once, checks no condition, and its watch tells of no change. Not thread-safe.
class MemorySide : public EdgeSide {
 public:
  // `keys` must outlive the side.
  explicit MemorySide(MemoryKeys* keys) : keys_(*keys) {}

  void Watch(const storage::ListRange& range, Reply<News> reply) override;
  void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
              Reply<RangeDigests> reply) override;
  void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override;
  void Read(std::vector<std::string> keys, gossip::Level level,
            Reply<std::vector<MaybeContent>> reply) override;
  void Write(Batch batch, Reply<Written> reply) override;

  void FlushWatch() override {}
  void ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) override;
  void ListWrites(const storage::ListRange&, base::Hlc, Reply<Writes> reply) override {
    reply(Writes());
  }
  void SetHold(const storage::ListRange&, const Hold&) override {}
  void LimitExpiry(absl::Time) override {}
  Facts facts() const override { return {}; }
  std::vector<std::string> DamagedKeys(const storage::ListRange&) const override { return {}; }

 private:
  MemoryKeys& keys_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_TESTING_MEMORY_SIDE_H_

#include "cli/diff/compare_copies.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "cli/diff/key_merge.h"
#include "cli/diff/recheck.h"
#include "cli/terminal/error_message.h"
#include "cli/transfer/item_json.h"
#include "node/backup/merkle_entry_hasher.h"
#include "storage/entry.h"
#include "storage/format/record.h"
#include "storage/io/posix_file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::cli {
namespace {

constexpr uint32_t kPageKeysMax = 4096;
// The longest keys make a request of 2 MiB.
constexpr size_t kReadKeysMax = 500;
// Before each look. It is all that writes get where marks cannot tell that they have arrived.
constexpr absl::Duration kLookPause = absl::Milliseconds(200);

// The keys of one node. Each page is a call of its own, so that none is open while the other copy
// is read. Not thread-safe.
class NodeKeys {
 public:
  // `client` must outlive this object.
  explicit NodeKeys(Client* client) : client_(*client) {}

  // A NextKey.
  absl::StatusOr<std::optional<ListedKey>> Next() {
    while (index_ == page_.items_size()) {
      if (std::exchange(has_begun_, true) && page_.next_page_token().empty()) return std::nullopt;
      v1::ScanRequest request;
      request.set_keys_only(true);
      request.set_page_size(kPageKeysMax);
      request.set_page_token(page_.next_page_token());
      SLIP_ASSIGN_OR_RETURN(page_, client_.ScanPage(request));
      index_ = 0;
    }
    const v1::ScanResponse::Item& item = page_.items(index_++);
    return ListedKey{
        .key_id = base::KeyIdOf(item.key()),
        .key = item.key(),
        .state = {VersionOf(item.version()), item.expires_at_ms(), item.value_digest()}};
  }

  // Waits until this node has all that `other` had at its last page. One that fails at that, as
  // one of another cluster or an earlier version does, is not asked again.
  void CatchUpWith(const NodeKeys& other, absl::Duration patience) {
    v1::WaitRequest request;
    request.set_token(other.page_.token());
    catches_up_ = catches_up_ && client_.Wait(request, patience).ok();
  }

  bool catches_up() const { return catches_up_; }

  // Sets `side` of each difference to what the node has now.
  absl::Status Read(std::optional<KeyState> Difference::*side,
                    std::vector<Difference>& differences) {
    for (size_t next = 0; next < differences.size();) {
      v1::MultiGetRequest request;
      const size_t end = std::min(next + kReadKeysMax, differences.size());
      for (size_t i = next; i < end; ++i) request.add_keys(differences[i].key);
      SLIP_ASSIGN_OR_RETURN(const v1::MultiGetResponse response, client_.MultiGet(request));
      if (response.items().empty() || response.items_size() > request.keys_size()) {
        return absl::InternalError(absl::StrCat(client_.endpoint(), " answered ",
                                                request.keys_size(), " keys with ",
                                                response.items_size()));
      }
      for (const auto& item : response.items()) differences[next++].*side = StateOf(item);
    }
    return absl::OkStatus();
  }

 private:
  static std::optional<KeyState> StateOf(const v1::MultiGetResponse::Item& item) {
    if (!item.found()) return std::nullopt;
    return KeyState{VersionOf(item.version()), item.expires_at_ms(),
                    std::string(base::DigestOfValue(item.value()).view())};
  }

  Client& client_;
  v1::ScanResponse page_;
  int index_ = 0;  // Of its next item.
  bool has_begun_ = false;
  bool catches_up_ = true;
};

// A snapshot is read in parts. Each gives its entries, in order and without keys, and then its
// records, in any order: these name what the node lacks. Not thread-safe.
class SnapshotComparison final : public storage::EntryHasher {
 public:
  // `client` must outlive this object.
  SnapshotComparison(Client* client, TakeDifference take)
      : node_(client),
        take_(std::move(take)),
        merge_([this] { return node_.Next(); },
               [this](Difference found) { return Take(std::move(found)); }) {}

  absl::StatusOr<Compared> Run(const std::string& directory) {
    storage::PosixFileSystem disk;
    const auto file = storage::CheckSnapshotFiles(&disk, directory);
    SLIP_RETURN_IF_ERROR(OfThisMachine(file.status()));
    const auto content =
        storage::ReadSnapshot(&disk, directory, {}, *this,
                              [this](const storage::RecordView& record) { return Name(record); });
    SLIP_RETURN_IF_ERROR(merged_);
    SLIP_RETURN_IF_ERROR(OfThisMachine(content.status()));
    SLIP_RETURN_IF_ERROR(storage::CheckSnapshotContent(directory, *file, *content));
    SLIP_RETURN_IF_ERROR(merge_.Finish());
    return Compared{.key_count = merge_.key_count()};
  }

  void Add(const storage::Entry& entry) override {
    hasher_.Add(entry);
    if (!merged_.ok()) return;
    merged_ = merge_.Add({.key_id = entry.key_id, .state = StateOf(entry)});
  }

  base::Digest Finish() override { return hasher_.Finish(); }

 private:
  static KeyState StateOf(const storage::Entry& entry) {
    return {entry.version, entry.expires_at_ms, std::string(entry.value_digest.view())};
  }

  absl::Status Take(Difference difference) {
    if (!difference.key.empty()) return take_(std::move(difference));
    unnamed_.insert(difference.key_id);
    return absl::OkStatus();
  }

  absl::Status Name(const storage::RecordView& record) {
    if (!merged_.ok() || unnamed_.empty()) return merged_;
    const base::KeyId key_id = base::KeyIdOf(record.key);
    if (unnamed_.erase(key_id) == 0) return absl::OkStatus();
    return take_({.key_id = key_id,
                  .key = std::string(record.key),
                  .a = StateOf(storage::EntryOf(record.header, key_id))});
  }

  NodeKeys node_;
  TakeDifference take_;
  KeyMerge merge_;
  absl::Status merged_;  // Add cannot return it.
  node::MerkleEntryHasher hasher_;
  absl::btree_set<base::KeyId> unnamed_;  // At most the entries of one part.
};

}  // namespace

absl::StatusOr<Compared> CompareNodes(Client& a, Client& b, absl::Duration patience,
                                      const TakeDifference& take) {
  NodeKeys of_a(&a);
  NodeKeys of_b(&b);
  const auto is_caught_up = [&] { return of_a.catches_up() && of_b.catches_up(); };
  const auto look = [&](std::vector<Difference>& candidates) -> absl::StatusOr<bool> {
    of_a.CatchUpWith(of_b, patience);
    of_b.CatchUpWith(of_a, patience);
    absl::SleepFor(kLookPause);
    SLIP_RETURN_IF_ERROR(of_a.Read(&Difference::a, candidates));
    SLIP_RETURN_IF_ERROR(of_b.Read(&Difference::b, candidates));
    return is_caught_up();
  };
  Recheck recheck(look, take);
  KeyMerge merge([&] { return of_b.Next(); },
                 [&](Difference candidate) { return recheck.Add(std::move(candidate)); });
  while (true) {
    SLIP_ASSIGN_OR_RETURN(std::optional<ListedKey> key, of_a.Next());
    if (!key.has_value()) break;
    SLIP_RETURN_IF_ERROR(merge.Add(*std::move(key)));
  }
  SLIP_RETURN_IF_ERROR(merge.Finish());
  SLIP_RETURN_IF_ERROR(recheck.Flush());
  return Compared{.key_count = merge.key_count(),
                  .changing_count = recheck.changing_count(),
                  .is_caught_up = is_caught_up()};
}

absl::StatusOr<Compared> CompareSnapshot(const std::string& directory, Client& b,
                                         const TakeDifference& take) {
  return SnapshotComparison(&b, take).Run(directory);
}

}  // namespace slipstream::cli

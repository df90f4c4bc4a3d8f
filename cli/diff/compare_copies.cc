#include "cli/diff/compare_copies.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "cli/diff/key_merge.h"
#include "cli/diff/recheck.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {
namespace {

constexpr uint32_t kPageKeysMax = 4096;
// The longest keys make a request of 2 MiB.
constexpr size_t kReadKeysMax = 500;
// Before each look. It is all that writes get where marks cannot tell that they have arrived.
constexpr absl::Duration kLookPause = absl::Milliseconds(200);

ListedKey ListedKeyOf(const v1::ScanResponse::Item& item) {
  return {.key_id = base::KeyIdOf(item.key()),
          .key = item.key(),
          .state = {VersionOf(item.version()), item.expires_at_ms(), item.value_digest()}};
}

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
    return ListedKeyOf(page_.items(index_++));
  }

  // Waits until this node has all that `other` had at its last page. One that fails at that, as
  // one of another cluster does, is not asked again.
  void CatchUpWith(const NodeKeys& other, absl::Duration patience) {
    v1::WaitRequest request;
    request.set_token(other.page_.token());
    catches_up_ = catches_up_ && client_.Wait(request, patience).ok();
  }

  bool catches_up() const { return catches_up_; }

  // Sets `side` of each difference to what the node has now.
  absl::Status Read(std::optional<KeyState> Difference::*side,
                    std::vector<Difference>& differences) {
    size_t keys_max = kReadKeysMax;
    for (size_t next = 0; next < differences.size();) {
      v1::MultiGetRequest request;
      const size_t end = std::min(next + keys_max, differences.size());
      for (size_t i = next; i < end; ++i) request.add_keys(differences[i].key);
      absl::StatusOr<v1::MultiGetResponse> answer = client_.MultiGet(request);
      // A damaged key fails the whole call. It is found by halving, and is absent as in the scan.
      if (absl::IsDataLoss(answer.status()) && client_.behind() == Behind::kAllowed) {
        keys_max = (end - next) / 2;
        if (keys_max > 0) continue;
        answer.emplace().add_items();
      }
      keys_max = kReadKeysMax;
      SLIP_ASSIGN_OR_RETURN(const v1::MultiGetResponse response, std::move(answer));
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
  v1::ListRequest request;
  request.set_detail(v1::LIST_DETAIL_VERSIONS);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<SnapshotKeys> of_a,
                        SnapshotKeys::Open(directory, request, KeyOrder::kHash, absl::Now()));
  NodeKeys of_b(&b);
  KeyMerge merge([&] { return of_b.Next(); }, take);
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<SnapshotKeys::Item> item, of_a->Next());
    if (!item.has_value()) break;
    SLIP_RETURN_IF_ERROR(merge.Add(ListedKeyOf(*item)));
  }
  SLIP_RETURN_IF_ERROR(merge.Finish());
  return Compared{.key_count = merge.key_count()};
}

}  // namespace slipstream::cli

#include "cli/mirror/mirror_warnings.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/client/client.h"
#include "cli/mirror/offers.h"
#include "cli/terminal/text.h"
#include "storage/key_list.h"

namespace slipstream::cli {
namespace {

constexpr size_t kMirrorWarningsMax = 5;

absl::string_view ConsequenceAtHub(const node::Anchor& anchor) {
  if (anchor.direction == node::MirrorDirection::kDownload)
    return "is downloaded by edges, so each of them gets these changes too";
  if (anchor.keeps) {
    return "is uploaded by an edge, which puts back the keys that it still has; the hub has the "
           "only copy of the others";
  }
  return "is uploaded by an edge, which undoes these changes for the keys that it has or has just "
         "deleted, and adopts any other key, even one that it deleted hours ago";
}

}  // namespace

MirrorWarnings MirrorWarnings::Read(const std::string& endpoint, const Session& session) {
  MirrorWarnings warnings;
  const absl::StatusOr<std::unique_ptr<Client>> client =
      Client::Connect({{endpoint}, session.nodes.tls_directory}, ConnectTimeout(session));
  if (!client.ok() || (*client)->is_limited()) return warnings;
  const v1::StatusResponse status = (*client)->Status().value_or(v1::StatusResponse());
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    if (!mirror.uploads()) continue;  // The node refuses writes to a download.
    warnings.Add(mirror.prefix(), mirror.keeps()
                                      ? "is uploaded, so the hub gets the puts too, but no delete"
                                      : "is uploaded, so the hub gets these changes too");
  }
  if (!status.has_key_index() || status.key_index_share() < 1) return warnings;
  const Offers offers = ReadOffers(**client).value_or(Offers());
  for (const auto& [prefix, anchor] : offers.anchors)
    warnings.Add(prefix, ConsequenceAtHub(anchor));
  return warnings;
}

void MirrorWarnings::NoteKey(absl::string_view key) {
  for (const size_t size : prefix_sizes_) {
    if (size > key.size()) return;
    for (auto [each, end] = pending_.equal_range(key.substr(0, size)); each != end;)
      each = Raise(each);
  }
}

void MirrorWarnings::NoteRange(const v1::KeyRange& range) {
  for (auto each = pending_.begin(); each != pending_.end();) {
    const storage::ListRange both = storage::Intersect(storage::RangeOfPrefix(each->first),
                                                       storage::RangeOfPrefix(range.prefix()));
    const std::string& first = std::max(both.first, range.from());
    const bool overlaps = both.Contains(first) && (range.to().empty() || first < range.to());
    each = overlaps ? Raise(each) : std::next(each);
  }
}

std::vector<std::string> MirrorWarnings::Take() { return std::exchange(raised_, {}); }

void MirrorWarnings::Add(const std::string& prefix, absl::string_view consequence) {
  pending_.emplace(prefix, absl::StrCat("slipctl: warning: ", Quote(prefix), " ", consequence));
  prefix_sizes_.insert(prefix.size());
}

MirrorWarnings::Pending::iterator MirrorWarnings::Raise(Pending::iterator warning) {
  if (++raised_count_ <= kMirrorWarningsMax) raised_.push_back(warning->second);
  if (raised_count_ == kMirrorWarningsMax + 1)
    raised_.push_back("slipctl: warning: more mirrored prefixes are touched");
  return pending_.erase(warning);
}

}  // namespace slipstream::cli

#include "cli/report/verdict.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

using NodeRoot = v1::RootResponse::NodeRoot;

// The members that have one root, in the order of the answer.
struct Camp {
  std::string root;
  uint64_t key_count = 0;
  std::vector<std::string> names;
};

std::string DescribeRoot(const Camp& camp) {
  return absl::StrCat("root ", ShortRoot(camp.root), " (",
                      FormatCount(camp.key_count, "key", "keys"), ")");
}

std::vector<Camp> FindCamps(const v1::RootResponse& roots) {
  std::vector<Camp> camps;
  for (const NodeRoot& node : roots.nodes()) {
    if (!node.reachable()) continue;
    const auto same_root = [&node](const Camp& camp) { return camp.root == node.root(); };
    auto camp = std::find_if(camps.begin(), camps.end(), same_root);
    if (camp == camps.end()) {
      camp = camps.insert(camps.end(), Camp{node.root(), node.key_count(), {}});
    }
    camp->names.push_back(NameOf(node));
  }
  std::stable_sort(camps.begin(), camps.end(),
                   [](const Camp& a, const Camp& b) { return a.names.size() > b.names.size(); });
  return camps;
}

// Says who has which root, the greatest camp first.
void DescribeCamps(const std::vector<Camp>& camps, std::vector<std::string>& parts) {
  for (const Camp& camp : camps) {
    const absl::string_view verb = camp.names.size() == 1 ? " has " : " have ";
    parts.push_back(absl::StrCat(absl::StrJoin(camp.names, ", "), verb, DescribeRoot(camp)));
  }
}

// Returns whether each of at least two roots is another one than `before`.
bool AllMoved(const v1::RootResponse& roots, const v1::RootResponse& before) {
  if (roots.nodes_size() < 2 || roots.nodes_size() != before.nodes_size()) return false;
  for (int i = 0; i < roots.nodes_size(); ++i) {
    if (roots.nodes(i).root() == before.nodes(i).root()) return false;
  }
  return true;
}

Verdict Converged(const Camp& all) {
  const std::string root = DescribeRoot(all);
  return {.agreement = Agreement::kConverged,
          .text = all.names.size() == 1
                      ? absl::StrCat("the only member has ", root)
                      : absl::StrCat("all ", all.names.size(), " members agree on ", root),
          .common_root = root};
}

// Of members whose marks say that writes are all that their roots differ by.
Verdict UnderWay(const v1::RootResponse& roots) {
  if (!roots.has_agreed_ms_ago()) {
    return {.agreement = Agreement::kMoving,
            .text = "writes under way: whether the members agree shows when these have arrived"};
  }
  if (roots.nodes_size() == 1) {
    return {.agreement = Agreement::kRecent,
            .text = "the only member takes writes faster than it works out its root"};
  }
  return {.agreement = Agreement::kRecent,
          .text = absl::StrCat("all ", roots.nodes_size(), " members ", DescribeRecent(roots))};
}

}  // namespace

std::string ShortRoot(absl::string_view root) {
  return absl::StrCat(absl::BytesToHexString(root.substr(0, 4)), "…");
}

std::string NameOf(const NodeRoot& node) {
  return Escape(node.name().empty() ? node.endpoint() : node.name());
}

bool IsSettling(const NodeRoot& node) { return node.settling(); }

Verdict Judge(const v1::RootResponse& roots, const v1::RootResponse& before) {
  // The marks have told, also of members that are too busy to work out a root.
  if (roots.has_agreed_ms_ago()) return UnderWay(roots);
  if (roots.settling_bucket_count() > 0) {
    return {.agreement = Agreement::kSettling,
            .text = absl::StrCat(
                "not converged: the node that answers is still working out its root (",
                DescribeSettled(roots.settling_bucket_count(), roots.bucket_count()), " done)"),
            .common_root = ""};
  }
  const std::vector<Camp> camps = FindCamps(roots);
  std::vector<std::string> parts;
  for (const NodeRoot& node : roots.nodes()) {
    if (node.reachable() || IsSettling(node)) continue;
    const std::string why =
        node.error().empty() ? "no answer yet" : ExplainConnectionFailure(node.error());
    // One that answers may be of another cluster, or a copy.
    const bool is_left_out = absl::StartsWith(node.error(), "FAILED_PRECONDITION");
    parts.push_back(absl::StrCat(NameOf(node),
                                 is_left_out ? " is left out (" : " does not answer (", why, ")"));
  }
  Agreement agreement = parts.empty() ? Agreement::kDifferent : Agreement::kSilence;
  bool has_common_root = camps.size() == 1;
  for (const NodeRoot& node : roots.nodes()) {
    if (!IsSettling(node)) continue;
    if (agreement != Agreement::kSilence) agreement = Agreement::kSettling;
    has_common_root = false;
    parts.push_back(absl::StrCat(NameOf(node), " is still working out its root"));
  }
  if (has_common_root && parts.empty()) return Converged(camps.front());
  if (agreement == Agreement::kDifferent && roots.writes_under_way()) return UnderWay(roots);
  if (agreement == Agreement::kDifferent && AllMoved(roots, before)) {
    agreement = Agreement::kMoving;
    parts.push_back("writes are under way, and the roots change from one look to the next");
  } else {
    DescribeCamps(camps, parts);
  }
  if (parts.empty()) parts.push_back("no member is known");
  return {.agreement = agreement,
          .text = absl::StrCat("not converged: ", absl::StrJoin(parts, "; ")),
          .common_root = has_common_root ? DescribeRoot(camps.front()) : ""};
}

std::string DescribeRecent(const v1::RootResponse& roots) {
  return absl::StrCat("agree as of ", DescribeDuration(absl::Milliseconds(roots.agreed_ms_ago())),
                      " ago; writes are under way");
}

std::string DescribeSettled(uint64_t settling_count, uint64_t bucket_count) {
  // The tree may have grown between the two.
  const uint64_t settled_count = bucket_count - std::min(settling_count, bucket_count);
  return absl::StrCat(bucket_count == 0 ? 0 : 100 * settled_count / bucket_count, " %");
}

}  // namespace slipstream::cli

// Whether the members agree, in words.
#ifndef SLIPSTREAM_CLI_REPORT_VERDICT_H_
#define SLIPSTREAM_CLI_REPORT_VERDICT_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

enum class Agreement {
  kConverged,  // Each member answered, with one root.
  kRecent,     // Writes are under way, and each member has all that any had a moment ago.
  kSettling,   // A member does not know its own root yet.
  kSilence,    // Not all members answered.
  kMoving,     // Writes are under way, so that different roots say nothing.
  kDifferent,
};

struct Verdict {
  Agreement agreement = Agreement::kDifferent;
  // "all 3 members agree on root 4f2a9c01… (12,345 keys)", or who differs and who is silent.
  std::string text;
  // "root 4f2a9c01… (12,345 keys)" if all who answered have that one; else empty.
  std::string common_root;

  bool converged() const { return agreement == Agreement::kConverged; }
  bool agrees() const { return converged() || agreement == Agreement::kRecent; }
};

// Returns the first 4 of a root's 32 bytes, "4f2a9c01…": enough to tell a few roots apart.
std::string ShortRoot(absl::string_view root);

// Returns what to call a member: its name, or its endpoint until it was heard.
std::string NameOf(const v1::RootResponse::NodeRoot& node);

// Returns whether a member is up, but has no root yet. It does not count as reachable.
bool IsSettling(const v1::RootResponse::NodeRoot& node);

// Judges what the members answered. Members that take writes are rarely caught at one moment: with
// the answer `before` this one, if there was any, it tells that from a lasting difference.
Verdict Judge(const v1::RootResponse& roots, const v1::RootResponse& before = {});

// Returns "agree as of 40 ms ago; writes are under way", of an answer that is judged kRecent.
std::string DescribeRecent(const v1::RootResponse& roots);

// Returns how much of the Merkle tree is hashed, of which `settling_count` buckets are not: "45 %".
std::string DescribeSettled(uint64_t settling_count, uint64_t bucket_count);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_VERDICT_H_

// Method: the gRPC calls that a node answers, with their names in proto/slipstream/v1 and what it
// takes to make them.
#ifndef SLIPSTREAM_NODE_CALLS_METHOD_H_
#define SLIPSTREAM_NODE_CALLS_METHOD_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "node/service/access.h"

namespace slipstream::node {

enum class Method : uint8_t {
  kGet,
  kPut,
  kDelete,
  kBatchWrite,
  kTransact,
  kIncrement,
  kTouch,
  kMultiGet,
  kScan,
  kList,
  kCount,
  kDigests,
  kDeleteRange,
  kTransaction,
  kPipeline,
  kWait,
  kWatch,
  kStatus,
  kMembers,
  kChangeMembers,
  kRoot,
  kProve,
  kExplain,
  kSaveSnapshot,
  kFetchSnapshot,
  kCompareMirror,
  kResumeMirror,
  kCheckIn,
  kListEdges,
  kFailOver,
  kAcceptLoss,
  kReportFolder,
  kListRollouts,
  kExchangeRoots,
  kReconcile,
  kFetchRecords,
  kPushRecords,
  kAskStanding,
  kListChanges,
  kReadVersions,
  kChooseEpoch,
  kForward,
  kConfirm,
  kBackChannel,
  kPushStream,
};

// What a method does for a caller that is limited to prefixes.
enum class Limited : uint8_t {
  kClosed,
  kByKeys,   // Each of its keys needs a grant.
  kByRange,  // Its range must lie within one grant.
  kOpen,     // Its answer to such a caller tells nothing of keys.
};

struct MethodTraits {
  absl::string_view service;
  absl::string_view name;
  Access access;  // Of a stream, to begin it: each of its operations may need more.
  Limited limited = Limited::kClosed;  // So a new method reveals nothing until it is opened.
};

// In the order of the enumeration.
inline constexpr std::array kMethods = {
    MethodTraits{"KvService", "Get", Access::kRead, Limited::kByKeys},
    MethodTraits{"KvService", "Put", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "Delete", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "BatchWrite", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "Transact", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "Increment", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "Touch", Access::kWrite, Limited::kByKeys},
    MethodTraits{"KvService", "MultiGet", Access::kRead, Limited::kByKeys},
    MethodTraits{"KvService", "Scan", Access::kRead},
    MethodTraits{"KvService", "List", Access::kRead, Limited::kByRange},
    MethodTraits{"KvService", "Count", Access::kRead, Limited::kByRange},
    MethodTraits{"KvService", "Digests", Access::kRead, Limited::kByRange},
    MethodTraits{"KvService", "DeleteRange", Access::kWrite, Limited::kByRange},
    MethodTraits{"KvService", "Transaction", Access::kRead, Limited::kByKeys},
    MethodTraits{"KvService", "Pipeline", Access::kRead, Limited::kByKeys},
    MethodTraits{"KvService", "Wait", Access::kRead, Limited::kOpen},
    MethodTraits{"KvService", "Watch", Access::kRead, Limited::kByRange},
    MethodTraits{"AdminService", "Status", Access::kRead, Limited::kOpen},
    MethodTraits{"AdminService", "Members", Access::kRead},
    MethodTraits{"AdminService", "ChangeMembers", Access::kAdminister},
    MethodTraits{"AdminService", "Root", Access::kRead},
    MethodTraits{"AdminService", "Prove", Access::kRead},
    MethodTraits{"AdminService", "Explain", Access::kRead, Limited::kByKeys},
    MethodTraits{"AdminService", "SaveSnapshot", Access::kAdminister},
    MethodTraits{"AdminService", "FetchSnapshot", Access::kRead},
    MethodTraits{"AdminService", "CompareMirror", Access::kRead, Limited::kByRange},
    MethodTraits{"AdminService", "ResumeMirror", Access::kAdminister},
    MethodTraits{"AdminService", "CheckIn", Access::kRead, Limited::kOpen},
    MethodTraits{"AdminService", "ListEdges", Access::kRead},
    MethodTraits{"AdminService", "FailOver", Access::kAdminister},
    MethodTraits{"AdminService", "AcceptLoss", Access::kAdminister},
    MethodTraits{"AdminService", "ReportFolder", Access::kRead, Limited::kByRange},
    MethodTraits{"AdminService", "ListRollouts", Access::kRead, Limited::kByRange},
    MethodTraits{"PeerService", "ExchangeRoots", Access::kReplicate},
    MethodTraits{"PeerService", "Reconcile", Access::kReplicate},
    MethodTraits{"PeerService", "FetchRecords", Access::kReplicate},
    MethodTraits{"PeerService", "PushRecords", Access::kReplicate},
    MethodTraits{"PeerService", "AskStanding", Access::kReplicate},
    MethodTraits{"PeerService", "ListChanges", Access::kReplicate},
    MethodTraits{"PeerService", "ReadVersions", Access::kReplicate},
    MethodTraits{"PeerService", "ChooseEpoch", Access::kReplicate},
    MethodTraits{"PeerService", "Forward", Access::kReplicate},
    MethodTraits{"PeerService", "Confirm", Access::kReplicate},
    MethodTraits{"PeerService", "BackChannel", Access::kReplicate},
    MethodTraits{"PeerService", "PushStream", Access::kReplicate},
};
static_assert(kMethods.size() == static_cast<size_t>(Method::kPushStream) + 1);

constexpr const MethodTraits& TraitsOf(Method method) {
  return kMethods[static_cast<size_t>(method)];
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CALLS_METHOD_H_

// Method: the gRPC calls that a node answers, with their names in proto/slipstream/v1 and what it
// takes to make them.
#ifndef SLIPSTREAM_NODE_SERVICE_METHOD_H_
#define SLIPSTREAM_NODE_SERVICE_METHOD_H_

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

struct MethodTraits {
  absl::string_view service;
  absl::string_view name;
  Access access;  // Of a stream, to begin it: each of its operations may need more.
};

// In the order of the enumeration.
inline constexpr std::array kMethods = {
    MethodTraits{"KvService", "Get", Access::kRead},
    MethodTraits{"KvService", "Put", Access::kWrite},
    MethodTraits{"KvService", "Delete", Access::kWrite},
    MethodTraits{"KvService", "BatchWrite", Access::kWrite},
    MethodTraits{"KvService", "Transact", Access::kWrite},
    MethodTraits{"KvService", "Increment", Access::kWrite},
    MethodTraits{"KvService", "Touch", Access::kWrite},
    MethodTraits{"KvService", "MultiGet", Access::kRead},
    MethodTraits{"KvService", "Scan", Access::kRead},
    MethodTraits{"KvService", "List", Access::kRead},
    MethodTraits{"KvService", "Count", Access::kRead},
    MethodTraits{"KvService", "DeleteRange", Access::kWrite},
    MethodTraits{"KvService", "Transaction", Access::kRead},
    MethodTraits{"KvService", "Pipeline", Access::kRead},
    MethodTraits{"KvService", "Wait", Access::kRead},
    MethodTraits{"KvService", "Watch", Access::kRead},
    MethodTraits{"AdminService", "Status", Access::kRead},
    MethodTraits{"AdminService", "Members", Access::kRead},
    MethodTraits{"AdminService", "ChangeMembers", Access::kAdminister},
    MethodTraits{"AdminService", "Root", Access::kRead},
    MethodTraits{"AdminService", "Prove", Access::kRead},
    MethodTraits{"AdminService", "Explain", Access::kRead},
    MethodTraits{"AdminService", "SaveSnapshot", Access::kAdminister},
    MethodTraits{"AdminService", "FetchSnapshot", Access::kRead},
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

#endif  // SLIPSTREAM_NODE_SERVICE_METHOD_H_

#include "node/rpc/local_callers.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "node/rpc/caller_metadata.h"

namespace slipstream::node {
namespace {

// A remote client that sends this entry can only have its own write refused.
constexpr char kLocalCallerMetadata[] = "slipstream-local-caller";

}  // namespace

uint64_t LocalCallers::Add(grpc::ClientContext& context, std::function<bool()> is_gone) {
  absl::MutexLock lock(&mutex_);
  callers_[++last_id_] = std::move(is_gone);
  has_any_ = true;
  context.AddMetadata(kLocalCallerMetadata, absl::StrCat(last_id_));
  return last_id_;
}

void LocalCallers::Remove(uint64_t id) {
  absl::MutexLock lock(&mutex_);
  callers_.erase(id);
  has_any_ = !callers_.empty();
}

bool LocalCallers::IsGone(const grpc::ServerContextBase& context) const {
  uint64_t id = 0;
  if (!has_any_ || !absl::SimpleAtoi(MetadataOf(context, kLocalCallerMetadata), &id)) return false;
  absl::ReaderMutexLock lock(&mutex_);
  const auto found = callers_.find(id);
  return found != callers_.end() && found->second();
}

}  // namespace slipstream::node

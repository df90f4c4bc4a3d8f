#include "cli/folder/apply_calls.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kFirstCallTimeout = absl::Seconds(10);
constexpr size_t kApplyBatchBytes = 256 << 10;
constexpr size_t kApplyBatchFilesMax = 1000;
constexpr size_t kSizeProbesMax = 10;

absl::StatusOr<std::unique_ptr<Client>> ConnectForApply(v1::Level level, Behind behind,
                                                        const Nodes& nodes,
                                                        absl::Duration timeout) {
  SLIP_ASSIGN_OR_RETURN(Consistency consistency, Consistency::Open(level, /*token_path=*/""));
  consistency.set_behind(behind);
  return Client::Connect(nodes, timeout, std::move(consistency));
}

absl::Duration FirstCallTimeout(const Session& session) {
  return std::min(session.timeout, kFirstCallTimeout);
}

// Takes the next batch from the front of `paths`.
absl::Span<const std::string> TakeBatch(absl::Span<const std::string>& paths, const Files& files) {
  size_t count = 0;
  for (size_t bytes = 0;
       count < std::min(paths.size(), kApplyBatchFilesMax) && bytes < kApplyBatchBytes; ++count) {
    const auto file = files.find(paths[count]);
    bytes += paths[count].size() + (file == files.end() ? 0 : file->second.bytes().size());
  }
  return std::exchange(paths, paths.subspan(count)).first(count);
}

}  // namespace

absl::StatusOr<std::unique_ptr<ApplyCalls>> ApplyCalls::Connect(std::string prefix, Behind behind,
                                                                Session* session) {
  SLIP_ASSIGN_OR_RETURN(
      std::unique_ptr<Client> client,
      ConnectForApply(v1::LEVEL_QUORUM, behind, session->nodes, FirstCallTimeout(*session)));
  return std::unique_ptr<ApplyCalls>(new ApplyCalls(std::move(prefix), std::move(client), session));
}

ApplyCalls::ApplyCalls(std::string prefix, std::unique_ptr<Client> client, Session* session)
    : prefix_(std::move(prefix)),
      session_(*session),
      call_timeout_(FirstCallTimeout(*session)),
      client_(std::move(client)) {}

absl::Status ApplyCalls::Retry(absl::FunctionRef<absl::Status()> attempt) {
  return client_->Retry({node::SteadyNow() + session_.timeout, session_.timeout}, attempt);
}

void ApplyCalls::DoubleTimeout() {
  call_timeout_ = std::min(2 * call_timeout_, session_.timeout);
  client_->SetTimeout(call_timeout_);
}

absl::StatusOr<HeldKeys> ApplyCalls::Read() {
  SLIP_RETURN_IF_ERROR(CheckNoFolderAbove());
  std::string caught_up;
  for (size_t left = session_.nodes.endpoints.size(); left > 0; --left) {
    // A list has no level. For any digest, the node first catches up with a majority.
    SLIP_RETURN_IF_ERROR(client_->RootOfPrefix(prefix_ + kManifestPath, call_timeout_).status());
    caught_up = client_->endpoint();
    SLIP_ASSIGN_OR_RETURN(HeldKeys held, List());
    if (client_->endpoint() != caught_up) continue;
    client_->WarnOfLack(session_.error);
    return held;
  }
  return absl::UnavailableError(caught_up + " has left");
}

absl::StatusOr<HeldKeys> ApplyCalls::List() {
  v1::ListRequest request;
  request.mutable_range()->set_prefix(prefix_);
  HeldKeys held;
  const auto take = [&](const Client::Items& items) -> absl::Status {
    for (const auto& item : items) SLIP_RETURN_IF_ERROR(held.Add(prefix_, item));
    return CheckInterrupt();
  };
  SLIP_RETURN_IF_ERROR(client_->List(request, take));
  return held;
}

absl::Status ApplyCalls::CheckNoFolderAbove() {
  for (size_t size = 1; size < prefix_.size(); ++size) {
    const std::string above = prefix_.substr(0, size);
    if (!WhyNoFolderPrefix(above).empty()) continue;
    const absl::Status found = client_->Get(above + kManifestPath).status();
    if (found.ok()) return NestingError(above + kManifestPath);
    // A limited certificate may not look there.
    if (!absl::IsNotFound(found) && !absl::IsPermissionDenied(found)) return found;
  }
  return absl::OkStatus();
}

// No call tells a node's bound on values. But it checks sizes before conditions, so it is offered
// the largest values on conditions that contradict each other.
absl::Status ApplyCalls::CheckSizes(const ApplyPlan& plan, const std::string& manifest) {
  std::multimap<size_t, std::string, std::greater<>> by_size = {{manifest.size(), kManifestPath}};
  for (const auto& [path, content] : plan.wanted.files) {
    if (plan.actions.contains(path)) by_size.emplace(content.bytes().size(), path);
  }
  std::vector<std::string> faults;
  for (const auto& [size, path] : by_size) {
    SLIP_RETURN_IF_ERROR(CheckInterrupt());
    v1::TransactRequest request;
    for (const bool is_present : {true, false}) {
      v1::Precondition& condition = *request.add_preconditions();
      condition.set_key(prefix_ + kIntentPath);
      condition.set_present(is_present);
    }
    AddWrite(path, path == kManifestPath ? &manifest : &plan.wanted.files.at(path).bytes(),
             request);
    const absl::Status status = client_->Transact(request).status();
    // Whoever may only read can still see a plan.
    if (absl::IsAborted(status) || absl::IsPermissionDenied(status)) break;
    if (base::ReasonOf(status) != base::kReasonValueSize) return status;
    faults.push_back(absl::StrCat("\"", Escape(path), "\": ", status.message()));
    if (faults.size() == kSizeProbesMax) break;
  }
  return RefuseFaults(
      "nothing was changed, as files are too large for the node's --value-bytes-max", faults);
}

absl::Status ApplyCalls::TakeTurn() {
  if (!turn_.has_value()) {
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> serial,
                          ConnectForApply(v1::LEVEL_SERIAL, client_->behind(), session_.nodes,
                                          std::min(session_.timeout, kSerialTimeout)));
    turn_.emplace(prefix_ + kLockPath, std::move(serial), &session_);
  }
  return turn_->Take();
}

absl::Status ApplyCalls::CheckInterrupt() const {
  return is_interrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
}

absl::Status ApplyCalls::Write(const ApplyPlan& plan, const std::string& manifest) {
  const Files& files = plan.wanted.files;
  // The intent that is there covers these.
  for (Paths left = plan.in_doubt; !left.empty();)
    SLIP_RETURN_IF_ERROR(WriteFiles(TakeBatch(left, files), files));
  Paths left = plan.writes;
  do {  // Even an empty intent says that the manifest is in doubt.
    const Paths batch = TakeBatch(left, files);
    std::string intent;
    for (const std::string& path : batch) intent += path + '\0';
    SLIP_RETURN_IF_ERROR(WriteOne(kIntentPath, &intent));
    if (!batch.empty()) SLIP_RETURN_IF_ERROR(WriteFiles(batch, files));
  } while (!left.empty());
  SLIP_RETURN_IF_ERROR(WriteOne(kManifestPath, &manifest));
  return WriteOne(kIntentPath, nullptr);
}

absl::Status ApplyCalls::WriteFiles(Paths paths, const Files& files) {
  v1::TransactRequest request;
  for (const std::string& path : paths)
    AddWrite(path, files.contains(path) ? &files.at(path).bytes() : nullptr, request);
  return Send(std::move(request));
}

void ApplyCalls::AddWrite(const std::string& path, const std::string* value,
                          v1::TransactRequest& request) const {
  v1::Operation& operation = *request.add_operations();
  operation.set_kind(value == nullptr ? v1::OPERATION_KIND_DELETE : v1::OPERATION_KIND_PUT);
  operation.set_key(prefix_ + path);
  if (value != nullptr) operation.set_value(*value);
}

absl::Status ApplyCalls::WriteOne(const std::string& path, const std::string* value) {
  v1::TransactRequest request;
  AddWrite(path, value, request);
  return Send(std::move(request));
}

absl::Status ApplyCalls::Send(v1::TransactRequest request) {
  SLIP_RETURN_IF_ERROR(CheckInterrupt());
  *request.add_preconditions() = turn_->is_own();
  const absl::StatusOr<v1::TransactResponse> response = client_->Transact(request);
  if (absl::IsAborted(response.status())) return absl::AbortedError("the lock was lost");
  // Its message tells how to settle the write, which the next attempt does.
  if (!UnsettledVersionOf(response.status()).empty())
    return WithMessage(response.status(), "no majority has confirmed a write");
  SLIP_RETURN_IF_ERROR(response.status());
  if (response->superseded().empty()) return absl::OkStatus();
  return absl::UnavailableError("a member had a later write of a key");
}

}  // namespace slipstream::cli

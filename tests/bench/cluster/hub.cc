#include "tests/bench/cluster/hub.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "node/mirror/state/anchor.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"

namespace slipstream::bench {

std::string ConfigKey(size_t number) {
  return absl::StrFormat("%sitem/%08d", kConfigPrefix, number);
}

absl::Status Hub::Start(size_t key_count) {
  const std::string& path = directory_.path();
  SLIP_RETURN_IF_ERROR(Certify({"init"}));
  for (const std::string name : {"n0", "n1", "n2"}) {
    SLIP_RETURN_IF_ERROR(
        Certify({"node", name, "--host=127.0.0.1", absl::StrCat("--out=", path, "/", name)}));
  }
  SLIP_RETURN_IF_ERROR(
      Certify({"client", "app", "--role=writer", absl::StrCat("--out=", path, "/app")}));
  SLIP_ASSIGN_OR_RETURN(const auto security,
                        node::TransportSecurity::Open(path + "/app", absl::Now()));
  const Cluster::Options options{.program = options_.daemon,
                                 .parent = path,
                                 .credentials = security->ForChannel(),
                                 .certificates = path};
  SLIP_ASSIGN_OR_RETURN(cluster_, Cluster::Start(options));
  kv_ = v1::KvService::NewStub(cluster_->member(0).channel());
  SLIP_RETURN_IF_ERROR(Put(node::AnchorKeyOf(kConfigPrefix), ToString(node::Anchor())));
  return Load(key_count, ConfigKey);
}

absl::Status Hub::AddOtherKeys(size_t count) {
  return Load(count, [](size_t number) {
    return absl::StrCat(number % 2 == 0 ? "cart/" : "user/", number);
  });
}

absl::StatusOr<std::string> Hub::AddEdge(const std::string& name) {
  const std::string path = absl::StrCat(directory_.path(), "/", name);
  SLIP_RETURN_IF_ERROR(Certify(
      {"client", name, "--download", kConfigPrefix, "--upload", name + "/", "--out", path}));
  SLIP_RETURN_IF_ERROR(
      Put(node::AnchorKeyOf(name + "/"), ToString(node::Anchor{node::MirrorDirection::kUpload})));
  return path;
}

absl::Status Hub::Put(const std::string& key, const std::string& value) const {
  v1::PutRequest request;
  request.set_key(key);
  request.set_value(value);
  request.set_level(v1::LEVEL_QUORUM);
  grpc::ClientContext context;
  context.set_deadline(gpr_time_from_seconds(2, GPR_TIMESPAN));
  v1::PutResponse response;
  const grpc::Status status = kv_->Put(&context, request, &response);
  return status.ok() ? absl::OkStatus()
                     : absl::UnavailableError("a put at the hub: " + status.error_message());
}

std::vector<std::string> Hub::addresses() const {
  std::vector<std::string> addresses;
  for (const auto& member : cluster_->members()) addresses.push_back(member->address());
  return addresses;
}

absl::Status Hub::Certify(std::vector<std::string> words) {
  words.insert(words.begin(), {options_.slipctl, "cert", "--ca-dir", directory_.path() + "/ca"});
  return ChildProcess::OutputOf(std::move(words)).status();
}

absl::Status Hub::Load(size_t count, absl::FunctionRef<std::string(size_t)> key_of) {
  base::Random rng(count);
  for (size_t number = 0; number < count;) {
    v1::BatchWriteRequest batch;
    for (; number < count && batch.operations_size() < 1000; ++number) {
      v1::Operation& put = *batch.add_operations();
      put.set_kind(v1::OPERATION_KIND_PUT);
      put.set_key(key_of(number));
      put.set_value(rng.Bytes(100));
      if (absl::StartsWith(put.key(), kConfigPrefix))
        config_.Set(put.key(), node::KeyContent{put.value()});
    }
    if (Ask(*kv_, &v1::KvService::Stub::BatchWrite, batch).versions().empty())
      return absl::UnavailableError("a batch has failed");
  }
  return cluster_->AwaitEqual();
}

}  // namespace slipstream::bench

#include "node/edge/hub_connection.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/error_reason.h"
#include "base/old_programs.h"
#include "node/edge/socket_traffic.h"
#include "node/rpc/connection_cause.h"
#include "node/sockets/channel.h"
#include "node/threads/callback_threads.h"
#include "node/threads/real_clock.h"
#include "storage/ceilings.h"

namespace slipstream::node {
namespace {

constexpr int kHubConnectTimeoutMs = 8000;
// A watch notices a dead connection sooner. Pings are rare, as the hub answers those of all edges.
constexpr int kHubKeepaliveMs = 120'000;
constexpr int kHubKeepaliveTimeoutMs = 30'000;
// An attempt that ends so has cost a few packets at most.
constexpr absl::string_view kCheapCauses[] = {kCauseRefused, kCauseNoAnswer, kCauseNoRoute,
                                              kCauseNoNetwork, kCauseUnknownName};

std::string DecodePercents(absl::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const bool is_escape = text.size() >= 3 && text[0] == '%' && absl::ascii_isxdigit(text[1]) &&
                           absl::ascii_isxdigit(text[2]);
    decoded += is_escape ? absl::HexStringToBytes(text.substr(1, 2)) : std::string(1, text[0]);
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return decoded;
}

// gRPC's own reading of a login fails at an @, however that is written. So it gets the header.
void SetProxy(absl::string_view url, grpc::ChannelArguments& arguments) {
  const absl::string_view authority = absl::StripPrefix(url, "http://");
  const size_t at = authority.rfind('@');
  arguments.SetString(GRPC_ARG_HTTP_PROXY, absl::StrCat("http://", authority.substr(at + 1)));
  if (at == absl::string_view::npos) return;
  arguments.SetString("grpc.http_connect_headers",
                      absl::StrCat("Proxy-Authorization:Basic ",
                                   absl::Base64Escape(DecodePercents(authority.substr(0, at)))));
}

std::shared_ptr<grpc::Channel> OpenHubChannel(const HubRoute& route, const PeerSecurity* tls) {
  KeepCallbackThreads();
  grpc::ChannelArguments arguments;
  // How long one attempt to connect may take, its name notwithstanding.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kHubConnectTimeoutMs);
  if (!route.proxy.empty()) SetProxy(route.proxy, arguments);
  // Once a connection has reached its greatest age, calls take another than the watch.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kHubKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kHubKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Else each sign of life of a watch is answered by a ping. A fixed window does as well.
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 256 << 10);
  arguments.SetMaxReceiveMessageSize(2 * storage::kValueBytesCeiling);
  return MakeChannel(
      {.endpoint = route.endpoint, .address = route.address, .has_proxy = !route.proxy.empty()},
      tls == nullptr ? grpc::InsecureChannelCredentials() : tls->credentials(), arguments);
}

}  // namespace

HubConnection::HubConnection(HubRoute route, const TransportSecurity* security)
    : route_(std::move(route)),
      tls_(security == nullptr ? nullptr : security->ForPeer()),
      channel_(OpenHubChannel(route_, tls_.get())),
      kv_(v1::KvService::NewStub(channel_)),
      admin_(v1::AdminService::NewStub(channel_)) {}

void HubConnection::NoteAnswer(const grpc::ClientContext& context) {
  if (has_answered_.exchange(true)) return;
  absl::MutexLock lock(&mutex_);
  peer_ = context.peer();
}

absl::Status HubConnection::NoteError(const absl::Status& status) {
  std::string words(status.message());
  const std::string reason = base::ReasonOf(status);
  const bool has_reached_nothing =
      std::find(std::begin(kCheapCauses), std::end(kCheapCauses), words) != std::end(kCheapCauses);
  if (absl::IsUnimplemented(status)) words = absl::StrCat("it is too old: ", base::kHowToUpgrade);
  if (words == kCauseClosedAtOnce) {
    words += tls_ == nullptr ? "; if it has certificates, this node needs --hub-tls-dir"
                             : "; it refuses this node's certificate, or is full";
  }
  const absl::Status named(
      status.code(), absl::StrCat("hub ", route_.endpoint,
                                  route_.proxy.empty() ? "" : " by --hub-proxy", ": ", words));
  if (!reason.empty()) return base::WithReason(named, reason);
  if (!has_answered_ && !has_reached_nothing && !absl::IsCancelled(status)) {
    absl::MutexLock lock(&mutex_);
    refusal_ = named;
  }
  return named;
}

bool HubConnection::IsOutdated() const { return tls_ != nullptr && tls_->IsOutdated(WallNow()); }

absl::Status HubConnection::refusal() const {
  absl::MutexLock lock(&mutex_);
  return refusal_;
}

uint64_t HubConnection::CountMovedBytes() const {
  absl::ReleasableMutexLock lock(&mutex_);
  const std::string peer = peer_;
  lock.Release();
  return CountSocketBytes(peer);
}

}  // namespace slipstream::node

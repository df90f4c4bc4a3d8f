// Makes every gRPC channel that leads to a node, so that all find it in the same way: first in
// /etc/hosts, then by DNS, and through no proxy of the environment.
#ifndef SLIPSTREAM_NODE_SOCKETS_CHANNEL_H_
#define SLIPSTREAM_NODE_SOCKETS_CHANNEL_H_

#include <memory>
#include <string>

#include "grpcpp/channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/support/channel_arguments.h"

namespace slipstream::node {

struct ChannelRoute {
  // HOST:PORT, whose host the node's certificate must have; or a socket, as gRPC names it.
  std::string endpoint;
  std::string address = {};  // Which address of that host, as gRPC names it; empty: any.
  bool has_proxy = false;    // The arguments name a proxy, which looks the host up.
};

// Waits for no name server. The channel makes its own attempt to connect, and so shares neither the
// failure nor the backoff of an earlier one.
std::shared_ptr<grpc::Channel> MakeChannel(
    const ChannelRoute& route, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    grpc::ChannelArguments arguments = {});

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_CHANNEL_H_

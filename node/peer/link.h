// Link: whether calls get through to a peer.
#ifndef SLIPSTREAM_NODE_PEER_LINK_H_
#define SLIPSTREAM_NODE_PEER_LINK_H_

namespace slipstream::node {

enum class Link { kUp, kCut };

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_LINK_H_

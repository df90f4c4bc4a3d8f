// Keeps the threads on which gRPC runs callbacks for as long as the process lives.
//
// gRPC++ shares one queue and its threads among all servers and channels that use callbacks, and
// whoever lets go of them last destroys them. A call holds its channel, so that can be one of those
// very threads, which then reads the freed queue and aborts the process.
#ifndef SLIPSTREAM_NODE_RPC_CALLBACK_THREADS_H_
#define SLIPSTREAM_NODE_RPC_CALLBACK_THREADS_H_

namespace slipstream::node {

// To be called before the first call with a callback. Thread-safe, but not for a thread of gRPC.
void KeepCallbackThreads();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_CALLBACK_THREADS_H_

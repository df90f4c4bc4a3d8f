#include "node/peer/peer_bytes.h"

#include <utility>

#include "absl/strings/string_view.h"
#include "node/service/field_error.h"

namespace slipstream::node {
namespace {

template <typename Message>
absl::StatusOr<Message> DecodeBuffer(absl::StatusOr<Message> (*decode)(size_t, absl::string_view),
                                     size_t kind, const grpc::ByteBuffer& buffer) {
  grpc::Slice bytes;
  if (const grpc::Status status = buffer.DumpToSingleSlice(&bytes); !status.ok())
    return InvalidField("message", status.error_message());
  return decode(kind, {reinterpret_cast<const char*>(bytes.begin()), bytes.size()});
}

}  // namespace

grpc::Slice SliceOf(std::string bytes) {
  auto* const owned = new std::string(std::move(bytes));
  return {owned->data(), owned->size(), [](void* each) { delete static_cast<std::string*>(each); },
          owned};
}

grpc::ByteBuffer BufferOf(const PeerResponse& response) {
  const grpc::Slice bytes = SliceOf(EncodeResponse(response));
  return {&bytes, 1};
}

absl::StatusOr<PeerRequest> RequestOf(size_t kind, const grpc::ByteBuffer& buffer) {
  return DecodeBuffer(DecodeRequest, kind, buffer);
}

absl::StatusOr<PeerResponse> ResponseOf(size_t kind, const grpc::ByteBuffer& buffer) {
  return DecodeBuffer(DecodeResponse, kind, buffer);
}

}  // namespace slipstream::node

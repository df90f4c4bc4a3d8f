#include "storage/io/nonblocking.h"

#include "absl/strings/string_view.h"

namespace slipstream::storage {
namespace {

constexpr absl::string_view kWouldBlock = "the write would have to wait for the disk";

thread_local int nonblocking_count = 0;

}  // namespace

Nonblocking::Nonblocking() { ++nonblocking_count; }

Nonblocking::~Nonblocking() { --nonblocking_count; }

bool Nonblocking::IsOn() { return nonblocking_count > 0; }

absl::Status WouldBlockError() { return absl::UnavailableError(kWouldBlock); }

bool IsWouldBlock(const absl::Status& status) {
  return !status.ok() && status.message() == kWouldBlock;
}

}  // namespace slipstream::storage

#include "node/redis/lua/script_cache.h"

#include <openssl/sha.h>

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/check.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kCachedScriptOverheadBytes = 256;

}  // namespace

std::string Sha1Hex(absl::string_view bytes) {
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  SLIP_CHECK(SHA1(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(),
                  reinterpret_cast<uint8_t*>(digest.data())) != nullptr);
  return absl::BytesToHexString(digest);
}

std::string ScriptCache::Add(absl::string_view source) {
  std::string name = Sha1Hex(source);
  absl::MutexLock lock(&mutex_);
  if (!sources_.try_emplace(name, source).second) return name;
  names_.push_back(name);
  for (bytes_ += source.size() + kCachedScriptOverheadBytes; bytes_ > bytes_max_;
       names_.pop_front()) {
    bytes_ -= sources_.extract(names_.front()).mapped().size() + kCachedScriptOverheadBytes;
  }
  return name;
}

absl::optional<std::string> ScriptCache::Find(absl::string_view name) const {
  absl::MutexLock lock(&mutex_);
  const auto found = sources_.find(absl::AsciiStrToLower(name));
  return found == sources_.end() ? absl::nullopt : absl::make_optional(found->second);
}

void ScriptCache::Clear() {
  absl::MutexLock lock(&mutex_);
  sources_.clear();
  names_.clear();
  bytes_ = 0;
}

}  // namespace slipstream::node::redis

// Token: a set of writes, named by the greatest version of each actor. Clients carry one from node
// to node as their session token, and every short list of marks has this form too. Bytes:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_TOKEN_H_
#define SLIPSTREAM_GOSSIP_MARKS_TOKEN_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/version.h"

namespace slipstream::gossip {

// A reserved actor id. Its mark applies to all actors, and so is a floor.
inline constexpr base::ActorId kEveryActor{~uint64_t{0}};

// Thread-compatible.
class Token {
 public:
  Token() = default;
  Token(std::initializer_list<base::Version> versions);

  // 0 if it names no write of `actor`.
  base::Hlc Of(base::ActorId actor) const;
  base::Hlc floor() const { return empty() || end()[-1].actor != kEveryActor ? 0 : end()[-1].hlc; }
  bool Covers(const base::Version& version) const {
    return version.hlc <= floor() || version.hlc <= Of(version.actor);
  }
  bool Covers(const Token& other) const;

  // Extends the token to cover the argument.
  void Add(const base::Version& version);
  void Add(const Token& other);
  // Takes out the actor of `bound`, unless the token goes beyond `bound`.
  void RemoveThrough(const base::Version& bound);
  // Makes the token cover all writes up to `hlc`, and removes the entries that this makes
  // redundant. The actor 0 stays, as it is a flag and names no write.
  void RaiseFloor(base::Hlc hlc);

  // The versions are sorted by actor; no HLC is 0.
  const base::Version* begin() const { return versions_.data(); }
  const base::Version* end() const { return begin() + size(); }
  size_t size() const { return versions_.size(); }
  bool empty() const { return versions_.empty(); }

  friend bool operator==(const Token&, const Token&) = default;

 private:
  // Returns the index of `actor`, or where it would be inserted.
  size_t IndexOf(base::ActorId actor) const;

  absl::InlinedVector<base::Version, 3> versions_;
};

// Encoding and decoding. The error for malformed bytes is INVALID_ARGUMENT (MESSAGE_INVALID).
template <typename T>
void AppendLittle(T value, std::string& bytes) {
  bytes.resize(bytes.size() + sizeof(T));
  base::StoreLittle(value, bytes.data() + bytes.size() - sizeof(T));
}
void AppendVersion(const base::Version& version, std::string& bytes);
base::Version ReadVersion(base::ByteReader& reader);
std::string PackToken(const Token& token);
absl::StatusOr<Token> ReadToken(base::ByteReader& reader);
absl::StatusOr<Token> UnpackToken(absl::string_view bytes);

// The text for clients; never empty.
std::string ToString(const Token& token);
// An empty text names no writes.
absl::StatusOr<Token> ParseToken(absl::string_view text);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_TOKEN_H_

// Marks: a version vector. For each actor, which is one life of one node, it has a watermark: the
// HLC up to which this node has every write of that actor. Start reading gossip/marks here.
//
// A vector with an entry for each restart would grow for ever. So each actor records the vector
// that it started from, its base, and an entry for the actor implies that base. The few entries
// that no other implies are the heads. The floor is the mark of kEveryActor; entries at or below it
// go. Rules: docs/internals/replication.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_MARKS_H_
#define SLIPSTREAM_GOSSIP_MARKS_MARKS_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/version.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Marks only rise. Thread-compatible.
class Marks {
 public:
  // 0 if there is no mark for `actor`.
  base::Hlc Of(base::ActorId actor) const;
  base::Hlc floor() const { return heads_.floor(); }
  bool Covers(const base::Version& version) const {
    return version.hlc <= floor() || version.hlc <= Of(version.actor);
  }
  bool Covers(const Token& token) const;
  // The marks that no other implies.
  const Token& heads() const { return heads_; }
  Token All() const;
  size_t size() const { return rows_.size(); }

  // Makes the marks cover `mark`, and `base`, which is its actor's or empty.
  void Raise(const base::Version& mark, const Token& base = {});
  void Add(const Marks& other);
  // Makes the marks cover `orphan`, and thus earlier writes that may have been lost with a disk.
  void RaiseOver(const base::Version& orphan);
  // Whether `version` is covered only in that way, here or at a node whose marks were added; or by
  // the floor, which keeps no such record.
  bool MayBeLost(const base::Version& version) const;

  // The next four methods use the bases known here. Their cost grows with what `token` implies.

  // Returns all that a node covers if it covers `token`.
  Token Expand(const Token& token) const;
  // Whether such a node covers `other`. Cheap for versions that are in no base.
  bool Implies(const Token& token, const Token& other) const;
  // Returns `token` without what the rest of it implies.
  Token Reduce(const Token& token) const;
  // Returns the heads, the marks that such a node may lack, and those whose bases it may lack: the
  // ones that imply a version which `token` names.
  Marks Beyond(const Token& token) const;

  std::string Pack() const;
  // Returns INVALID_ARGUMENT (MESSAGE_INVALID) if Pack did not produce `bytes`.
  static absl::StatusOr<Marks> Unpack(absl::string_view bytes);

 private:
  struct Row {
    base::Hlc hlc = 0;
    base::Hlc implied = 0;           // The actor's greatest HLC in any base.
    base::Hlc sure = ~base::Hlc{0};  // Writes above it may be lost.
    Token base;
  };

  void Add(base::ActorId actor, const Row& row);
  void RaiseFloor(base::Hlc hlc);
  // Returns the bases of the actors of `token`, their bases, and so on.
  Token BasesOf(const Token& token) const;

  std::map<base::ActorId, Row> rows_;
  Token heads_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_MARKS_H_

#include "gossip/marks/ledger.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {
namespace {

// A token with no more versions than this is not worth a look at the bases.
constexpr size_t kShortTokenSize = 8;

}  // namespace

std::string InWords(Doubt doubt) {
  switch (doubt) {
    case Doubt::kNoMarks:
      return "the data directory is new, emptied, restored or just upgraded";
    case Doubt::kLostRecords:
      return "the log may have lost records";
    case Doubt::kRolledBack:
      return "the data directory is an old copy: a peer knew a longer log";
    case Doubt::kReadmitted:
      return "the node has got a new seat";
    case Doubt::kNone:
      break;
  }
  return "";
}

bool Ledger::Covers(const Token& token) const {
  absl::MutexLock lock(&mutex_);
  for (const base::Version& version : token) {
    if (version.actor == kEveryActor && version.hlc <= stable()) continue;
    if (!marks_.Covers(version) && !(is_alone_.load() && ahead_.Covers(version))) return false;
  }
  return true;
}

base::Hlc Ledger::Of(base::ActorId actor) const {
  absl::MutexLock lock(&mutex_);
  return marks_.Of(actor);
}

size_t Ledger::mark_count() const {
  absl::MutexLock lock(&mutex_);
  return marks_.size();
}

Token Ledger::heads() const {
  absl::MutexLock lock(&mutex_);
  return marks_.heads();
}

Token Ledger::ahead() const {
  absl::MutexLock lock(&mutex_);
  return ahead_;
}

Marks Ledger::marks() const {
  absl::MutexLock lock(&mutex_);
  return marks_;
}

Token Ledger::Expand(const Token& token) const {
  absl::MutexLock lock(&mutex_);
  return marks_.Expand(token);
}

bool Ledger::Implies(const Token& token, const Token& other) const {
  absl::MutexLock lock(&mutex_);
  return marks_.Implies(token, other);
}

Marks Ledger::Beyond(const Token& token) const {
  absl::MutexLock lock(&mutex_);
  return marks_.Beyond(token);
}

bool Ledger::MayBeLost(const base::Version& version) const {
  absl::MutexLock lock(&mutex_);
  return marks_.MayBeLost(version);
}

Token Ledger::Held() const {
  absl::MutexLock lock(&mutex_);
  Token held = marks_.heads();
  held.Add(ahead_);
  return held;
}

Token Ledger::Shorten(Token token) const {
  token.RaiseFloor(token.floor());
  if (token.size() <= kShortTokenSize) return token;
  absl::MutexLock lock(&mutex_);
  return token.size() <= kShortTokenSize + marks_.heads().size() ? token : marks_.Reduce(token);
}

bool Ledger::NoteHeld(const base::Version& version) {
  absl::MutexLock lock(&mutex_);
  if (marks_.Covers(version)) return true;
  ahead_.Add(version);
  return false;
}

void Ledger::Raise(const base::Version& mark, const Token& base) {
  absl::MutexLock lock(&mutex_);
  marks_.Raise(mark, base);
  mark.actor == kEveryActor ? Settle() : ahead_.RemoveThrough(mark);
}

void Ledger::Add(const Marks& marks) {
  absl::MutexLock lock(&mutex_);
  marks_.Add(marks);
  Settle();
}

void Ledger::RaiseOver(const Token& orphans) {
  absl::MutexLock lock(&mutex_);
  for (const base::Version& orphan : orphans) marks_.RaiseOver(orphan);
  Settle();
}

void Ledger::Add(Stretch stretch) {
  if (stretch.through <= stretch.after) return;
  absl::MutexLock lock(&mutex_);
  // Joined with those that it touches, so that the pushes during a long catch-up take one place.
  std::erase_if(waiting_, [&stretch](const Stretch& other) {
    if (other.actor != stretch.actor) return false;
    if (other.through < stretch.after || stretch.through < other.after) return false;
    stretch.after = std::min(stretch.after, other.after);
    stretch.through = std::max(stretch.through, other.through);
    stretch.base.Add(other.base);
    return true;
  });
  waiting_.push_back(std::move(stretch));
  Settle();
  if (waiting_.size() > kWaitingStretchesMax) waiting_.erase(waiting_.begin());
}

void Ledger::Settle() {
  floor_ = marks_.floor();
  // Not even their bases count: others have covered these orphans without, and heads must agree.
  for (auto stretch = waiting_.begin(); stretch != waiting_.end();) {
    stretch = marks_.Covers(base::Version{stretch->through, stretch->actor})
                  ? waiting_.erase(stretch)
                  : stretch + 1;
  }
  for (auto stretch = waiting_.begin(); stretch != waiting_.end();) {
    if (!marks_.Covers(base::Version{stretch->after, stretch->actor}) ||
        !marks_.Covers(stretch->base)) {
      ++stretch;
      continue;
    }
    marks_.Raise({stretch->through, stretch->actor}, stretch->base);
    waiting_.erase(stretch);
    stretch = waiting_.begin();  // It may have been another's base.
  }
  for (const base::Version& version : std::exchange(ahead_, {})) {
    if (!marks_.Covers(version)) ahead_.Add(version);
  }
}

}  // namespace slipstream::gossip

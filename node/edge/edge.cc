#include "node/edge/edge.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/edge/check_ins.h"
#include "node/edge/hub_dialer.h"
#include "node/edge/hub_side.h"
#include "node/mirror/mirror.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/run_state.h"
#include "node/threads/call_gate.h"
#include "node/threads/real_clock.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// How often it looks whether there is news for the hub, or the first download is complete.
constexpr absl::Duration kEdgeLookPeriod = absl::Milliseconds(500);
constexpr absl::Duration kPairingLookPeriod = absl::Milliseconds(100);
// The member that runs an upload holds the floor for all.
constexpr base::Hlc kNoHold = ~base::Hlc{0};

absl::Status WhyNotCompared(const EdgeOptions& options, absl::string_view prefix) {
  for (const MirroredPrefix& each : options.prefixes) {
    if (!PrefixesOverlap(each.prefix, prefix)) continue;
    return absl::FailedPreconditionError(options.hub.empty()
                                             ? "ask the member of this edge that has --hub"
                                             : "only a part of this prefix is mirrored");
  }
  return NoMirrorError(prefix);
}

// No root has a damaged key, so equal ones do not prove that the copy has it.
absl::Status CheckEvidence(const MirrorRoots& roots, MirrorDirection direction) {
  const bool may_be_unsent = direction == MirrorDirection::kUpload && roots.edge_has_damage;
  if (roots.edge != roots.hub || !(roots.hub_has_damage || may_be_unsent)) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(roots.hub_has_damage ? "the hub" : "this edge",
                   " has damaged or lost records, which may be of this prefix"));
}

ResumeSide SideOf(const v1::MirrorOrder& order) {
  switch (order.side()) {
    case v1::MIRROR_SIDE_HUB:
      return ResumeSide::kHub;
    case v1::MIRROR_SIDE_EDGE:
      return ResumeSide::kEdge;
    case v1::MIRROR_SIDE_EDGE_ONLY:
      return ResumeSide::kEdgeOnly;
    default:
      return ResumeSide::kNone;
  }
}

}  // namespace

// A call of Compare that is under way.
struct Edge::Proof {
  std::unique_ptr<EdgeSide> edge;
  std::unique_ptr<MirrorSide> hub;
  absl::optional<Callbacks> callbacks;
  MirrorRoots roots;
};

Edge::Edge(const EdgeOptions& options, Parts parts) : options_(options), parts_(std::move(parts)) {
  for (const MirroredPrefix& each : options_.prefixes) {
    if (parts_.gaps != nullptr) parts_.gaps->Set(each.prefix, GapsAtStart(each));
    undecided_.insert(each.prefix);
  }
  parts_.loop->RunNow([this] {
    base::Random rng(parts_.seed);
    callbacks_.emplace(parts_.loop);
    own_side_ = OpenEdge();
    for (const MirroredPrefix& each : options_.prefixes) {
      if (!each.uploads()) {
        ++awaited_count_;
        AwaitDownload(each);
      } else if (options_.hub.empty()) {
        own_side_->SetHold(each.range(), {.tombstones_after = kNoHold});
        FollowPairing(each);
      }
    }
    if (options_.hub.empty()) return;
    dialer_ = std::make_unique<HubDialer>(&options_, rng.Fork());
    for (const MirroredPrefix& each : options_.prefixes) {
      const MirrorOptions own{.mirrored = each,
                              .heartbeat = options_.heartbeat.value_or(absl::ZeroDuration()),
                              .root_interval = options_.heartbeat.value_or(kCheckInInterval)};
      MirrorHost* const host = this;
      mirrors_.push_back(std::make_unique<Mirror>(own, host, rng.Fork()));
    }
    check_ins_ = std::make_unique<CheckIns>(
        &options_, CheckIns::Parts{parts_.name, parts_.loop, parts_.describe,
                                   std::bind_front(&Edge::Obey, this), parts_.list_hosts});
    CheckIn();
  });
}

Edge::~Edge() { Stop(); }

void Edge::AwaitGaps(absl::Duration timeout) {
  absl::MutexLock lock(&mutex_);
  const auto is_empty = +[](std::set<std::string>* prefixes) { return prefixes->empty(); };
  decided_.Await(&mutex_, absl::Condition(is_empty, &undecided_), timeout);
}

void Edge::Leave(absl::Duration timeout) {
  struct Answer {
    absl::Mutex mutex;
    bool has_come ABSL_GUARDED_BY(mutex) = false;
    SteadyCondition came;
  };
  const auto answer = std::make_shared<Answer>();  // It may come when the edge is gone.
  const auto take = [answer] {
    absl::MutexLock lock(&answer->mutex);
    answer->has_come = true;
    answer->came.Notify();
  };
  parts_.loop->RunNow([&] {
    has_left_ = true;
    check_ins_ == nullptr ? take() : check_ins_->Leave(GatherReports(), take);
  });
  absl::MutexLock lock(&answer->mutex);
  answer->came.Await(&answer->mutex, absl::Condition(&answer->has_come), timeout);
}

void Edge::Stop() {
  parts_.loop->RunNow([this] {
    for (const std::unique_ptr<Proof>& proof : proofs_) proof->callbacks->End(DrainingError());
    callbacks_.reset();
    proofs_.clear();
    mirrors_.clear();
    check_ins_.reset();
    dialer_.reset();
    own_side_.reset();
    parts_.open_side = nullptr;
  });
}

std::vector<MirrorReport> Edge::Reports() const {
  return parts_.loop->RunNow([this] {
    std::vector<MirrorReport> reports = GatherReports();
    for (MirrorReport& each : reports) {
      if (each.phase != MirrorPhase::kStopped && !check_ins_->refusal().ok())
        each.problem = check_ins_->refusal();
    }
    return reports;
  });
}

std::vector<MirrorReport> Edge::GatherReports() const {
  std::vector<MirrorReport> reports;
  for (const std::unique_ptr<Mirror>& mirror : mirrors_) reports.push_back(mirror->Report());
  return reports;
}

absl::Status Edge::RenewalError() const {
  return parts_.loop->RunNow(
      [this] { return check_ins_ == nullptr ? absl::OkStatus() : check_ins_->renewal_error(); });
}

void Edge::Compare(const std::string& prefix, absl::Duration timeout,
                   MirrorSide::Reply<MirrorRoots> reply) {
  parts_.loop->RunNow([&] {
    const auto mirror = std::find_if(mirrors_.begin(), mirrors_.end(), [&](const auto& each) {
      return absl::StartsWith(prefix, each->mirrored().prefix);
    });
    if (mirror == mirrors_.end()) return reply(WhyNotCompared(options_, prefix));
    if (const MirrorReport report = (*mirror)->Report();
        report.phase == MirrorPhase::kConnecting && !report.problem.ok()) {
      return reply(absl::UnavailableError(report.problem.message()));
    }
    absl::StatusOr<std::unique_ptr<MirrorSide>> hub = OpenHub();
    if (!hub.ok()) return reply(hub.status());
    const auto place = proofs_.insert(proofs_.end(), std::make_unique<Proof>());
    Proof& proof = **place;
    proof.edge = OpenEdge();
    proof.hub = *std::move(hub);
    proof.callbacks.emplace(parts_.loop, [this, &proof, place, reply](const absl::Status& status) {
      status.ok() ? reply(proof.roots) : reply(absl::UnavailableError(status.message()));
      callbacks_->After(absl::ZeroDuration(), [this, place] { proofs_.erase(place); });
    });
    proof.callbacks->After(timeout, [&proof] {
      proof.callbacks->End(absl::UnavailableError("the hub does not answer in time"));
    });
    ReadRoots({*proof.edge, *proof.hub, *proof.callbacks}, storage::RangeOfPrefix(prefix),
              [&proof, direction = (*mirror)->mirrored().direction](const MirrorRoots& roots) {
                proof.roots = roots;
                proof.callbacks->End(CheckEvidence(roots, direction));
              });
  });
}

absl::Status Edge::Resume(absl::string_view prefix, const ResumeOrder& order) {
  return parts_.loop->RunNow([&] {
    for (const std::unique_ptr<Mirror>& mirror : mirrors_) {
      if (mirror->mirrored().prefix == prefix) return mirror->Resume(order);
    }
    return NoMirrorError(prefix);
  });
}

void Edge::SetLink(Link link) {
  parts_.loop->RunNow([&] {
    if (std::exchange(link_, link) == link || dialer_ == nullptr) return;
    dialer_->HangUp();
    for (const std::unique_ptr<Mirror>& mirror : mirrors_) mirror->StartOver();
  });
}

absl::Time Edge::Now() { return WallNow(); }

absl::StatusOr<std::unique_ptr<MirrorSide>> Edge::OpenHub() {
  if (link_ == Link::kCut) return absl::UnavailableError("the link to the hub is cut");
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<HubConnection> connection, dialer_->Connect());
  return std::make_unique<HubSide>(std::move(connection),
                                   options_.heartbeat.value_or(absl::ZeroDuration()));
}

void Edge::SetGaps(const MirroredPrefix& mirrored, PrefixGaps gaps) {
  const bool may_close_soon = gaps.cause == GapCause::kNotFetched && !options_.hub.empty();
  if (parts_.gaps != nullptr) parts_.gaps->Set(mirrored.prefix, std::move(gaps));
  if (may_close_soon) return;
  absl::MutexLock lock(&mutex_);
  undecided_.erase(mirrored.prefix);
  decided_.Notify();
}

// By the pairing, which every member of the edge has.
void Edge::AwaitDownload(const MirroredPrefix& mirrored) {
  const auto take = [this, &mirrored](const absl::StatusOr<std::vector<MaybeContent>>& read) {
    const bool is_whole = read.ok() && read->front().has_value() &&
                          ParsePairing(read->front()->value).value_or(Pairing()).agreed_at_ms != 0;
    if (options_.hub.empty()) SetGaps(mirrored, is_whole ? PrefixGaps() : GapsAtStart(mirrored));
    if (is_whole) {
      --awaited_count_;
    } else {
      callbacks_->After(kEdgeLookPeriod, [this, &mirrored] { AwaitDownload(mirrored); });
    }
  };
  own_side_->Read({PairingKeyOf(mirrored.prefix)}, gossip::Level::kOne,
                  callbacks_->OnOutcome(take));
}

// The member that runs the upload may be off, and must then find the values at the others. Until it
// has fetched, they lack keys too.
void Edge::FollowPairing(const MirroredPrefix& mirrored) {
  const auto take = [this, &mirrored](const absl::StatusOr<std::vector<MaybeContent>>& read) {
    if (read.ok()) {
      const Pairing pairing =
          ParsePairing(read->front().value_or(KeyContent()).value).value_or(Pairing());
      SetGaps(mirrored, GapsByPairing(mirrored, read->front()));
      own_side_->SetHold(mirrored.range(), {kNoHold, pairing.copied_hlc, pairing.may_keep()});
    }
    callbacks_->After(kPairingLookPeriod, [this, &mirrored] { FollowPairing(mirrored); });
  };
  own_side_->Read({PairingKeyOf(mirrored.prefix)}, gossip::Level::kOne,
                  callbacks_->OnOutcome(take));
}

void Edge::CheckIn() {
  if (has_left_) return;
  callbacks_->After(kEdgeLookPeriod, [this] { CheckIn(); });
  const std::vector<MirrorReport> reports = GatherReports();
  check_ins_->Look(dialer_->Present(), reports);
}

void Edge::Obey(const v1::MirrorOrder& order) {
  for (const std::unique_ptr<Mirror>& mirror : mirrors_) {
    const MirrorReport report = mirror->Report();
    if (report.mirrored.prefix != order.prefix() || report.phase != MirrorPhase::kStopped ||
        report.stop_id != order.stop_id()) {
      continue;
    }
    if (!report.mirrored.uploads()) {
      SLIP_CHECK_OK(mirror->Resume({}));
      continue;
    }
    // A hub node that lags may hand over an order again that has failed.
    const std::string text = order.SerializeAsString();
    if (std::exchange(obeyed_[order.prefix()], text) == text) continue;
    SLIP_CHECK_OK(
        mirror->Resume({.side = SideOf(order),
                        .expected = Generation{order.generation_count(), order.generation_tag()},
                        .asks_first = order.asks_first()}));
  }
}

absl::Status NoMirrorError(absl::string_view prefix) {
  return base::WithReason(
      absl::NotFoundError(absl::StrCat("this node runs no mirror of ", storage::QuotedKey(prefix))),
      kReasonNoMirror);
}

}  // namespace slipstream::node

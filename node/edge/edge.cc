#include "node/edge/edge.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "node/edge/hub_side.h"
#include "node/edge/mirror_status.h"
#include "node/mirror/anchor.h"
#include "node/mirror/mirror.h"
#include "node/threads/call_gate.h"
#include "node/threads/real_clock.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kCheckInInterval = absl::Seconds(30);
// How often it looks whether there is news for the hub, or the first download is complete.
constexpr absl::Duration kEdgeLookPeriod = absl::Milliseconds(500);

absl::Status WhyNotCompared(const EdgeOptions& options, absl::string_view prefix) {
  for (const MirroredPrefix& each : options.prefixes) {
    if (!PrefixesOverlap(each.prefix, prefix)) continue;
    return absl::FailedPreconditionError(options.hub.empty()
                                             ? "ask the member of this edge that has --hub"
                                             : "only a part of this prefix is mirrored");
  }
  return NoMirrorError(prefix);
}

}  // namespace

// A call of Compare that is under way.
struct Edge::Proof {
  std::unique_ptr<MirrorSide> edge;
  std::unique_ptr<MirrorSide> hub;
  absl::optional<Callbacks> callbacks;
  MirrorRoots roots;
};

Edge::Edge(const EdgeOptions& options, Parts parts) : options_(options), parts_(std::move(parts)) {
  parts_.loop->RunNow([this] {
    base::Random rng(parts_.seed);
    hub_index_ = rng.Next();
    callbacks_.emplace(parts_.loop);
    own_side_ = OpenEdge();
    for (const MirroredPrefix& each : options_.prefixes) {
      if (!each.uploads()) {
        ++awaited_count_;
        AwaitDownload(each.prefix);
      }
      if (options_.hub.empty()) continue;
      MirrorHost* const host = this;
      mirrors_.push_back(
          std::make_unique<Mirror>(MirrorOptions{.mirrored = each}, host, rng.Fork()));
    }
    if (!mirrors_.empty()) CheckIn();
  });
}

Edge::~Edge() { Stop(); }

void Edge::Stop() {
  parts_.loop->RunNow([this] {
    for (const std::unique_ptr<Proof>& proof : proofs_) proof->callbacks->End(DrainingError());
    callbacks_.reset();
    proofs_.clear();
    mirrors_.clear();
    check_in_.reset();
    connection_.reset();
    own_side_.reset();
    parts_.open_side = nullptr;
  });
}

std::vector<MirrorReport> Edge::Reports() const {
  return parts_.loop->RunNow([this] {
    std::vector<MirrorReport> reports;
    for (const std::unique_ptr<Mirror>& mirror : mirrors_) reports.push_back(mirror->Report());
    return reports;
  });
}

void Edge::Compare(const std::string& prefix, absl::Duration timeout,
                   MirrorSide::Reply<MirrorRoots> reply) {
  parts_.loop->RunNow([&] {
    const auto mirror = std::find_if(mirrors_.begin(), mirrors_.end(), [&](const auto& each) {
      return absl::StartsWith(prefix, each->Report().mirrored.prefix);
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
              [&proof](const MirrorRoots& roots) {
                proof.roots = roots;
                proof.callbacks->End(absl::OkStatus());
              });
  });
}

absl::Status Edge::Resume(absl::string_view prefix, ResumeKeeps keeps) {
  return parts_.loop->RunNow([&] {
    for (const std::unique_ptr<Mirror>& mirror : mirrors_) {
      if (mirror->Report().mirrored.prefix == prefix) return mirror->Resume(keeps);
    }
    return NoMirrorError(prefix);
  });
}

void Edge::SetLink(Link link) {
  parts_.loop->RunNow([&] {
    if (std::exchange(link_, link) == link) return;
    check_in_.reset();
    connection_.reset();
    for (const std::unique_ptr<Mirror>& mirror : mirrors_) mirror->StartOver();
  });
}

absl::Time Edge::Now() { return WallNow(); }

absl::StatusOr<std::unique_ptr<MirrorSide>> Edge::OpenHub() {
  if (link_ == Link::kCut) return absl::UnavailableError("the link to the hub is cut");
  if (connection_ == nullptr || connection_->is_spent || connection_->IsOutdated()) {
    hub_index_ = (hub_index_ + 1) % options_.hub.size();
    connection_ = std::make_shared<HubConnection>(options_.hub[hub_index_], options_.security);
    checked_in_.clear();
  }
  return std::make_unique<HubSide>(connection_);
}

// By the pairing, which every member of the edge has.
void Edge::AwaitDownload(const std::string& prefix) {
  const auto take = [this, prefix](const absl::StatusOr<std::vector<MaybeContent>>& read) {
    const bool is_there = read.ok() && read->front().has_value();
    if (is_there && ParsePairing(read->front()->value).value_or(Pairing()).agreed_at_ms != 0) {
      --awaited_count_;
    } else {
      callbacks_->After(kEdgeLookPeriod, [this, prefix] { AwaitDownload(prefix); });
    }
  };
  own_side_->Read({PairingKeyOf(prefix)}, gossip::Level::kOne, callbacks_->OnOutcome(take));
}

void Edge::CheckIn() {
  callbacks_->After(kEdgeLookPeriod, [this] { CheckIn(); });
  if (connection_ == nullptr) return;
  std::vector<MirrorReport> reports;
  for (const std::unique_ptr<Mirror>& mirror : mirrors_) reports.push_back(mirror->Report());
  v1::CheckInRequest request = CheckInOf(parts_.name, reports, Now());
  const std::string told = request.SerializeAsString();
  if (told == checked_in_ && SteadyNow() - checked_in_at_ < kCheckInInterval) return;
  checked_in_ = told;
  checked_in_at_ = SteadyNow();
  check_in_ = std::make_unique<HubSide>(connection_);
  // The next one makes up for a failure, whose cause the mirrors meet and report too.
  check_in_->CheckIn(std::move(request), [](const absl::StatusOr<v1::CheckInResponse>&) {});
}

absl::Status NoMirrorError(absl::string_view prefix) {
  return base::WithReason(
      absl::NotFoundError(absl::StrCat("this node runs no mirror of ", storage::QuotedKey(prefix))),
      kReasonNoMirror);
}

}  // namespace slipstream::node

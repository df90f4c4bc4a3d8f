#include "gossip/members/epoch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {
namespace {

constexpr size_t kTextBytesMax = 512;
constexpr size_t kLeaderBytes = 24;

absl::Status Invalid(absl::string_view what) {
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat("the epoch ", what)),
                          base::kReasonMessageInvalid);
}

template <typename Matches>
const Seat* FindSeat(const std::vector<Seat>& seats, Matches matches) {
  const auto found = std::find_if(seats.begin(), seats.end(), matches);
  return found == seats.end() ? nullptr : &*found;
}

std::set<SeatId> VotersOf(const std::vector<Seat>& seats) {
  std::set<SeatId> voters;
  for (const Seat& seat : seats) {
    if (seat.role == MemberRole::kVoter) voters.insert(seat.id);
  }
  return voters;
}

void AppendSeats(const std::vector<Seat>& seats, std::string& bytes) {
  AppendLittle(static_cast<uint32_t>(seats.size()), bytes);
  for (const Seat& seat : seats) {
    AppendLittle(seat.id, bytes);
    AppendLittle(seat.node_id, bytes);
    AppendLittle(seat.actor, bytes);
    AppendLittle(static_cast<uint8_t>(seat.role), bytes);
    AppendText(seat.name, bytes);
    AppendText(seat.endpoint, bytes);
  }
}

absl::StatusOr<std::vector<Seat>> ReadSeats(base::ByteReader& reader) {
  const uint32_t count = reader.ReadLittle<uint32_t>();
  if (count > kSeatsMax) return Invalid(absl::StrCat("has ", count, " seats, over ", kSeatsMax));
  std::vector<Seat> seats(count);
  for (auto seat = seats.begin(); seat != seats.end(); ++seat) {
    seat->id = reader.ReadLittle<SeatId>();
    seat->node_id = reader.ReadLittle<NodeId>();
    seat->actor = reader.ReadLittle<base::ActorId>();
    seat->role = MemberRole{reader.ReadLittle<uint8_t>()};
    seat->name = std::string(ReadText(reader));
    seat->endpoint = std::string(ReadText(reader));
    if (!reader.ok()) return Invalid("is cut short");
    const bool is_twin = std::any_of(seats.begin(), seat, [&seat](const Seat& other) {
      return other.id == seat->id || other.node_id == seat->node_id;
    });
    if (is_twin) return Invalid("has a seat or a node twice");
    if (seat->id == 0 || seat->node_id == 0 || !IsSeated(seat->role) || seat->endpoint.empty() ||
        std::max(seat->name.size(), seat->endpoint.size()) > kTextBytesMax) {
      return Invalid(absl::StrCat("has a seat that is not valid: ", seat->id));
    }
  }
  if (VotersOf(seats).empty()) return Invalid("has no voter");
  return seats;
}

void AppendTerms(const std::vector<Term>& terms, std::string& bytes) {
  AppendLittle(static_cast<uint32_t>(terms.size()), bytes);
  for (const Term& term : terms) {
    AppendLeader(term.leader, bytes);
    AppendLittle(term.admitted, bytes);
  }
}

absl::StatusOr<std::vector<Term>> ReadTerms(base::ByteReader& reader) {
  const uint32_t count = reader.ReadLittle<uint32_t>();
  if (count > kTermsMax) return Invalid(absl::StrCat("has ", count, " terms, over ", kTermsMax));
  std::vector<Term> terms(count);
  for (Term& term : terms) {
    term = {.leader = ReadLeader(reader), .admitted = reader.ReadLittle<base::ActorId>()};
  }
  if (!reader.ok()) return Invalid("is cut short");
  uint64_t last = 0;
  for (const Term& term : terms) {
    if (term.leader.term <= last) return Invalid("has terms that do not rise");
    last = term.leader.term;
  }
  return terms;
}

void AppendLineage(const Epoch& epoch, std::string& bytes) {
  AppendLittle(epoch.tag, bytes);
  AppendLittle(static_cast<uint32_t>(epoch.ancestors.size()), bytes);
  for (const Ancestor& ancestor : epoch.ancestors) {
    AppendLittle(ancestor.tag, bytes);
    AppendLittle(ancestor.last_number, bytes);
  }
  AppendLittle(static_cast<uint32_t>(epoch.expelled.size()), bytes);
  for (const NodeId node_id : epoch.expelled) AppendLittle(node_id, bytes);
  for (const auto* const seats : {&epoch.seats, &epoch.earlier}) {
    for (const Seat& seat : *seats) {
      AppendLittle<uint8_t>(seat.may_merge ? 1 : 0, bytes);
      AppendText(seat.machine.certificate, bytes);
      AppendText(seat.machine.node, bytes);
    }
  }
  AppendTerms(epoch.terms, bytes);
}

absl::Status ReadLineage(base::ByteReader& reader, Epoch& epoch) {
  epoch.tag = reader.ReadLittle<uint64_t>();
  const uint32_t ancestor_count = reader.ReadLittle<uint32_t>();
  if (ancestor_count > kAncestorsMax)
    return Invalid(absl::StrCat("has ", ancestor_count, " ancestors"));
  epoch.ancestors.resize(ancestor_count);
  for (Ancestor& ancestor : epoch.ancestors) {
    ancestor = {.tag = reader.ReadLittle<uint64_t>(), .last_number = reader.ReadLittle<uint64_t>()};
  }
  const uint32_t expelled_count = reader.ReadLittle<uint32_t>();
  if (expelled_count > kExpelledMax)
    return Invalid(absl::StrCat("expels ", expelled_count, " nodes"));
  epoch.expelled.resize(expelled_count);
  for (NodeId& node_id : epoch.expelled) node_id = reader.ReadLittle<NodeId>();
  for (auto* const seats : {&epoch.seats, &epoch.earlier}) {
    for (Seat& seat : *seats) {
      seat.may_merge = reader.ReadLittle<uint8_t>() != 0;
      seat.machine = {std::string(ReadText(reader)), std::string(ReadText(reader))};
      if (std::max(seat.machine.certificate.size(), seat.machine.node.size()) > kTextBytesMax) {
        return Invalid(absl::StrCat("has a seat with too long a name: ", seat.id));
      }
    }
  }
  SLIP_ASSIGN_OR_RETURN(epoch.terms, ReadTerms(reader));
  return epoch.has_lineage() ? absl::OkStatus() : Invalid("has a lineage without a tag");
}

}  // namespace

const Seat* Epoch::Find(SeatId id) const {
  return FindSeat(seats, [id](const Seat& seat) { return seat.id == id; });
}

const Seat* Epoch::SeatOf(NodeId node_id) const {
  return FindSeat(seats, [node_id](const Seat& seat) { return seat.node_id == node_id; });
}

const Seat* Epoch::Named(absl::string_view text) const {
  return FindSeat(seats,
                  [text](const Seat& seat) { return seat.name == text || seat.endpoint == text; });
}

const Seat* Epoch::LeaderSeat() const {
  const Seat* const seat = SeatOf(leader.node_id);
  return seat != nullptr && seat->role == MemberRole::kVoter ? seat : nullptr;
}

std::set<SeatId> Epoch::Voters() const { return VotersOf(seats); }

std::set<SeatId> Epoch::EarlierVoters() const { return VotersOf(earlier); }

bool Epoch::HasExpelled(NodeId node_id) const {
  return std::count(expelled.begin(), expelled.end(), node_id) > 0;
}

bool IsEnough(const std::set<SeatId>& sound, const std::set<SeatId>& others,
              const std::set<SeatId>& voters) {
  size_t sound_count = 0;
  size_t answer_count = 0;
  for (const SeatId voter : voters) {
    if (sound.contains(voter)) ++sound_count;
    if (sound.contains(voter) || others.contains(voter)) ++answer_count;
  }
  return 2 * sound_count > voters.size() || answer_count == voters.size();
}

bool Descends(const Epoch& later, const Epoch& earlier) {
  if (later.cluster_id != earlier.cluster_id) return false;
  if (later.tag == earlier.tag) return later.number >= earlier.number;
  return std::any_of(later.ancestors.begin(), later.ancestors.end(), [&](const Ancestor& ancestor) {
    return ancestor.tag == earlier.tag && ancestor.last_number >= earlier.number;
  });
}

std::string PackEpoch(const Epoch& epoch) {
  std::string bytes;
  if (epoch.number == 0) return bytes;
  AppendLittle(epoch.cluster_id, bytes);
  AppendLittle(epoch.number, bytes);
  AppendLittle(epoch.forced_from, bytes);
  AppendLittle<uint8_t>(epoch.is_forced ? 1 : 0, bytes);
  AppendSeats(epoch.seats, bytes);
  AppendSeats(epoch.earlier, bytes);
  if (epoch.leader.term == 0 && !epoch.has_lineage()) return bytes;
  AppendLeader(epoch.leader, bytes);
  if (epoch.has_lineage()) AppendLineage(epoch, bytes);
  return bytes;
}

absl::StatusOr<Epoch> UnpackEpoch(absl::string_view bytes) {
  if (bytes.empty()) return Epoch();
  base::ByteReader reader(bytes);
  Epoch epoch{.cluster_id = reader.ReadLittle<uint64_t>(),
              .number = reader.ReadLittle<uint64_t>(),
              .forced_from = reader.ReadLittle<uint64_t>(),
              .is_forced = reader.ReadLittle<uint8_t>() != 0};
  SLIP_ASSIGN_OR_RETURN(epoch.seats, ReadSeats(reader));
  SLIP_ASSIGN_OR_RETURN(epoch.earlier, ReadSeats(reader));
  if (reader.remaining() >= kLeaderBytes) {
    epoch.leader = ReadLeader(reader);
    if (reader.remaining() != 0) SLIP_RETURN_IF_ERROR(ReadLineage(reader, epoch));
    const bool has_none = epoch.has_lineage() && epoch.leader == Leader();
    if ((epoch.leader.term == 0 && !has_none) || epoch.leader.term > epoch.number) {
      return Invalid(absl::StrCat("has a leader of the term ", epoch.leader.term));
    }
  }
  if (reader.remaining() != 0) return Invalid("has bytes after its end");
  if (epoch.cluster_id == 0 || epoch.number == 0) return Invalid("has no cluster id, or no number");
  return epoch;
}

void AppendLeader(const Leader& leader, std::string& bytes) {
  AppendLittle(leader.term, bytes);
  AppendLittle(leader.node_id, bytes);
  AppendLittle(leader.actor, bytes);
}

Leader ReadLeader(base::ByteReader& reader) {
  return {.term = reader.ReadLittle<uint64_t>(),
          .node_id = reader.ReadLittle<NodeId>(),
          .actor = reader.ReadLittle<base::ActorId>()};
}

void AppendText(absl::string_view text, std::string& bytes) {
  AppendLittle(static_cast<uint32_t>(text.size()), bytes);
  bytes.append(text.data(), text.size());
}

absl::string_view ReadText(base::ByteReader& reader) {
  return reader.ReadBytes(reader.ReadLittle<uint32_t>());
}

}  // namespace slipstream::gossip

#include "gossip/marks/marks.h"

#include <algorithm>
#include <vector>

#include "base/coding.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

base::Hlc Marks::Of(base::ActorId actor) const {
  const auto row = rows_.find(actor);
  return row == rows_.end() ? 0 : row->second.hlc;
}

bool Marks::Covers(const Token& token) const {
  return std::all_of(token.begin(), token.end(),
                     [this](const base::Version& version) { return Covers(version); });
}

Token Marks::All() const {
  Token all;
  for (const auto& [actor, row] : rows_) all.Add(base::Version{row.hlc, actor});
  return all;
}

void Marks::Raise(const base::Version& mark, const Token& base) {
  if (mark.hlc <= floor()) return;
  if (mark.actor == kEveryActor) return RaiseFloor(mark.hlc);
  Row& row = rows_[mark.actor];
  row.hlc = std::max(row.hlc, mark.hlc);
  if (mark.hlc > row.implied) heads_.Add(mark);
  if (!row.base.empty()) return;
  for (const base::Version& implied : base) {
    if (implied.hlc <= floor() || implied.actor == kEveryActor) continue;
    row.base.Add(implied);
    Row& earlier = rows_[implied.actor];
    earlier.hlc = std::max(earlier.hlc, implied.hlc);
    earlier.implied = std::max(earlier.implied, implied.hlc);
    heads_.RemoveThrough(implied);
  }
}

void Marks::RaiseFloor(base::Hlc hlc) {
  std::erase_if(rows_, [hlc](const auto& row) { return row.second.hlc <= hlc; });
  for (auto& [actor, row] : rows_) {
    row.base.RaiseFloor(hlc);
    row.base.RemoveThrough({hlc, kEveryActor});
  }
  rows_[kEveryActor].hlc = hlc;
  heads_.RaiseFloor(hlc);
}

void Marks::Add(const Marks& other) {
  for (const auto& [actor, row] : other.rows_) Add(actor, row);
}

void Marks::Add(base::ActorId actor, const Row& row) {
  if (row.hlc <= floor()) return;
  Raise({row.hlc, actor}, row.base);
  rows_[actor].sure = std::min(rows_[actor].sure, row.sure);
}

void Marks::RaiseOver(const base::Version& orphan) {
  if (!Covers(orphan)) Add(orphan.actor, {.hlc = orphan.hlc, .sure = Of(orphan.actor)});
}

bool Marks::MayBeLost(const base::Version& version) const {
  if (version.hlc != 0 && version.hlc <= floor()) return true;
  const auto row = rows_.find(version.actor);
  return row != rows_.end() && version.hlc > row->second.sure;
}

Token Marks::BasesOf(const Token& token) const {
  std::map<base::ActorId, base::Hlc> found;
  std::vector<base::Version> open(token.begin(), token.end());
  while (!open.empty()) {
    const auto row = rows_.find(open.back().actor);
    open.pop_back();
    if (row == rows_.end()) continue;
    for (const base::Version& implied : row->second.base) {
      base::Hlc& hlc = found[implied.actor];
      if (hlc == 0) open.push_back(implied);
      hlc = std::max(hlc, implied.hlc);
    }
  }
  Token bases;
  for (const auto& [actor, hlc] : found) bases.Add(base::Version{hlc, actor});
  return bases;
}

Token Marks::Expand(const Token& token) const {
  Token all = BasesOf(token);
  all.Add(token);
  return all;
}

bool Marks::Implies(const Token& token, const Token& other) const {
  Token rest;
  for (const base::Version& version : other) {
    if (token.Covers(version)) continue;
    const auto row = rows_.find(version.actor);
    if (row == rows_.end() || row->second.implied < version.hlc) return false;
    rest.Add(version);
  }
  return rest.empty() || BasesOf(token).Covers(rest);
}

Token Marks::Reduce(const Token& token) const {
  const Token bases = BasesOf(token);
  Token reduced;
  for (const base::Version& version : token) {
    if (!bases.Covers(version)) reduced.Add(version);
  }
  return reduced;
}

Marks Marks::Beyond(const Token& token) const {
  const Token known = Expand(token);
  const auto is_named = [&token](const base::Version& implied) {
    return token.Of(implied.actor) == implied.hlc;
  };
  Marks beyond;
  for (const auto& [actor, row] : rows_) {
    const bool explains = std::any_of(row.base.begin(), row.base.end(), is_named);
    if (row.hlc > row.implied || row.hlc > known.Of(actor) || explains) beyond.Add(actor, row);
  }
  return beyond;
}

std::string Marks::Pack() const {
  std::string bytes;
  for (const auto& [actor, row] : rows_) {
    AppendVersion({row.hlc, actor}, bytes);
    AppendLittle(row.sure, bytes);
    bytes += PackToken(row.base);
  }
  return bytes;
}

absl::StatusOr<Marks> Marks::Unpack(absl::string_view bytes) {
  Marks marks;
  base::ByteReader reader(bytes);
  while (reader.remaining() > 0) {
    const base::Version mark = ReadVersion(reader);
    Row row{.hlc = mark.hlc, .sure = reader.ReadLittle<base::Hlc>()};
    SLIP_ASSIGN_OR_RETURN(row.base, ReadToken(reader));
    marks.Add(mark.actor, row);
  }
  return marks;
}

}  // namespace slipstream::gossip

#include "gossip/marks/token.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"

namespace slipstream::gossip {
namespace {

constexpr absl::string_view kTextPrefix = "s1";
constexpr size_t kVersionBytes = 16;

absl::Status Invalid(absl::string_view what) {
  return base::WithReason(absl::InvalidArgumentError(what), base::kReasonMessageInvalid);
}

}  // namespace

Token::Token(std::initializer_list<base::Version> versions) {
  for (const base::Version& version : versions) Add(version);
}

size_t Token::IndexOf(base::ActorId actor) const {
  const auto is_before = [actor](const base::Version& version) { return version.actor < actor; };
  return std::partition_point(begin(), end(), is_before) - begin();
}

base::Hlc Token::Of(base::ActorId actor) const {
  const size_t index = IndexOf(actor);
  return index < size() && versions_[index].actor == actor ? versions_[index].hlc : 0;
}

bool Token::Covers(const Token& other) const {
  return std::all_of(other.begin(), other.end(),
                     [this](const base::Version& version) { return Covers(version); });
}

void Token::Add(const base::Version& version) {
  if (version.hlc == 0) return;
  const size_t index = IndexOf(version.actor);
  if (index < size() && versions_[index].actor == version.actor) {
    versions_[index].hlc = std::max(versions_[index].hlc, version.hlc);
  } else {
    versions_.insert(versions_.begin() + index, version);
  }
}

void Token::Add(const Token& other) {
  for (const base::Version& version : other) Add(version);
}

void Token::RaiseFloor(base::Hlc hlc) {
  Add(base::Version{hlc, kEveryActor});
  const auto is_below = [bound = floor()](const base::Version& version) {
    return version.hlc <= bound && version.actor != kEveryActor &&
           version.actor != base::ActorId{0};
  };
  versions_.erase(std::remove_if(versions_.begin(), versions_.end(), is_below), versions_.end());
}

void Token::RemoveThrough(const base::Version& bound) {
  const base::Hlc hlc = Of(bound.actor);
  if (hlc != 0 && hlc <= bound.hlc) versions_.erase(versions_.begin() + IndexOf(bound.actor));
}

void AppendVersion(const base::Version& version, std::string& bytes) {
  AppendLittle(version.hlc, bytes);
  AppendLittle(version.actor, bytes);
}

base::Version ReadVersion(base::ByteReader& reader) {
  return {.hlc = reader.ReadLittle<base::Hlc>(), .actor = reader.ReadLittle<base::ActorId>()};
}

std::string PackToken(const Token& token) {
  std::string bytes;
  AppendLittle(static_cast<uint32_t>(token.size()), bytes);
  for (const base::Version& version : token) AppendVersion(version, bytes);
  return bytes;
}

absl::StatusOr<Token> ReadToken(base::ByteReader& reader) {
  const size_t count = reader.ReadLittle<uint32_t>();
  if (!reader.ok() || count > reader.remaining() / kVersionBytes) {
    return Invalid("a list of versions is cut short");
  }
  Token token;
  while (token.size() < count) {
    const base::Version version = ReadVersion(reader);
    if (version.hlc == 0 || (!token.empty() && version.actor <= std::prev(token.end())->actor)) {
      return Invalid(absl::StrCat("version ", token.size(), " of a list is 0, or out of order"));
    }
    token.Add(version);
  }
  return token;
}

absl::StatusOr<Token> UnpackToken(absl::string_view bytes) {
  base::ByteReader reader(bytes);
  SLIP_ASSIGN_OR_RETURN(Token token, ReadToken(reader));
  if (reader.remaining() != 0) return Invalid("bytes follow a list of versions");
  return token;
}

std::string ToString(const Token& token) {
  std::string bytes = PackToken(token);
  AppendLittle(base::Crc32c(bytes), bytes);
  return absl::StrCat(kTextPrefix, absl::WebSafeBase64Escape(bytes));
}

absl::StatusOr<Token> ParseToken(absl::string_view text) {
  if (text.empty()) return Token();
  std::string bytes;
  if (absl::ConsumePrefix(&text, kTextPrefix) && absl::WebSafeBase64Unescape(text, &bytes) &&
      bytes.size() > sizeof(uint32_t)) {
    base::ByteReader reader(bytes);
    const absl::string_view list = reader.ReadBytes(bytes.size() - sizeof(uint32_t));
    if (reader.ReadLittle<uint32_t>() == base::Crc32c(list)) return UnpackToken(list);
  }
  return Invalid("token: is none that a node has given, or is cut short");
}

}  // namespace slipstream::gossip

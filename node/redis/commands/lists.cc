// The commands for lists. None of them blocks.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "node/redis/commands/collections.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

void PutList(const Call& call, const List& list) {
  call.keys.PutElements(call.key(), EncodeList(list));
}

// Returns the index of the element that is `distance` away from `side`.
size_t IndexFrom(Side side, size_t distance, const List& list) {
  return side == Side::kLeft ? distance : list.size() - 1 - distance;
}

void RemoveAt(Side side, size_t count, List& list) {
  const auto first = side == Side::kLeft ? list.begin() : list.end() - count;
  list.erase(first, first + count);
}

template <Side kSide>
absl::Status Push(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(size_t count, call.keys.CountElements(call.key(), Type::kList));
  if (count > 0 || !absl::EndsWithIgnoreCase(call.words[0], "pushx")) {
    SLIP_RETURN_IF_ERROR(call.keys.PushElements(call.key(), kSide, call.words.subspan(2)));
    count += call.words.size() - 2;
  }
  call.reply.Integer(count);
  return absl::OkStatus();
}

template <Side kSide>
absl::Status Pop(const Call& call) {
  if (call.words.size() > 3) return ArityError(call.words[0]);
  const bool has_count = call.words.size() == 3;
  SLIP_ASSIGN_OR_RETURN(size_t count, has_count ? CountOf(call.words[2]) : 1);
  SLIP_ASSIGN_OR_RETURN(List list, call.keys.FindList(call.key()));
  if (list.empty()) {
    has_count ? call.reply.NullArray() : call.reply.Null();
    return absl::OkStatus();
  }
  count = std::min(count, list.size());
  if (has_count) call.reply.Array(count);
  for (size_t distance = 0; distance < count; ++distance)
    call.reply.Bulk(list[IndexFrom(kSide, distance, list)]);
  RemoveAt(kSide, count, list);
  if (count > 0) PutList(call, list);
  return absl::OkStatus();
}

absl::Status MoveElement(const Call& call, Side from, Side to) {
  SLIP_ASSIGN_OR_RETURN(List source, call.keys.FindList(call.key()));
  if (source.empty()) {
    call.reply.Null();
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(List target, call.keys.FindList(call.words[2]));
  const absl::string_view element = source[IndexFrom(from, 0, source)];
  call.reply.Bulk(element);
  const bool rotates = call.key() == call.words[2];
  RemoveAt(from, 1, rotates ? target : source);
  target.insert(to == Side::kLeft ? target.begin() : target.end(), element);
  call.keys.PutElements(call.words[2], EncodeList(target));
  if (!rotates) PutList(call, source);
  return absl::OkStatus();
}

absl::StatusOr<Side> SideAt(size_t index, const Call& call) {
  if (call.Is(index, "left")) return Side::kLeft;
  if (call.Is(index, "right")) return Side::kRight;
  return SyntaxError();
}

absl::Status LMove(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Side from, SideAt(3, call));
  SLIP_ASSIGN_OR_RETURN(const Side to, SideAt(4, call));
  return MoveElement(call, from, to);
}

absl::Status RPopLPush(const Call& call) { return MoveElement(call, Side::kRight, Side::kLeft); }

absl::Status LIndex(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const List list, call.keys.FindList(call.key()));
  SLIP_ASSIGN_OR_RETURN(const int64_t index, list.empty() ? 0 : IntegerOf(call.words[2]));
  const Slice slice = SliceOf(index, index, list.size());
  slice.size() == 0 ? call.reply.Null() : call.reply.Bulk(list[slice.begin]);
  return absl::OkStatus();
}

absl::Status LSet(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(List list, call.keys.FindList(call.key()));
  if (list.empty()) return Error("ERR no such key");
  SLIP_ASSIGN_OR_RETURN(const int64_t index, IntegerOf(call.words[2]));
  const Slice slice = SliceOf(index, index, list.size());
  if (slice.size() == 0) return Error("ERR index out of range");
  list[slice.begin] = call.words[3];
  PutList(call, list);
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status LRangeOrTrim(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t first, IntegerOf(call.words[2]));
  SLIP_ASSIGN_OR_RETURN(const int64_t last, IntegerOf(call.words[3]));
  SLIP_ASSIGN_OR_RETURN(const List list, call.keys.FindList(call.key()));
  const Slice slice = SliceOf(first, last, list.size());
  const List part(list.begin() + slice.begin, list.begin() + slice.end);
  if (call.Is(0, "ltrim")) {
    if (part.size() < list.size()) PutList(call, part);
    call.reply.Ok();
  } else {
    call.reply.Array(part.size());
    for (const absl::string_view element : part) call.reply.Bulk(element);
  }
  return absl::OkStatus();
}

absl::Status LInsert(const Call& call) {
  if (!call.Is(2, "before") && !call.Is(2, "after")) return SyntaxError();
  SLIP_ASSIGN_OR_RETURN(List list, call.keys.FindList(call.key()));
  const auto pivot = std::find(list.begin(), list.end(), call.words[3]);
  if (pivot == list.end()) {
    call.reply.Integer(list.empty() ? 0 : -1);
    return absl::OkStatus();
  }
  list.insert(pivot + (call.Is(2, "after") ? 1 : 0), call.words[4]);
  PutList(call, list);
  call.reply.Integer(list.size());
  return absl::OkStatus();
}

// A negative number of LREM or LPOS counts from the right.
Side SideOfSign(int64_t number) { return number < 0 ? Side::kRight : Side::kLeft; }
size_t MagnitudeOf(int64_t number) { return number < 0 ? -static_cast<size_t>(number) : number; }

// For both bounds, 0 stands for none.
struct ListSearch {
  Side side = Side::kLeft;
  size_t skipped_count = 0;
  size_t found_max = 0;
  size_t visited_max = 0;
};

std::vector<size_t> IndexesOf(absl::string_view element, const List& list, ListSearch search) {
  std::vector<size_t> indexes;
  const size_t end =
      search.visited_max == 0 ? list.size() : std::min(list.size(), search.visited_max);
  for (size_t distance = 0, seen_count = 0; distance < end; ++distance) {
    const size_t index = IndexFrom(search.side, distance, list);
    if (list[index] != element || seen_count++ < search.skipped_count) continue;
    indexes.push_back(index);
    if (indexes.size() == search.found_max) break;
  }
  return indexes;
}

absl::Status LRem(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t count, IntegerOf(call.words[2]));
  SLIP_ASSIGN_OR_RETURN(List list, call.keys.FindList(call.key()));
  const absl::string_view element = call.words[3];
  const std::vector<size_t> found =
      IndexesOf(element, list, {.side = SideOfSign(count), .found_max = MagnitudeOf(count)});
  call.reply.Integer(found.size());
  if (found.empty()) return absl::OkStatus();
  const auto [first, last] = std::minmax(found.front(), found.back());
  const auto end = list.begin() + last + 1;
  list.erase(std::remove(list.begin() + first, end, element), end);
  PutList(call, list);
  return absl::OkStatus();
}

absl::Status LPos(const Call& call) {
  if (call.words.size() % 2 == 0) return SyntaxError();
  ListSearch search{.found_max = 1};
  bool has_count = false;
  for (size_t index = 3; index < call.words.size(); index += 2) {
    const absl::string_view number = call.words[index + 1];
    if (call.Is(index, "rank")) {
      SLIP_ASSIGN_OR_RETURN(const int64_t rank, IntegerOf(number));
      if (rank == 0) return Error("ERR RANK can't be zero");
      search.side = SideOfSign(rank);
      search.skipped_count = MagnitudeOf(rank) - 1;
    } else if (call.Is(index, "count")) {
      SLIP_ASSIGN_OR_RETURN(search.found_max, CountOf(number, "ERR COUNT can't be negative"));
      has_count = true;
    } else if (call.Is(index, "maxlen")) {
      SLIP_ASSIGN_OR_RETURN(search.visited_max, CountOf(number, "ERR MAXLEN can't be negative"));
    } else {
      return SyntaxError();
    }
  }
  SLIP_ASSIGN_OR_RETURN(const List list, call.keys.FindList(call.key()));
  const std::vector<size_t> found = IndexesOf(call.words[2], list, search);
  if (has_count) call.reply.Array(found.size());
  if (!has_count && found.empty()) call.reply.Null();
  for (const size_t index : found) call.reply.Integer(index);
  return absl::OkStatus();
}

constexpr CommandSpec kListCommands[] = {
    {"lindex", 3, LIndex},
    {"linsert", 5, LInsert, Access::kWrite},
    {"llen", 2, For<ReplyWithCount, Type::kList>},
    {"lmove", 5, LMove, Access::kWrite, KeyWords::kTwo},
    {"lpop", -2, Pop<Side::kLeft>, Access::kWrite},
    {"lpos", -3, LPos},
    {"lpush", -3, Push<Side::kLeft>, Access::kWrite},
    {"lpushx", -3, Push<Side::kLeft>, Access::kWrite},
    {"lrange", 4, LRangeOrTrim},
    {"lrem", 4, LRem, Access::kWrite},
    {"lset", 4, LSet, Access::kWrite},
    {"ltrim", 4, LRangeOrTrim, Access::kWrite},
    {"rpop", -2, Pop<Side::kRight>, Access::kWrite},
    {"rpoplpush", 3, RPopLPush, Access::kWrite, KeyWords::kTwo},
    {"rpush", -3, Push<Side::kRight>, Access::kWrite},
    {"rpushx", -3, Push<Side::kRight>, Access::kWrite},
};

}  // namespace

absl::Span<const CommandSpec> ListCommands() { return kListCommands; }

}  // namespace slipstream::node::redis

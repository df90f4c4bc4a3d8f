#include "tests/bench/sessions.h"

#include "absl/strings/escaping.h"
#include "tests/bench/mix.h"

namespace slipstream::bench {
namespace {

constexpr size_t kSessionBytesMin = 1024;
constexpr size_t kSessionBytesMax = 4096;
constexpr absl::string_view kLifetimeSeconds = "7200";

}  // namespace

Sessions::Sessions(size_t count)
    : values_(DataSet::Kind::kText, kSessionBytesMax),
      popularity_(count, /*theta=*/0.9),
      histories_(count),
      unused_index_(count) {}

SessionRequest Sessions::Draw() {
  using Kind = SessionRequest::Kind;
  const uint64_t percent = rng_.Below(100);
  if (percent < 55) return Get(popularity_.Draw(rng_));
  if (percent < 80) return {.kind = Kind::kExpire, .index = popularity_.Draw(rng_)};
  if (percent < 92) return Save(popularity_.Draw(rng_));
  if (percent < 95) return {.kind = Kind::kMiss, .index = unused_index_++};
  if (percent < 98 || logins_.empty()) return {.kind = Kind::kLogin, .index = unused_index_++};
  const SessionRequest logout{.kind = Kind::kLogout, .index = logins_.front()};
  logins_.pop_front();
  return logout;
}

SessionRequest Sessions::Get(uint64_t index) const {
  return {.kind = SessionRequest::Kind::kGet,
          .index = index,
          .generation_min = histories_[index].generation_min};
}

SessionRequest Sessions::Save(uint64_t index) {
  History& history = histories_[index];
  if (history.unacknowledged_count++ == 0) history.first_overlapping = history.generation_count;
  return {.kind = SessionRequest::Kind::kSave,
          .index = index,
          .generation = history.generation_count++,
          .generation_min = history.first_overlapping};
}

void Sessions::AppendCommand(const SessionRequest& request, std::string& out) const {
  using Kind = SessionRequest::Kind;
  const std::string key = "sess:" + absl::BytesToHexString(BenchKey(request.index).view());
  switch (request.kind) {
    case Kind::kGet:
    case Kind::kMiss:
      return AppendRespCommand({"GET", key}, out);
    case Kind::kExpire:
      return AppendRespCommand({"EXPIRE", key, kLifetimeSeconds}, out);
    case Kind::kSave:
    case Kind::kLogin:
      return AppendRespCommand(
          {"SETEX", key, kLifetimeSeconds, ValueOf(request.index, request.generation)}, out);
    case Kind::kLogout:
      return AppendRespCommand({"DEL", key}, out);
    case Kind::kPing:
      return AppendRespCommand({"PING"}, out);
  }
}

Sessions::Verdict Sessions::Judge(const SessionRequest& request, const RespReply& reply) {
  using Kind = SessionRequest::Kind;
  using Reply = RespReply::Kind;
  const auto is = [&reply](Reply kind, absl::string_view text) {
    return reply.kind == kind && reply.text == text;
  };
  switch (request.kind) {
    case Kind::kGet:
      return reply.kind == Reply::kBulk ? JudgeValue(request, reply.text) : Verdict::kWrong;
    case Kind::kMiss:
      return reply.kind == Reply::kNull ? Verdict::kRight : Verdict::kWrong;
    case Kind::kLogout:
      if (is(Reply::kInteger, "0")) return Verdict::kStale;
      [[fallthrough]];
    case Kind::kExpire:
      return is(Reply::kInteger, "1") ? Verdict::kRight : Verdict::kWrong;
    case Kind::kPing:
      return is(Reply::kSimple, "PONG") ? Verdict::kRight : Verdict::kWrong;
    case Kind::kSave:
    case Kind::kLogin:
      if (!is(Reply::kSimple, "OK")) return Verdict::kWrong;
  }
  if (request.kind == Kind::kLogin) {
    logins_.push_back(request.index);
  } else {
    History& history = histories_[request.index];
    --history.unacknowledged_count;
    history.generation_min = request.generation_min;
  }
  return Verdict::kRight;
}

absl::string_view Sessions::ValueOf(uint64_t index, uint32_t generation) const {
  const size_t more_bytes = Mix(Mix(index) + generation) % (kSessionBytesMax - kSessionBytesMin);
  return values_.ValueOf(index, generation).substr(0, kSessionBytesMin + more_bytes);
}

Sessions::Verdict Sessions::JudgeValue(const SessionRequest& get, absl::string_view value) const {
  for (uint32_t generation = histories_[get.index].generation_count; generation-- > 0;) {
    if (value != ValueOf(get.index, generation)) continue;
    return generation >= get.generation_min ? Verdict::kRight : Verdict::kStale;
  }
  return Verdict::kWrong;
}

}  // namespace slipstream::bench

#include "tests/bench/session_load.h"

#include <poll.h>
#include <sys/prctl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "tests/bench/resp_connection.h"

namespace slipstream::bench {
namespace {

constexpr size_t kPoolCount = 64;
constexpr size_t kPipelinedSaveCount = 16;
constexpr absl::Duration kPingInterval = absl::Milliseconds(20);
constexpr absl::Duration kLastAnswerTimeout = absl::Seconds(30);

void RecordSince(absl::Time begin, LatencyHistogram& histogram) {
  histogram.Record(std::max<int64_t>(0, absl::ToInt64Nanoseconds(absl::Now() - begin)));
}

absl::StatusOr<RespReply> AwaitReply(RespConnection& connection) {
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const absl::optional<RespReply> reply, connection.reader().Next());
    if (reply.has_value()) return *reply;
    SLIP_RETURN_IF_ERROR(connection.Receive());
  }
}

// Not thread-safe; runs once.
class SessionLoad {
 public:
  SessionLoad(const std::string& address, Sessions* sessions, const SessionPace& pace)
      : address_(address),
        sessions_(*sessions),
        pace_(pace),
        requests_{.interval = absl::Seconds(1) / pace.requests_per_second,
                  .latencies = &result_.latencies},
        pings_{.interval = kPingInterval, .latencies = &result_.pings} {}

  absl::StatusOr<SessionResult> Run() {
    SLIP_RETURN_IF_ERROR(Connect());
    requests_.next_due = pings_.next_due = absl::Now();
    const absl::Time end = requests_.next_due + pace_.duration;
    do {
      for (Schedule* schedule : {&requests_, &pings_}) NoteWhatIsDue(*schedule);
      SLIP_RETURN_IF_ERROR(Exchange(std::min(requests_.next_due, pings_.next_due)));
    } while (requests_.next_due < end && (pace_.stop == nullptr || !*pace_.stop));

    const absl::Time deadline = absl::Now() + kLastAnswerTimeout;
    while (open_count_ > 0 && absl::Now() < deadline) SLIP_RETURN_IF_ERROR(Exchange(deadline));
    GiveUp();
    return std::move(result_);
  }

 private:
  struct Caller;

  // Requests that fall due at even intervals, and the connections that are free for them.
  struct Schedule {
    absl::Duration interval;
    LatencyHistogram* latencies = nullptr;
    absl::Time next_due;
    std::deque<absl::Time> unsent;
    std::deque<Caller*> idle;
  };

  struct Caller {
    RespConnection connection;
    Schedule* schedule = nullptr;
    SessionRequest request;
    absl::Time due;
  };

  absl::Status Connect() {
    for (Caller& caller : callers_) {
      SLIP_RETURN_IF_ERROR(caller.connection.Connect(address_));
      caller.schedule = pings_.idle.empty() ? &pings_ : &requests_;
      caller.schedule->idle.push_back(&caller);
    }
    return absl::OkStatus();
  }

  void NoteWhatIsDue(Schedule& schedule) {
    for (; schedule.next_due <= absl::Now(); schedule.next_due += schedule.interval) {
      RecordSince(schedule.next_due, result_.lateness);
      // With one connection, PINGs in a queue would measure each other.
      if (&schedule == &pings_ && pings_.unsent.size() >= pings_.idle.size()) continue;
      schedule.unsent.push_back(schedule.next_due);
      ++open_count_;
    }
  }

  void SendWhatIsDue(Schedule& schedule) {
    while (!schedule.unsent.empty() && !schedule.idle.empty()) {
      Caller& caller = *busy_.emplace_back(schedule.idle.front());
      caller.due = schedule.unsent.front();
      schedule.idle.pop_front();
      schedule.unsent.pop_front();
      caller.request = &schedule == &pings_ ? SessionRequest() : sessions_.Draw();
      std::string command;
      sessions_.AppendCommand(caller.request, command);
      // A broken connection is counted when it is read.
      caller.connection.Send(command).IgnoreError();
    }
  }

  // Sends what it can, and takes the first answers that come by `deadline`.
  absl::Status Exchange(absl::Time deadline) {
    for (Schedule* schedule : {&requests_, &pings_}) SendWhatIsDue(*schedule);
    const std::vector<Caller*> asked = busy_;
    std::vector<pollfd> polled;
    for (const Caller* caller : asked) {
      polled.push_back({.fd = caller->connection.descriptor(), .events = POLLIN});
    }
    const timespec timeout = absl::ToTimespec(std::max(deadline - absl::Now(), absl::Duration()));
    if (ppoll(polled.data(), polled.size(), &timeout, nullptr) < 0 && errno != EINTR) {
      return SystemError("ppoll");
    }
    for (size_t i = 0; i < asked.size(); ++i) {
      if (polled[i].revents == 0) continue;
      const absl::Status status = TakeReply(*asked[i]);
      if (status.ok()) continue;
      CountError(status.message());
      Release(*asked[i]);
      SLIP_RETURN_IF_ERROR(asked[i]->connection.Connect(address_));
    }
    return absl::OkStatus();
  }

  absl::Status TakeReply(Caller& caller) {
    SLIP_RETURN_IF_ERROR(caller.connection.Receive());
    SLIP_ASSIGN_OR_RETURN(const absl::optional<RespReply> reply, caller.connection.reader().Next());
    if (!reply.has_value()) return absl::OkStatus();
    Release(caller);
    const Sessions::Verdict verdict = sessions_.Judge(caller.request, *reply);
    if (verdict == Sessions::Verdict::kStale) ++result_.stale_count;
    if (verdict == Sessions::Verdict::kWrong) {
      CountError(absl::StrCat("the wrong answer \"", reply->text.substr(0, 100), "\""));
    }
    return absl::OkStatus();
  }

  void Release(Caller& caller) {
    RecordSince(caller.due, *caller.schedule->latencies);
    std::erase(busy_, &caller);
    caller.schedule->idle.push_back(&caller);
    --open_count_;
  }

  void GiveUp() {
    for (const Caller* caller : busy_) caller->schedule->unsent.push_back(caller->due);
    for (const Schedule* schedule : {&requests_, &pings_}) {
      for (const absl::Time due : schedule->unsent) {
        RecordSince(due, *schedule->latencies);
        CountError("no answer");
      }
    }
  }

  void CountError(absl::string_view what) {
    if (result_.error_count++ == 0) result_.first_error = std::string(what);
  }

  const std::string address_;
  Sessions& sessions_;
  const SessionPace pace_;
  SessionResult result_;
  Schedule requests_;
  Schedule pings_;
  std::array<Caller, kPoolCount + 1> callers_;
  std::vector<Caller*> busy_;
  int64_t open_count_ = 0;  // Requests that are due and not answered.
};

}  // namespace

absl::Status StoreSessions(const std::string& address, Sessions& sessions) {
  struct Pipeline {
    RespConnection connection;
    std::vector<SessionRequest> saves;
  };
  std::array<Pipeline, kPoolCount> pool;
  for (Pipeline& pipeline : pool) SLIP_RETURN_IF_ERROR(pipeline.connection.Connect(address));
  size_t sent_count = 0;
  size_t stored_count = 0;
  for (size_t turn = 0; stored_count < sessions.count(); ++turn) {
    auto& [connection, saves] = pool[turn % pool.size()];
    for (const SessionRequest& save : std::exchange(saves, {})) {
      SLIP_ASSIGN_OR_RETURN(const RespReply reply, AwaitReply(connection));
      if (sessions.Judge(save, reply) != Sessions::Verdict::kRight) {
        return absl::UnavailableError(absl::StrCat("SETEX answered \"", reply.text, "\""));
      }
      ++stored_count;
    }
    std::string commands;
    while (saves.size() < kPipelinedSaveCount && sent_count < sessions.count()) {
      sessions.AppendCommand(saves.emplace_back(sessions.Save(sent_count++)), commands);
    }
    SLIP_RETURN_IF_ERROR(connection.Send(commands));
  }
  return absl::OkStatus();
}

absl::StatusOr<SessionResult> RunSessionLoad(const std::string& address, Sessions& sessions,
                                             const SessionPace& pace) {
  // The usual 50 microseconds would be in every latency. Servers that start later must have them.
  prctl(PR_SET_TIMERSLACK, 1);
  absl::StatusOr<SessionResult> result = SessionLoad(address, &sessions, pace).Run();
  prctl(PR_SET_TIMERSLACK, 0);
  return result;
}

}  // namespace slipstream::bench

#include "tests/sim/plain/rows.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace slipstream::sim::plain {
namespace {

constexpr std::array kWrites = {Call::kPut, Call::kBatch, Call::kPipelinedPut,
                                Call::kTransactionPut};
constexpr std::array kReads = {Call::kGet, Call::kMultiGet, Call::kPipelinedGet,
                               Call::kTransactionGet, Call::kIfAbsent};
constexpr std::array kRangeReads = {Call::kList, Call::kScan, Call::kCount, Call::kWatch};

constexpr absl::string_view kKeyPrefix = "key/";
constexpr absl::string_view kOwnPrefix = "key/own/";
constexpr absl::string_view kGrowingPrefix = "key/growing/";
constexpr absl::string_view kDoomedPrefix = "key/doomed/";

// A user who moves has waited for so long, and so may expect her own writes at the next node.
constexpr absl::Duration kMoveTime = absl::Milliseconds(5100);
static_assert(kMoveTime > kNewsTime);
constexpr absl::Duration kPauseMax = absl::Seconds(1);

template <typename Items>
auto DrawOf(const Items& items, base::Random& rng) {
  return items[rng.Below(items.size())];
}

// At each node a user writes keys of her own, and adds to a prefix that only grows. Others read any
// key anywhere.
class Keys final : public Row {
 public:
  using Row::Row;

  void Start() override {
    for (size_t node = 0; node < users_.node_count(); ++node) KeepWriting(node);
    KeepReading();
  }

  void Tour(size_t node) override {
    for (const Call call : kReads) Read(node, call);
    for (const Call call : kWrites) Write(node, call, absl::StrCat("tour/", users_.NextNumber()));
  }

 private:
  static constexpr uint64_t kOwnKeyCount = 12;
  static constexpr absl::Duration kReadPauseMax = absl::Milliseconds(200);

  void KeepWriting(size_t node) {
    users_.Soon(2 * kPauseMax, [this, node] {
      const bool grows = rng_.OneIn(5);
      const uint64_t number = grows || !rng_.OneIn(5) ? users_.NextNumber() : 0;
      // Some keys are written so rarely that no push mends a copy that is behind.
      const std::string key =
          grows ? absl::StrCat(kGrowingPrefix, number)
                : absl::StrCat(kOwnPrefix, node, "/", rng_.Below(1 + rng_.Below(kOwnKeyCount)));
      users_.Write(node, {.call = DrawOf(kWrites, rng_), .keys = {key}}, number,
                   [this, node] { KeepWriting(node); });
    });
  }

  void Write(size_t node, Call call, const std::string& key) {
    users_.Write(node, {.call = call, .keys = {key}}, users_.NextNumber(), [] {});
  }

  // It waits for no answer, so that a node that wakes finds reads.
  void KeepReading() {
    users_.Soon(kReadPauseMax, [this] {
      const size_t node = users_.DrawNode();
      Read(node, DrawOf(kReads, rng_));
      KeepReading();
    });
  }

  void Read(size_t node, Call call) {
    const std::vector<std::string> all = promises_.KeysWith(kKeyPrefix);
    std::vector<std::string> keys(call == Call::kGet || call == Call::kIfAbsent ? 1 : 3);
    for (std::string& key : keys) key = DrawOf(all, rng_);
    users_.Ask(node, {.call = call, .keys = keys},
               [=, this](const Visit& visit, const Answer& got) {
                 if (!got.status.ok()) return;
                 if (call == Call::kIfAbsent && got.number != 0) {
                   if (promises_.Expect(visit, keys[0]).most != 0) return;
                   return promises_.CheckKey("read", visit, keys[0], got.number);
                 }
                 Contents found = Users::ContentsOf(got);
                 for (const std::string& key : keys)
                   promises_.CheckKey("read", visit, key, found[key]);
               });
  }
};

// Lists, scans, counts and watches anywhere. One user fills a prefix at one node, and deletes it at
// another.
class Ranges final : public Row {
 public:
  using Row::Row;

  void Start() override {
    KeepReading();
    Fill();
  }

  void Tour(size_t node) override {
    for (const Call call : kRangeReads)
      Read(node, {.call = call, .keys = {std::string(kKeyPrefix)}});
    users_.Ask(node, {.call = Call::kDeletePrefix, .keys = {"nothing/"}}, [](auto&&...) {});
  }

 private:
  void KeepReading() {
    users_.Soon(kPauseMax, [this] {
      Request request{.call = DrawOf(kRangeReads, rng_)};
      request.keys.emplace_back(
          DrawOf(std::array{kOwnPrefix, kGrowingPrefix, kDoomedPrefix, kLoadPrefix}, rng_));
      if (request.call == Call::kWatch && rng_.OneIn(2))
        request.watch_time = 2 * kNewsTime * rng_.Fraction();
      Read(users_.DrawNode(), request);
      KeepReading();
    });
  }

  void Read(size_t node, const Request& request) {
    users_.Ask(node, request, [this, request](const Visit& visit, const Answer& answer) {
      if (!answer.status.ok()) return;
      const std::string& prefix = request.keys[0];
      if (request.call == Call::kCount)
        return promises_.CheckCount("range", visit, prefix, answer.number);
      promises_.CheckRange("range", visit, prefix, Users::ContentsOf(answer));
    });
  }

  void Fill() {
    users_.Soon(kPauseMax, [this] {
      const uint64_t number = users_.NextNumber();
      const std::string prefix = absl::StrCat(kDoomedPrefix, number, "/");
      users_.Write(users_.DrawNode(), {.call = Call::kBatch, .keys = {prefix + "a", prefix + "b"}},
                   number, [this, prefix] {
                     users_.After(kMoveTime, [this, prefix] { Delete(prefix); });
                     users_.After(kMoveTime / 2, [this] { Fill(); });
                   });
    });
  }

  void Delete(const std::string& prefix) {
    const size_t node = users_.DrawNode();
    std::vector<Promises::Write*> deletes;
    for (const std::string& key : promises_.KeysWith(prefix))
      deletes.push_back(&promises_.Begin(key, node, {}));
    users_.Ask(node, {.call = Call::kDeletePrefix, .keys = {prefix}},
               [this, prefix, deletes](const Visit& visit, const Answer& answer) {
                 // It promises nothing of keys that its node did not have to see.
                 if (!answer.status.ok() || !promises_.MustSeeFirst(visit, prefix + "a")) return;
                 for (Promises::Write* const each : deletes) promises_.Acknowledge(*each);
               });
  }
};

// Each key counts the steps of its one writer: a counter, or the items of a cart at the Redis port.
// One user stays at each node, and others move.
class Tallies final : public Row {
 public:
  enum class Kind { kCounter, kCart };

  Tallies(Users* users, Kind kind)
      : Row(users), kind_(kind), name_(kind == Kind::kCounter ? "counter" : "cart") {}

  void Start() override {
    for (size_t node = 0; node < users_.node_count(); ++node) Stay(NewKey(), node);
    for (int count = 0; count < kMoverCount; ++count)
      users_.Soon(kMoveTime, [this] { Move(NewKey()); });
  }

  void Tour(size_t node) override {
    for (const std::string& key : keys_) {
      const Request request = kind_ == Kind::kCounter
                                  ? Request{.call = Call::kGet, .keys = {key}}
                                  : Request{.call = Call::kRedis, .keys = {"LLEN", key}};
      users_.Ask(node, request, [this, key](const Visit& visit, const Answer& answer) {
        if (!answer.status.ok()) return;
        const uint64_t found =
            kind_ == Kind::kCounter ? Users::ContentsOf(answer)[key] : answer.number;
        promises_.CheckKey(name_, visit, key, found);
      });
    }
    Add(absl::StrCat("tour/", users_.NextNumber()), node, [](bool) {});
  }

 private:
  static constexpr int kMoverCount = 4;

  std::string NewKey() { return keys_.emplace_back(absl::StrCat(name_, "/", keys_.size())); }

  void Stay(const std::string& key, size_t node) {
    users_.Soon(kMoveTime, [=, this] { Add(key, node, [=, this](bool) { Stay(key, node); }); });
  }

  void Move(const std::string& key) {
    Add(key, users_.DrawNode(), [this, key](bool is_served) {
      users_.After(is_served ? kMoveTime : kPauseMax, [this, key] { Move(key); });
    });
  }

  void Add(const std::string& key, size_t node, std::function<void(bool)> then) {
    // Until the answer comes, others may read any sum that the steps so far can give.
    const Numbers before = promises_.Expect({.node = node, .begin = users_.now()}, key);
    Promises::Write& write = promises_.Begin(key, node, {before.least + 1, ++step_counts_[key]});
    const Request request = kind_ == Kind::kCounter
                                ? Request{.call = Call::kIncrement, .keys = {key}}
                                : Request{.call = Call::kRedis, .keys = {"RPUSH", key, "item"}};
    users_.Ask(node, request, [this, key, &write, then](const Visit& visit, const Answer& answer) {
      if (answer.status.ok()) {
        promises_.CheckBeforeLast(name_, visit, key, answer.number - 1);
        write.value = {.least = answer.number};
        promises_.Acknowledge(write);
      }
      then(answer.status.ok());
    });
  }

  const Kind kind_;
  const std::string name_;
  std::vector<std::string> keys_;
  std::map<std::string, uint64_t> step_counts_;
};

// Users log in at one Redis port, and out at another. Their pages are served anywhere. Half of the
// keys have the mode `session`.
class Logins final : public Row {
 public:
  using Row::Row;

  void Start() override {
    LogIn();
    KeepReading();
  }

  void Tour(size_t node) override {
    for (const std::string& key : keys_) Read(node, key);
  }

 private:
  // Pages are mostly asked for by the last users.
  static constexpr size_t kRecentCount = 10;

  void LogIn() {
    users_.Soon(4 * kPauseMax, [this] {
      const uint64_t number = users_.NextNumber();
      const std::string key =
          keys_.emplace_back(absl::StrCat(rng_.OneIn(2) ? "sess:" : "login:", number));
      const size_t node = users_.DrawNode();
      Promises::Write& write = promises_.Begin(key, node, {.least = number});
      users_.Ask(node, {.call = Call::kRedis, .keys = {"SETEX", key, "3600", absl::StrCat(number)}},
                 [this, key, &write](const Visit&, const Answer& answer) {
                   if (answer.status.ok()) promises_.Acknowledge(write);
                   users_.After(kMoveTime, [this, key] { LogOut(key); });
                 });
      LogIn();
    });
  }

  void LogOut(const std::string& key) {
    const size_t node = users_.DrawNode();
    Promises::Write& write = promises_.Begin(key, node, {});
    users_.Ask(node, {.call = Call::kRedis, .keys = {"DEL", key}},
               [this, key, &write](const Visit& visit, const Answer& answer) {
                 if (!answer.status.ok()) return;
                 if (answer.number == 0) return promises_.CheckBeforeLast("logout", visit, key, 0);
                 promises_.Acknowledge(write);
               });
  }

  void KeepReading() {
    users_.Soon(kPauseMax / 2, [this] {
      if (!keys_.empty()) {
        const size_t age = rng_.Below(std::min(keys_.size(), kRecentCount));
        Read(users_.DrawNode(), keys_[keys_.size() - 1 - age]);
      }
      KeepReading();
    });
  }

  void Read(size_t node, const std::string& key) {
    users_.Ask(node, {.call = Call::kRedis, .keys = {"GET", key}},
               [this, key](const Visit& visit, const Answer& answer) {
                 if (answer.status.ok()) promises_.CheckKey("logout", visit, key, answer.number);
               });
  }

  std::vector<std::string> keys_;
};

}  // namespace

std::vector<std::unique_ptr<Row>> MakeRows(Users* users) {
  std::vector<std::unique_ptr<Row>> rows;
  rows.push_back(std::make_unique<Keys>(users));
  rows.push_back(std::make_unique<Ranges>(users));
  rows.push_back(std::make_unique<Tallies>(users, Tallies::Kind::kCounter));
  rows.push_back(std::make_unique<Tallies>(users, Tallies::Kind::kCart));
  rows.push_back(std::make_unique<Logins>(users));
  return rows;
}

}  // namespace slipstream::sim::plain

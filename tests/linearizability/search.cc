#include "tests/linearizability/search.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <numeric>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/linearizability/state.h"

namespace slipstream::linearizability {
namespace {

// Requests of unknown outcome that do the same.
struct Stock {
  Request request;
  uint32_t begun_count = 0;
};

// How many requests of each stock have taken effect.
using Spent = std::vector<uint32_t>;

// All that the future depends on, but for what was spent.
struct Point {
  bool operator<(const Point& other) const {
    return std::tie(state, early) < std::tie(other.state, other.early);
  }

  State state;
  std::vector<size_t> early;  // The calls that have taken effect and not ended, by index; sorted.
};

struct Order {
  Point point;
  Spent spent;
};

bool IsPartOf(const Spent& part, const Spent& whole) {
  return std::equal(part.begin(), part.end(), whole.begin(), std::less_equal<>());
}

bool IsLess(const Spent& left, const Spent& right) {
  return std::reduce(left.begin(), left.end()) < std::reduce(right.begin(), right.end());
}

// A work list that takes no order for which an earlier one stands. Not thread-safe.
class Orders {
 public:
  explicit Orders(const SearchOptions& options) : options_(options) {}

  void Add(Order order) {
    std::vector<Spent>& kept = kept_[order.point];
    const auto stands_for_it = [&](const Spent& each) { return IsPartOf(each, order.spent); };
    if (std::any_of(kept.begin(), kept.end(), stands_for_it)) return;
    std::erase_if(kept, [&](const Spent& each) { return IsPartOf(order.spent, each); });
    if (kept.size() == options_.orders_max) {
      const auto dearest = std::max_element(kept.begin(), kept.end(), IsLess);
      if (options_.surplus == Surplus::kMerged) {
        std::transform(dearest->begin(), dearest->end(), order.spent.begin(), order.spent.begin(),
                       [](uint32_t left, uint32_t right) { return std::min(left, right); });
      } else if (!IsLess(order.spent, *dearest)) {
        return;
      }
      kept.erase(dearest);
    }
    kept.push_back(order.spent);
    waiting_.push_back(std::move(order));
  }

  // Returns each order once, unless another has taken its place by then.
  absl::optional<Order> Take() {
    while (!waiting_.empty()) {
      Order order = std::move(waiting_.front());
      waiting_.pop_front();
      const std::vector<Spent>& kept = kept_.at(order.point);
      if (std::find(kept.begin(), kept.end(), order.spent) != kept.end()) return order;
    }
    return absl::nullopt;
  }

  bool empty() const { return kept_.empty(); }

 private:
  SearchOptions options_;
  std::map<Point, std::vector<Spent>> kept_;
  std::deque<Order> waiting_;
};

// Tells the values that some call names, as they are or after increments. Thread-compatible.
class NamedValues {
 public:
  explicit NamedValues(absl::Span<const Call> history) {
    for (const Call& call : history) {
      if (call.outcome == Outcome::kRefused) continue;
      if (call.result.has_value()) named_.insert(*call.result);
      if (call.request.expected.has_value()) named_.insert(*call.request.expected);
      if (call.request.kind != Kind::kIncrement) continue;
      (*call.request.value < 0 ? fall_max_ : rise_max_) += *call.request.value;
    }
  }

  bool MayInclude(int64_t value) const {
    const auto nearest = named_.lower_bound(value + fall_max_);
    return nearest != named_.end() && *nearest <= value + rise_max_;
  }

 private:
  std::set<__int128> named_;
  __int128 fall_max_ = 0;
  __int128 rise_max_ = 0;
};

bool IsBlind(const Request& request) {
  return request.kind == Kind::kPut || request.kind == Kind::kDelete;
}

// Not thread-safe.
class Pass {
 public:
  Pass(absl::Span<const Call> history, const SearchOptions& options)
      : history_(history), options_(options), orders_(options) {
    const NamedValues named(history);
    Value unnamed;  // The first stands for all.
    for (size_t index = 0; index < history.size(); ++index) {
      Request request = history[index].request;
      has_ttl_ |= request.has_ttl;
      if (history[index].outcome != Outcome::kUnknown || request.kind == Kind::kGet) continue;
      if (request.kind != Kind::kIncrement && request.value.has_value() &&
          !named.MayInclude(*request.value)) {
        request.value = unnamed = unnamed.value_or(*request.value);
      }
      const auto stock = std::find_if(stocks_.begin(), stocks_.end(),
                                      [&](const Stock& each) { return each.request == request; });
      stock_indexes_[index] = static_cast<size_t>(stock - stocks_.begin());
      if (stock == stocks_.end()) stocks_.push_back({.request = request});
    }
    orders_.Add({.spent = Spent(stocks_.size())});
  }

  absl::optional<DeadEnd> Run() {
    enum Edge { kBegin, kEnd };
    std::vector<std::tuple<int64_t, Edge, size_t>> events;
    for (size_t index = 0; index < history_.size(); ++index) {
      const Call& call = history_[index];
      const bool is_known = call.outcome == Outcome::kOk || call.outcome == Outcome::kFailed;
      if (is_known || stock_indexes_.contains(index))
        events.emplace_back(call.begin, kBegin, index);
      if (is_known) events.emplace_back(call.end, kEnd, index);
    }
    std::sort(events.begin(), events.end());
    for (const auto& [time, edge, index] : events) {
      if (edge == kEnd) {
        std::set<Value> values = End(index);
        if (orders_.empty()) return DeadEnd{.call_index = index, .values = std::move(values)};
      } else if (stock_indexes_.contains(index)) {
        ++stocks_[stock_indexes_[index]].begun_count;
      } else {
        open_.insert(index);
      }
    }
    return absl::nullopt;
  }

 private:
  // Takes each order on until the call has taken effect. Returns the values that it came past.
  std::set<Value> End(size_t ending) {
    std::set<Value> values;
    Orders unfinished = std::exchange(orders_, Orders(options_));
    while (absl::optional<Order> order = unfinished.Take()) {
      std::vector<size_t>& early = order->point.early;
      values.insert(order->point.state.value);
      if (std::erase(early, ending) != 0) {
        orders_.Add(*std::move(order));
        continue;
      }
      for (const size_t index : open_) {
        if (!std::binary_search(early.begin(), early.end(), index))
          Extend(*order, index, unfinished);
      }
    }
    open_.erase(ending);
    return values;
  }

  // Adds to `extended` each way in which a call can be the next of known outcome after `order`.
  void Extend(const Order& order, size_t index, Orders& extended) const {
    const Call& call = history_[index];
    std::vector<size_t> early = order.point.early;
    early.insert(std::upper_bound(early.begin(), early.end(), index), index);
    // A merge here would give increments back, and the sums would have no end.
    Orders ways(options_.surplus == Surplus::kMerged ? SearchOptions{.orders_max = SIZE_MAX}
                                                     : options_);
    ways.Add({.point = {.state = order.point.state}, .spent = order.spent});
    for (bool is_first = true; const absl::optional<Order> way = ways.Take(); is_first = false) {
      const State& state = way->point.state;
      if (const absl::optional<State> after = Explain(call, state)) {
        extended.Add({.point = {.state = *after, .early = early}, .spent = way->spent});
        if (!PassesOnUnseen(call)) continue;
      }
      if (state.has_ttl) ways.Add({.spent = way->spent});
      for (size_t stock = 0; stock < stocks_.size(); ++stock) {
        const auto& [request, begun_count] = stocks_[stock];
        // A blind write would make all steps before it vain.
        if (way->spent[stock] == begun_count || (!is_first && IsBlind(request))) continue;
        const absl::optional<State> after = Apply(request, state);
        if (!after.has_value()) continue;
        Order longer{.point = {.state = *after}, .spent = way->spent};
        ++longer.spent[stock];
        ways.Add(std::move(longer));
      }
    }
  }

  // Whether `call` changes a part of the state, and keeps another that its answer does not show.
  // Only then may it matter that a call of unknown outcome comes before it without need.
  bool PassesOnUnseen(const Call& call) const {
    return has_ttl_ && call.outcome == Outcome::kOk &&
           (call.request.kind == Kind::kTouch || call.request.kind == Kind::kIncrement);
  }

  const absl::Span<const Call> history_;
  const SearchOptions options_;
  bool has_ttl_ = false;  // Some call has.
  std::vector<Stock> stocks_;
  std::map<size_t, size_t> stock_indexes_;  // By the index of the call.
  std::set<size_t> open_;                   // Calls of known outcome that have begun and not ended.
  Orders orders_;
};

}  // namespace

absl::optional<DeadEnd> Search(absl::Span<const Call> history, const SearchOptions& options) {
  return Pass(history, options).Run();
}

}  // namespace slipstream::linearizability

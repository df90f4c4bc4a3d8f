#include "node/redis/walk.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/key_lister.h"
#include "node/redis/commands/listing.h"
#include "node/redis/commands/rights.h"
#include "node/redis/in_parts.h"
#include "node/service/caught_up.h"
#include "node/service/ranges/range_delete.h"

namespace slipstream::node::redis {
namespace {

// Shared by its steps, which follow each other.
class Walk : public std::enable_shared_from_this<Walk> {
 public:
  Walk(Request* request, ScanPlace* place, Then then)
      : request_(*request), parts_(request->turn.parts()), place_(*place), then_(std::move(then)) {}

  void Start() {
    const absl::Status status = Prepare();
    if (!status.ok()) return request_.turn.OnLoop(std::move(then_))(status);
    auto go_on = request_.turn.OnLoop(std::bind_front(&Walk::GoOn, shared_from_this()));
    Consistency& reading = request_.turn.ConsistencyFor(Access::kRead);
    if (!deletes()) return WhenCaughtUp(reading, std::move(go_on));
    // A flush deletes what the node has. Only its end says if there may be more.
    request_.turn.ConsistencyFor(Access::kWrite).set_allows_behind(true);
    then_ = [&writing = request_.turn.ConsistencyFor(Access::kWrite),
             then = std::move(then_)](const absl::Status& end) mutable {
      writing.set_allows_behind(false);
      then(end);
    };
    WhenReadyToDelete(reading, RangeOfAll(),
                      [this, go_on = std::move(go_on)](absl::StatusOr<Shortfall> found) mutable {
                        shortfall_ = found.value_or(Shortfall::kNone);
                        go_on(found.status());
                      });
  }

 private:
  bool deletes() const { return request_.spec.access == Access::kWrite; }

  // Returns a range that holds all prefixes.
  storage::ListRange RangeOfAll() const {
    const auto [least, greatest] = std::ranges::minmax(prefixes_);
    return {.first = least, .end = storage::RangeOfPrefix(greatest).end};
  }

  absl::Status Prepare() {
    const Words rest = request_.words.subspan(1);
    if (!deletes()) {
      SLIP_RETURN_IF_ERROR(listing_.Parse(request_.words));
    } else if (!rest.empty()) {
      const std::string option = absl::AsciiStrToLower(rest[0]);
      if (rest.size() > 1 || (option != "sync" && option != "async")) return SyntaxError();
    }
    for (const auto& [number, prefix] : parts_.shared.rules->databases()) {
      if (number != request_.client.database && request_.spec.name != "flushall") continue;
      prefixes_.push_back(prefix + listing_.wanted().pattern.prefix());
      SLIP_RETURN_IF_ERROR(
          CheckMayUsePrefix(*request_.client.user, prefixes_.back(), request_.spec.access));
      if (deletes())
        SLIP_RETURN_IF_ERROR(parts_.shared.service->CheckWritable(storage::RangeOfPrefix(prefix)));
    }
    if (deletes()) parts_.access_log->AddAction(request_.LogEntry());
    return absl::OkStatus();
  }

  void Step() {
    if (parts_.gate->draining()) return request_.turn.OnLoop(std::move(then_))(DrainingError());
    request_.turn.ConsistencyFor(Access::kRead)
        .WhenMetOnReader([this, self = shared_from_this()](const absl::Status& met) {
          request_.turn.OnLoop(std::bind_front(&Walk::GoOn, self))(met.ok() ? ListPage() : met);
        });
  }

  // On a reader.
  absl::Status ListPage() {
    if (!lister_.has_value()) {
      const std::string& prefix = prefixes_.back();
      const bool is_known =
          listing_.wanted().cursor == place_.cursor && absl::StartsWith(place_.key, prefix);
      SLIP_ASSIGN_OR_RETURN(
          const std::string after,
          is_known ? place_.key
                   : KeyLister::KeyOfCursor(listing_.wanted().cursor, prefix, parts_.shared));
      lister_.emplace(&parts_.shared, prefix, after,
                      deletes() ? Behind::kAllowed : Behind::kRefused);
    }
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> keys, lister_->Next(listing_.page_size()));
    request_.turn.Note({.lsn = lister_->lsn()});
    SLIP_RETURN_IF_ERROR(Take(keys));
    if (lister_->is_done()) {
      if (deletes()) SLIP_RETURN_IF_ERROR(FindDamaged(prefixes_.back()));
      lister_.reset();
      prefixes_.pop_back();
    } else if (listing_.is_scan()) {
      SLIP_ASSIGN_OR_RETURN(cursor_, lister_->Cursor());
    }
    return request_.turn.memory().HoldReply(listing_.names());
  }

  // No list gives them, and they would come back when they are healed.
  absl::Status FindDamaged(const std::string& prefix) {
    RangeDamage damage;
    const ReadView view = parts_.shared.service->Read();
    SLIP_RETURN_IF_ERROR(view.FindDamage(storage::RangeOfPrefix(prefix), damage));
    if (damage.has_unnamed) shortfall_ = Shortfall::kDamage;
    damaged_.assign(damage.keys.begin(), damage.keys.end());
    has_deleted_ = has_deleted_ || !damaged_.empty();
    return absl::OkStatus();
  }

  absl::Status Take(const std::vector<std::string>& keys) {
    if (!deletes()) return listing_.Take(keys);
    has_deleted_ = has_deleted_ || !keys.empty();
    doomed_.keys.insert(doomed_.keys.end(), keys.begin(), keys.end());
    return absl::OkStatus();
  }

  void GoOn(const absl::Status& status) {
    if (!status.ok()) return then_(status);
    if (!damaged_.empty()) return DeleteDamaged();
    if (!doomed_.keys.empty()) return DeletePage();
    if (!prefixes_.empty() && !cursor_.has_value()) return Step();
    if (shortfall_ != Shortfall::kNone) return then_(CheckAllDeleted(shortfall_));
    Answer(request_.reply);
    deletes() && !has_deleted_ ? AwaitEarlierDeletes() : then_(status);
  }

  // The database may be empty by a flush whose outcome was unknown.
  void AwaitEarlierDeletes() {
    Consistency& writing = request_.turn.ConsistencyFor(Access::kWrite);
    if (writing.level() == gossip::Level::kOne) return then_(absl::OkStatus());
    writing.AdoptAllRead();
    writing.WhenMetOnReader(
        [&writing, end = request_.turn.OnLoop(std::move(then_))](const absl::Status& met) mutable {
          met.ok() ? writing.WhenAllReadReached(0, std::move(end)) : end(met);
        });
  }

  void DeletePage() {
    const auto attempt = [this, names = doomed_.keys](Update& update, size_t index, size_t end) {
      Keyspace keys(&update, &parts_.shared, "");
      for (; index < end; ++index) keys.Delete(names[index]);
    };
    RunInParts(request_.turn, std::exchange(doomed_, {.access = Access::kWrite}), {attempt},
               std::bind_front(&Walk::AwaitDeletes, shared_from_this()));
  }

  void DeleteDamaged() {
    const auto attempt = [names = damaged_](Update& update, size_t index, size_t end) {
      for (; index < end; ++index) update.Delete(names[index]);
    };
    Plan plan{.keys = {damaged_.begin(), damaged_.end()}, .access = Access::kWrite};
    damaged_.clear();
    RunInParts(request_.turn, std::move(plan), {attempt},
               std::bind_front(&Walk::AwaitDeletes, shared_from_this()));
  }

  // So that a large flush outruns neither the disk nor the peers.
  void AwaitDeletes(const absl::Status& status) {
    if (!status.ok()) return then_(status);
    request_.turn.AwaitSoFar(std::bind_front(&Walk::GoOn, shared_from_this()));
  }

  void Answer(Reply& reply) {
    if (deletes()) return reply.Ok();
    if (cursor_.has_value()) place_ = {*cursor_, lister_->last_key()};
    listing_.Answer(cursor_.value_or(0), reply);
  }

  Request& request_;
  PortParts& parts_;
  ScanPlace& place_;
  Then then_;
  Listing listing_{&parts_.shared, request_.prefix()};
  std::vector<std::string> prefixes_;  // Yet to be listed, from the back.
  absl::optional<KeyLister> lister_;
  absl::optional<uint64_t> cursor_;
  Plan doomed_{.access = Access::kWrite};
  bool has_deleted_ = false;
  std::vector<std::string> damaged_;        // Of a flush, as `doomed_`.
  Shortfall shortfall_ = Shortfall::kNone;  // Why a flush may leave keys.
};

}  // namespace

void RunWalk(Request& request, ScanPlace& place, Then then) {
  std::make_shared<Walk>(&request, &place, std::move(then))->Start();
}

}  // namespace slipstream::node::redis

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
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/scan_request.h"
#include "node/redis/in_parts.h"
#include "node/redis/key_lister.h"
#include "node/redis/rights.h"

namespace slipstream::node::redis {
namespace {

// Finding a page's beginning costs as much as listing that many keys, whatever COUNT asks for.
constexpr int64_t kPageKeysMin = 100;
constexpr int64_t kPageKeysMax = 1000;

// Shared by its steps, which follow each other.
class Walk : public std::enable_shared_from_this<Walk> {
 public:
  Walk(Request* request, ScanPlace* place, Then then)
      : request_(*request), parts_(request->turn.parts()), place_(*place), then_(std::move(then)) {}

  void Start() {
    const absl::Status status = Prepare();
    status.ok() ? Step() : parts_.OnPort(std::move(then_))(status);
  }

 private:
  bool Is(absl::string_view name) const { return request_.spec.name == name; }
  bool deletes() const { return request_.spec.access == Access::kWrite; }

  absl::Status Prepare() {
    const Words rest = request_.words.subspan(1);
    if (Is("scan")) {
      SLIP_ASSIGN_OR_RETURN(wanted_, ParseScanRequest(rest));
    } else if (Is("keys")) {
      SLIP_ASSIGN_OR_RETURN(wanted_.pattern, PatternOf(rest[0]));
    } else if (!rest.empty()) {
      const std::string option = absl::AsciiStrToLower(rest[0]);
      if (rest.size() > 1 || (option != "sync" && option != "async")) return SyntaxError();
    }
    for (const auto& [number, prefix] : parts_.shared.rules->databases()) {
      if (number != request_.client.database && !Is("flushall")) continue;
      prefixes_.push_back(prefix + wanted_.pattern.prefix());
      SLIP_RETURN_IF_ERROR(
          CheckMayUsePrefix(*request_.client.user, prefixes_.back(), request_.spec.access));
      if (deletes())
        SLIP_RETURN_IF_ERROR(parts_.shared.service->CheckWritable(storage::RangeOfPrefix(prefix)));
    }
    if (deletes()) parts_.access_log->AddAction(request_.LogEntry());
    return absl::OkStatus();
  }

  void Step() {
    if (parts_.gate->draining()) return parts_.OnPort(std::move(then_))(DrainingError());
    request_.turn.ConsistencyFor(Access::kRead)
        .WhenMetOnReader([this, self = shared_from_this()](const absl::Status& met) {
          parts_.OnPort(std::bind_front(&Walk::GoOn, self))(met.ok() ? ListPage() : met);
        });
  }

  // On a reader.
  absl::Status ListPage() {
    if (!lister_.has_value()) {
      const std::string& prefix = prefixes_.back();
      const bool is_known = wanted_.cursor == place_.cursor && absl::StartsWith(place_.key, prefix);
      SLIP_ASSIGN_OR_RETURN(
          const std::string after,
          is_known ? place_.key : KeyLister::KeyOfCursor(wanted_.cursor, prefix, parts_.shared));
      lister_.emplace(&parts_.shared, prefix, after);
    }
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> keys,
                          lister_->Next(std::clamp(wanted_.count, kPageKeysMin, kPageKeysMax)));
    request_.turn.Note({.lsn = lister_->lsn()});
    for (const std::string& key : keys) SLIP_RETURN_IF_ERROR(Take(key));
    if (lister_->is_done()) {
      lister_.reset();
      prefixes_.pop_back();
    } else if (Is("scan")) {
      SLIP_ASSIGN_OR_RETURN(cursor_, lister_->Cursor());
    }
    return request_.turn.HoldReply(names_);
  }

  absl::Status Take(const std::string& key) {
    if (deletes()) {
      ++count_;
      doomed_.keys.push_back(key);
      return absl::OkStatus();
    }
    const absl::string_view name = absl::string_view(key).substr(request_.prefix().size());
    if (!wanted_.pattern.Matches(name)) return absl::OkStatus();
    if (wanted_.type.has_value() || parts_.shared.rules->ModeOf(key) == Mode::kSession) {
      Update update(parts_.shared.service, Update::Source::kDisk, Update::Majority::kAsked);
      const absl::optional<Item> item = Keyspace(&update, parts_.shared.rules, "").Find(key);
      if (!item.has_value() || !update.status().ok()) return update.status();
      if (wanted_.type.has_value() && *wanted_.type != NameOf(TypeOf(item->value)))
        return absl::OkStatus();
    }
    ++count_;
    if (!Is("dbsize")) names_.Bulk(name);
    return absl::OkStatus();
  }

  void GoOn(const absl::Status& status) {
    if (!status.ok()) return then_(status);
    if (!doomed_.keys.empty()) return DeletePage();
    if (!prefixes_.empty() && !cursor_.has_value()) return Step();
    Answer(request_.reply);
    deletes() && count_ == 0 ? AwaitEarlierDeletes() : then_(status);
  }

  // The database may be empty by a flush whose outcome was unknown.
  void AwaitEarlierDeletes() {
    Consistency& writing = request_.turn.ConsistencyFor(Access::kWrite);
    if (writing.level() == gossip::Level::kOne) return then_(absl::OkStatus());
    writing.AdoptAllRead();
    writing.WhenMetOnReader(
        [&writing, end = parts_.OnPort(std::move(then_))](const absl::Status& met) mutable {
          met.ok() ? writing.WhenAllReadReached(0, std::move(end)) : end(met);
        });
  }

  void DeletePage() {
    const auto attempt = [this, names = doomed_.keys](Update& update, size_t index, size_t end) {
      Keyspace keys(&update, parts_.shared.rules, "");
      for (; index < end; ++index) keys.Delete(names[index]);
    };
    RunInParts(request_.turn, std::exchange(doomed_, {.access = Access::kWrite}), {attempt},
               std::bind_front(&Walk::AwaitDeletes, shared_from_this()));
  }

  // So that a large flush outruns neither the disk nor the peers.
  void AwaitDeletes(const absl::Status& status) {
    if (!status.ok()) return then_(status);
    request_.turn.AwaitSoFar(std::bind_front(&Walk::GoOn, shared_from_this()));
  }

  void Answer(Reply& reply) {
    if (deletes()) return reply.Ok();
    if (Is("dbsize")) return reply.Integer(count_);
    if (Is("scan")) {
      if (cursor_.has_value()) place_ = {*cursor_, lister_->last_key()};
      reply.Array(2);
      reply.Bulk(absl::StrCat(cursor_.value_or(0)));
    }
    reply.Array(count_);
    reply.Append(names_text_);
  }

  Request& request_;
  PortParts& parts_;
  ScanPlace& place_;
  Then then_;
  ScanRequest wanted_{.count = kPageKeysMax};
  std::vector<std::string> prefixes_;  // Yet to be listed, from the back.
  absl::optional<KeyLister> lister_;
  absl::optional<uint64_t> cursor_;
  Plan doomed_{.access = Access::kWrite};
  size_t count_ = 0;
  std::string names_text_;
  Reply names_{&names_text_, Protocol::kResp2};
};

}  // namespace

void RunWalk(Request& request, ScanPlace& place, Then then) {
  std::make_shared<Walk>(&request, &place, std::move(then))->Start();
}

}  // namespace slipstream::node::redis

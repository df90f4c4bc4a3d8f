#include "node/redis/conversation.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/sentinel.h"
#include "node/redis/in_parts.h"

namespace slipstream::node::redis {
namespace {

constexpr RequestLimits kStrangerLimits = {.bytes_max = 16 << 10,
                                           .skipped_bytes_max = 16 << 10,
                                           .words_max = 1024,
                                           .line_bytes_max = 16 << 10};
constexpr absl::Duration kAuthenticationTimeMax = absl::Milliseconds(500);
// For so long after a turn was held up, its client may have gone on elsewhere.
constexpr absl::Duration kHeldUpMemory = absl::Minutes(1);
constexpr size_t kKeptWordsMax = 256;
// How far ahead a question to other members looks.
constexpr size_t kLaterRequestsMax = 800;
constexpr size_t kLaterRecordsMax = 4 * kLaterRequestsMax;

// Whether a command is to wait while the active node changes. Those that ask who it is wait too, so
// that they get the new one.
bool WaitsForHandover(Words words) {
  const CommandSpec* const spec = words.empty() ? nullptr : FindCommand(words).value_or(nullptr);
  if (spec == nullptr) return false;
  if (spec->name == "role" || spec->name == "sentinel") return true;
  return spec->key_words != KeyWords::kNone ||
         (spec->route != Route::kUpdate && spec->route != Route::kLogin &&
          spec->route != Route::kClient);
}

// Serial keys have one order at every node.
bool NeedsActiveNode(const CommandSpec& spec, const Plan& plan, const KeyRules& rules) {
  if (plan.keys.empty()) return spec.route == Route::kWalk || spec.key_words != KeyWords::kNone;
  return absl::c_any_of(
      plan.keys, [&rules](const std::string& key) { return rules.ModeOf(key) != Mode::kSerial; });
}

}  // namespace

Conversation::Conversation(PortParts* parts, const PostToLoop* post, ClientState client,
                           Identify identify, std::function<bool()> has_hung_up,
                           std::function<void()> on_turn_end)
    : parts_(*parts),
      post_(*post),
      identify_(std::move(identify)),
      has_hung_up_(std::move(has_hung_up)),
      on_turn_end_(std::move(on_turn_end)),
      client_(std::move(client)),
      may_have_sessions_(parts->shared.rules->MayHaveSessions("")),
      context_{.later_keys = [this] { return LaterSessionKeys(); },
               .hold = [this](size_t bytes) { return turn_->memory().HoldUpdate(bytes); }} {}

void Conversation::Append(absl::string_view bytes) {
  reader_.Append(bytes);
  needs_input_ = false;
}

void Conversation::RunTurn() {
  const absl::Time now = parts_.shared.Now();
  if (absl::AbsDuration(now - authenticated_at_) > kAuthenticationTimeMax) {
    authenticated_at_ = now;
    // Clients log in only when they connect.
    const bool was_known = client_.user.has_value();
    if (!Authenticate() && was_known) client_.has_quit = true;
  }
  turn_ = std::make_unique<Turn>(&parts_, &post_, &context_, &replies_, &has_hung_up_);
  if (held_up_ != absl::ZeroDuration() && parts_.shared.Now() - held_up_at_ < kHeldUpMemory)
    turn_->set_held_up(held_up_);
  Continue();
}

bool Conversation::Authenticate() {
  absl::StatusOr<User> user =
      CurrentUser(std::exchange(client_.user, {}), identify_, parts_.shared);
  why_stranger_ = user.status();
  if (user.ok()) client_.user = *std::move(user);
  return client_.user.has_value();
}

absl::optional<Words> Conversation::Peek(size_t ahead) {
  const size_t index = next_index_ + ahead;
  if (index == word_ends_.size()) {
    if (!read_error_.ok()) return absl::nullopt;
    const absl::StatusOr<bool> has_next =
        reader_.Next(client_.user.has_value() ? RequestLimits() : kStrangerLimits, words_);
    read_error_ = has_next.status();
    if (!has_next.value_or(false)) return absl::nullopt;
    word_ends_.push_back(words_.size());
  }
  return RequestAt(index);
}

Words Conversation::RequestAt(size_t index) const {
  return Words(words_).first(word_ends_[index]).subspan(index == 0 ? 0 : word_ends_[index - 1]);
}

void Conversation::Continue() {
  while (!is_over()) {
    const absl::optional<Words> words = Peek(0);
    needs_input_ = !words.has_value();
    if (needs_input_ || turn_->is_full()) break;
    is_held_ = turn_->door() == gossip::Door::kHolding && WaitsForHandover(*words);
    if (is_held_) break;
    const bool is_plain = turn_->admission().ok() && turn_->door() == gossip::Door::kOpen &&
                          client_.user.has_value() && !transaction_.is_open() &&
                          group_.emplace(turn_.get(), &client_).Add(*words);
    if (!(is_plain ? RunGroup() : RunCommand())) return;
  }
  if (needs_input_ && !read_error_.ok()) {
    turn_->EndReply("", Refusal(absl::StrCat("ERR Protocol error: ", read_error_.message()),
                                "it is TLS at a plain port, no RESP, or far too large"));
    client_.has_quit = true;
  }
  if (turn_->is_settled()) return EndTurn();
  turn_->Await([this] {
    EndTurn();
    on_turn_end_();
  });
}

void Conversation::Resume() {
  Continue();
  if (!is_busy()) on_turn_end_();
}

void Conversation::EndTurn() {
  turn_->Acknowledge();
  // A load balancer can help only a client that connects again.
  if (turn_->needs_other_node()) client_.has_quit = true;
  group_.reset();
  row_.reset();
  if (const absl::Duration age = turn_->age(); age > Host::kStallMin) {
    held_up_ = age;
    held_up_at_ = parts_.shared.Now();
  }
  turn_.reset();
  if (!needs_input_) return;
  context_.questions.clear();
  reader_.Trim();
  words_.clear();
  word_ends_.clear();
  next_index_ = 0;
  if (words_.capacity() <= kKeptWordsMax) return;
  words_.shrink_to_fit();
  word_ends_.shrink_to_fit();
}

bool Conversation::RunGroup() {
  needs_active_node_ = true;
  size_t count = 1;
  while (group_->Add(Peek(count).value_or(Words()))) ++count;
  if (group_->RunAtOnce()) {
    next_index_ += group_->Answer(replies_);
    return true;
  }
  group_->RunRest([this] {
    next_index_ += group_->Answer(replies_);
    Resume();
  });
  return false;
}

// Reading more requests moves their words, so it cannot wait until a command asks for them.
void Conversation::ReadAhead() {
  for (size_t ahead = word_ends_.size() - next_index_; ahead < kLaterRequestsMax; ++ahead) {
    // Behind a RESET the client has the limits of a stranger.
    const Words last = RequestAt(word_ends_.size() - 1);
    if ((last.size() == 1 && absl::EqualsIgnoreCase(last[0], "reset")) || !Peek(ahead).has_value())
      return;
  }
}

bool Conversation::RunCommand() {
  if (may_have_sessions_ && client_.user.has_value()) ReadAhead();
  const size_t row_count = CountRow();
  const Words words = RequestAt(next_index_++);
  if (AnswerCheck(words)) return true;
  const absl::StatusOr<const CommandSpec*> spec =
      words.empty()
          ? Refusal(absl::StrCat("ERR a request has at most ", RequestLimits().bytes_max, " bytes"))
          : FindCommand(words);
  if (!spec.ok()) {
    // A stranger must not crowd out what the operator is told of real clients.
    const absl::string_view name = words.empty() || !client_.user.has_value() ? "" : words[0];
    turn_->EndReply(name, RefuseToQueue(name, spec.status()));
    return true;
  }
  queued_count_ = (*spec)->route == Route::kExec ? transaction_.queued_count() : 0;
  const Reply reply(&replies_, client_.protocol);
  asked_count_ = 0;
  Request& request = request_.emplace(Request{**spec, words, reply, client_, *turn_});
  if (const absl::optional<bool> has_ended = RunRow(request, row_count)) return *has_ended;
  const absl::optional<absl::Status> status = Dispatch(request);
  if (status.has_value()) EndCommand(*status);
  return status.has_value();
}

size_t Conversation::CountRow() {
  if (lone_count_ > 0) {
    --lone_count_;
    return 1;
  }
  const Words first = RequestAt(next_index_);
  if (first.size() < 3 || transaction_.is_open() || !client_.user.has_value()) return 1;
  const CommandSpec* const spec = FindCommand(first).value_or(nullptr);
  if (spec == nullptr || !Row::BeginsWith(*spec)) return 1;
  const absl::string_view name = first[1];
  size_t count = 1;
  while (count < Row::kCommandsMax && Row::GoesOnWith(name, Peek(count).value_or(Words()))) ++count;
  return count;
}

absl::optional<bool> Conversation::RunRow(const Request& request, size_t count) {
  if (count == 1) return absl::nullopt;
  // The others need the same right to the same key.
  Plan plan;
  if (!Admit(request, plan).ok() || parts_.shared.rules->ModeOf(plan.keys[0]) != Mode::kLocal) {
    lone_count_ = count - 1;
    return absl::nullopt;
  }
  std::vector<Words> commands(count);
  for (size_t index = 0; index < count; ++index)
    commands[index] = RequestAt(next_index_ - 1 + index);
  const absl::optional<absl::Status> outcome =
      row_.emplace(&request, std::move(plan), std::move(commands))
          .Run([this](const absl::Status& later) {
            EndRow(later);
            Resume();
          });
  if (outcome.has_value()) EndRow(*outcome);
  return outcome.has_value();
}

void Conversation::EndRow(const absl::Status& outcome) {
  --next_index_;
  if (row_->Answer(outcome, replies_)) {
    next_index_ += row_->size();
    return;
  }
  lone_count_ = row_->size();
  turn_->memory().EndCommand(0);
}

std::vector<std::string> Conversation::LaterSessionKeys() {
  std::vector<std::string> records;
  for (size_t index = next_index_ - 1; index < word_ends_.size(); ++index) {
    const Words words = RequestAt(index);
    const CommandSpec* const spec = words.empty() ? nullptr : FindCommand(words).value_or(nullptr);
    if (spec == nullptr) continue;
    const auto names = KeyNamesOf(*spec, words);
    const bool is_running = index < next_index_;
    for (const absl::string_view name :
         absl::MakeSpan(names).subspan(is_running ? asked_count_ : 0)) {
      asked_count_ += is_running ? 1 : 0;
      const std::string key = absl::StrCat(request_->prefix(), name);
      const bool is_sound =
          key.size() + kKeepAlivePrefix.size() <= parts_.shared.service->limits().key_bytes_max;
      // The running command may have asked about its first parts already.
      const bool is_done = is_running && context_.questions.contains(key);
      if (!is_sound || is_done || parts_.shared.rules->ModeOf(key) != Mode::kSession) continue;
      for (std::string& each : Session::RecordKeysOf(key)) records.push_back(std::move(each));
      if (records.size() >= kLaterRecordsMax) return records;
    }
  }
  return records;
}

absl::Status Conversation::RefuseToQueue(absl::string_view command, const absl::Status& error) {
  if (!transaction_.Defer(error)) {
    transaction_.Spoil();
    return error;
  }
  parts_.shared.NoteRefusal(command, error);
  Reply(&replies_, client_.protocol).Simple("QUEUED");
  return absl::OkStatus();
}

bool Conversation::AnswerCheck(Words words) {
  if (words.size() != 2 || !absl::EqualsIgnoreCase(words[0], "info") ||
      !absl::EqualsIgnoreCase(words[1], "replication") || transaction_.is_open())
    return false;
  const bool is_away = NeedsOtherNode(turn_->admission());
  if (is_away && client_.user.has_value()) return false;
  std::string lines = is_away ? "role:slave\r\n" : ReplicationLines(parts_.shared);
  if (!client_.user.has_value()) lines.resize(lines.find('\n') + 1);
  Reply(&replies_, client_.protocol).Verbatim("# Replication\r\n" + lines);
  turn_->EndReply("", absl::OkStatus());
  return true;
}

absl::Status Conversation::Admit(const Request& request, Plan& plan) {
  const Route route = request.spec.route;
  if (route == Route::kLogin) return absl::OkStatus();
  if (!client_.user.has_value()) return why_stranger_;
  // Were MULTI or SELECT refused in a busy moment, the commands behind it would do something else.
  const bool is_of_client = route == Route::kClient || route == Route::kMulti ||
                            route == Route::kDiscard || request.spec.name == "unwatch";
  if (!is_of_client) SLIP_RETURN_IF_ERROR(turn_->admission());
  SLIP_RETURN_IF_ERROR(request.AddToPlan(request.spec, request.words, plan));
  if (parts_.shared.group == nullptr) return absl::OkStatus();
  const bool needs_active = route == Route::kExec
                                ? transaction_.needs_active_node()
                                : NeedsActiveNode(request.spec, plan, *parts_.shared.rules);
  if (turn_->door() != gossip::Door::kOpen)
    return needs_active ? StandbyError(*parts_.shared.group) : absl::OkStatus();
  needs_active_node_ |= needs_active || request.spec.name == "role";
  if (needs_active && (transaction_.is_open() || route == Route::kWatch))
    transaction_.NoteNeedsActiveNode();
  return absl::OkStatus();
}

absl::optional<absl::Status> Conversation::Dispatch(Request& request) {
  Plan plan;
  absl::Status status = Admit(request, plan);
  if (transaction_.Takes(request.spec)) {
    if (status.ok()) status = transaction_.Queue(request);
    if (status.ok()) request.reply.Simple("QUEUED");
    if (IsAccessDenied(status)) parts_.access_log->AddRefusal(request.LogEntry());
    return status.ok() ? status : RefuseToQueue(request.spec.name, status);
  }
  if (!status.ok()) {
    transaction_.NoteRefused(request.spec);
    return status;
  }
  switch (request.spec.route) {
    case Route::kUpdate:
    case Route::kEachKey:
    case Route::kScript:
      return DispatchUpdate(request, std::move(plan));
    case Route::kLogin:
    case Route::kClient:
      return RunOnClient(request);
    case Route::kWalk:
      RunWalk(request, scan_place_, Later());
      return absl::nullopt;
    case Route::kMulti:
      request.reply.Ok();
      return transaction_.Open();
    case Route::kExec:
      transaction_.Execute(request, Later());
      return absl::nullopt;
    case Route::kDiscard:
      if (!transaction_.is_open()) return Error("ERR DISCARD without MULTI");
      break;
    case Route::kWatch:
      if (plan.keys.empty()) break;
      transaction_.Watch(request, std::move(plan), Later());
      return absl::nullopt;
  }
  transaction_.Clear();
  request.reply.Ok();
  return absl::OkStatus();
}

absl::optional<absl::Status> Conversation::DispatchUpdate(Request& request, Plan plan) {
  if (request.spec.route == Route::kEachKey &&
      PartSizeOf(plan.keys, *parts_.shared.rules) < plan.keys.size()) {
    RunEachKey(request, std::move(plan), Later());
  } else if (absl::optional<absl::Status> status = turn_->TryAtOnce(plan, request.AsUpdate())) {
    return status;
  } else if (absl::optional<Command> command = LeaderCommandOf(request, plan)) {
    RunAtLeader(request, std::move(plan), *std::move(command), Later());
  } else {
    turn_->Run(std::move(plan), request.AsUpdate(), Later());
  }
  return absl::nullopt;
}

absl::Status Conversation::RunOnClient(Request& request) {
  Update unused(parts_.shared.service, Update::Source::kGiven);
  Keyspace keys(&unused, &parts_.shared, request.prefix());
  SLIP_RETURN_IF_ERROR(
      request.spec.run({request.words, request.reply, keys, client_, parts_.shared}));
  if (request.spec.name == "reset") {
    transaction_.Clear();
    Authenticate();
  }
  return absl::OkStatus();
}

Then Conversation::Later() {
  return [this](const absl::Status& status) {
    EndCommand(status);
    Resume();
  };
}

void Conversation::EndCommand(const absl::Status& status) {
  if (IsAccessDenied(status)) parts_.access_log->AddRefusal(request_->LogEntry());
  if (!client_.user.has_value()) return turn_->EndReply("", status);
  turn_->EndReply(request_->spec.name, client_.user->identity.grants.Conceal(status),
                  queued_count_);
}

}  // namespace slipstream::node::redis

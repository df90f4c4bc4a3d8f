#include "node/wire/wire_serial.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "node/record/command.h"
#include "node/service/field_error.h"
#include "node/wire/wire_marks.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

using Is = storage::Precondition::Kind;

// In the order of Command::Kind.
constexpr std::array kKinds = {v1::COMMAND_KIND_GET,    v1::COMMAND_KIND_PUT,
                               v1::COMMAND_KIND_DELETE, v1::COMMAND_KIND_INCREMENT,
                               v1::COMMAND_KIND_TOUCH,  v1::COMMAND_KIND_COMPARE};
static_assert(kKinds.size() == static_cast<size_t>(Command::Kind::kCompare) + 1);

absl::Status CheckForwardedCount(absl::string_view field, size_t count) {
  if (count <= kForwardedCountMax) return absl::OkStatus();
  return InvalidField(field, absl::StrCat(count, " elements, of at most ", kForwardedCountMax));
}

void Describe(Condition condition, v1::Precondition& message) {
  if (condition.kind == Is::kVersion) {
    *message.mutable_version() = ToProto(condition.version);
  } else if (condition.kind == Is::kValue) {
    message.set_value(std::move(condition.value));
  } else {
    message.set_present(condition.kind == Is::kPresent);
  }
}

void Describe(Command command, v1::Command& message) {
  message.set_kind(kKinds[static_cast<size_t>(command.kind)]);
  message.set_key(std::move(command.key));
  message.set_value(std::move(command.value));
  message.set_ttl_ns(absl::ToInt64Nanoseconds(command.ttl.value_or(absl::ZeroDuration())));
  message.set_expires_at_ms(command.expires_at_ms);
  message.set_by(command.by);
  message.set_must_exist(command.must_exist);
  for (Condition& each : command.conditions)
    Describe(std::move(each), *message.add_preconditions());
  if (!command.token.empty()) message.set_token(gossip::PackToken(command.token));
  message.set_timeout_ms(absl::ToInt64Milliseconds(command.timeout));
  message.set_hop_count(command.hop_count);
}

absl::StatusOr<Command> CommandFromProto(v1::Command& message) {
  const auto* const kind = std::find(kKinds.begin(), kKinds.end(), message.kind());
  if (kind == kKinds.end())
    return InvalidField("kind", absl::StrCat(message.kind(), " is no command"));
  Command command{.kind = static_cast<Command::Kind>(kind - kKinds.begin()),
                  .key = std::move(*message.mutable_key()),
                  .value = std::move(*message.mutable_value()),
                  .by = message.by(),
                  .must_exist = message.must_exist(),
                  .expires_at_ms = message.expires_at_ms(),
                  .timeout = absl::Milliseconds(message.timeout_ms()),
                  .hop_count = message.hop_count()};
  if (message.ttl_ns() > std::numeric_limits<int64_t>::max()) {
    return InvalidField("ttl_ns", "has over 63 bits");
  }
  if (message.ttl_ns() != 0)
    command.ttl = absl::Nanoseconds(static_cast<int64_t>(message.ttl_ns()));
  for (const v1::Precondition& each : message.preconditions()) {
    const absl::StatusOr<storage::Precondition> read = FromProto(each);
    if (!read.ok()) return InElement("preconditions", command.conditions.size(), read.status());
    command.conditions.push_back({read->kind, read->version, std::string(read->value)});
  }
  SLIP_ASSIGN_OR_RETURN(command.token, TokenFromBytes("token", message.token()));
  return command;
}

void Describe(absl::StatusOr<CommandResult> outcome, v1::CommandOutcome& message) {
  if (!outcome.ok()) {
    message.set_code(outcome.status().raw_code());
    message.set_message(std::string(outcome.status().message()));
    return message.set_reason(base::ReasonOf(outcome.status()));
  }
  message.set_found(outcome->found);
  message.set_value(std::move(outcome->value));
  *message.mutable_version() = ToProto(outcome->version);
  message.set_expires_at_ms(outcome->expires_at_ms);
  if (outcome->superseded_by.hlc != 0) {
    *message.mutable_superseded_by() = ToProto(outcome->superseded_by);
  }
}

absl::StatusOr<CommandResult> OutcomeFromProto(v1::CommandOutcome& message) {
  if (message.code() != 0) {
    const absl::Status status(static_cast<absl::StatusCode>(message.code()), message.message());
    return message.reason().empty() ? status : base::WithReason(status, message.reason());
  }
  return CommandResult{.found = message.found(),
                       .value = std::move(*message.mutable_value()),
                       .version = FromProto(message.version()),
                       .expires_at_ms = message.expires_at_ms(),
                       .superseded_by = FromProto(message.superseded_by())};
}

}  // namespace

absl::StatusOr<storage::Precondition> FromProto(const v1::Precondition& message) {
  using Precondition = storage::Precondition;
  switch (message.condition_case()) {
    case v1::Precondition::kPresent:
      return Precondition{.kind = message.present() ? Is::kPresent : Is::kAbsent,
                          .key = message.key()};
    case v1::Precondition::kVersion:
      return Precondition{
          .kind = Is::kVersion, .key = message.key(), .version = FromProto(message.version())};
    case v1::Precondition::kValue:
      return Precondition{.kind = Is::kValue, .key = message.key(), .value = message.value()};
    case v1::Precondition::CONDITION_NOT_SET:
      break;
  }
  return InvalidField("condition", "is missing");
}

v1::ForwardRequest ToProto(ForwardRequest request) {
  v1::ForwardRequest message;
  for (Command& command : request.commands) Describe(std::move(command), *message.add_commands());
  return message;
}

v1::ForwardResponse ToProto(ForwardResponse response) {
  v1::ForwardResponse message;
  for (auto& outcome : response.outcomes) Describe(std::move(outcome), *message.add_outcomes());
  return message;
}

absl::StatusOr<ForwardRequest> FromProto(v1::ForwardRequest message) {
  SLIP_RETURN_IF_ERROR(CheckForwardedCount("commands", message.commands_size()));
  ForwardRequest request;
  for (v1::Command& each : *message.mutable_commands()) {
    absl::StatusOr<Command> command = CommandFromProto(each);
    if (!command.ok()) return InElement("commands", request.commands.size(), command.status());
    request.commands.push_back(*std::move(command));
  }
  return request;
}

absl::StatusOr<ForwardResponse> FromProto(v1::ForwardResponse message) {
  SLIP_RETURN_IF_ERROR(CheckForwardedCount("outcomes", message.outcomes_size()));
  ForwardResponse response;
  for (v1::CommandOutcome& each : *message.mutable_outcomes()) {
    response.outcomes.push_back(OutcomeFromProto(each));
  }
  return response;
}

v1::ConfirmRequest ToProto(const ConfirmRequest& request) {
  v1::ConfirmRequest message;
  message.set_window_end(request.window_end);
  message.set_key_ids(PackKeyIds({}, request.key_ids));
  return message;
}

v1::ConfirmResponse ToProto(const ConfirmResponse& response) {
  v1::ConfirmResponse message;
  message.set_actor(static_cast<uint64_t>(response.actor));
  for (const base::Version& version : response.versions) *message.add_versions() = ToProto(version);
  return message;
}

absl::StatusOr<ConfirmRequest> FromProto(const v1::ConfirmRequest& message) {
  ConfirmRequest request{.window_end = message.window_end()};
  SLIP_ASSIGN_OR_RETURN(request.key_ids, UnpackKeyIds("key_ids", {}, message.key_ids()));
  return request;
}

absl::StatusOr<ConfirmResponse> FromProto(const v1::ConfirmResponse& message) {
  ConfirmResponse response{.actor = base::ActorId{message.actor()}};
  for (const v1::Version& version : message.versions()) {
    response.versions.push_back(FromProto(version));
  }
  return response;
}

}  // namespace slipstream::node

#include "cli/import_run.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/item_json.h"
#include "gossip/marks/level.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

// More would hide what else is to be said.
constexpr uint64_t kFaultsShownMax = 20;

// The rest of a file may look like something else, and its first row is no heading.
std::string FlagsForTheRest(const Dialect& dialect) {
  if (dialect.format != ImportFormat::kCsv && dialect.format != ImportFormat::kEnv &&
      dialect.format != ImportFormat::kProperties) {
    return "";
  }
  return absl::StrCat(FlagOf(dialect),
                      dialect.first_row == FirstRow::kHeading ? " --no-heading " : " ");
}

}  // namespace

ImportRun::ImportRun(PairReader& pairs, const ByteInput& input, Client& client, Progress& progress,
                     const Options& options)
    : pairs_(pairs),
      input_(input),
      client_(client),
      progress_(progress),
      options_(options),
      reader_(pairs, options.mode,
              options.on_fault == OnFault::kLeaveOut
                  ? [this](const absl::Status& fault) { LeaveOut(fault); }
                  : ImportReader::LeaveOut()) {}

absl::Status ImportRun::Run(const Interrupt& interrupt) {
  absl::Status status = client_.Pipeline(
      [&](v1::PipelineRequest& group) { return !interrupt.is_noted() && SendNext(group); },
      [this](const v1::PipelineResponse& response) { return TakeResults(response); });
  if (status.ok() && !read_.ok()) status = InFile(read_);
  if (status.ok() && interrupt.is_noted()) status = absl::CancelledError("interrupted");
  return status.ok() ? status : WithProgress(status);
}

ImportCounts ImportRun::counts() const {
  return {.put_count = done_count_ - deleted_count_,
          .deleted_count = deleted_count_,
          .sent_bytes = sent_bytes_,
          .expired_count = reader_.expired_count(),
          .left_out_count = left_out_count_,
          .superseded_count = superseded_count_};
}

std::optional<v1::KeyRange> ImportRun::SentRange() const {
  if (least_key_.empty()) return std::nullopt;
  v1::KeyRange range;
  range.set_from(least_key_);
  range.set_to(greatest_key_ + '\0');
  return range;
}

bool ImportRun::SendNext(v1::PipelineRequest& group) {
  std::vector<uint64_t> places;
  const absl::StatusOr<bool> more = reader_.Next(client_.Now(), group, places);
  // What was read before the error is still brought to an end.
  read_ = more.status();
  if (!more.ok() || !*more) return false;
  std::vector<Sent>& sent = in_flight_.emplace_back();
  for (const v1::Operation& operation : group.operations()) {
    sent.push_back({places[sent.size()], operation.kind() == v1::OPERATION_KIND_DELETE});
    sent_bytes_ += operation.key().size() + operation.value().size();
    if (least_key_.empty() || operation.key() < least_key_) least_key_ = operation.key();
    if (operation.key() > greatest_key_) greatest_key_ = operation.key();
    options_.warnings.NoteKey(operation.key());
  }
  for (const std::string& warning : options_.warnings.Take()) progress_.Say(warning);
  progress_.Show({.key_count = done_count_,
                  .bytes = input_.read_bytes(),
                  .bytes_total = input_.total_bytes()});
  return true;
}

absl::Status ImportRun::TakeResults(const v1::PipelineResponse& response) {
  const size_t sent_count = in_flight_.empty() ? 0 : in_flight_.front().size();
  if (static_cast<size_t>(response.results_size()) != sent_count) {
    return absl::InternalError(
        absl::StrCat(client_.endpoint(), " answered ", FormatCount(response.results_size()), " of ",
                     FormatCount(sent_count, pairs_.place_word(), pairs_.places_word())));
  }
  const std::vector<Sent> sent = std::move(in_flight_.front());
  in_flight_.pop_front();
  superseded_count_ += response.superseded_size();
  for (size_t i = 0; i < sent.size(); ++i) {
    SLIP_RETURN_IF_ERROR(TakeResult(response.results(static_cast<int>(i)), sent[i]));
  }
  return absl::OkStatus();
}

absl::Status ImportRun::TakeResult(const v1::PipelineResponse::Result& result, const Sent& sent) {
  if (result.code() == 0) {
    ++done_count_;
    if (sent.is_delete) ++deleted_count_;
    return absl::OkStatus();
  }
  const bool is_unknown = result.reason() == gossip::kReasonOutcomeUnknown;
  absl::Status status(static_cast<absl::StatusCode>(result.code()),
                      absl::StrCat(pairs_.place_word(), " ", FormatCount(sent.place),
                                   is_unknown ? ": " : " was refused: ", Escape(result.message())));
  if (!result.reason().empty()) status = base::WithReason(status, result.reason());
  if (absl::IsInvalidArgument(status) && options_.on_fault == OnFault::kLeaveOut) {
    LeaveOut(status);
    return absl::OkStatus();
  }
  unsure_place_ = sent.place;
  if (is_unknown) {
    status = client_.WithHowToSettle(WithUnsettledVersion(status, VersionText(result.version())));
  }
  return InFile(status);
}

void ImportRun::LeaveOut(const absl::Status& fault) {
  if (left_out_count_ < kFaultsShownMax) {
    progress_.Say(absl::StrCat("slipctl: ", InFile(fault).message()));
  } else if (left_out_count_ == kFaultsShownMax) {
    progress_.Say(absl::StrCat("slipctl: further ", pairs_.places_word(),
                               " that are left out are only counted"));
  }
  ++left_out_count_;
}

absl::Status ImportRun::InFile(const absl::Status& status) const {
  return WithMessage(status, absl::StrCat(options_.file_name, ": ", status.message()));
}

absl::Status ImportRun::WithProgress(const absl::Status& status) const {
  uint64_t place = unsure_place_;
  if (place == 0)
    place = in_flight_.empty() ? reader_.next_place() : in_flight_.front().front().place;
  std::string done = absl::StrCat("no ", pairs_.place_word(), " is surely done");
  if (done_count_ > 0) {
    done = absl::StrCat("all ", pairs_.places_word(), " before ", FormatCount(place), " are done (",
                        FormatCount(done_count_, "key", "keys"), "); add ",
                        FlagsForTheRest(pairs_.dialect()), "--from-", pairs_.place_word(), "=",
                        place, " to go on from there");
  }
  return WithMessage(status, absl::StrCat(status.message(), "; ", done));
}

}  // namespace slipstream::cli

#include "node/edge/host_reports.h"

#include <cstdint>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "google/protobuf/util/json_util.h"
#include "node/edge/edge_records.h"
#include "node/service/field_error.h"
#include "node/service/ranges/digest_run.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// A host that was retired is forgotten after so long.
constexpr absl::Duration kHostLife = absl::Hours(24);
constexpr int kRenewalsPerLife = 6;

std::string HostKeyOf(const std::vector<std::string>& parts) {
  constexpr size_t kDigitCount = 32;
  std::string text;
  for (const std::string& part : parts) absl::StrAppend(&text, part.size(), " ", part);
  return absl::StrCat(kHostRecordPrefix, base::ToHex(base::Sha256(text)).substr(0, kDigitCount));
}

// The result has no report if `value` is no record. Any writer may put such a key.
v1::FolderHost ParseHostRecord(const std::string& value) {
  google::protobuf::util::JsonParseOptions of_any_version;
  of_any_version.ignore_unknown_fields = true;
  v1::FolderHost host;
  return JsonStringToMessage(value, &host, of_any_version).ok() ? host : v1::FolderHost();
}

bool IsSilent(const v1::FolderHost& host) { return host.state() == v1::HOST_STATE_SILENT; }

}  // namespace

absl::Status HostReports::Take(const std::string& caller, const v1::FolderReport& report) {
  if (report.prefix().empty()) return InvalidField("prefix", "is empty");
  if (report.ByteSizeLong() > kFolderReportBytesMax) {
    return InvalidField("output",
                        absl::StrCat("a report has at most ", kFolderReportBytesMax, " bytes"));
  }
  Guest guest{.caller = caller, .host = {}, .heard_at = SteadyNow()};
  guest.host.set_name(report.host());
  *guest.host.mutable_report() = report;
  if (report.is_last()) guest.host.set_state(v1::HOST_STATE_SILENT);
  guest.host.mutable_report()->clear_is_first();

  absl::MutexLock turn(&turn_);
  SLIP_ASSIGN_OR_RETURN(const std::string key, ChooseKey(caller, report));
  {
    absl::MutexLock lock(&mutex_);
    const auto known = guests_.find(key);
    if (known == guests_.end()) {
      SLIP_RETURN_IF_ERROR(CheckRoom(caller));
    } else if (known->second.host.SerializeAsString() == guest.host.SerializeAsString()) {
      guest.stored = known->second.stored;
      guest.stored_at = known->second.stored_at;
    }
    // An edge passes it on even if its disk is full.
    guests_[key] = guest;
    SweepLater();
  }
  const bool is_stored =
      guest.heard_at - guest.stored_at < kHostLife / kRenewalsPerLife && IsOwn(key, guest);
  return is_stored ? absl::OkStatus() : Store(key, std::move(guest));
}

// A new process takes the key of its folder, as the last one has most likely ended. If that reports
// again, the two are clones.
absl::StatusOr<std::string> HostReports::ChooseKey(const std::string& caller,
                                                   const v1::FolderReport& report) {
  const std::string main =
      HostKeyOf({caller, options_.is_of_one_machine ? "" : report.host(), report.directory()});
  if (report.is_first()) return main;
  const std::string clone = absl::StrCat(main, "/", absl::Hex(report.run(), absl::kZeroPad16));
  // A record that cannot be read is replaced by this report.
  const auto read = [this](const std::string& key) {
    return service_.replica->Get(key, WallNow()).value_or(storage::ReadResult());
  };
  const v1::FolderHost holder = ParseHostRecord(read(main).value);
  if (holder.has_report() && holder.report().run() != report.run() && !IsSilent(holder)) {
    absl::MutexLock lock(&mutex_);
    const auto own = guests_.find(main);
    if (own == guests_.end()) return clone;
    // This node has heard of a later process than the record, if its disk is full.
    if (own->second.stored == base::Version() && own->second.host.report().run() == report.run())
      return main;
    if (own->second.host.report().run() == report.run()) guests_.erase(own);
    return clone;
  }
  if (!read(clone).found) return main;
  const storage::Mutation removal{.kind = storage::Mutation::Kind::kDelete, .key = clone};
  SLIP_RETURN_IF_ERROR(
      service_.Write(/*caller=*/nullptr, {removal}, storage::Atomicity::kEach).status());
  absl::MutexLock lock(&mutex_);
  guests_.erase(clone);
  return main;
}

absl::Status HostReports::CheckRoom(const std::string& caller) const {
  const auto refuse = [](size_t count, absl::string_view whose) {
    return base::WithReason(absl::ResourceExhaustedError(absl::StrCat(
                                "the node has the reports of ", count, " folders", whose)),
                            base::kReasonTooBusy);
  };
  if (guests_.size() >= options_.folders_max) return refuse(guests_.size(), "");
  const auto count = static_cast<size_t>(absl::c_count_if(
      guests_, [&caller](const auto& each) { return each.second.caller == caller; }));
  return count < options_.of_one_caller_max ? absl::OkStatus() : refuse(count, " from this client");
}

// Else the sync has reported at another node since, or an operator has had it forgotten.
bool HostReports::IsOwn(const std::string& key, const Guest& guest) const {
  return guest.stored == service_.replica->store().VersionOf(base::KeyIdOf(key));
}

absl::Status HostReports::Store(const std::string& key, Guest guest) {
  std::string value;
  SLIP_CHECK(google::protobuf::util::MessageToJsonString(guest.host, &value).ok());
  const storage::Mutation put{
      .key = key,
      .value = value,
      .expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(WallNow() + kHostLife))};
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult written,
                        service_.Write(/*caller=*/nullptr, {put}, storage::Atomicity::kEach));
  service_.host->RunWhenDurable(written.lsn, [](const absl::Status&) {});  // Begins a flush.
  guest.stored = written.versions.front();
  guest.stored_at = SteadyNow();
  absl::MutexLock lock(&mutex_);
  guests_[key] = std::move(guest);
  return absl::OkStatus();
}

void HostReports::SweepLater() {
  if (!std::exchange(is_sweeping_, true))
    loop_.RunAfter(options_.sweep_period, [this] { Sweep(); });
}

void HostReports::Sweep() {
  absl::MutexLock turn(&turn_);
  std::map<std::string, Guest> fallen_silent;
  std::map<std::string, Guest> silent;
  {
    absl::MutexLock lock(&mutex_);
    const absl::Duration now = SteadyNow();
    std::erase_if(guests_,
                  [now](const auto& each) { return now - each.second.heard_at > kHostLife; });
    for (auto& [key, guest] : guests_) {
      if (IsSilent(guest.host)) silent[key].stored = guest.stored;
      if (IsSilent(guest.host) || now - guest.heard_at <= options_.silence_max) continue;
      guest.host.set_state(v1::HOST_STATE_SILENT);
      fallen_silent.emplace(key, guest);
    }
    is_sweeping_ = false;
    if (!guests_.empty()) SweepLater();
  }
  for (const auto& [key, guest] : silent) {
    if (guest.stored == base::Version() || IsOwn(key, guest)) continue;
    absl::MutexLock lock(&mutex_);
    guests_.erase(key);
  }
  for (auto& [key, guest] : fallen_silent) {
    // If this fails, the host passes for one that lags, which fails a rollout too.
    if (IsOwn(key, guest)) Store(key, std::move(guest)).IgnoreError();
  }
}

absl::StatusOr<std::vector<HostReports::Record>> HostReports::ReadRecords() const {
  const storage::ListRange range = storage::RangeOfPrefix(kHostRecordPrefix);
  SLIP_RETURN_IF_ERROR(CheckKeyIndex(service_, range));
  const std::set<base::ActorId> running = RunningActors(*service_.replica);
  std::vector<Record> records;
  ReplicaList list = service_.replica->List({.range = range});
  for (ListPage page; !page.is_last;) {
    SLIP_ASSIGN_OR_RETURN(page, list.Next({}, WallNow()));
    for (const ListItem& item : page.items) {
      v1::FolderHost host = ParseHostRecord(item.value);
      if (!host.has_report()) continue;
      if (!running.contains(item.version.actor)) host.set_state(v1::HOST_STATE_SILENT);
      host.set_key(item.key);
      records.push_back({std::move(host), item.version});
    }
  }
  return records;
}

absl::StatusOr<std::vector<v1::FolderHost>> HostReports::Read() const {
  SLIP_ASSIGN_OR_RETURN(std::vector<Record> records, ReadRecords());
  std::vector<v1::FolderHost> hosts;
  hosts.reserve(records.size());
  for (Record& record : records) hosts.push_back(std::move(record.host));
  return hosts;
}

absl::Status HostReports::Recall() {
  SLIP_ASSIGN_OR_RETURN(std::vector<Record> records, ReadRecords());
  absl::MutexLock lock(&mutex_);
  for (Record& record : records) {
    record.host.set_state(v1::HOST_STATE_SILENT);
    const std::string key = std::exchange(*record.host.mutable_key(), "");
    guests_.try_emplace(key, Guest{.caller = "",
                                   .host = std::move(record.host),
                                   .heard_at = SteadyNow(),
                                   .stored = record.version});
    SweepLater();
  }
  return absl::OkStatus();
}

std::vector<v1::FolderHost> HostReports::Own() const {
  absl::MutexLock lock(&mutex_);
  std::vector<v1::FolderHost> hosts;
  hosts.reserve(guests_.size());
  for (const auto& [key, guest] : guests_) hosts.push_back(guest.host);
  return hosts;
}

}  // namespace slipstream::node

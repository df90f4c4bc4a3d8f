#include "cli/folder/sync_run.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/classify.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
#include "cli/client/outcome.h"
#include "cli/folder/broken_pipe.h"
#include "cli/folder/first_process.h"
#include "cli/folder/installer.h"
#include "cli/folder/key_feed.h"
#include "cli/lock/boot_clock.h"
#include "cli/mirror/offers.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/watch/watch_run.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// Until then, keys that are no version pass for one that is on its way.
constexpr absl::Duration kMismatchPatience = absl::Seconds(10);
// Without a change of the keys, they are looked at again after so long: for a check that may pass
// by now, and for a folder that was changed by hand.
constexpr absl::Duration kRecheckPause = absl::Minutes(1);
// The same after a mismatch, or an error of the disk.
constexpr absl::Duration kTroublePause = absl::Seconds(5);
// After a failed command; doubled each time.
constexpr absl::Duration kCommandPauseMin = absl::Seconds(1);
constexpr absl::Duration kCommandPauseMax = absl::Seconds(30);
constexpr absl::Duration kConnectPause = absl::Seconds(1);

// Installs what a feed brings. Its times are of the boot clock. Not thread-safe.
class Keeper {
 public:
  Keeper(const SyncOptions* options, KeyFeed* feed, Installer* installer)
      : options_(*options), feed_(*feed), installer_(*installer) {}

  // Returns at the end of the feed.
  void Run() {
    while (true) {
      const KeyFeed::News news = feed_.Await(std::min({look_at_, restore_at_, command_at_}));
      if (news == KeyFeed::News::kEnd) return;
      if (news == KeyFeed::News::kChange) NoteChange();
      if (BootNow() >= look_at_) Look();
      if (BootNow() >= restore_at_) Restore();
      if (BootNow() >= command_at_) RunCommand();
    }
  }

 private:
  void NoteChange() {
    look_at_ = BootNow() + options_.quiet_time;
    if (options_.ignores_manifest && HasWaited(kMismatchPatience + options_.quiet_time))
      Tell(absl::StrCat("the keys are never quiet for ", DescribeDuration(options_.quiet_time)));
  }

  void Look() {
    const absl::StatusOr<SyncedKeys> keys = feed_.Read();
    const absl::Status status = keys.ok() ? installer_.Install(*keys) : keys.status();
    const bool is_decided = status.ok() || absl::IsFailedPrecondition(status);
    look_at_ = BootNow() + (is_decided ? kRecheckPause : kTroublePause);
    if (absl::IsUnavailable(status)) {
      if (HasWaited(kMismatchPatience) && status.message() != told_)
        Tell(status.message(), keys.ok() ? installer_.DescribeDifference(*keys) : "");
      return;
    }
    waits_since_ = absl::InfiniteDuration();
    command_at_ = BootNow();
    if (status.ok()) {
      told_.clear();
    } else {
      Tell(status.message());
    }
  }

  void Restore() {
    if (const absl::Status status = installer_.RestoreLast(); !status.ok())
      installer_.Say(status.message());
    restore_at_ = BootNow() + kRecheckPause;
    command_at_ = BootNow();
  }

  void RunCommand() {
    const absl::Status status =
        installer_.is_command_due() ? installer_.RunCommand() : absl::OkStatus();
    if (status.ok()) {
      command_at_ = absl::InfiniteDuration();
      command_pause_ = kCommandPauseMin;
      return;
    }
    installer_.Say(
        absl::StrCat(status.message(), "; trying again in ", DescribeDuration(command_pause_)));
    command_at_ = BootNow() + command_pause_;
    command_pause_ = std::min(2 * command_pause_, kCommandPauseMax);
  }

  // Notes that the keys are no version, and returns whether that has lasted so long.
  bool HasWaited(absl::Duration patience) {
    waits_since_ = std::min(waits_since_, BootNow());
    return BootNow() - waits_since_ >= patience;
  }

  void Tell(absl::string_view trouble, const std::string& detail = "") {
    if (std::exchange(told_, std::string(trouble)) != trouble)
      installer_.Say(absl::StrCat("the folder stays as it is: ", trouble, detail));
  }

  const SyncOptions& options_;
  KeyFeed& feed_;
  Installer& installer_;
  absl::Duration look_at_ = BootNow() + kTroublePause;
  absl::Duration restore_at_ = BootNow() + kRecheckPause;
  absl::Duration command_at_ = BootNow() + kCommandPauseMin;  // One may be due from the last run.
  absl::Duration command_pause_ = kCommandPauseMin;
  absl::Duration waits_since_ = absl::InfiniteDuration();
  std::string told_;
};

// A host may start before its node, so this also waits for the first connection.
absl::Status FeedFromWatch(const SyncOptions& sync, const Session& session, KeyFeed& feed,
                           Installer& installer) {
  v1::WatchRequest request;
  request.mutable_range()->set_prefix(sync.prefix);
  request.set_allow_behind(sync.allows_behind);
  request.set_present(true);
  request.set_expiry(true);
  const WatchRun::Options options{
      .wants_present = true,
      .handle = [&feed](const v1::WatchResponse& response) { return feed.Take(response); },
      .say = [&installer](absl::string_view message) { installer.Say(message); }};
  for (std::string told;; absl::SleepFor(kConnectPause)) {
    absl::StatusOr<std::unique_ptr<Client>> client =
        Client::Connect(session.nodes, session.timeout);
    const absl::Status status = client.ok()
                                    ? WatchRun(request, options, *std::move(client), &session).Run()
                                    : client.status();
    if (!IsTransient(status)) return status;
    const std::string why = DescribeError(status);
    if (std::exchange(told, why) != why) installer.Say(why + "; trying again");
  }
}

absl::StatusOr<SyncedKeys> ListSyncedKeys(const std::string& prefix, Client& client) {
  v1::ListRequest request;
  request.mutable_range()->set_prefix(prefix);
  SyncedKeys keys;
  const auto take = [&](const Client::Items& items) -> absl::Status {
    for (const auto& item : items)
      SLIP_RETURN_IF_ERROR(keys.Set(prefix, item.key(), &item.value()).status());
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(client.List(request, take));
  keys.lack = client.TakeLack();
  return keys;
}

// Prefers a node that has caught up with a majority, which it does for any digest at that level.
absl::StatusOr<std::unique_ptr<Client>> ConnectToCurrentNode(const std::string& prefix,
                                                             const Session& session,
                                                             Installer& installer) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  if (session.nodes.endpoints.size() > 1)
    SLIP_RETURN_IF_ERROR(SeekCurrentNode(*client, session.nodes));
  const absl::Status status =
      client->RootOfPrefix(prefix + kManifestPath, session.timeout).status();
  if (absl::IsPermissionDenied(status)) return status;
  const absl::Status current =
      status.ok() ? CheckEdgeIsCurrent(prefix, session.timeout, *client) : status;
  if (current.ok()) return client;
  installer.Say("warning: there may be a newer version: " + DescribeError(current));
  if (status.ok()) return client;
  return Client::Connect(session.nodes, session.timeout);
}

absl::Status SyncOnce(const SyncOptions& options, const Session& session, Installer& installer) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        ConnectToCurrentNode(options.prefix, session, installer));
  if (!options.ignores_manifest) client->SetBehind(BehindOfFlag(options.allows_behind));
  std::optional<SyncedKeys> keys;
  const TimeLimit limit{node::SteadyNow() + session.timeout, session.timeout};
  absl::Status status = client->Retry(limit, [&]() -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(keys, ListSyncedKeys(options.prefix, *client));
    if (options.ignores_manifest) {
      absl::SleepFor(options.quiet_time);
      SLIP_ASSIGN_OR_RETURN(const SyncedKeys later, ListSyncedKeys(options.prefix, *client));
      if (later.files != keys->files) return absl::UnavailableError("the keys keep changing");
    }
    return installer.Install(*keys);
  });
  if (absl::IsDeadlineExceeded(status) && keys.has_value())
    status =
        WithMessage(status, absl::StrCat(status.message(), installer.DescribeDifference(*keys)));
  if (status.ok() && keys.has_value() && !keys->lack.empty())
    installer.Say("warning: " + keys->lack);
  if (installer.is_command_due()) status.Update(installer.RunCommand());
  if (!options.ignores_manifest && keys.has_value() && !keys->manifest.empty())
    installer.reporter().SendLast(*client);
  return status;
}

}  // namespace

absl::Status Sync(const SyncOptions& options, Session& session) {
  ServeAsInitIfFirst();
  OutliveReaders();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Installer> installer,
                        Installer::Open(&options, &session));
  if (options.is_once) return SyncOnce(options, session, *installer);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<KeyFeed> feed,
                        KeyFeed::Open(options.prefix, BehindOfFlag(options.allows_behind)));
  if (!options.ignores_manifest) installer->reporter().Start();
  std::thread keeper([&] { Keeper(&options, feed.get(), installer.get()).Run(); });
  const absl::Status status = FeedFromWatch(options, session, *feed, *installer);
  feed->End();
  keeper.join();
  return status;
}

}  // namespace slipstream::cli

#include "cli/folder/installer.h"

#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/client/outcome.h"
#include "cli/folder/bystanders.h"
#include "cli/folder/folder_io.h"
#include "cli/folder/links.h"
#include "cli/folder/output_tap.h"
#include "cli/mirror/offers.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

using Outcome = TargetFolder::Outcome;

// An edge takes a while to notice a silent link, so its phase alone is not enough.
absl::Status CheckEdge(const v1::MirrorStatus& mirror, const std::string& key,
                       absl::Duration timeout, Client& client) {
  const absl::Status behind = absl::UnavailableError("the edge has not caught up with its hub");
  if (mirror.phase() != v1::MIRROR_PHASE_FOLLOWING) return behind;
  SLIP_ASSIGN_OR_RETURN(const v1::CompareMirrorResponse both, client.CompareMirror(key, timeout));
  return both.edge().digest() == both.hub().digest() ? absl::OkStatus() : behind;
}

absl::StatusOr<std::string> ReadAgreedManifest(const std::string& prefix, const Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_RETURN_IF_ERROR(CheckEdgeIsCurrent(prefix, session.timeout, *client));
  SLIP_ASSIGN_OR_RETURN(const v1::GetResponse agreed, client->Get(prefix + kManifestPath));
  return agreed.value();
}

std::string NameVersion(const Manifest& manifest) {
  if (manifest.number != 0) return DescribeVersion(manifest);
  return FormatCount(manifest.file_count, "key", "keys") + " without a manifest";
}

absl::Status CheckFit(const SyncedKeys& keys, const SyncOptions& options) {
  if (keys.files.empty() && !options.allows_empty) {
    return absl::FailedPreconditionError(absl::StrCat(
        Quote(options.prefix), " has no files; --allow-empty lets sync empty the folder"));
  }
  return CheckFolderSize(options.prefix, keys.files.size(), keys.bytes);
}

std::vector<std::string> FaultsOfKeys(const Files& files) {
  std::vector<std::string> faults = FaultsOfPaths(files);
  for (const auto& [path, content] : files) {
    if (content.bytes().size() > kFolderFileBytesMax)
      faults.push_back(absl::StrCat(Quote(path), " has over ", FormatBytes(kFolderFileBytesMax)));
  }
  return faults;
}

}  // namespace

// The level of an edge leaves its hub out.
absl::Status CheckEdgeIsCurrent(const std::string& prefix, absl::Duration timeout, Client& client) {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, client.Status());
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    if (!mirror.uploads() && absl::StartsWith(prefix, mirror.prefix()))
      SLIP_RETURN_IF_ERROR(CheckEdge(mirror, prefix + kManifestPath, timeout, client));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Installer>> Installer::Open(const SyncOptions* options,
                                                           Session* session) {
  std::unique_ptr<Installer> installer(new Installer(options, session));
  SLIP_ASSIGN_OR_RETURN(installer->shell_, Shell::Open(session->environment));
  const auto say = [self = installer.get()](absl::string_view message) { self->Say(message); };
  SLIP_ASSIGN_OR_RETURN(installer->target_, TargetFolder::Open(*options, say));
  const TargetFolder& target = *installer->target_;
  installer->reporter_.emplace(options->prefix, target.path(), session, say);
  if (!target.is_command_due()) installer->reporter_->NoteRunning({target.number()});
  return installer;
}

absl::Status Installer::Install(const SyncedKeys& keys) {
  const std::string id = base::VersionIdOf(keys.manifest);
  if (id != wanted_.id) {
    wanted_ = {ParseManifest(keys.manifest).value_or(Manifest()).number, id};
    reporter_->ClearRefusal();
  }
  check_output_.clear();
  const absl::Status status = InstallVersion(keys);
  if (status.ok()) {
    placed_ = wanted_;
    if (!is_command_due()) NoteSuccess();
  } else if (!absl::IsUnavailable(status)) {
    reporter_->NoteRefusal(wanted_, status, check_output_);
  }
  return status;
}

void Installer::NoteSuccess() {
  reporter_->NoteRunning(placed_.id.empty() ? VersionName{target_->number()} : placed_);
  if (placed_.id == wanted_.id) reporter_->ClearRefusal();
}

absl::Status Installer::InstallVersion(const SyncedKeys& keys) {
  const bool was_settled = std::exchange(is_settled_, false);
  SLIP_ASSIGN_OR_RETURN(const Manifest manifest, FindVersion(keys));
  SLIP_RETURN_IF_ERROR(CheckFit(keys, options_));
  SLIP_ASSIGN_OR_RETURN(const Outcome outcome, Place(manifest, keys.files));
  if (outcome != Outcome::kUnchanged || !was_settled) Print(outcome, manifest);
  last_.emplace(manifest, keys.files);
  is_settled_ = true;
  return absl::OkStatus();
}

absl::Status Installer::RestoreLast() {
  if (is_settled_) return absl::OkStatus();
  if (!last_.has_value()) {
    if (has_told_of_edit_ || target_->is_as_installed()) return absl::OkStatus();
    has_told_of_edit_ = true;
    return absl::FailedPreconditionError(
        "the folder was changed on this host, and stays so until a version can be installed");
  }
  SLIP_ASSIGN_OR_RETURN(const Outcome outcome, Place(last_->first, last_->second));
  if (outcome != Outcome::kUnchanged) Print(outcome, last_->first);
  return absl::OkStatus();
}

absl::StatusOr<Outcome> Installer::Place(const Manifest& manifest, const Files& files) {
  Folder folder = manifest.FolderOf(files);
  SLIP_RETURN_IF_ERROR(RefuseFaults("the manifest names what is no path", FaultsOfFolder(folder)));
  const std::set<std::string> outside = FindOutsideLinks(folder.links, target_->path());
  if (!outside.empty() && !options_.allows_outside_links) {
    return absl::FailedPreconditionError(
        absl::StrCat("links lead out of ", Escape(target_->path()), " in version ", manifest.number,
                     ", which takes --allow-outside-links: ", NamePaths(outside)));
  }
  const auto check = [&](const CheckView& view) {
    earlier_warning_ = std::exchange(warning_, "");
    const absl::Status status = RunCheck(view, files);
    if (const std::string process = FindProcessWithin(view.target); status.ok() && !process.empty())
      Warn(process + " works in the folder, and so stays in the old one; start it elsewhere");
    reporter_->NoteWarning(warning_);
    if (status.ok()) {
      check_output_.clear();
      return status;
    }
    return absl::FailedPreconditionError(
        absl::StrCat("--check has failed (", status.message(), ") for ", NameVersion(manifest)));
  };
  absl::StatusOr<Outcome> outcome = target_->Install(std::move(folder), manifest.number, check);
  if (is_command_due()) reporter_->NoteSwap();
  return outcome;
}

absl::Status Installer::RunCheck(const CheckView& view, const Files& files) {
  if (options_.check.empty()) return absl::OkStatus();
  absl::Status status;
  const absl::Status viewed =
      options_.shuns_namespace
          ? absl::CancelledError()
          : RunInView(view, [&] { status = RunCheckAt(view.staged, view.current); });
  if (viewed.ok()) return status;
  // The service of the packages has "true" for no check.
  if (!options_.shuns_namespace && !absl::StrContains(options_.check, "SLIPCTL_DIR") &&
      options_.check != "true") {
    Warn(
        absl::StrCat("there is no mount namespace, so --check reads the old version unless it "
                     "uses $SLIPCTL_DIR (",
                     viewed.message(), ")"));
  }
  WarnOfAbsolutePaths(files);
  return RunCheckAt(view.staged, view.target);
}

absl::Status Installer::RunCheckAt(const std::string& staged, const std::string& current) {
  absl::Status status;
  const auto run = [&](int output) {
    status = shell_->Run(options_.check, {{"SLIPCTL_DIR", staged}, {"SLIPCTL_CURRENT", current}},
                         /*input=*/"", options_.time_limit, output);
  };
  const auto print = [this](absl::string_view bytes) {
    absl::MutexLock lock(&streams_mutex_);
    session_.error << bytes << std::flush;
  };
  SLIP_ASSIGN_OR_RETURN(check_output_, TapOutput(run, print, kCheckOutputBytesMax));
  return status;
}

void Installer::Warn(const std::string& warning) {
  absl::StrAppend(&warning_, warning_.empty() ? "" : "; ", warning);
  if (!absl::StrContains(earlier_warning_, warning)) Say("warning: " + warning);
}

void Installer::WarnOfAbsolutePaths(const Files& files) {
  const std::string top = target_->path() + "/";
  std::set<std::string> paths;
  for (const auto& [path, content] : files) {
    if (absl::StrContains(content.bytes(), top)) paths.insert(path);
  }
  if (paths.empty()) return;
  Warn(absl::StrCat(
      Escape(top), " stands in ", NamePaths(paths),
      "; a check that follows such a path reads the old version, so make it relative"));
}

absl::StatusOr<Manifest> Installer::FindVersion(const SyncedKeys& keys) const {
  const std::string prefix = Quote(options_.prefix);
  const std::string digest = DigestOf(keys.files);
  const absl::Status fit =
      RefuseFaults(absl::StrCat("keys of ", prefix, " cannot be files"), FaultsOfKeys(keys.files));
  // Only a manifest can show that the missing keys are none of the folder's.
  if (!keys.lack.empty() && ParseManifest(keys.manifest).value_or(Manifest()).digest != digest)
    return absl::UnavailableError(keys.lack);
  if (options_.ignores_manifest) {
    SLIP_RETURN_IF_ERROR(fit);
    return Manifest{.file_count = keys.files.size(), .digest = digest, .modes = options_.modes};
  }
  if (keys.manifest.empty()) {
    return absl::UnavailableError(
        absl::StrCat(prefix,
                     " has no manifest at this node; is it the prefix of an apply, and at an edge "
                     "downloaded? --no-manifest does without one"));
  }
  SLIP_ASSIGN_OR_RETURN(Manifest manifest, ParseManifest(keys.manifest));
  if (manifest.digest != digest) {
    // Between two versions, one name may be a file and a folder.
    if (!fit.ok()) return absl::UnavailableError(fit.message());
    return absl::UnavailableError(absl::StrCat(
        "the keys of ", prefix, " do not match the manifest of version ", manifest.number,
        "; if an apply has broken off, or a key was written by hand, apply again"));
  }
  SLIP_RETURN_IF_ERROR(fit);
  SLIP_RETURN_IF_ERROR(manifest.Unpack(keys.files));
  if (manifest.number < target_->number()) SLIP_RETURN_IF_ERROR(ConfirmOlder(keys.manifest));
  return manifest;
}

absl::Status Installer::ConfirmOlder(const std::string& manifest) const {
  const absl::StatusOr<std::string> agreed = ReadAgreedManifest(options_.prefix, session_);
  if (agreed.ok() && *agreed == manifest) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the node has an older version than the folder, which no majority confirms",
                   agreed.ok() ? "" : ": " + DescribeError(agreed.status())));
}

absl::Status Installer::RunCommand() {
  const absl::Status outcome = target_->RunCommand([this] {
    if (options_.command.empty()) return absl::OkStatus();
    // Standard output is for sync's own lines.
    const absl::Status status =
        shell_->Run("exec >&2; " + options_.command, {{"SLIPCTL_DIR", target_->path()}},
                    /*input=*/"", options_.time_limit);
    if (status.ok()) return status;
    return WithMessage(
        status, absl::StrCat("the folder is in place, but --exec has failed: ", status.message()));
  });
  if (!is_command_due()) {
    NoteSuccess();
  } else if (placed_.id == wanted_.id && !placed_.id.empty()) {
    reporter_->NoteRefusal(placed_, outcome, "");
  }
  return outcome;
}

std::string Installer::DescribeDifference(const SyncedKeys& keys) const {
  if (target_->number() == 0) return "";
  Drift drift = FindDrift(target_->path(),
                          ParseManifest(keys.manifest).value_or(Manifest()).FolderOf(keys.files));
  drift.changed.merge(drift.foreign);
  return drift.changed.empty()
             ? ""
             : "\n  The keys differ from the folder in " + NamePaths(drift.changed);
}

void Installer::Say(absl::string_view message) {
  absl::MutexLock lock(&streams_mutex_);
  session_.error << absl::StrCat("slipctl: ", message, "\n");
}

void Installer::Print(Outcome outcome, const Manifest& manifest) {
  const char* const state = outcome == Outcome::kInstalled  ? "installed"
                            : outcome == Outcome::kRestored ? "restored"
                                                            : "unchanged";
  Json json{{"state", state}, {"file_count", manifest.file_count}, {"digest", manifest.digest}};
  if (manifest.number != 0) {
    json.update({{"number", manifest.number},
                 {"applied_by", manifest.applied_by},
                 {"applied_at", manifest.applied_at},
                 {"message", manifest.message},
                 {"changed", manifest.changed}});
  }
  std::string text = absl::StrCat(state, ": ", NameVersion(manifest));
  if (outcome == Outcome::kInstalled && !manifest.changed.empty())
    absl::StrAppend(&text, " (changes ",
                    NamePaths({manifest.changed.begin(), manifest.changed.end()}), ")");
  absl::MutexLock lock(&streams_mutex_);
  session_.out << (session_.format == OutputFormat::kJson ? Line(json) : text + "\n") << std::flush;
}

}  // namespace slipstream::cli

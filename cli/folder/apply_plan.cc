#include "cli/folder/apply_plan.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/revert/revert_report.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {
namespace {

absl::Status KeepStrays(const HeldKeys& held, ApplyPlan& plan) {
  std::vector<std::string> faults;
  Files known;
  for (const auto& [path, content] : held.files) {
    if (!plan.wanted.files.emplace(path, content).second) continue;
    plan.strays.Add(path);
    if (held.expiring.contains(path)) faults.push_back(Quote(path) + " expires");
    // A later key may be a private file of a run that broke off.
    if (plan.is_present_whole ||
        (plan.present.has_value() && held.versions.at(path) < held.versions.at(kManifestPath))) {
      known.emplace(path, content);
    } else {
      plan.private_strays.Add(path);
    }
  }
  if (plan.strays.count == 0) return absl::OkStatus();
  // A merge leaves the modes that are there.
  if (!known.empty()) plan.wanted.modes.merge(plan.present->modes.ApplyTo(std::move(known)).modes);
  plan.wanted.modes.merge(ModeRules().ApplyTo(plan.wanted.files).modes);
  for (std::string& fault : FaultsOfFolder(plan.wanted)) faults.push_back(std::move(fault));
  SLIP_RETURN_IF_ERROR(RefuseFaults(
      "nothing was changed: keys without a file would spoil the version, and --prune deletes them",
      faults));
  uint64_t bytes = 0;
  for (const auto& [path, content] : plan.wanted.files)
    bytes += path.size() + content.bytes().size();
  return CheckFolderSize("the version", plan.wanted.files.size(), bytes);
}

void CompareFiles(const HeldKeys& held, ApplyPlan& plan) {
  const auto note = [&](const std::string& path, ChangeKind kind, const char* action) {
    plan.counts.changes[kind].Add(path);
    plan.actions[path] = action;
    if (!held.intent.has_value() || !held.intent->contains(path)) plan.writes.push_back(path);
  };
  // Deletes come first, so that the two versions do not add up.
  for (const auto& [path, content] : held.files) {
    if (!plan.wanted.files.contains(path)) note(path, ChangeKind::kDelete, "delete");
  }
  for (const auto& [path, content] : plan.wanted.files) {
    if (!held.files.contains(path)) {
      note(path, ChangeKind::kPutBack, "add");
    } else if (held.files.at(path) != content || held.expiring.contains(path)) {
      note(path, ChangeKind::kOverwrite, "overwrite");
    } else {
      ++plan.counts.equal_count;
    }
  }
}

// These are in the manifest alone.
void CompareLinksAndFolders(const Folder& before, ApplyPlan& plan) {
  const auto note = [&plan](const std::string& path, ChangeKind kind, const std::string& action) {
    plan.counts.changes[kind].Add(path);
    std::string& all = plan.actions[path];
    absl::StrAppend(&all, all.empty() ? "" : ", ", action);
  };
  for (const auto& [path, target] : before.links) {
    if (!plan.wanted.links.contains(path)) note(path, ChangeKind::kDelete, "delete link");
  }
  for (const auto& [path, target] : plan.wanted.links) {
    const auto old = before.links.find(path);
    if (old != before.links.end() && old->second == target) {
      ++plan.counts.equal_count;
      continue;
    }
    note(path, old == before.links.end() ? ChangeKind::kPutBack : ChangeKind::kOverwrite,
         "link to " + Escape(target));
  }
  for (const std::string& path : EmptyFoldersOf(before)) {
    if (!plan.wanted.modes.contains(path)) note(path, ChangeKind::kDelete, "delete");
  }
  for (const std::string& path : EmptyFoldersOf(plan.wanted)) {
    if (!before.modes.contains(path)) note(path, ChangeKind::kPutBack, "add");
  }
}

// That is what a stricter umask does. The top is often of an earlier checkout.
bool LocksOut(const Folder& before, const Folder& wanted) {
  for (const FileMode users : {0070U, 0007U}) {
    size_t had_count = 0;
    size_t kept_count = 0;
    for (const auto& [path, mode] : before.modes) {
      const FileMode bit = ReadingBitsOf(path) & users;
      const auto next = wanted.modes.find(path);
      if (path == kTopPath || next == wanted.modes.end() || (mode & bit) == 0) continue;
      ++had_count;
      if ((next->second & bit) != 0) ++kept_count;
    }
    const bool shuts_top = (before.modes.at(kTopPath) & ~wanted.modes.at(kTopPath) &
                            ReadingBitsOf(kTopPath) & users) != 0;
    if (kept_count == 0 && had_count + (shuts_top ? 1 : 0) > 1) return true;
  }
  return false;
}

void FindMaybePrivate(const Source& local, const HeldKeys& held, ApplyPlan& plan) {
  for (const std::string& path : local.maybe_private) {
    if ((plan.is_present_whole && held.files.contains(path)) ||
        ReadersOf(path, plan.wanted.modes) == 0)
      continue;
    plan.exposed.push_back(absl::StrFormat(
        "\"%s\": is new and gets the mode %03o, but this checkout keeps all files private",
        Escape(path), plan.wanted.modes.at(path)));
  }
}

void CompareModes(const Folder& before, ApplyPlan& plan) {
  for (const auto& [path, mode] : before.modes) {
    const auto wanted = plan.wanted.modes.find(path);
    if (wanted == plan.wanted.modes.end() || wanted->second == mode) continue;
    plan.new_modes.Add(path);
    std::string& action = plan.actions[path];
    absl::StrAppendFormat(&action, "%smode %03o to %03o", action.empty() ? "" : ", ", mode,
                          wanted->second);
  }
}

void FindExposed(const HeldKeys& held, ApplyPlan& plan) {
  const Manifest& present = *plan.present;
  const std::set<std::string> held_paths = PathsOf(held.files);
  for (const auto& [path, mode] : plan.wanted.modes) {
    const auto removed = present.removed_modes.find(path);
    const bool returns = removed != present.removed_modes.end();
    if (!returns && plan.is_present_whole && !held_paths.contains(path)) continue;
    const FileMode before = returns ? removed->second : present.modes.ModeOf(path);
    if ((mode & ~before & ReadingBitsOf(path)) == 0) continue;
    // Keys that do not match their manifest do not tell which paths its common modes were for.
    const bool is_sure = returns || plan.is_present_whole || present.modes.others.contains(path);
    plan.exposed.push_back(absl::StrFormat("\"%s\": mode %03o to %03o%s", Escape(path), before,
                                           mode, is_sure ? "" : ", unless it is new"));
  }
}

// A private file or folder that git has moved or copied is known only by its content.
void FindExposedCopies(const HeldKeys& held, ApplyPlan& plan) {
  struct Original {
    std::string path;
    FileMode readers = 0;  // Of all files with that content.
  };
  const FileModes modes = plan.present->modes.ApplyTo(held.files).modes;
  std::map<base::Digest, Original> originals;
  for (const auto& [path, content] : held.files) {
    Original& original = originals.try_emplace(content.digest(), Original{path}).first->second;
    original.readers |= ReadersOf(path, modes);
  }
  for (const auto& [path, content] : plan.wanted.files) {
    const auto original = originals.find(content.digest());
    const bool stays = held.files.contains(path) && held.files.at(path) == content;
    if (original == originals.end() || content.bytes().empty() || stays) continue;
    if ((ReadersOf(path, plan.wanted.modes) & ~original->second.readers) == 0) continue;
    plan.exposed.push_back(absl::StrFormat("\"%s\": has the content of the private \"%s\"",
                                           Escape(path), Escape(original->second.path)));
  }
}

// A rollback may bring a private file back, with the mode that git gives it.
void RememberRemoved(const HeldKeys& held, ApplyPlan& plan) {
  const Manifest& present = *plan.present;
  const auto remember = [&plan](const std::string& path, FileMode mode) {
    if (IsPrivate(path, mode) && !plan.wanted.modes.contains(path) &&
        plan.removed_modes.size() < kRemovedModesMax)
      plan.removed_modes.emplace(path, mode);
  };
  // A run that broke off may have deleted these already.
  for (const auto& [path, mode] : present.modes.others) remember(path, mode);
  for (const std::string& path : PathsOf(held.files)) remember(path, present.modes.ModeOf(path));
  for (const auto& [path, mode] : present.removed_modes) remember(path, mode);
}

}  // namespace

absl::Status HeldKeys::Add(const std::string& prefix, const v1::ScanResponse::Item& item) {
  const std::string path = item.key().substr(prefix.size());
  if (path == kManifestPath) {
    manifest = item.value();
  } else if (path == kIntentPath) {
    intent = std::set<std::string>(absl::StrSplit(item.value(), '\0', absl::SkipEmpty()));
  } else if (absl::string_view above = path; absl::ConsumeSuffix(&above, kManifestPath) &&
                                             WhyNoFolderPrefix(std::string(above)).empty()) {
    return NestingError(item.key());
  } else if (IsFileKey(path, item.value())) {
    files.emplace(path, item.value());
    bytes += path.size() + item.value().size();
  }
  versions[path] = VersionOf(item.version());
  if (item.expires_at_ms() != 0) expiring.insert(path);
  // Between two versions it may hold both.
  return CheckFolderSize(prefix, versions.size() / 2, bytes / 2);
}

absl::Status NestingError(const std::string& manifest_key) {
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was changed: one folder cannot be applied within another, and \"",
      Escape(manifest_key), "\" belongs to one; delete that key if nobody syncs it any more"));
}

absl::StatusOr<ApplyPlan> MakeApplyPlan(const Source& local, const HeldKeys& held, Prune prune) {
  ApplyPlan plan{.wanted = local.folder};
  absl::StatusOr<Manifest> present = ParseManifest(held.manifest);
  if (absl::IsUnimplemented(present.status())) return present.status();
  if (present.ok()) {
    plan.is_present_whole =
        present->digest == DigestOf(held.files) && present->Unpack(held.files).ok();
    plan.present = *std::move(present);
  }
  if (prune == Prune::kNo) SLIP_RETURN_IF_ERROR(KeepStrays(held, plan));
  CompareFiles(held, plan);
  const Folder before = plan.present.value_or(Manifest()).FolderOf(held.files);
  CompareLinksAndFolders(before, plan);
  FindMaybePrivate(local, held, plan);
  if (plan.present.has_value()) {
    CompareModes(before, plan);
    plan.locks_out = !local.declares_modes && LocksOut(before, plan.wanted);
    FindExposed(held, plan);
    FindExposedCopies(held, plan);
    RememberRemoved(held, plan);
  }
  if (held.intent.has_value()) plan.in_doubt.assign(held.intent->begin(), held.intent->end());
  plan.needs_manifest = !plan.is_present_whole || !plan.actions.empty() ||
                        held.intent.has_value() || held.expiring.contains(kManifestPath);
  return plan;
}

std::string ApplyPlanText(const ApplyPlan& plan) {
  std::string text = "The prefix has no version yet.\n";
  if (plan.present.has_value()) {
    text = absl::StrCat("The prefix has ", DescribeVersion(*plan.present), "\n",
                        plan.is_present_whole
                            ? ""
                            : "Keys were written since, by hand or by an unfinished apply.\n");
  }
  Table counts = PlanTable(plan.counts, "add");
  if (plan.new_modes.count > 0)
    counts.AddRow({"new mode", FormatCount(plan.new_modes.count), Examples(plan.new_modes)});
  absl::StrAppend(&text, "\n", counts.Render());
  if (plan.strays.count > 0) absl::StrAppend(&text, "\n", StraysText(plan));
  if (plan.private_strays.count > 0)
    absl::StrAppend(
        &text, "Those whose mode is not known get 0600: ", Examples(plan.private_strays), "\n");
  KeyTally writable;
  for (const auto& [path, mode] : plan.wanted.modes) {
    if ((mode & 0002) != 0) writable.Add(path);
  }
  if (writable.count > 0)
    absl::StrAppend(&text, "\nEvery user of a host may write to ", Examples(writable), "\n");
  if (plan.wanted.modes.at(kTopPath) == kPrivateFolderMode)
    text += "\nThe folder has the mode 700, so on a host only the user of sync can enter it.\n";
  return text;
}

std::string StraysText(const ApplyPlan& plan) {
  if (plan.strays.count == 0) return "";
  return absl::StrCat(
      "Without --prune, ",
      FormatCount(plan.strays.count, "key that has no file stays", "keys that have no file stay"),
      " in the version: ", Examples(plan.strays), "\n");
}

std::string ActionsText(const ApplyPlan& plan) {
  Table lines({{}, {}});
  for (const auto& [path, action] : plan.actions) lines.AddRow({action, Escape(path)});
  return lines.Render();
}

Json ApplyPlanJson(const ApplyPlan& plan) {
  return {{"add", plan.counts.changes[ChangeKind::kPutBack].count},
          {"overwrite", plan.counts.changes[ChangeKind::kOverwrite].count},
          {"delete", plan.counts.changes[ChangeKind::kDelete].count},
          {"keep", plan.counts.equal_count},
          {"new_mode", plan.new_modes.count},
          {"without_file", plan.strays.count},
          {"digest", DigestOf(plan.wanted.files)}};
}

}  // namespace slipstream::cli

#include "cli/mirror/mirror_command.h"

#include <algorithm>
#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/mirror/edge_actions.h"
#include "cli/mirror/hub_actions.h"
#include "cli/mirror/orders.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

void MirrorCommand::Register(CommandLine& line) {
  CLI::App& mirror = line.AddWithActions(
      {.name = "mirror",
       .help = {.group = "Cluster",
                .summary = "Manage and monitor replication between edges and a hub",
                .details =
                    "An edge is a node outside the cluster that downloads some prefixes and\n"
                    "uploads its own. The cluster is its hub. Each action has its own --help.",
                .examples = {"slipctl mirror add --download config/ --upload shop/17/",
                             "slipctl mirror list"}}});
  RegisterAdd(line, mirror);
  line.AddAction(mirror,
                 {.name = "list",
                  .help = {.summary = "At the hub: show the prefixes and each edge's state",
                           .examples = {"slipctl mirror list", "slipctl mirror list -o json"}}},
                 ListMirrors);
  RegisterRemove(line, mirror);
  RegisterResume(line, mirror);
}

void MirrorCommand::RegisterAdd(CommandLine& line, CLI::App& mirror) {
  const auto run = [this](Session& session) -> absl::StatusOr<ExitCode> {
    if (prefixes_.empty()) return UsageError("add needs --download or --upload");
    SLIP_ASSIGN_OR_RETURN(const auto prefixes, prefixes_.Parse());
    UploadTerms terms{.keeps = keep_};
    if (!bytes_max_.empty()) {
      const absl::StatusOr<uint64_t> bytes = base::ParseSize(bytes_max_);
      if (!bytes.ok()) return UsageError(absl::StrCat("--bytes-max: ", bytes.status().message()));
      terms.bytes_max = *bytes;
    }
    const auto uploads = [](const node::MirroredPrefix& each) { return each.uploads(); };
    if ((keep_ || !bytes_max_.empty()) && std::none_of(prefixes.begin(), prefixes.end(), uploads))
      return UsageError("--keep and --bytes-max go with --upload");
    if (!prefixes_.covers_sessions()) return AddAnchors(prefixes, terms, session);
    if (keep_)
      return UsageError("--keep goes without --sessions, which would never end at the hub");
    // The values come last, so that a command that is broken off offers none without its deadline.
    SLIP_ASSIGN_OR_RETURN(const ExitCode code,
                          AddAnchors({prefixes.rbegin(), prefixes.rend()}, terms, session));
    session.error << "slipctl: an edge needs " << EdgeFlagsFor(prefixes) << "\n";
    return code;
  };
  CLI::App& add = line.AddAction(
      mirror,
      {.name = "add",
       .help = {.summary = "At the hub: allow prefixes to be mirrored",
                .details =
                    "Any number of edges may download a prefix, but only one may upload it.\n"
                    "For an existing prefix, only --keep and --bytes-max are updated.",
                .examples = {"slipctl mirror add --download config/",
                             "slipctl mirror add --download config/ --upload shop/17/",
                             "slipctl mirror add --upload shop/17/ --keep --bytes-max 10GiB"}},
       .timeout = kSerialTimeout},
      run);
  prefixes_.AddTo(add);
  add.add_flag("--keep", keep_, "Keep uploaded keys at the hub despite deletes and expiry");
  add.add_option("--bytes-max", bytes_max_, "Storage quota of an upload at the hub; 0: no limit")
      ->type_name("SIZE")
      ->check(base::WhyNoValue);
}

void MirrorCommand::RegisterRemove(CommandLine& line, CLI::App& mirror) {
  const auto run = [this](Session& session) -> absl::StatusOr<ExitCode> {
    if (prefixes_.empty() && edge_name_.empty())
      return UsageError("remove needs --download, --upload or --edge");
    SLIP_ASSIGN_OR_RETURN(const auto prefixes, prefixes_.Parse());
    return RemoveAnchors(prefixes, edge_name_, session);
  };
  CLI::App& remove = line.AddAction(
      mirror,
      {.name = "remove",
       .help = {.summary = "At the hub: stop mirroring a prefix, or forget an edge",
                .details =
                    "The keys stay on both sides. To lock an edge out, revoke its certificate.",
                .examples = {"slipctl mirror remove --upload shop/17/ --edge shop17",
                             "slipctl mirror remove --download config/"}},
       .timeout = kSerialTimeout},
      run);
  prefixes_.AddTo(remove);
  remove.add_option("--edge", edge_name_, "Unlist this edge until it reconnects")
      ->type_name("NAME")
      ->check(base::WhyNoValue);
}

absl::StatusOr<ExitCode> MirrorCommand::Resume(Session& session) const {
  const Consent consent = yes_ ? Consent::kGiven : Consent::kAsked;
  if (keep_edge_ && !preferred_.empty()) return UsageError("--keep-edge goes without --prefer");
  if (!preferred_.empty() && preferred_ != "hub" && preferred_ != "edge")
    return UsageError(absl::StrCat("--prefer: ", Quote(preferred_), " is not hub or edge"));
  if (edge_name_.empty() && !all_) {
    v1::ResumeMirrorRequest request;
    request.set_prefix(resumed_prefix_);
    request.set_keep_edge(keep_edge_);
    request.set_prefer_edge(preferred_ == "edge");
    return ResumeMirror(request, consent, session);
  }
  if (all_ && !edge_name_.empty()) return UsageError("--all goes without --edge");
  const v1::MirrorSide side = keep_edge_             ? v1::MIRROR_SIDE_EDGE_ONLY
                              : preferred_ == "edge" ? v1::MIRROR_SIDE_EDGE
                              : preferred_ == "hub"  ? v1::MIRROR_SIDE_HUB
                                                     : v1::MIRROR_SIDE_UNSPECIFIED;
  return ResumeEdges({edge_name_, resumed_prefix_, side, consent}, session);
}

void MirrorCommand::RegisterResume(CommandLine& line, CLI::App& mirror) {
  CLI::App& resume = line.AddAction(
      mirror,
      {.name = "resume",
       .help = {.summary = "Resume a stopped mirror",
                .details =
                    "An upload merges its keys with the hub's, and stops any other machine that\n"
                    "uploads them. A download replaces the edge's keys with the hub's. The\n"
                    "command waits until the mirror has caught up or --timeout passes; the mirror\n"
                    "continues either way.\n"
                    "At the hub, give --edge or --all; on a conflict it asks which side wins.\n"
                    "At the edge, give neither; the hub wins by default.",
                .examples = {"slipctl mirror resume --edge shop17",
                             "slipctl mirror resume --all --prefer edge",
                             "slipctl mirror resume shop/17/ --keep-edge"}},
       .timeout = absl::Minutes(10)},
      [this](Session& session) { return Resume(session); });
  resume.add_option("PREFIX", resumed_prefix_, "The mirror's prefix, if several are stopped");
  resume.add_option("--edge", edge_name_, "At the hub: the edge, as mirror list names it")
      ->type_name("NAME")
      ->check(base::WhyNoValue);
  resume.add_flag("--all", all_, "At the hub: all edges");
  resume.add_option("--prefer", preferred_, "Whose value wins a conflict: hub or edge")
      ->type_name("SIDE")
      ->check(base::WhyNoValue);
  resume.add_flag("--keep-edge", keep_edge_,
                  "Do not merge: the hub loses keys that the edge lacks");
  resume.add_flag("--yes", yes_, "Delete keys, or stop another uploader, without confirmation");
}

}  // namespace slipstream::cli

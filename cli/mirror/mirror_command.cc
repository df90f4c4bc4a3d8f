#include "cli/mirror/mirror_command.h"

#include "absl/status/statusor.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/mirror/edge_actions.h"
#include "cli/mirror/hub_actions.h"

namespace slipstream::cli {

void MirrorCommand::Register(CommandLine& line) {
  CLI::App& mirror = line.AddWithActions(
      {.name = "mirror",
       .help = {.group = "Cluster",
                .summary = "Let edges mirror prefixes, and see how they are",
                .details =
                    "An edge is a node outside the cluster that downloads some prefixes and "
                    "uploads its own.\nThe cluster is its hub. Each action has a help of its own.",
                .examples = {"slipctl mirror add --download config/ --upload shop/17/",
                             "slipctl mirror list"}}});
  const auto add = [this](Session& session) -> absl::StatusOr<ExitCode> {
    if (prefixes_.empty()) return UsageError("add needs --download or --upload");
    SLIP_ASSIGN_OR_RETURN(const auto prefixes, prefixes_.Parse());
    return AddAnchors(prefixes, session);
  };
  prefixes_.AddTo(line.AddAction(
      mirror,
      {.name = "add",
       .help = {.summary = "At the hub: allow prefixes to be mirrored",
                .details = "Any number of edges may download a prefix, but only one may upload "
                           "it.\nA prefix that was added before stays as it is.",
                .examples = {"slipctl mirror add --download config/",
                             "slipctl mirror add --download config/ --upload shop/17/"}},
       .timeout = kSerialTimeout},
      add));
  line.AddAction(mirror,
                 {.name = "list",
                  .help = {.summary = "At the hub: show the prefixes, and how each edge is",
                           .examples = {"slipctl mirror list", "slipctl mirror list -o json"}}},
                 ListMirrors);
  RegisterRemove(line, mirror);
  RegisterResume(line, mirror);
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
       .help = {.summary = "At the hub: end the mirrors of a prefix, or forget an edge",
                .details =
                    "The keys stay on both sides. To lock an edge out, revoke its certificate.",
                .examples = {"slipctl mirror remove --upload shop/17/ --edge shop17",
                             "slipctl mirror remove --download config/"}},
       .timeout = kSerialTimeout},
      run);
  prefixes_.AddTo(remove);
  remove.add_option("--edge", edge_name_, "Take this edge off the list, until it connects again")
      ->type_name("NAME")
      ->check(base::WhyNoValue);
}

void MirrorCommand::RegisterResume(CommandLine& line, CLI::App& mirror) {
  const auto run = [this](Session& session) {
    v1::ResumeMirrorRequest request;
    request.set_prefix(resumed_prefix_);
    request.set_keep_edge(keep_edge_);
    return ResumeMirror(request, yes_ ? Consent::kGiven : Consent::kAsked, session);
  };
  CLI::App& resume = line.AddAction(
      mirror,
      {.name = "resume",
       .help =
           {.summary = "At an edge: let a stopped mirror go on",
            .details =
                "An upload first fetches the hub's keys, and stops any other machine that uploads "
                "them.\nA download takes the hub's keys in place of the edge's. The command waits "
                "until the mirror\nhas caught up, or for --timeout; the mirror goes on without it.",
            .examples = {"slipctl mirror resume shop/17/",
                         "slipctl mirror resume shop/17/ --keep-edge"}},
       .timeout = absl::Minutes(10)},
      run);
  resume.add_option("PREFIX", resumed_prefix_, "Of the mirror; needed if several are stopped");
  resume.add_flag("--keep-edge", keep_edge_, "Fetch nothing: the hub loses what this edge lacks");
  resume.add_flag("--yes", yes_, "Delete keys without a question");
}

}  // namespace slipstream::cli

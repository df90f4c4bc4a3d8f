#include "cli/fetch/fetch_run.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/backup_node.h"
#include "cli/client/classify.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
#include "cli/fetch/fetch_call.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/text.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/origin_file.h"
#include "node/backup/snapshot_marks.h"
#include "storage/io/disk_full.h"
#include "storage/snapshot/snapshot_copy.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kTick = absl::Milliseconds(10);
// Well below the least silence that a node bears with, which is 1 s.
constexpr uint64_t kTicksPerKeepAlive = 20;

void PutFirst(const std::string& endpoint, Nodes& nodes) {
  std::stable_partition(nodes.endpoints.begin(), nodes.endpoints.end(),
                        [&endpoint](const std::string& each) { return each == endpoint; });
}

// A node that cannot say counts as one that reaches its peers: the fetch will tell what is wrong.
bool IsCutOff(Client& client) {
  const absl::StatusOr<v1::MembersResponse> response = client.Members();
  if (!response.ok() || response->members_size() < 2) return false;
  return std::none_of(response->members().begin(), response->members().end(),
                      [](const v1::Member& each) { return !each.self() && each.reachable(); });
}

// Returns what the node says of all its keys, as the first page of any scan does. A node that
// fails the scan has not said that it is complete.
v1::Incomplete AskIncomplete(Client& client) {
  v1::ScanRequest request;
  request.set_page_size(1);
  request.set_keys_only(true);
  request.set_allow_behind(true);
  absl::StatusOr<v1::ScanResponse> page = client.ScanPage(request);
  // The scan has found the damage itself.
  if (absl::IsDataLoss(page.status())) page = client.ScanPage(request);
  if (page.ok()) return page->incomplete();
  v1::Incomplete refusal;
  refusal.set_cause(absl::IsDataLoss(page.status()) ? v1::Incomplete::CAUSE_DAMAGE
                                                    : v1::Incomplete::CAUSE_CATCHING_UP);
  refusal.set_keys_missing(true);
  refusal.set_message(absl::Utf8SafeCHexEscape(page.status().message()));
  return refusal;
}

class FetchRun {
 public:
  FetchRun(storage::FileSystem* fs, BackupDirectory& directory, node::IfBehind if_behind,
           const Session& session)
      : fs_(fs),
        directory_(directory),
        if_behind_(if_behind),
        session_(session),
        nodes_(session.nodes) {}

  absl::StatusOr<FetchedSnapshot> Run() {
    // Only the node of an earlier snapshot has the same segments.
    if (!directory_.earlier().empty() && directory_.earlier().front().origin.has_value()) {
      PutFirst(directory_.earlier().front().origin->endpoint, nodes_);
    }
    if (nodes_.endpoints.size() > 1) {
      absl::StatusOr<FetchedSnapshot> fetched = FetchPastDamage();
      if (fetched.ok() || damaged_.empty()) return fetched;
      session_.error << "slipctl: " << fetched.status().message()
                     << "; turning to the nodes with damage\n";
      nodes_.endpoints = std::exchange(damaged_, {});
    }
    new_damage_ = if_behind_ == node::IfBehind::kAllow
                      ? storage::NewDamage::kAccept
                      : storage::NewDamage::kAcceptUnlessRootDiffers;
    return FetchPastDamage();
  }

 private:
  // Asks one node after another for as long as their logs are refused, and adds those to
  // `damaged_`.
  absl::StatusOr<FetchedSnapshot> FetchPastDamage() {
    while (true) {
      absl::StatusOr<FetchedSnapshot> fetched = FetchWithRetries();
      if (!absl::IsDataLoss(fetched.status())) return fetched;
      damaged_.push_back(nodes_.endpoints.front());
      if (nodes_.endpoints.size() == 1) return fetched;
      session_.error << "slipctl: passed over " << nodes_.endpoints.front() << ": "
                     << fetched.status().message() << "\n";
      nodes_.endpoints.erase(nodes_.endpoints.begin());
    }
  }

  absl::StatusOr<FetchedSnapshot> FetchWithRetries() {
    absl::StatusOr<std::unique_ptr<FetchCall>> call = Begin();
    SLIP_RETURN_IF_ERROR(call.status());
    for (int retry = 0;; ++retry) {
      absl::Status failure = call.status();
      if (call.ok()) {
        absl::StatusOr<FetchedSnapshot> fetched = Fetch(**call);
        if (fetched.ok()) return fetched;
        failure = (*call)->failure();
        call->reset();
        if (failure.ok() || absl::IsDataLoss(failure)) return Abandon(fetched.status());
      }
      if (!IsTransient(failure) || retry == kFetchRetriesMax) {
        session_.error << "slipctl: " << WhatStays() << "\n";
        return failure;
      }
      if (call.ok()) session_.error << "slipctl: " << failure.message() << "; trying again\n";
      absl::SleepFor(session_.timeout / (1 << (kFetchRetriesMax - retry)));
      call = Begin();
    }
  }

  // Moves to the node with the most complete keys. One that is cut off does not know that it is
  // behind, so any other is better. If all are, the client comes back to the first.
  absl::Status ChooseNode(Client& client) const {
    Completeness choice;
    for (;;) {
      size_t left = nodes_.endpoints.size();
      bool is_cut_off = IsCutOff(client);
      for (; is_cut_off && left > 0; --left) {
        SLIP_RETURN_IF_ERROR(client.MoveOn());
        is_cut_off = IsCutOff(client);
      }
      const absl::Status admitted = choice.Admit(client.endpoint(), AskIncomplete(client));
      if (choice.MovesOn([&] { return client.MoveOn(); })) continue;
      if (admitted.ok() && is_cut_off) {
        session_.error << "slipctl: warning: " << client.endpoint()
                       << " reaches none of its peers, and may lack their latest writes\n";
      }
      return admitted;
    }
  }

  // Begins a call at the first endpoint that will give a snapshot.
  absl::StatusOr<std::unique_ptr<FetchCall>> Begin() {
    const absl::Duration connect_timeout = ConnectTimeout(session_);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                          Client::Connect(nodes_, connect_timeout));
    SLIP_RETURN_IF_ERROR(PreferCurrentNode(*client, nodes_));
    SLIP_RETURN_IF_ERROR(ChooseNode(*client));
    absl::StatusOr<std::unique_ptr<FetchCall>> call;
    const auto ask = [&](node::IfBehind if_behind) -> absl::Status {
      call = FetchCall::Begin({.endpoint = client->endpoint(),
                               .tls_directory = nodes_.tls_directory,
                               .connect_timeout = connect_timeout,
                               .timeout = session_.timeout,
                               .if_behind = if_behind});
      return call.status();
    };
    SLIP_RETURN_IF_ERROR(AskNodesForBackup(*client, session_, if_behind_, ask));
    PutFirst(client->endpoint(), nodes_);
    completeness_ = {};
    completeness_.Use(client->endpoint(), AskIncomplete(*client));
    return call;
  }

  absl::StatusOr<FetchedSnapshot> Fetch(FetchCall& call) {
    const uint64_t moved_before = progress_.moved_bytes;
    SLIP_ASSIGN_OR_RETURN(const storage::CopiedSnapshot copied, Copy(call));
    for (const std::string& path : copied.damaged_paths) {
      session_.error << "slipctl: warning: " << Escape(path)
                     << " is damaged, and so is each snapshot that shares this file; the new one "
                        "does not use it\n";
    }
    SLIP_RETURN_IF_ERROR(CheckAttachments());
    SLIP_ASSIGN_OR_RETURN(const std::string path, directory_.Name(copied.file));
    if (const absl::Status ended = call.End(); !ended.ok()) {
      session_.error << "slipctl: the snapshot is whole, but the node may not have noted the "
                     << "backup: " << ended.message() << "\n";
    }
    FetchedSnapshot fetched{
        .moved_bytes = progress_.moved_bytes,
        // What an attempt before this one has brought counts as moved.
        .reused_bytes = copied.reused_bytes - std::min(copied.reused_bytes, moved_before),
        .completeness = completeness_};
    SLIP_ASSIGN_OR_RETURN(fetched.info, node::ReadSnapshotInfo(fs_, path));
    return fetched;
  }

  // Copies on a thread of its own, while this one attends to the user and to the node.
  absl::StatusOr<storage::CopiedSnapshot> Copy(FetchCall& call) {
    std::atomic<bool> is_stopped = false;
    storage::SnapshotCopyOptions options{.read = {.stopped = &is_stopped},
                                         .new_damage = new_damage_};
    for (const node::SnapshotInfo& info : directory_.earlier()) {
      options.earlier.push_back(info.path);
    }
    const Interrupt interrupt;
    const uint64_t moved_before = progress_.moved_bytes;
    absl::StatusOr<storage::CopiedSnapshot> copied;
    std::atomic<bool> is_done = false;
    std::thread copier([&] {
      node::MerkleEntryHasher hasher;
      copied = storage::CopySnapshot(fs_, call.plan(), directory_.partial_path(), options, call,
                                     hasher, progress_);
      is_done = true;
    });
    {
      Progress fetching(session_.error, "fetching");
      Progress verifying(session_.error, "verifying");
      for (uint64_t tick = 1; !is_done; ++tick) {
        absl::SleepFor(kTick);
        if (interrupt.is_noted()) {
          is_stopped = true;
          call.Cancel();
        }
        if (tick % kTicksPerKeepAlive == 0) call.KeepAlive();
        const uint64_t moved = progress_.moved_bytes - moved_before;
        const uint64_t missing = progress_.missing_bytes;
        if (missing == 0) {
          verifying.Show({.has_keys = false});
        } else {
          fetching.Show({.bytes = moved, .bytes_total = moved + missing, .has_keys = false});
        }
      }
    }
    copier.join();
    if (interrupt.is_noted()) session_.error << "slipctl: interrupted; " << WhatStays() << "\n";
    interrupt.End();
    return copied;
  }

  // Storage knows these files only by their lengths.
  absl::Status CheckAttachments() const {
    const std::string path = directory_.partial_path();
    SLIP_RETURN_IF_ERROR(node::VerifySnapshotMarks(fs_, path));
    const absl::Status origin = node::ReadOriginFile(fs_, path).status();
    return absl::IsNotFound(origin) ? absl::OkStatus() : origin;
  }

  std::string WhatStays() const {
    return absl::StrCat("no snapshot was made; the same command goes on with what is in ",
                        directory_.partial_path());
  }

  // Returns `status`, which another attempt would not mend, in words for the user.
  absl::Status Abandon(const absl::Status& status) const {
    const bool is_full = storage::IsDiskFull(status);
    if (!is_full && !absl::IsDataLoss(status)) return OfThisMachine(status);
    // Nobody else could write to a disk that was left full.
    const absl::Status removed = directory_.RemovePartial();
    if (!removed.ok()) session_.error << "slipctl: " << removed.message() << "\n";
    if (!is_full) return status;
    return WithMessage(
        status, absl::StrCat("the disk of this machine is full, and no snapshot was made; earlier "
                             "ones are as they were: ",
                             status.message()));
  }

  storage::FileSystem* const fs_;
  BackupDirectory& directory_;
  const node::IfBehind if_behind_;
  const Session& session_;
  Nodes nodes_;  // In the order in which they are asked.
  std::vector<std::string> damaged_;
  Completeness completeness_;  // Of the node that is asked last.
  // A damaged log is taken only if no node gives a sound one.
  storage::NewDamage new_damage_ = storage::NewDamage::kRefuse;
  storage::SnapshotCopyProgress progress_;
};

}  // namespace

absl::StatusOr<FetchedSnapshot> FetchSnapshot(storage::FileSystem* fs, BackupDirectory& directory,
                                              node::IfBehind if_behind, const Session& session) {
  return FetchRun(fs, directory, if_behind, session).Run();
}

}  // namespace slipstream::cli

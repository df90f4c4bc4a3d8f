// What happens to processes and directories: the first start, restarts, copies and losses.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_FAULT_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_FAULT_H_

#include <cstddef>

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

struct Size {
  int host_count = 0;
  int founder_count = 0;  // The first hosts list each other in `--peers`; the rest may join.
};

// Starts all hosts on empty directories, before the founding.
void Start(Cluster& cluster, Size size);

// Gives the host a new process, and so a new actor.
void Restart(Cluster& cluster, Host host);
// Builds the entries anew from the log, as a start does without a checkpoint.
void ReadLog(Cluster& cluster, Host host);

// Each replaces the host's last one. A stale node refuses a snapshot.
void CopyDirectory(Cluster& cluster, Host host);
void TakeSnapshot(Cluster& cluster, Host host);

struct Loss {
  enum class Kind { kWipe, kOldCopy, kSnapshot, kDamage };

  Kind kind = Kind::kWipe;
  Host snapshot_of = 0;
  size_t damaged_segment = 0;  // Modulo the length of the log.
};

// Restarts the host with less data, and with doubt. Does nothing if the copy or snapshot is
// missing, or if more than a minority of the voters, or one of two, would be without their data.
void Lose(Cluster& cluster, Host host, const Loss& loss);
// Damages the logs of all voters. From here on the cluster need only come to rest.
void DamageAllVoters(Cluster& cluster, size_t damaged_segment);

// Returns whether a majority of the voters is ready in the latest epoch. From then on a removed
// host may be switched off.
bool IsChangeComplete(const Cluster& cluster);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_FAULT_H_

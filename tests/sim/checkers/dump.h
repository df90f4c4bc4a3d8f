// Dump: all that a node holds, read key by key, with no help of the Merkle tree.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_DUMP_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_DUMP_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/engine.h"
#include "storage/entry.h"

namespace slipstream::sim {

// All entries, tombstones too, in key_id order.
std::vector<storage::Entry> EntriesOf(storage::Engine& engine);

// Their versions, and those of the keys in quarantine that expire: a node whose clock is set back
// still holds these, though it has dropped their values.
std::map<base::KeyId, base::Version> VersionsOf(storage::Engine& engine);

// Their records, in the same order. DATA_LOSS if one does not fit its entry.
absl::StatusOr<std::vector<storage::Record>> RecordsOf(storage::Engine& engine);

// The root of the live ones among `entries`, by definition.
base::Digest RootByDefinition(const std::vector<storage::Entry>& entries);

// Returns `record` with the digest in place of its value if it expires: replicas may differ in
// whether they have dropped it.
storage::Record WithDigestIfItExpires(storage::Record record);

// For messages: key, version and what it is.
std::string Describe(const storage::Record& record);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_DUMP_H_

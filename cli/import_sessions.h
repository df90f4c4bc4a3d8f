// import --sessions: reads a whole file, as the records of a session lie far apart in it, and then
// stores each session at one moment.
#ifndef SLIPSTREAM_CLI_IMPORT_SESSIONS_H_
#define SLIPSTREAM_CLI_IMPORT_SESSIONS_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/client.h"
#include "cli/import_run.h"
#include "cli/sessions/session_writer.h"
#include "cli/terminal/progress.h"
#include "cli/transfer/pair_reader.h"

namespace slipstream::cli {

// `key_prefix` goes before the key of each session, so `pairs` must not add it. A wrong line ends
// the import before it writes.
absl::StatusOr<ImportCounts> ImportSessions(PairReader& pairs, absl::string_view key_prefix,
                                            ImportRun::Options options, Client& client,
                                            Progress& progress);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_IMPORT_SESSIONS_H_

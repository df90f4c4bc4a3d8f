// SessionWriter: stores sessions, each in one batch, so that no value is without its deadline.
//
// A session whose value is put or deleted loses the records that its source does not have.
#ifndef SLIPSTREAM_CLI_SESSIONS_SESSION_WRITER_H_
#define SLIPSTREAM_CLI_SESSIONS_SESSION_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/client/client.h"
#include "cli/sessions/session_sorter.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

struct ImportCounts {
  uint64_t put_count = 0;
  uint64_t deleted_count = 0;
  uint64_t sent_bytes = 0;
  uint64_t expired_count = 0;
  uint64_t left_out_count = 0;
  uint64_t superseded_count = 0;
};

// Nothing may follow an error. Not thread-safe.
class SessionWriter {
 public:
  // Both must outlive this object, which adds to `counts`.
  SessionWriter(Client* client, ImportCounts* counts) : client_(*client), counts_(*counts) {}

  // Puts what is wanted and deletes what is unwanted, at the next Flush or before.
  absl::Status Add(SortedSession sorted);
  absl::Status Flush();

 private:
  void AddPut(const v1::ScanResponse::Item& item);
  void AddDelete(const std::string& key);

  Client& client_;
  ImportCounts& counts_;
  v1::TransactRequest batch_;
  size_t batch_bytes_ = 0;
  // These are deleted only if they are there, as most keys would else get three tombstones.
  std::vector<std::string> leftovers_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SESSIONS_SESSION_WRITER_H_

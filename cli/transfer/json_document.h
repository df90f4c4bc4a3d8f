// JsonDocument: the pairs of a JSON array or object of any size, an entry at a time
// (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_JSON_DOCUMENT_H_
#define SLIPSTREAM_CLI_TRANSFER_JSON_DOCUMENT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/json_cursor.h"
#include "cli/transfer/json_entry.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_source.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Documents may follow each other, as the pages of a listing do; but an object of names stands
// alone, as JSON Lines of another shape must not pass for such objects. Not thread-safe.
class JsonDocument : public PairSource {
 public:
  // `format` is one of those from kJsonEntries to kEtcd.
  JsonDocument(std::unique_ptr<TextLines> lines, ImportFormat format, ImportMode mode,
               const ColumnChoice& columns);

  absl::StatusOr<bool> Next(Pair& pair) override;
  uint64_t place() const override { return entry_count_; }
  uint64_t next_place() const override { return entry_count_ + 1; }
  std::string DescribePlace() const override;
  void AddRemarks(std::vector<std::string>& remarks) const override;

 private:
  enum class Step { kPair, kNothing, kEnd };

  // An array or an object whose closing bracket is still to come.
  struct Open {
    char closing;
    bool is_empty = true;
  };

  absl::StatusOr<Step> StepAtTop(Pair& pair);
  absl::StatusOr<Step> StepWithin(Pair& pair);
  absl::StatusOr<Step> TakeEntry(Pair& pair);
  absl::StatusOr<Step> TakeMember(Pair& pair);
  // Takes the value of the member `name_` of etcd's answer.
  absl::StatusOr<Step> TakeOfEtcd();
  // Passes the `expected` byte, or says that `what` is missing.
  absl::Status Expect(char expected, absl::string_view what);

  std::unique_ptr<TextLines> lines_;
  JsonCursor cursor_;
  ImportFormat format_;
  ImportMode mode_;
  JsonEntry entry_;
  std::vector<Open> open_;  // Two at most: etcd's answer, and its array.
  JsonMembers members_;
  JsonValue name_;
  JsonValue value_;
  bool has_begun_ = false;
  bool has_more_ = false;  // etcd says so of its last answer.
  bool has_keys_ = false;  // etcd has counted some.
  uint64_t entry_count_ = 0;
  uint64_t entry_line_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_JSON_DOCUMENT_H_

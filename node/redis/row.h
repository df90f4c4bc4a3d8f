// Row: writes of one collection that follow each other in a pipeline. They are one update, so that
// its value is written once.
#ifndef SLIPSTREAM_NODE_REDIS_ROW_H_
#define SLIPSTREAM_NODE_REDIS_ROW_H_

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/request.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by a Conversation.
class Row {
 public:
  static constexpr size_t kCommandsMax = 4096;

  // Returns whether a row may begin with that command.
  static bool BeginsWith(const CommandSpec& spec);
  // Returns whether the command `words` may follow in a row for the key `name`.
  static bool GoesOnWith(absl::string_view name, Words words);

  // `first`, which has `plan`, and the words of `commands` must outlive the row.
  Row(const Request* first, Plan plan, std::vector<Words> commands)
      : first_(*first), plan_(std::move(plan)), commands_(std::move(commands)) {}

  // Returns nothing if `then` follows instead, as after Turn::Run.
  absl::optional<absl::Status> Run(Then then);
  // Takes the outcome of that. Ends the reply to each command, in `replies`. Returns false instead
  // if nothing was done, as one of them would fail, so that they are to run one by one.
  bool Answer(const absl::Status& outcome, std::string& replies);

  // How many of the commands it has got to. A slow row leaves the others to a later one.
  size_t size() const { return std::max<size_t>(reply_ends_.size(), 1); }

 private:
  void Attempt(Update& update);

  const Request& first_;
  const Plan plan_;
  const std::vector<Words> commands_;
  std::string replies_;
  std::vector<size_t> reply_ends_;
  bool has_failed_ = false;  // The last attempt, before its commit.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_ROW_H_

#include "node/redis/commands/shared.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {

void Shared::NoteRefusal(absl::string_view command, const absl::Status& status) const {
  const std::string cause = CauseOf(status);
  if (cause.empty()) return;
  ++counts.refusal_count;
  // What meets all commands alike is one kind.
  const bool is_general = command.empty() || NeedsOtherNode(status);
  notices.Add(absl::StrCat("The Redis port has refused ",
                           is_general ? "a request" : absl::AsciiStrToUpper(command), ": ", cause),
              Now());
}

}  // namespace slipstream::node::redis

#include "tests/sim/checkers/session_checker.h"

#include "absl/strings/str_cat.h"

namespace slipstream::sim {

void SessionChecker::OnTold(size_t client, absl::string_view key, const base::Version& version) {
  std::set<base::Version>& told = told_[client][std::string(key)];
  const base::Version floor = copies_->GreatestKept(key, told);
  told.insert(version);
  if (version >= floor) return;
  failures_->Report(
      "session", absl::StrCat("client ", client, " is told of ", key, "@", base::ToString(version),
                              " after ", base::ToString(floor)));
}

}  // namespace slipstream::sim

#include "cli/terminal/progress.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kInterval = absl::Milliseconds(200);
// To the line's begin, and remove what stands behind that.
constexpr absl::string_view kClearLine = "\r\x1b[K";

// Returns the share of the whole that is done; 0 if it is not known.
double ShareOf(const Amount& amount) {
  const auto share = [](uint64_t done, const std::optional<uint64_t>& total) {
    return total.value_or(0) == 0 ? 0 : static_cast<double>(done) / static_cast<double>(*total);
  };
  return std::max(share(amount.key_count, amount.key_count_total),
                  share(amount.bytes, amount.bytes_total));
}

}  // namespace

std::string DescribeAmount(const Amount& amount, absl::Duration elapsed) {
  std::string text;
  if (amount.has_keys) {
    text = FormatCount(amount.key_count);
    if (amount.key_count_total.has_value()) {
      absl::StrAppend(&text, " of ", FormatCount(*amount.key_count_total));
    }
    absl::StrAppend(&text, " keys");
  }
  const double seconds = absl::ToDoubleSeconds(elapsed);
  // Deletes, for one, have none.
  if (amount.bytes > 0 || amount.bytes_total.has_value()) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", FormatBytes(amount.bytes));
    if (amount.bytes_total.has_value()) {
      absl::StrAppend(&text, " of ", FormatBytes(*amount.bytes_total));
    }
    if (seconds > 0) {
      const auto rate = static_cast<uint64_t>(static_cast<double>(amount.bytes) / seconds);
      absl::StrAppend(&text, ", ", FormatBytes(rate), "/s");
    }
  }
  const double share = ShareOf(amount);
  if (seconds > 0 && share > 0 && share < 1) {
    absl::StrAppend(&text, ", ", DescribeDuration(elapsed * ((1 - share) / share)), " left");
  }
  return text;
}

Progress::Progress(std::ostream& error, absl::string_view verb)
    : error_(error),
      verb_(verb),
      is_terminal_(::isatty(STDERR_FILENO) == 1),
      begin_(absl::Now()),
      next_(begin_ + kInterval) {}

Progress::~Progress() { Clear(); }

void Progress::Clear() {
  if (is_shown_) error_ << kClearLine << std::flush;
  is_shown_ = false;
}

void Progress::Show(const Amount& amount) {
  if (!is_terminal_) return;
  const absl::Time now = absl::Now();
  if (now < next_) return;
  next_ = now + kInterval;
  is_shown_ = true;
  error_ << kClearLine << verb_ << " " << DescribeAmount(amount, now - begin_) << std::flush;
}

void Progress::Say(absl::string_view text) {
  Clear();
  error_ << text << "\n" << std::flush;
}

}  // namespace slipstream::cli

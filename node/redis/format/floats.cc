#include "node/redis/format/floats.h"

#include <cerrno>
#include <cmath>
#include <cstddef>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"

namespace slipstream::node::redis {
namespace {

// The greatest long double has 4,933 digits.
constexpr size_t kFloatBytesMax = 5 << 10;

template <typename Float>
absl::optional<Float> ParseFloat(absl::string_view text, Float (*convert)(const char*, char**)) {
  if (text.empty() || text.size() >= kFloatBytesMax || absl::ascii_isspace(text[0]))
    return absl::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const Float number = convert(terminated.c_str(), &end);
  const bool is_out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != terminated.data() + text.size() || is_out_of_range || std::isnan(number))
    return absl::nullopt;
  return number;
}

}  // namespace

absl::optional<double> ParseScore(absl::string_view text) { return ParseFloat(text, std::strtod); }

std::string FormatScore(double score) { return absl::StrFormat("%.17g", score); }

absl::optional<long double> ParseAmount(absl::string_view text) {
  return ParseFloat(text, std::strtold);
}

std::string FormatAmount(long double amount) {
  std::string text = absl::StrFormat("%.17f", amount);
  text.erase(text.find_last_not_of('0') + 1);
  return text == "-0." ? "0" : std::string(absl::StripSuffix(text, "."));
}

}  // namespace slipstream::node::redis

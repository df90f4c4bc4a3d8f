// Whatever file is given to `slipctl import`: what is read is within the limits, does not depend on
// how the bytes arrive, and is the same when it is exported and read again.
//
// Input: a byte of options (2 bits the form, 3 bits the encoding, 1 bit to delete, 2 more bits
// the form), then the file.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <istream>
#include <memory>
#include <optional>
#include <sstream>
#include <streambuf>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/pair_writer.h"
#include "cli/transfer/text/byte_input.h"
#include "cli/transfer/text/text_decoder.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

using ReadPair = std::tuple<std::string, std::string, uint64_t>;

// Hands out one byte at a time, as a slow pipe.
class SlowBuffer : public std::streambuf {
 public:
  explicit SlowBuffer(absl::string_view bytes) : bytes_(bytes) {}

 protected:
  int_type underflow() override {
    if (bytes_.empty()) return traits_type::eof();
    byte_ = bytes_.front();
    bytes_.remove_prefix(1);
    setg(&byte_, &byte_, &byte_ + 1);
    return traits_type::to_int_type(byte_);
  }

 private:
  absl::string_view bytes_;
  char byte_ = 0;
};

ReadOptions OptionsOf(uint8_t byte) {
  static const auto& kHints = *new std::array<DialectHints, 16>{{
      {},
      {.format = ImportFormat::kTsv},
      {.format = ImportFormat::kCsv},
      {.format = ImportFormat::kJsonLines},
      {.format = ImportFormat::kJsonEntries},
      {.format = ImportFormat::kConsul},
      {.format = ImportFormat::kEtcd},
      {.format = ImportFormat::kEnv},
      {.format = ImportFormat::kProperties},
      {.columns = {.key = "a", .value = "b"}},
      {.columns = {.key = "2"}},
      {.columns = {.value = "3"}, .first_row = FirstRow::kHeading},
      {.first_row = FirstRow::kHeading},
      {.first_row = FirstRow::kPair},
      {.file_name = ".env"},
      {.file_name = ".properties"},
  }};
  static constexpr std::array<std::optional<TextEncoding>, 8> kEncodings = {
      std::nullopt,
      TextEncoding::kBytes,
      TextEncoding::kUtf16Le,
      TextEncoding::kUtf16Be,
      TextEncoding::kWindows1252,
      std::nullopt,
      std::nullopt,
      std::nullopt};
  ReadOptions options;
  options.dialect = kHints[(byte & 3) | (byte >> 6 << 2)];
  options.encoding = kEncodings[byte >> 2 & 7];
  options.dialect.mode = (byte & 32) != 0 ? ImportMode::kDelete : ImportMode::kPut;
  return options;
}

// Reads all that is good in `stream`.
std::vector<ReadPair> ReadAll(std::istream& stream, const ReadOptions& options) {
  std::vector<ReadPair> pairs;
  ByteInput input(stream);
  const auto reader = PairReader::Open(input, options);
  if (!reader.ok()) return pairs;
  uint64_t place = 0;
  while (true) {
    Pair pair;
    const absl::StatusOr<bool> more = (*reader)->Next(pair);
    if (!more.ok() && !absl::IsInvalidArgument(more.status())) return pairs;
    if (more.ok() && !*more) return pairs;
    SLIP_CHECK((*reader)->place() >= place);
    place = (*reader)->place();
    if (!more.ok()) continue;
    SLIP_CHECK(!pair.key.empty());
    SLIP_CHECK(pair.key.size() <= 4096);
    pairs.emplace_back(pair.key, pair.value, pair.expires_at_ms);
  }
}

void RunInput(absl::string_view input) {
  if (input.empty()) return;
  const ReadOptions options = OptionsOf(static_cast<uint8_t>(input.front()));
  input.remove_prefix(1);
  std::istringstream file{std::string(input)};
  const std::vector<ReadPair> pairs = ReadAll(file, options);
  SlowBuffer buffer(input);
  std::istream pipe(&buffer);
  SLIP_CHECK(ReadAll(pipe, options) == pairs);

  std::string text;
  for (const auto& [key, value, expires_at_ms] : pairs) {
    v1::ScanResponse::Item item;
    item.set_key(key);
    item.set_value(value);
    item.set_expires_at_ms(expires_at_ms);
    SLIP_CHECK_OK(AppendPair(item, PairFormat::kJsonLines, text));
  }
  std::istringstream exported(text);
  SLIP_CHECK(ReadAll(exported, {}) == pairs);
}

}  // namespace
}  // namespace slipstream::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::cli::RunInput({reinterpret_cast<const char*>(data), size});
  return 0;
}

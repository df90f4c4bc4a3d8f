// The pairs of a listing as lines that `slipctl import` reads back exactly.
#ifndef SLIPSTREAM_CLI_TRANSFER_PAIR_WRITER_H_
#define SLIPSTREAM_CLI_TRANSFER_PAIR_WRITER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/pair.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Appends what stands above the pairs.
void AppendHeading(PairFormat format, std::string& text);

// Appends `item` and its line's end. FAILED_PRECONDITION, naming the key and what is in the way, if
// `format` cannot carry it: only JSON Lines take all bytes, and an expiry.
absl::Status AppendPair(const v1::ScanResponse::Item& item, PairFormat format, std::string& text);

// Appends the JSON line that makes import delete `key`.
void AppendDelete(absl::string_view key, std::string& text);

// Counts the pairs of a file in which a spreadsheet would run a formula. Not thread-safe.
class FormulaWarning {
 public:
  explicit FormulaWarning(PairFormat format) : format_(format) {}

  void Add(const v1::ScanResponse::Item& item);

  // Returns one line for standard error; nothing if there is no such pair.
  std::string Text() const;

 private:
  PairFormat format_;
  uint64_t count_ = 0;
  std::string first_key_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PAIR_WRITER_H_

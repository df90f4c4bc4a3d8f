#include "cli/inspect/inspect_key_run.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "cli/inspect/inspect_header.h"
#include "storage/format/frame.h"
#include "storage/format/key_block.h"
#include "storage/format/key_run_format.h"
#include "storage/key_state.h"

namespace slipstream::cli {
namespace {

using storage::KeyBlock;
using storage::KeyRunHeader;
using storage::KeyState;

std::string StateWord(KeyState state) {
  if (storage::MayExpire(state)) return "may expire";
  return state == KeyState::kGone ? "gone" : "live";
}

class KeyRunInspector {
 public:
  KeyRunInspector(const InspectSource& source, const InspectOptions& options)
      : source_(source), options_(options) {
    report_.kind = "key run";
    report_.file_bytes = source.size();
    keys_.name = "records";
    keys_.columns = {"offset", "key", "state"};
  }

  absl::StatusOr<InspectReport> Run() && {
    SLIP_ASSIGN_OR_RETURN(const absl::optional<std::string> page, ReadHeaderPage(source_, report_));
    if (!page.has_value()) return std::move(report_);
    if (page->find_first_not_of('\0') == std::string::npos) {
      report_.AddDamage(0, "has no header yet: it is being written, or was left unfinished");
      return std::move(report_);
    }
    SLIP_RETURN_IF_ERROR(ReadHeader(*page));
    SLIP_ASSIGN_OR_RETURN(const bool has_fences, ReadFences());
    if (!has_fences) return std::move(report_);
    SLIP_RETURN_IF_ERROR(ReadBlocks());
    report_.summary = {{"good_block_count", good_block_count_},
                       {"key_count", key_count_},
                       {"gone_count", gone_count_},
                       {"may_expire_count", may_expire_count_},
                       {"first_key", ValueIf(key_count_ != 0, InspectKey{first_key_})},
                       {"last_key", ValueIf(key_count_ != 0, InspectKey{last_key_})}};
    if (options_.records) report_.tables.push_back(std::move(keys_));
    return std::move(report_);
  }

 private:
  absl::Status ReadHeader(absl::string_view page) {
    const absl::Status status = storage::DecodeKeyRunHeader(page).status();
    if (absl::IsFailedPrecondition(status)) return status;
    std::memcpy(&header_, page.data(), sizeof(header_));
    report_.header = {{"format_version", uint64_t{header_.format_version}},
                      {"node_id", InspectId(header_.node_id)},
                      {"run_number", header_.run_number},
                      {"key_count", header_.key_count},
                      {"block_count", header_.block_count},
                      {"fences_offset", header_.fences_offset},
                      {"fences_bytes", header_.fences_bytes},
                      {"file_bytes", header_.file_bytes}};
    header_good_ = status.ok();
    if (!header_good_) {
      report_.AddDamage(0, status.message());
      return absl::OkStatus();
    }
    CheckLength(source_, header_.file_bytes, report_);
    CheckNumber(header_.run_number, storage::ParseKeyRunFileName(options_.name), report_);
    return absl::OkStatus();
  }

  // Returns whether the fences say where the blocks are.
  absl::StatusOr<bool> ReadFences() {
    const uint64_t begin = header_.fences_offset;
    if (begin > source_.size() || header_.fences_bytes > source_.size() - begin) {
      return RefuseFences(std::min(begin, source_.size()), "fences cut short");
    }
    const uint64_t end = begin + header_.fences_bytes;
    SLIP_ASSIGN_OR_RETURN(const uint32_t crc, CrcOf(source_, begin, end));
    if (crc != header_.fences_crc32c) {
      return RefuseFences(
          begin, absl::StrFormat("fences crc 0x%08x != 0x%08x", crc, header_.fences_crc32c));
    }
    SLIP_ASSIGN_OR_RETURN(const std::string bytes, source_.Read(begin, header_.fences_bytes));
    const absl::Status status = fences_.Decode(bytes, header_.block_count);
    if (!status.ok()) return RefuseFences(begin, status.message());
    if (fences_.end_offset() != begin) {
      return RefuseFences(begin, absl::StrFormat("blocks up to %d by the fences, up to %d by the "
                                                 "header",
                                                 fences_.end_offset(), begin));
    }
    SLIP_ASSIGN_OR_RETURN(const uint64_t place, FindNonZero(source_, end));
    if (place != source_.size()) {
      report_.AddDamage(place, "is not zero, as all behind the fences is");
    }
    return true;
  }

  // A damaged header may be wrong about them: that has been said.
  bool RefuseFences(uint64_t offset, absl::string_view what) {
    if (header_good_) report_.AddDamage(offset, what);
    return false;
  }

  absl::Status ReadBlocks() {
    KeyBlock keys;
    for (size_t block = 0; block < fences_.block_count(); ++block) {
      const uint64_t offset = fences_.offset(block);
      SLIP_ASSIGN_OR_RETURN(const std::string bytes,
                            source_.Read(offset, fences_.offset(block + 1) - offset));
      if (const absl::Status status = keys.Decode(bytes); !status.ok()) {
        report_.AddDamage(offset, status.message());
        continue;
      }
      ++good_block_count_;
      // This holds the blocks against each other, too: fences ascend.
      if (fences_.FindBlock(keys.key(0)) != block ||
          fences_.FindBlock(keys.key(keys.size() - 1)) != block) {
        report_.AddDamage(offset, "block has keys that the fences look for in another");
      }
      AddKeys(keys, offset);
    }
    if (header_good_ && good_block_count_ == fences_.block_count() &&
        key_count_ != header_.key_count) {
      report_.AddDamage(
          0, absl::StrFormat("holds %d keys, its header says %d", key_count_, header_.key_count));
    }
    return absl::OkStatus();
  }

  // Adds the keys of the block at `offset`.
  void AddKeys(const KeyBlock& keys, uint64_t offset) {
    if (key_count_ == 0) first_key_ = std::string(keys.key(0));
    last_key_ = std::string(keys.key(keys.size() - 1));
    key_count_ += keys.size();
    for (size_t i = 0; i < keys.size(); ++i) {
      const KeyState state = keys.state(i);
      if (state == KeyState::kGone) ++gone_count_;
      if (storage::MayExpire(state)) ++may_expire_count_;
      if (!options_.records || !keys_.TakesRow(options_.limit)) continue;
      keys_.AddRow({offset, InspectKey{std::string(keys.key(i))}, StateWord(state)},
                   options_.limit);
    }
  }

  const InspectSource& source_;
  const InspectOptions& options_;
  InspectReport report_;
  InspectTable keys_;
  KeyRunHeader header_;
  bool header_good_ = false;
  storage::KeyFences fences_{storage::kPageBytes};
  std::string first_key_;
  std::string last_key_;
  uint64_t good_block_count_ = 0;
  uint64_t key_count_ = 0;
  uint64_t gone_count_ = 0;
  uint64_t may_expire_count_ = 0;
};

}  // namespace

absl::StatusOr<InspectReport> InspectKeyRun(const InspectSource& source,
                                            const InspectOptions& options) {
  return KeyRunInspector(source, options).Run();
}

}  // namespace slipstream::cli

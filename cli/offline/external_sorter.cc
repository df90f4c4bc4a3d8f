#include "cli/offline/external_sorter.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace slipstream::cli {
namespace {

using Row = storage::RowSorter::Row;

constexpr size_t kReadBytes = 32 << 10;
constexpr size_t kWriteBytes = 256 << 10;

// Stands before the key and the payload, in memory and in a run.
struct RowHeader {
  uint32_t key_bytes;
  uint32_t payload_bytes;
};

void AppendRow(const Row& row, std::string& bytes) {
  const RowHeader header{static_cast<uint32_t>(row.key.size()),
                         static_cast<uint32_t>(row.payload.size())};
  absl::StrAppend(&bytes, absl::string_view(reinterpret_cast<const char*>(&header), sizeof(header)),
                  row.key, row.payload);
}

// Returns the first eight bytes of `key` as a number that orders as they do.
uint64_t PrefixOf(absl::string_view key) {
  uint64_t prefix = 0;
  for (size_t i = 0; i < sizeof(prefix); ++i) {
    prefix = prefix << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return prefix;
}

// Appends rows to a file, many with each write.
class RunWriter {
 public:
  explicit RunWriter(ScratchFile* file) : file_(*file) {}

  absl::Status Add(const Row& row) {
    AppendRow(row, buffer_);
    return buffer_.size() < kWriteBytes ? absl::OkStatus() : Flush();
  }

  absl::Status Flush() {
    SLIP_RETURN_IF_ERROR(file_.Append(buffer_));
    buffer_.clear();
    return absl::OkStatus();
  }

 private:
  ScratchFile& file_;
  std::string buffer_;
};

// Reads the rows of one run. It holds a key, but no payload: those may be megabytes in each run.
class RunReader {
 public:
  RunReader(const ScratchFile* file, uint64_t begin, uint64_t end)
      : file_(file), offset_(begin), end_(end) {}

  bool has_more() const { return offset_ < end_ || position_ < buffer_.size(); }
  const std::string& key() const { return key_; }

  // These two take turns.
  absl::Status ReadKey() {
    SLIP_RETURN_IF_ERROR(Read(sizeof(header_), reinterpret_cast<char*>(&header_)));
    key_.resize(header_.key_bytes);
    return Read(key_.size(), key_.data());
  }
  absl::Status ReadPayload(std::string& payload) {
    payload.resize(header_.payload_bytes);
    return Read(payload.size(), payload.data());
  }

 private:
  absl::Status Read(size_t count, char* destination) {
    for (size_t done = 0; done < count;) {
      if (position_ == buffer_.size()) {
        SLIP_CHECK(offset_ < end_);
        buffer_.resize(std::min<uint64_t>(kReadBytes, end_ - offset_));
        SLIP_RETURN_IF_ERROR(file_->Read(offset_, buffer_.size(), buffer_.data()));
        offset_ += buffer_.size();
        position_ = 0;
      }
      const size_t copied = buffer_.copy(destination + done, count - done, position_);
      position_ += copied;
      done += copied;
    }
    return absl::OkStatus();
  }

  const ScratchFile* file_;
  uint64_t offset_;  // Of what follows the buffer.
  uint64_t end_;
  std::string buffer_;
  size_t position_ = 0;
  RowHeader header_ = {};
  std::string key_;
};

}  // namespace

// The rows of some runs, in order.
class ExternalSorter::Merge {
 public:
  Merge(const ScratchFile* file, absl::Span<const Run> runs, const SortOptions& options)
      : is_descending_(options.is_descending) {
    for (const Run& run : runs) {
      unread_.push_back(readers_.size());
      readers_.emplace_back(file, run.begin, run.end);
    }
  }

  absl::StatusOr<absl::optional<Row>> Next() {
    // Of equal keys, that of the earlier run was added first.
    const auto is_later = [this](size_t a, size_t b) {
      const int order = readers_[a].key().compare(readers_[b].key());
      return order == 0 ? a > b : (order > 0) != is_descending_;
    };
    for (const size_t index : unread_) {
      if (!readers_[index].has_more()) continue;
      SLIP_RETURN_IF_ERROR(readers_[index].ReadKey());
      heap_.push_back(index);
      std::push_heap(heap_.begin(), heap_.end(), is_later);
    }
    unread_.clear();
    if (heap_.empty()) return absl::nullopt;
    std::pop_heap(heap_.begin(), heap_.end(), is_later);
    unread_.push_back(heap_.back());
    heap_.pop_back();
    RunReader& first = readers_[unread_.back()];
    SLIP_RETURN_IF_ERROR(first.ReadPayload(payload_));
    return Row{.key = first.key(), .payload = payload_};
  }

 private:
  const bool is_descending_;
  std::vector<RunReader> readers_;
  std::vector<size_t> heap_;    // The readers that hold their next key,
  std::vector<size_t> unread_;  // and those that have yet to read it.
  std::string payload_;
};

ExternalSorter::ExternalSorter(const SortOptions& options) : options_(options) {
  SLIP_CHECK(options.fan_in_max >= 2);
  // Growth would copy; pages that are never touched cost nothing.
  rows_.reserve(options.run_bytes_max);
}

ExternalSorter::~ExternalSorter() = default;

absl::Status ExternalSorter::Add(const Row& row) {
  SLIP_CHECK(is_adding_);
  const size_t bytes = rows_.size() + sizeof(RowHeader) + row.key.size() + row.payload.size() +
                       slots_.size() * sizeof(Slot);
  if (bytes > options_.run_bytes_max && !slots_.empty()) SLIP_RETURN_IF_ERROR(Spill());
  slots_.push_back({.key_prefix = PrefixOf(row.key), .offset = rows_.size()});
  AppendRow(row, rows_);
  return absl::OkStatus();
}

absl::StatusOr<absl::optional<Row>> ExternalSorter::Next() {
  if (std::exchange(is_adding_, false)) SLIP_RETURN_IF_ERROR(EndAdding());
  if (merge_ != nullptr) return merge_->Next();
  if (next_slot_index_ == slots_.size()) return absl::nullopt;
  return RowOf(slots_[next_slot_index_++]);
}

Row ExternalSorter::RowOf(const Slot& slot) const {
  RowHeader header;
  std::memcpy(&header, rows_.data() + slot.offset, sizeof(header));
  const char* const key = rows_.data() + slot.offset + sizeof(header);
  return {.key = {key, header.key_bytes},
          .payload = {key + header.key_bytes, header.payload_bytes}};
}

void ExternalSorter::SortSlots() {
  std::sort(slots_.begin(), slots_.end(), [this](const Slot& a, const Slot& b) {
    if (a.key_prefix != b.key_prefix) {
      return (a.key_prefix < b.key_prefix) != options_.is_descending;
    }
    const int order = RowOf(a).key.compare(RowOf(b).key);
    return order == 0 ? a.offset < b.offset : (order < 0) != options_.is_descending;
  });
}

absl::Status ExternalSorter::Spill() {
  if (file_ == nullptr) {
    SLIP_ASSIGN_OR_RETURN(file_, ScratchFile::Create());
  }
  SortSlots();
  const uint64_t begin = file_->bytes();
  RunWriter writer(file_.get());
  for (const Slot& slot : slots_) SLIP_RETURN_IF_ERROR(writer.Add(RowOf(slot)));
  SLIP_RETURN_IF_ERROR(writer.Flush());
  runs_.push_back({.begin = begin, .end = file_->bytes()});
  rows_.clear();
  slots_.clear();
  return absl::OkStatus();
}

absl::Status ExternalSorter::MergeRuns() {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<ScratchFile> file, ScratchFile::Create());
  std::vector<Run> runs;
  RunWriter writer(file.get());
  for (size_t first = 0; first < runs_.size(); first += options_.fan_in_max) {
    Merge merge(file_.get(), absl::MakeSpan(runs_).subspan(first, options_.fan_in_max), options_);
    const uint64_t begin = file->bytes();
    while (true) {
      SLIP_ASSIGN_OR_RETURN(const absl::optional<Row> row, merge.Next());
      if (!row.has_value()) break;
      SLIP_RETURN_IF_ERROR(writer.Add(*row));
    }
    SLIP_RETURN_IF_ERROR(writer.Flush());
    runs.push_back({.begin = begin, .end = file->bytes()});
  }
  file_ = std::move(file);
  runs_ = std::move(runs);
  return absl::OkStatus();
}

absl::Status ExternalSorter::EndAdding() {
  if (runs_.empty()) {
    SortSlots();
    return absl::OkStatus();
  }
  SLIP_RETURN_IF_ERROR(Spill());
  rows_.shrink_to_fit();
  slots_.shrink_to_fit();
  while (runs_.size() > options_.fan_in_max) SLIP_RETURN_IF_ERROR(MergeRuns());
  merge_ = std::make_unique<Merge>(file_.get(), runs_, options_);
  return absl::OkStatus();
}

}  // namespace slipstream::cli

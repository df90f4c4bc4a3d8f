// A store small enough that a test can walk through all its states, and an account of what it must
// hold that is kept apart from it.
#ifndef SLIPSTREAM_STORAGE_TESTING_SMALL_STORE_H_
#define SLIPSTREAM_STORAGE_TESTING_SMALL_STORE_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/random.h"
#include "base/version.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/io/file_system.h"
#include "storage/options.h"

namespace slipstream::storage::testing {

inline constexpr absl::string_view kDirectory = "/data";
// Returns the path of a segment there.
std::string SegmentPath(uint64_t number);

// The wall clock of these tests stands still: versions must not need it.
absl::Time Noon();

// Segments of four pages, frames of one: a handful of writes fills a segment. Every read reads the
// log: there is no value cache.
Options SmallOptions();

// The same with checkpoints all the time and no memory for entries: whatever may leave it, does.
Options ColdOptions();

// Expects what was written, and holds an engine to it. Not thread-safe.
class Account {
 public:
  // Notes a Write that returned `result`.
  void Wrote(absl::Span<const Mutation> mutations, Atomicity atomicity, const WriteResult& result);
  // Notes a CommitStream that returned `result`. The views of `streamed` are not kept.
  void Committed(absl::Span<const Mutation> streamed, const WriteResult& result);
  // Notes a Fill, or else an Apply, that returned `result` and took one frame. Returns what is
  // wrong if it has stored another number of records than it should.
  enum class Call { kApply, kFill };
  absl::Status TookOver(absl::Span<const Record> records, Call call, const WriteResult& result);
  // Returns all that was ever stored of `key`, as records.
  std::vector<Record> HistoryOf(absl::string_view key) const;
  // Notes that all up to `lsn` was reported durable.
  void Durable(Lsn lsn);

  // Notes a RaiseFloor that succeeded.
  void Raised(const Floor& floor);

  // Checks a newly opened engine: it holds a prefix, in log order, of what was written, not shorter
  // than what was durable, batches whole, no byte invented. Forgets what it lost, which later lives
  // must not bring back. Returns what is wrong. `entries`: all that the engine has, for callers
  // that know them already.
  absl::Status CheckReopened(Engine& engine);
  absl::Status CheckReopened(Engine& engine, absl::Span<const Entry> entries);

  // Checks that reads return exactly what was written, or of a value that was dropped the digest,
  // and nothing of a key that is collectable.
  absl::Status CheckReads(Engine& engine) const;
  absl::Status CheckReads(Engine& engine, absl::Span<const Entry> entries) const;

  // Changes with every call that may change what is expected, so that of one script's accounts two
  // with the same number expect the same.
  uint64_t revision() const { return revision_; }

 private:
  struct Written {
    std::string key;
    std::string value;
    bool tombstone = false;
    bool expires = false;
    base::Version version;
    uint64_t sequence = 0;
    Lsn lsn = 0;
    bool overrides = false;  // It was stored at or below the floor.
  };

  const Written* Newest(absl::string_view key) const;  // Null: none.
  bool IsGone(const Written& written) const;
  bool Takes(const Written& offered, Call call) const;
  absl::Status CheckKey(Engine& engine, absl::string_view key) const;
  static absl::Status CheckDropped(Engine& engine, const Written& written);

  std::vector<Written> writes_;               // In log order.
  std::vector<std::pair<Lsn, Lsn>> batches_;  // First and last LSN of atomic ones.
  Lsn durable_lsn_ = 0;
  Floor floor_;
  uint64_t revision_ = 0;
};

// Checks that the entries are what a scan of all records in the log says, and that no version and
// no dot occurs twice in it. The engine must have nothing unflushed. `entries` as with Account.
absl::Status CheckEntriesAgainstLog(Engine& engine, FileSystem* fs);
absl::Status CheckEntriesAgainstLog(Engine& engine, absl::Span<const Entry> entries,
                                    FileSystem* fs);

// Checks that the engine's list of keys, if it has one, is in order and has the live keys of
// `entries`, all that it holds.
absl::Status CheckList(Engine& engine, absl::Span<const Entry> entries);

// Returns all entries, in order.
std::vector<Entry> AllEntries(Engine& engine);

// A fixed course of puts, deletes, batches, flushes, steps of maintenance, kills and clean
// restarts.
class Script {
 public:
  // Draws its steps from `seed`. `fs` must outlive the script.
  Script(FileSystem* fs, const Options& options, uint64_t seed);
  ~Script();

  enum class OnError { kStop, kGoOn };
  // Opens the store and takes `step_count` steps. With kStop, returns the first error of the
  // engine. A check of the account that fails is INTERNAL, and always ends the run.
  absl::Status Run(int step_count, OnError on_error);

  // Makes each step be followed by this many of the engine's maintenance.
  void set_maintenance_per_step(int count) { maintenance_per_step_ = count; }

  // Makes one write in three a transaction of half of the keys or more: of several frames, mostly,
  // and often of two segments.
  void set_large_transactions() { has_large_transactions_ = true; }

  // Makes one write in two one of a streamed transaction, which stays open over other steps.
  void set_streams() { has_streams_ = true; }

  // Makes one put in two expire right after Noon, and lets compaction drop its value.
  void set_expiring() { has_expiring_ = true; }

  // Makes one step in six raise the floor, to the last write or to one some steps before.
  void set_collecting() { is_collecting_ = true; }

  // With set_collecting: makes one step in three a Fill or an Apply, of what a key had before, of a
  // tombstone of that version, or of another actor's records on both sides of the floor.
  void set_filling() { is_filling_ = true; }

  // With set_collecting: makes nearly every put expire, and the floor pass whole seconds, so that
  // bounds lapse and segments go unread.
  void set_lapsing() { is_lapsing_ = true; }

  Account& account() { return account_; }
  // Null unless the last Open succeeded.
  Engine* engine() { return engine_.get(); }
  // Dies without Close.
  void DropEngine();

 private:
  absl::Status Open();
  absl::Status Step();
  absl::Status MaintainSome();
  absl::Status Maintain();
  absl::Status WriteSome();
  absl::Status StreamSome();
  void MayExpire(Mutation& mutation);
  absl::Status FlushSome();
  absl::Status RaiseFloor();
  absl::Status FillSome();
  Record DrawRecord(uint64_t key_number);

  FileSystem* const fs_;
  const Options options_;
  base::Random rng_;
  int maintenance_per_step_ = 0;
  bool has_large_transactions_ = false;
  bool has_streams_ = false;
  bool has_expiring_ = false;
  bool is_collecting_ = false;
  bool is_filling_ = false;
  bool is_lapsing_ = false;
  Account account_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<WriteStream> stream_;  // Null: none is open.
  // What it holds; a list, as the mutations point into it.
  std::list<std::string> streamed_texts_;
  std::vector<Mutation> streamed_;
};

}  // namespace slipstream::storage::testing

#endif  // SLIPSTREAM_STORAGE_TESTING_SMALL_STORE_H_

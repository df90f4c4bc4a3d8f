#include "node/redis/commands/notices.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::string_view kFurtherKinds =
    "The Redis port has refused commands for further causes";
constexpr absl::string_view kSeveralNodes =
    "One application seems to use the Redis ports of several nodes at once, which loses updates; "
    "send all connections of a site to one node";

// It has to happen in so many different seconds, without a longer pause.
constexpr uint64_t kOtherWriterSecondsMin = 5;
constexpr absl::Duration kOtherWriterPauseMax = absl::Minutes(1);

}  // namespace

void Notices::Add(absl::string_view text, absl::Time now) {
  absl::MutexLock lock(&mutex_);
  const bool has_room = tallies_.size() < kKindsMax || tallies_.contains(text);
  Tally& tally = tallies_[std::string(has_room ? text : kFurtherKinds)];
  tally = {tally.count + 1, now};
}

void Notices::NoteOtherWriter(absl::Time now) {
  {
    absl::MutexLock lock(&mutex_);
    Tally& seconds = other_writer_seconds_;
    if (seconds.AgeAt(now) > kOtherWriterPauseMax) seconds = {};
    if (seconds.AgeAt(now) >= absl::Seconds(1)) seconds = {seconds.count + 1, now};
    if (seconds.count < kOtherWriterSecondsMin) return;
  }
  Add(kSeveralNodes, now);
}

void Notices::NoteSharedCollection(absl::string_view key, absl::Time now) {
  absl::MutexLock lock(&mutex_);
  shared_collections_ = {shared_collections_.count + 1, now};
  shared_collection_ = std::string(key);
}

absl::optional<Notice> Notices::FindSharedCollection(absl::Time now) const {
  absl::MutexLock lock(&mutex_);
  const absl::Duration age = shared_collections_.AgeAt(now);
  if (age > kLifetime) return absl::nullopt;
  return Notice{shared_collection_, shared_collections_.count, age};
}

std::vector<Notice> Notices::List(absl::Time now) {
  absl::MutexLock lock(&mutex_);
  std::erase_if(tallies_, [now](const auto& each) { return each.second.AgeAt(now) > kLifetime; });
  std::vector<Notice> notices;
  for (const auto& [text, tally] : tallies_)
    notices.push_back({text, tally.count, tally.AgeAt(now)});
  return notices;
}

}  // namespace slipstream::node::redis

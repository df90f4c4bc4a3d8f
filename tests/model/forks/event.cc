#include "tests/model/forks/event.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

constexpr int kDrawsPerRun = 160;

struct Kind {
  Action action;
  int weight;
  const char* words;  // The letters H, P and K stand for the host, the peer and the key.
};

constexpr Kind kKinds[] = {
    {Action::kPut, 4, "H puts K"},
    {Action::kDelete, 2, "H deletes K"},
    {Action::kStabilize, 1, "H raises the stable marks"},
    {Action::kCollect, 4, "H collects"},
    {Action::kElect, 3, "H is elected"},
    {Action::kAdmit, 5, "H admits"},
    {Action::kPromote, 6, "H promotes"},
    {Action::kAddVoter, 7, "H adds P"},
    {Action::kAddNonVoter, 1, "H adds P as a non-voter"},
    {Action::kRemove, 2, "H removes P"},
    {Action::kHear, 4, "H hears P"},
    {Action::kRepair, 4, "H hears P and repairs from it"},
    {Action::kGossip, 8, "all gossip"},
    {Action::kCutOff, 2, "H is cut off"},
    {Action::kMend, 3, "the network is mended"},
    {Action::kCopy, 8, "H is copied"},
    {Action::kPutBack, 1, "H is put back"},
    {Action::kPutBackWithoutMarks, 1, "H is put back without marks"},
    {Action::kPutBackClone, 1, "H is put back as a clone"},
    {Action::kWipe, 1, "H is wiped"},
};

std::optional<Event> ParseEvent(const std::string& words) {
  for (const Kind& kind : kKinds) {
    for (const Host host : kHosts) {
      // No event has both a peer and a key.
      for (const Host other : kHosts) {
        const Event event{
            .action = kind.action, .host = host, .peer = other, .key = other % kKeyCount};
        if (InWords(event) == words) return event;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<Event> DrawEvents(uint64_t seed) {
  std::mt19937_64 rng(seed);
  const auto below = [&rng](uint64_t bound) { return static_cast<int>(rng() % bound); };
  // Each run has its own mixture, and stops copying at some point, so that its copies grow old.
  std::vector<Action> urn;
  for (const Kind& kind : kKinds) urn.insert(urn.end(), kind.weight * (1 + below(4)), kind.action);
  const int last_copy = below(kDrawsPerRun);

  std::vector<Event> events;
  for (int index = 0; index < kDrawsPerRun; ++index) {
    const Event event{.action = urn[below(urn.size())],
                      .host = below(3) == 0 ? 0 : below(kHostCount),
                      .peer = below(kHostCount),
                      .key = below(kKeyCount)};
    if (event.action == Action::kCopy && index > last_copy) continue;
    events.push_back(event);
    // A directory does most harm if it runs for a while before the members find it.
    if (event.action >= Action::kPutBack && below(3) != 0) {
      events.push_back({Action::kCutOff, event.host});
      events.push_back({Action::kAdmit, event.host});
    }
  }
  return events;
}

std::string InWords(const Event& event) {
  const auto is_its_kind = [&](const Kind& kind) { return kind.action == event.action; };
  std::string words = std::find_if(std::begin(kKinds), std::end(kKinds), is_its_kind)->words;
  for (char& letter : words) {
    if (letter == 'H') letter = static_cast<char>('A' + event.host);
    if (letter == 'P') letter = static_cast<char>('A' + event.peer);
    if (letter == 'K') letter = static_cast<char>('x' + event.key);
  }
  return words;
}

std::optional<std::vector<Event>> ParseEvents(const std::string& script) {
  std::vector<Event> events;
  std::istringstream stream(script);
  for (std::string words; std::getline(stream >> std::ws, words, ';');) {
    const std::optional<Event> event = ParseEvent(words);
    if (!event.has_value()) return std::nullopt;
    events.push_back(*event);
  }
  return events;
}

}  // namespace slipstream::model::forks

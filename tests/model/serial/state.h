// State: one key on three voters, and on a directory that is no member but may come back.
//
// Each serial write is conditional, so its value has a parent. A history is linearizable if each
// value that is reported descends from the one before. Windows are taken as given: a later term
// signs above an earlier one.
#ifndef SLIPSTREAM_TESTS_MODEL_SERIAL_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_SERIAL_STATE_H_

#include <array>
#include <compare>
#include <cstdint>

namespace slipstream::model::serial {

inline constexpr int kVoterCount = 3;
inline constexpr int kOutsider = kVoterCount;  // The index of the directory that is no member.
inline constexpr int kTermsMax = 4;
inline constexpr int kWritesMax = 3;

// The greater record wins. The value 0 means that the key is absent.
struct Record {
  uint8_t term = 0;
  uint8_t count = 0;  // Its place among the records of that term.
  uint8_t value = 0;

  friend auto operator<=>(const Record&, const Record&) = default;
};

struct Term {
  uint8_t leader = 0;
  uint8_t record_count = 0;
  bool is_lost = false;  // The leader's directory has lost data since.
};

enum class Violation : uint8_t { kNone, kNotLinearizable, kPutUndone, kPutMissed };

struct State {
  int leader() const { return terms[term].leader; }

  std::array<Record, kVoterCount + 1> held = {};
  std::array<uint8_t, kVoterCount> leads_in = {};  // The term in which each believes to lead, or 0.
  std::array<Term, kTermsMax + 1> terms = {};
  uint8_t term = 0;
  uint8_t sure_term = 0;       // The last term of which the members were told that it is sure.
  bool has_inherited = false;  // The leader is sure, but has yet to tell them.
  bool was_wiped = false;

  std::array<uint8_t, kWritesMax + 1> parents = {};  // By value.
  uint8_t write_count = 0;
  uint8_t reported = 0;  // The value that a client was told last.
  Record plain_put = {};
  bool is_put_acknowledged = false;
  Violation violation = Violation::kNone;
};

// Returns one state for all that differ only in the voters' names, or in what no step reads again.
State Canonical(State state);

}  // namespace slipstream::model::serial

#endif  // SLIPSTREAM_TESTS_MODEL_SERIAL_STATE_H_

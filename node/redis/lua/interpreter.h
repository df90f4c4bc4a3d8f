// A state of Lua that holds a script to its limits on memory, instructions and time.
//
// It looks at the limits at each call, and after some instructions. It cannot see into a function
// that is written in C, so one that does more than a pass over its arguments calls CountStep.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_INTERPRETER_H_
#define SLIPSTREAM_NODE_REDIS_LUA_INTERPRETER_H_

#include <cstddef>
#include <limits>
#include <lua5.1/lua.hpp>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by one run of a script.
class Interpreter {
 public:
  Interpreter();
  Interpreter(const Interpreter&) = delete;
  ~Interpreter() { lua_close(state_); }

  static Interpreter& Of(lua_State* state);

  lua_State* state() const { return state_; }
  // Names the limit that has ended the script, whatever pcall has caught. Empty if none has.
  absl::string_view exceeded() const { return exceeded_; }

  // Until this call only memory is limited, and no garbage is collected. Nothing may be compiled
  // after it: Lua's parser is not safe from its collector. `is_given_up` is kept.
  void Start(absl::FunctionRef<bool()> is_given_up);
  void StopCollecting() { collect_at_bytes_ = std::numeric_limits<size_t>::max(); }

  // The next three need Start. They may collect garbage, and raise an error beyond a limit.
  void CheckLimits();
  // A step may cost as much as an instruction: a pass over a string or a table.
  void CountStep() {
    if (--steps_left_ <= 0) CheckLimits();
  }
  // Does not return. `limit` is a literal.
  void Exceed(absl::string_view limit);

 private:
  static constexpr int kStepsPerLookMax = 100;
  static constexpr size_t kGarbageBytesMin = 1 << 20;

  static void* Allocate(void* self, void* block, size_t old_bytes, size_t new_bytes);
  static void OnHook(lua_State* state, lua_Debug* event);
  void LookAfter(int step_count);
  void CollectGarbage();

  absl::optional<absl::FunctionRef<bool()>> is_given_up_;
  absl::string_view exceeded_;
  size_t memory_bytes_ = 0;
  size_t collect_at_bytes_ = kGarbageBytesMin;
  int instruction_count_ = 0;
  int steps_per_look_ = kStepsPerLookMax;
  int steps_left_ = 0;
  lua_State* const state_ = lua_newstate(Allocate, this);
};

// Ends the script if the strings on the stack exceed the limit on memory together, as one string
// that is passed thousands of times can.
void CheckArgumentBytes(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_INTERPRETER_H_

#include "node/redis/lua/interpreter.h"

#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "node/redis/lua/script.h"

namespace slipstream::node::redis {
namespace {

// One instruction may compare, join or convert the longest string, or rebuild the largest table.
// So the larger the largest block, the fewer steps lie between two looks.
constexpr size_t kBytesPerLook = 8 << 20;

}  // namespace

Interpreter::Interpreter() {
  SLIP_CHECK(state_ != nullptr);
  lua_gc(state_, LUA_GCSTOP, 0);
}

Interpreter& Interpreter::Of(lua_State* state) {
  void* self = nullptr;
  lua_getallocf(state, &self);
  return *static_cast<Interpreter*>(self);
}

void Interpreter::Start(absl::FunctionRef<bool()> is_given_up) {
  is_given_up_.emplace(is_given_up);
  LookAfter(steps_per_look_);
}

void Interpreter::CheckLimits() {
  if (!exceeded_.empty()) Exceed(exceeded_);
  if (instruction_count_ > kScriptInstructionsMax) Exceed("instructions");
  if ((*is_given_up_)()) Exceed("time");
  if (memory_bytes_ > collect_at_bytes_) CollectGarbage();
  steps_left_ = steps_per_look_;
  // Setting the hook drops the instructions since it last ran.
  if (lua_gethookcount(state_) != steps_per_look_) LookAfter(steps_per_look_);
}

void Interpreter::Exceed(absl::string_view limit) {
  exceeded_ = limit;
  LookAfter(1);
  luaL_error(state_, "beyond a limit");
}

void* Interpreter::Allocate(void* self_pointer, void* block, size_t old_bytes, size_t new_bytes) {
  Interpreter& self = *static_cast<Interpreter*>(self_pointer);
  const size_t other_bytes = self.memory_bytes_ - old_bytes;
  if (new_bytes == 0) {
    self.memory_bytes_ = other_bytes;
    std::free(block);
    return nullptr;
  }
  void* const moved =
      new_bytes <= kScriptMemoryBytesMax - other_bytes ? std::realloc(block, new_bytes) : nullptr;
  if (moved == nullptr) {
    self.exceeded_ = "memory";
    self.LookAfter(1);
    return nullptr;
  }
  self.memory_bytes_ = other_bytes + new_bytes;
  const bool is_large = new_bytes * self.steps_per_look_ > kBytesPerLook;
  if (is_large) self.steps_per_look_ = std::max<int>(kBytesPerLook / new_bytes, 1);
  if (is_large || self.memory_bytes_ > self.collect_at_bytes_) self.LookAfter(1);
  return moved;
}

void Interpreter::OnHook(lua_State* state, lua_Debug* event) {
  Interpreter& self = Of(state);
  if (event->event == LUA_HOOKCOUNT) self.instruction_count_ += lua_gethookcount(state);
  self.CheckLimits();
}

void Interpreter::LookAfter(int step_count) {
  if (!is_given_up_.has_value()) return;
  steps_left_ = step_count;
  lua_sethook(state_, OnHook, LUA_MASKCOUNT | LUA_MASKCALL, step_count);
}

// Lua's own pace knows of no limit, and would let garbage fill it. Most scripts never get here.
void Interpreter::CollectGarbage() {
  lua_gc(state_, LUA_GCCOLLECT, 0);
  lua_gc(state_, LUA_GCSTOP, 0);
  const size_t free_bytes = kScriptMemoryBytesMax - memory_bytes_;
  collect_at_bytes_ =
      memory_bytes_ + std::max(std::min(memory_bytes_, free_bytes / 2), kGarbageBytesMin);
}

void CheckArgumentBytes(lua_State* state) {
  size_t bytes = 0;
  for (int index = lua_gettop(state); index > 0; --index) {
    if (lua_type(state, index) == LUA_TSTRING) bytes += lua_objlen(state, index);
  }
  if (bytes > kScriptMemoryBytesMax) Interpreter::Of(state).Exceed("memory");
}

}  // namespace slipstream::node::redis

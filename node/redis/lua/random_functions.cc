#include "node/redis/lua/random_functions.h"

#include <openssl/rand.h>

#include <cmath>
#include <cstdint>
#include <limits>
#include <new>
#include <random>

#include "absl/types/optional.h"
#include "node/redis/lua/stack.h"

namespace slipstream::node::redis {
namespace {

// That of lrand48 in POSIX. Empty until it is seeded or used.
using Generator =
    absl::optional<std::linear_congruential_engine<uint64_t, 0x5DEECE66D, 0xB, uint64_t{1} << 48>>;

double DrawFraction(lua_State* state) {
  Generator& generator = UpvalueOf<Generator>(state);
  if (!generator.has_value()) {
    uint64_t seed = 0;
    if (RAND_bytes(reinterpret_cast<unsigned char*>(&seed), sizeof(seed)) != 1)
      luaL_error(state, "the system gives no random numbers");
    generator.emplace(seed);
  }
  constexpr int32_t kBound = std::numeric_limits<int32_t>::max();
  return static_cast<double>(((*generator)() >> 17) % kBound) / kBound;
}

int DrawNumber(lua_State* state) {
  const int argument_count = lua_gettop(state);
  if (argument_count > 2) return luaL_error(state, "wrong number of arguments");
  double number = DrawFraction(state);
  if (argument_count > 0) {
    const double least = argument_count == 2 ? luaL_checkint(state, 1) : 1;
    const double greatest = luaL_checkint(state, argument_count);
    luaL_argcheck(state, least <= greatest, argument_count, "interval is empty");
    number = least + std::floor(number * (greatest - least + 1));
  }
  lua_pushnumber(state, number);
  return 1;
}

int SetSeed(lua_State* state) {
  const uint32_t seed = luaL_checkint(state, 1);
  UpvalueOf<Generator>(state).emplace(uint64_t{seed} << 16 | 0x330E);
  return 0;
}

}  // namespace

void ReplaceRandomFunctions(lua_State* state) {
  auto* const generator = new (lua_newuserdata(state, sizeof(Generator))) Generator();
  luaL_ref(state, LUA_REGISTRYINDEX);
  SetFunctions(state, "math", {{"random", DrawNumber}, {"randomseed", SetSeed}}, generator);
}

}  // namespace slipstream::node::redis

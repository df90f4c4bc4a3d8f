#!/usr/bin/python3
"""Debian's redis-server and a node get the same random commands, and must reply alike."""

import os
import random
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import ports  # noqa: E402
from ports import harness  # noqa: E402

SEEDS = range(int(os.environ.get("SEED_COUNT", 4)))
# A capital letter stands for a random word: see Commands.word.
OF_ONE_KEY = """append K V, decr K, decrby K N, get K, get K, getdel K, getex K, getex K persist,
    getex K ex T, getrange K N N, getset K V, incr K, incrby K N, set K V, set K N, set K V O,
    set K V O O, set K V ex T, set K V O exat A, setex K T V, psetex K 7200000 V, setnx K V,
    setrange K 3 V, strlen K, del K, unlink K K, exists K, type K, expire K T, expireat K A C,
    expireat K A C C, pexpire K -1, persist K, ttl K, hdel K F F, hexists K F, hget K F, hgetall K,
    hincrby K F N, hkeys K, hlen K, hmget K F F, hmset K F V, hset K F N F V, hset K F V F,
    hsetnx K F V, hstrlen K F, hvals K, hscan K 0 match P, sadd K F F, scard K, sismember K F,
    smembers K, smismember K F F, srem K F, sscan K 0, ping, echo V, get""".split(",")
OF_MANY_KEYS = "mset K V K V, msetnx K V K V, rename K K, renamenx K K".split(",")
OUTSIDE_BLOCKS = """mget K K K, del K K, exists K K K, touch K K, keys P, dbsize, select 0,
    select 1, scan 0 match P count 1000, scan 0 count 1000 type hash, flushdb, exec,
    discard""".split(",")
SCRIPTS = ["return {1, 2.9, 'a', true, false, {ok='fine'}, {3}, nil, 4}", "return {err='MY own'}",
           "return {(('x'):rep(9999) .. '1: 2:3:'):match('(%d+):%s*(%d+):([^:]*):(.*)')}",
           "return redis.sha1hex('abc')", "return redis.call('echo', 2^53)", "return -1.5",
           "return {string.find('a:12', '(%a+):(%d+)')}", "return redis.status_reply('A')",
           "local t = {3, 1, 2} table.sort(t) table.insert(t, 2^40) return {unpack(t)}",
           "local t = {} for w in ('a,b'):gmatch('[^,]+') do t[#t + 1] = w:rep(2) end return t"]


class Commands:

  def __init__(self, seed: int, is_serial: bool):
    self.random = random.Random(seed)
    self.is_serial = is_serial
    self.now = int(time.time())

  def word(self, letter: str, keys: list):
    return self.random.choice({
        "K": keys, "F": ["f", "g", "", "\r\n"], "V": ["", "v", "a\r\n\0b", "12", "w" * 300],
        "N": [0, 1, 2, 5, -1, -3, -400, 2**63 - 1, -2**63, "+1", "x"],
        "T": [7200, 14400, 0, -1, "x", 2**63 - 1], "A": [1, self.now + 3600, self.now + 10800],
        "O": ["nx", "XX", "get", "keepttl", "ex"], "C": ["nx", "xx", "gt", "lt"],
        "P": ["*", "a*", "?", "[^a]*", "[a-f]", "*b", "\\a", "a[*]"]}.get(letter, [letter]))

  def draw(self, forms: list, keys: list) -> list:
    return [self.word(letter, keys) for letter in self.random.choice(forms).split()]

  def step(self) -> list:
    keys = ["a", "b", "ab", "a*"]
    forms = OF_ONE_KEY + ([] if self.is_serial else OF_MANY_KEYS)
    if self.random.random() < 0.8:
      command = self.draw(forms + OUTSIDE_BLOCKS, keys)
      # Redis counts an expired key until it comes across it.
      return [["exists", *keys], command] if command == ["dbsize"] else [command]
    keys = self.random.sample(keys, 1) if self.is_serial else keys
    if self.random.random() < 0.5:
      return [["multi"], *(self.draw(forms, keys) for _ in range(4)), ["exec"]]
    return [["eval", "return redis.pcall(unpack(ARGV))", len(keys), *keys,
             *self.draw(OF_ONE_KEY[:-1], keys)]]


def essence(command: list, reply):
  """Leaves out the order of what has none, and the time that has passed."""
  name = command[3 + command[2]] if command[0] == "eval" else command[0]
  if name == "ttl" and isinstance(reply, int) and reply > 0:
    return round(reply / 3600)
  if not isinstance(reply, list):
    return reply
  if name.endswith("scan"):
    return reply[0], essence(["hgetall" if name == "hscan" else "keys"], reply[1])
  if name == "hgetall":
    return sorted(zip(reply[::2], reply[1::2]))
  return sorted(reply) if name in ("keys", "hkeys", "hvals", "smembers") else reply


def run(client: ports.Client, commands: list) -> list:
  replies = client.pipeline(*commands)
  return [list(map(essence, commands[index - len(reply):index], reply))
          if command == ["exec"] and isinstance(reply, list) else essence(command, reply)
          for index, (command, reply) in enumerate(zip(commands, replies))]


class CompareTest(ports.TestCase):

  def both(self, mode: str) -> list:
    node = self.start("--redis-scripts", "--sync=none", rules=f"--redis-keys=*={mode}")
    return [self.connect(node), self.connect(self.start_redis())]

  def compare(self, mode: str):
    clients = self.both(mode)
    for seed in SEEDS:
      commands = Commands(seed, is_serial=mode == "serial")
      for client in clients:
        client.pipeline("flushall", ("hello", 2 + seed % 2))
      for _ in range(100):
        batch = sum((commands.step() for _ in range(commands.random.randint(1, 20))), [])
        for index, replies in enumerate(zip(*(run(client, batch) for client in clients))):
          self.assertEqual(*replies, (seed, batch[:index + 1]))

  def test_local(self):
    self.compare("local")

  def test_session(self):
    self.compare("session")

  def test_serial(self):
    self.compare("serial")

  def test_values_of_scripts(self):
    clients = self.both("local")
    for script in SCRIPTS:
      self.assertEqual(*(client("eval", script, 0) for client in clients), script)


if __name__ == "__main__":
  harness.main()

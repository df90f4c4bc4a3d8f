#!/usr/bin/python3
"""Debian's redis-server and a node get the same random commands, and must reply alike."""

import os
import random
import time

from tests import harness
from tests.harness import ports

SEEDS = range(int(os.environ.get("SEED_COUNT", 12)))
# A capital letter stands for a random word: see Commands.word.
OF_ONE_KEY = """append K V, decr K, decrby K N, get K, get K, getdel K, getex K, getex K persist,
    getex K ex T, getrange K N N, getset K V, incr K, incrby K N, set K V, set K N, set K V O,
    set K V O O, set K V ex T, set K V O exat A, setex K T V, psetex K 7200000 V, setnx K V,
    setrange K 3 V, strlen K, del K, unlink K K, exists K, type K, expire K T, expireat K A C,
    expireat K A C C, pexpire K -1, persist K, ttl K, hdel K F F, hexists K F, hget K F, hgetall K,
    hincrby K F N, hkeys K, hlen K, hmget K F F, hmset K F V, hset K F N F V, hset K F V F,
    hsetnx K F V, hstrlen K F, hvals K, hscan K 0 match P, sadd K F F, scard K, sismember K F,
    smembers K, smismember K F F, srem K F, sscan K 0, incrbyfloat K S, incrbyfloat K 0.1,
    hincrbyfloat K F S, ping, echo V, get""".split(",")
OF_MANY_KEYS = "mset K V K V, msetnx K V K V, rename K K, renamenx K K".split(",")
OUTSIDE_BLOCKS = """mget K K K, del K K, exists K K K, touch K K, keys P, dbsize, select 0,
    select 1, scan 0 match P count 1000, scan 0 count 1000 type hash, flushdb, exec,
    discard""".split(",")
UNORDERED = "keys hkeys hvals smembers srandmember spop sunion sinter sdiff".split()
# Keys of these types are rare among the others, so some seeds draw mostly from one row.
FAMILIES = [(one.split(","), many.split(",")) for one, many in (
    ("""lpush K F F, rpush K F V F, lpushx K F, rpushx K F F, lpop K, rpop K, lpop K I, rpop K N,
     llen K, lindex K N, lrange K I I, lrange K N N, lrange K 0 -1, lset K I V, lrem K I F,
     linsert K before F V, linsert K after F F, ltrim K I I, lpos K F, lpos K F rank -2 count I,
     lpos K F count 0 maxlen I""", "lmove K K D D, rpoplpush K K"),
    ("""zadd K S M S M S M, zadd K S M S M, zadd K Z S M, zadd K Z Z S M, zadd K Z ch S M S M,
     zincrby K S M, zrem K M M, zcard K, zscore K M, zmscore K M M, zrank K M, zrevrank K M,
     zcount K B B, zrange K N N, zrange K 0 -1 withscores, zrange K I I rev, zrevrange K I I,
     zrange K B B byscore limit I I, zrange K B B byscore rev withscores, zrangebyscore K B B,
     zrevrangebyscore K B B withscores limit I I, zrange K I I limit I I, zremrangebyrank K I I,
     zremrangebyscore K B B, zpopmin K, zpopmax K I, zscan K 0 match P""",
     """zrangestore K K I I rev, zunion 2 K K withscores, zinter 2 K K aggregate G withscores,
     zdiff 2 K K withscores, zunionstore K 2 K K weights 2 0.5 aggregate G, zinterstore K 2 K K,
     zdiffstore K 3 K K K, zunion I K"""),
    ("""zadd K 0 M 0 M 0 M, zadd K 0 M, zlexcount K L L, zrangebylex K L L, zremrangebylex K L L,
     zrevrangebylex K L L limit I I, zrange K L L bylex rev""", "zrangestore K K L L bylex"),
    ("sadd K M M M, sadd K M M, srem K M, smembers K, srandmember K 99, spop K 99, spop K 0",
     """sunion K K, sinter K K, sdiff K K K, sunionstore K K K, sinterstore K K K, sdiffstore K K K,
     smove K K M, sintercard 2 K K limit I, zinter 2 K K withscores"""))]


class Commands:

  def __init__(self, seed: int, is_serial: bool):
    self.random = random.Random(seed)
    self.is_serial = is_serial
    self.now = int(time.time())
    self.family = (FAMILIES + [None] * 2)[seed // 2 % 6]

  def word(self, letter: str, keys: list):
    return self.random.choice({
        "K": keys, "F": ["f", "g", "", "\r\n"], "V": ["", "v", "a\r\n\0b", "12", "w" * 300],
        "N": [0, 1, 2, 5, -1, -3, -400, 2**63 - 1, -2**63, "+1", "x"],
        "T": [7200, 14400, 0, -1, "x", 2**63 - 1], "A": [1, self.now + 3600, self.now + 10800],
        "O": ["nx", "XX", "get", "keepttl", "ex"], "C": ["nx", "xx", "gt", "lt"],
        "I": range(-3, 4), "M": "abcdef", "D": ["left", "RIGHT"], "G": ["sum", "min", "max"],
        "S": [0, 1, 2, -1, 1.5, 0.25, "1e3", 1798761600.125, "inf", "-inf", "nan"],
        "B": [0, 1, "(1", 2, "(2", -1, "-inf", "+inf", "(inf", "x"],
        "L": ["-", "+", "[b", "(b", "[e", "(e", "[", "b"], "Z": ["nx", "xx", "gt", "lt", "incr"],
        "P": ["*", "a*", "?", "[^a]*", "[a-f]", "*b", "\\a", "a[*]"]}.get(letter, [letter]))

  def draw(self, forms: list, keys: list) -> list:
    return [self.word(letter, keys) for letter in self.random.choice(forms).split()]

  def step(self) -> list:
    keys = ["a", "b", "ab", "a*"]
    of_one, of_many, outside = OF_ONE_KEY, OF_MANY_KEYS, OUTSIDE_BLOCKS
    if self.family and self.random.random() < 0.93:
      of_one, of_many, outside = *self.family, ["del K"]
    forms = of_one + ([] if self.is_serial else of_many)
    if self.random.random() < 0.8:
      command = self.draw(forms + outside, keys)
      # Redis counts an expired key until it comes across it.
      return [["exists", *keys], command] if command == ["dbsize"] else [command]
    keys = self.random.sample(keys, 1) if self.is_serial else keys
    if self.random.random() < 0.5:
      return [["multi"], *(self.draw(forms, keys) for _ in range(4)), ["exec"]]
    declared = keys[:self.random.randrange(5)]
    return [["eval", "return redis.pcall(unpack(ARGV))", len(declared), *declared,
             *self.draw([form for form in forms if form != " get"] + ["keys P"], keys)]]


def essence(command: list, reply):
  """Leaves out the order of what has none, and the time that has passed."""
  name = command[3 + command[2]] if command[0] == "eval" else command[0]
  if name == "ttl" and isinstance(reply, int) and reply > 0:
    return round(reply / 3600)
  if not isinstance(reply, list):
    return reply
  if name.endswith("scan"):
    return reply[0], essence(["hgetall" if name[0] in "hz" else "keys"], reply[1])
  if name == "hgetall":
    return sorted(zip(reply[::2], reply[1::2]))
  return sorted(reply) if name in UNORDERED else reply


def run(client: ports.Client, commands: list) -> list:
  replies = client.pipeline(*commands)
  return [list(map(essence, commands[index - len(reply):index], reply))
          if command == ["exec"] and isinstance(reply, list) else essence(command, reply)
          for index, (command, reply) in enumerate(zip(commands, replies))]


class CompareTest(ports.RedisTestCase):

  def both(self, mode: str) -> list:
    node = self.start("--redis-scripts", "--sync=none", rules=f"--redis-keys=*={mode}")
    return [self.connect(node), self.connect(self.start_redis())]

  def compare(self, mode: str):
    clients = self.both(mode)
    for seed in SEEDS:
      commands = Commands(seed, is_serial=mode == "serial")
      for client in clients:
        client.pipeline("flushall", ("hello", 2 + seed % 2))
      for _ in range(50):
        batch = sum((commands.step() for _ in range(commands.random.randint(1, 20))), [])
        for index, replies in enumerate(zip(*(run(client, batch) for client in clients))):
          self.assertEqual(*replies, (seed, batch[:index + 1]))

  def test_local(self):
    self.compare("local")

  def test_session(self):
    self.compare("session")

  def test_serial(self):
    self.compare("serial")


if __name__ == "__main__":
  harness.main()

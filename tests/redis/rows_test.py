#!/usr/bin/python3
"""Many changes of one collection give the results of single ones, in one write, within memory."""

import random

from tests import harness
from tests.harness import ports

# The key stands in place of K, a random word in place of W, and a number in place of N.
EDITS = (("hset K W N", "hdel K W W", "hincrby K W N", "hsetnx K W N"),
         ("sadd K W W", "srem K W"),
         ("rpush K W W", "lpush K W", "rpushx K W"),
         ("zadd K N W", "zadd K gt ch N W", "zincrby K N W", "zrem K W W"))
RARE = ("expire K 9999", "persist K", "del K", "lpop K 3", "zpopmin K", "scard K", "hlen K",
        "llen K", "hget K W", "zscore K W", "exists K", "type K", "sadd K W", "expiretime absent")
DUMPS = ("hgetall K", "smembers K", "lrange K 0 -1", "zrange K 0 -1 withscores", "persist K")
# It returns the replies to its commands, which end at each empty argument.
SCRIPT = """local replies, words = {}, {}
for _, word in ipairs(ARGV) do
  if word ~= '' then words[#words + 1] = word
  else replies[#replies + 1] = redis.pcall(unpack(words)); words = {} end
end
return replies"""


def commands_for(seed: int, key: str) -> list:
  chance = random.Random(seed)
  word_count = chance.choice((2, 40))  # With few, the collection often becomes empty.
  fill = {"K": lambda: key, "W": lambda: f"w{chance.randrange(word_count)}",
          "N": lambda: chance.randrange(9)}
  forms = [chance.choice(RARE if chance.random() < 0.02 else EDITS[seed % len(EDITS)])
           for _ in range(150)]
  return [[fill[word]() if word in fill else word for word in form.split()]
          for form in (*forms[:1], "expire K 9999", *forms, *DUMPS)]


class RowsTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start("--redis-scripts", "--call-bytes-max=32MiB", "--compression=none")
    self.redis = self.connect(self.node)

  def test_a_pipeline_a_transaction_and_a_script_answer_as_single_commands_do(self):
    for seed in range(24):
      self.redis("flushall")
      expected = [self.redis(*words) for words in commands_for(seed, "alone")]
      self.assertEqual(self.redis.pipeline(*commands_for(seed, "row")), expected, seed)
      self.assertEqual(self.redis.pipeline("multi", *commands_for(seed, "multi"), "exec")[-1],
                       expected, seed)
      arguments = [word for words in commands_for(seed, "lua") for word in (*words, "")]
      self.assertEqual(self.redis("eval", SCRIPT, 1, "lua", *arguments), expected, seed)

  def test_a_pipeline_writes_its_list_only_a_few_times(self):
    before = self.node.report().appended_lsn
    replies = self.redis.pipeline(*(("rpush", "list", f"{number:032}") for number in range(10_000)))
    self.assertEqual(replies, list(range(1, 10_001)))
    self.assertLess(self.node.report().appended_lsn - before, 100)

  def test_only_the_commands_beyond_the_limit_fail(self):
    self.redis("rpush", "list", "x" * ((1 << 20) - 5000))
    replies = self.redis.pipeline(*[("rpush", "list", "y" * 1000)] * 30, "lpop list", "llen list")
    self.assertEqual(replies[:4], [2, 3, 4, 5])
    self.assertEqual(["VALUE_SIZE" in reply for reply in replies[4:30]], [True] * 26)
    self.assertEqual(replies[-1], 4)

  def test_decoded_sets_count_against_the_memory_for_calls(self):
    for key in range(10):
      self.redis("sadd", key, *range(key * 70_000, (key + 1) * 70_000))
    self.assertRegex(self.redis("sunionstore", "all", *range(10)), "ANSWER_SIZE")
    self.assertEqual(len(self.redis("sunion", 0, 1)), 140_000)

  def test_the_keys_of_a_command_count_too(self):
    self.assertEqual(self.redis("del", *range(100_000)), 0)
    self.assertRegex(self.redis("exists", *range(250_000)), "ANSWER_SIZE")


if __name__ == "__main__":
  harness.main()

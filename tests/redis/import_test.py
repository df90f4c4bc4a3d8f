#!/usr/bin/python3
"""slipctl import redis://, from Debian's redis-server."""

import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import ports  # noqa: E402
from ports import harness  # noqa: E402


class ImportTest(ports.TestCase):

  def setUp(self):
    super().setUp()
    self.address = self.start_redis("--requirepass", "p@ss")
    self.node = self.start()
    self.source, self.target = self.connect(self.address), self.connect(self.node)
    self.source("auth", "p@ss")

  def copy(self, *flags: str, login=":p%40ss@", path="", **variables) -> harness.Result:
    return harness.slipctl("import", f"redis://{login}{self.address}{path}", *flags,
                           "--timeout=60s", endpoint=self.node.endpoint, **variables)

  def test_copies_each_type_and_database_with_times_to_live(self):
    self.source.pipeline(*(("set", number, b"\0\xff" * number) for number in range(1500)),
                         "hset h b 2 a 1", "sadd s y x", "setex session:1 600 ada", "select 3",
                         "set serial:n 7")
    done = self.copy("-o", "json")
    self.assertEqual((done.code, done.json["put"]), (0, 1504), done)
    reads = ("hello 3", "select 3", "incr serial:n", "select 0", ("mget", *range(1500)),
             "hgetall h", "smembers s", "ttl h", "get session:1", "dbsize")
    self.assertEqual(self.target.pipeline(*reads)[1:], self.source.pipeline(*reads)[1:])
    self.assertAlmostEqual(self.target("expiretime", "session:1"),
                           self.source("expiretime", "session:1"), delta=done.seconds + 1)

  def test_counts_what_it_leaves_out(self):
    self.source.pipeline("rpush l 1", "rpush m 1", "zadd z 1 a", "setrange big 2000000 x",
                         "setrange huge 20000000 x", ("set", "t", b"\xff\0slip1h"), "set a 1")
    done = self.copy()
    self.assertEqual((done.code, self.target("keys", "*")), (1, [b"a"]))
    for words in ("2 keys of the type list", '1 key of the type zset, such as "z"',
                  "2 keys too large", "1 key with a reserved"):
      self.assertIn(words, done.error)

  def test_one_database_goes_under_a_prefix(self):
    self.source.pipeline("set a 0", "select 1", "set a 1")
    self.assertEqual(self.copy("--key-prefix=app/").code, 2)
    self.assertEqual(self.copy("--key-prefix=app/", login="", path="/1", REDISCLI_AUTH="p@ss").code,
                     0)
    self.assertEqual((self.node.get(b"app/a").value, self.target("dbsize")), (b"1", 0))

  def test_errors_name_their_cause_and_no_password(self):
    self.assertIn("NOAUTH", self.copy(login="").error)
    for words, path in (("WRONGPASS", ""), ("DATABASE", "/x")):
      error = self.copy(login=":secret@", path=path).error
      self.assertIn(words, error)
      self.assertNotIn("secret", error)


if __name__ == "__main__":
  harness.main()

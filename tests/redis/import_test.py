#!/usr/bin/python3
"""slipctl import redis://, from Debian's redis-server."""

import os
import select
import socket
import threading

from tests import harness
from tests.harness import cluster, ports


def relay(listener: socket.socket, address: str, hear):
  """Passes one connection on, and shows `hear` each request before the server gets it."""
  with listener.accept()[0] as near, socket.create_connection(address.split(":")) as far:
    while True:
      sender = select.select([near, far], [], [])[0][0]
      if not (sent := sender.recv(1 << 20)):
        return
      if sender is near:
        hear(sent)
      (far if sender is near else near).sendall(sent)


class ImportTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.address = self.start_redis("--requirepass", "p@ss")
    self.node = self.start()
    self.source, self.target = self.connect(self.address), self.connect(self.node)
    self.source("auth", "p@ss")

  def copy(self, *flags: str, login=":p%40ss@", path="", **variables) -> harness.Result:
    return harness.slipctl("import", f"redis://{login}{self.address}{path}", *flags,
                           "--timeout=60s", endpoint=self.node.endpoint, **variables)

  def copy_beside(self, word: bytes, *commands, **options) -> harness.Result:
    """Another client sends the next of `commands` before each request that has `word`."""
    left, address = list(commands), self.address

    def hear(request: bytes):
      if word in request and left:
        self.source.pipeline(left.pop(0))

    with socket.create_server(("127.0.0.1", 0)) as listener:
      threading.Thread(target=relay, args=(listener, address, hear), daemon=True).start()
      self.address = "%s:%d" % listener.getsockname()
      done = self.copy(**options)
    self.address = address
    return done

  def expect(self, code: int, done: harness.Result, words: str = ""):
    self.assertEqual(done.code, code, done)
    self.assertIn(words, done.error)

  def leave_room(self, room_bytes: int):
    used = int(self.source("info", "memory").split(b"used_memory:")[1].split()[0])
    self.source("config", "set", "maxmemory", used + room_bytes, "maxmemory-policy", "allkeys-lru")

  def allow(self, rights: str) -> str:
    self.assertEqual(self.source.pipeline(f"acl setuser app reset on >word {rights}"), ["+OK"])
    return "app:word@"

  def test_copies_each_type_and_database_with_times_to_live(self):
    self.source.pipeline(*(("set", number, b"\0\xff" * number) for number in range(1500)),
                         "hset h b 2 a 1", "sadd s y x", "setex session:1 600 ada", "select 3",
                         "set serial:n 7")
    done = self.copy("-o", "json")
    self.assertEqual((done.code, done.json["put"]), (0, 1504), done)
    reads = ("hello 3", "select 3", "incr serial:n", "select 0", ("mget", *range(1500)),
             "hgetall h", "smembers s", "ttl h", "get session:1", "dbsize")
    self.assertEqual(self.target.pipeline(*reads)[1:], self.source.pipeline(*reads)[1:])
    self.assertEqual(self.target("pexpiretime", "session:1"),
                     self.source("pexpiretime", "session:1"))

  def test_keeps_each_expiry_exactly_if_the_source_tells_it(self):
    self.source.pipeline(*(("set", number, "v", "px", 600_000 + number) for number in range(2000)))
    reads = [("pexpiretime", number) for number in range(2000)]
    done = self.copy(login=self.allow("~* +@all -pexpiretime"))
    self.expect(0, done)
    self.assertAlmostEqual(self.target(*reads[0]), self.source(*reads[0]),
                           delta=1000 * done.seconds)
    self.expect(0, self.copy())
    self.assertEqual(self.target.pipeline(*reads), self.source.pipeline(*reads))

  def test_counts_what_it_leaves_out(self):
    self.source.pipeline("xadd l * a 1", "xadd m * a 1", "setrange big 2000000 x",
                         "setrange huge 20000000 x", ("set", "t", b"\xff\0slip1h"), "set a 1")
    done = self.copy()
    self.assertEqual((done.code, self.target("keys", "*")), (1, [b"a"]))
    for words in ('2 keys of the type stream, such as "l"', "2 keys too large",
                  "1 key with a reserved"):
      self.assertIn(words, done.error)

  def test_names_hyperloglogs_and_sets_that_may_be_tags(self):
    self.source.pipeline("pfadd visitors a b", "set word HYLL", "setrange big 2000000 x")
    self.assertNotIn("tag of a cache", self.copy().error)
    self.source("sadd", "tag:prices", *(f"{number:0100}" for number in range(12_000)))
    done = self.copy()
    self.expect(1, done, 'stored 1 HyperLogLog, such as "visitors"')
    self.expect(1, done, '1 set is missing, such as "tag:prices"')

  def test_copies_collections_whole_and_in_pieces(self):
    reads, unordered = [], []
    for size in (3, 1500):
      pairs = [word for number in range(size) for word in (number % 7 / 4, f"m{number}")]
      self.source.pipeline(("rpush", f"l{size}", *pairs), ("sadd", f"s{size}", *pairs),
                           ("zadd", f"z{size}", "-inf", "", *pairs),
                           ("hset", f"h{size}", *reversed(pairs)))
      reads += [f"lrange l{size} 0 -1", f"zrange z{size} 0 -1 withscores"]
      unordered += [f"hgetall h{size}", f"smembers s{size}"]
    self.expect(0, self.copy())
    self.assertEqual(self.target.pipeline(*reads), self.source.pipeline(*reads))
    self.assertEqual(self.target.pipeline("hello 3", *unordered)[1:],
                     self.source.pipeline("hello 3", *unordered)[1:])

  def test_gives_no_lists_to_a_node_that_does_not_tell_its_rules(self):
    self.node = cluster.Node(self.path("plain"), "plain")
    self.addCleanup(self.node.discard)
    self.node.start()
    self.source.pipeline("rpush l 1", "set a 1")
    self.expect(1, self.copy(), "1 key of the type list")
    self.assertEqual(self.node.get(b"redis/0/a").value, b"1")

  def test_makes_the_source_evict_nothing(self):
    page = os.urandom(100_000)
    for number in range(60):
      self.source.pipeline(("set", number, page), ("hset", "h", number, page), ("rpush", "l", page),
                           ("append", "long", page), ("sadd", f"s{number}", page))
    self.leave_room(700_000)
    self.expect(1, self.copy(), "maxmemory")
    self.leave_room(2_000_000)
    self.expect(1, self.copy(), "3 keys too large")
    self.assertEqual((self.source("dbsize"), self.target("dbsize")), (123, 120))

  def test_stores_no_mix_of_two_values(self):
    old, new = b"a" * 200_000, b"b" * 200_000
    self.source("set", "k", old)
    self.expect(0, self.copy_beside(b"GETRANGE", "ping", ("set", "k", new)))
    self.assertEqual(self.target("get", "k"), new)
    self.expect(1, self.copy_beside(b"GETRANGE", *["append k x"] * 100), "changed")

  def test_tells_of_keys_that_are_evicted_meanwhile(self):
    for word, login, said in ((b"SCAN", ":p%40ss@", "evicted 1 key"),
                              (b"TYPE", self.allow("~* +@read"), "1 key vanished")):
      self.source.pipeline("config set maxmemory 0 maxmemory-policy allkeys-lru", "setex a 600 1")
      self.expect(1, self.copy_beside(word, "config set maxmemory 1", login=login, path="/0"), said)

  def test_sessions_lose_what_a_trial_has_left(self):
    names = ("session:out", "session:short", "session:long")
    self.source.pipeline(*(("setex", name, 6000, "new") for name in names))
    self.target.pipeline(*(("setex", name, 9000, "old") for name in names), "del session:out",
                         "expire session:short 600", "expire session:long 90000")
    self.expect(0, self.copy())
    for name in names:
      self.assertEqual(self.target("get", name), b"new")
      self.assertAlmostEqual(self.target("ttl", name), 6000, delta=600)

  def test_tells_of_keys_that_the_source_has_lost_since_a_trial(self):
    self.source.pipeline("set stays 1", "select 2", "set gone 1")
    self.expect(0, self.copy())
    self.source("del", "gone")
    self.expect(1, self.copy(), '1 key that the Redis lacks, such as "redis/2/gone"')
    self.expect(0, self.copy("--merge"), "redis/2/gone")
    self.expect(0, self.copy(path="/0"))

  def test_distrusts_a_replica_without_its_primary(self):
    with socket.create_server(("127.0.0.1", 0)) as silent:
      self.source("set", "a", 1)
      cut_off = ("replicaof", *silent.getsockname())
      self.expect(1, self.copy_beside(b"TYPE", cut_off), "outdated")
      self.target("del", "a")
      self.expect(1, self.copy(), "cut off")
      self.expect(1, self.copy(login=self.allow("~* +@read"), path="/0"), "replica")
      self.assertEqual(self.target("dbsize"), 0)
      self.expect(1, self.copy("--keep-going"), "outdated")
      self.assertEqual(self.target("dbsize"), 1)

  def test_follows_the_databases_of_the_node(self):
    self.node = self.start("--redis-databases=0=app/", name="other")
    self.source.pipeline("set a 0", "select 1", "set a 1")
    self.expect(1, self.copy(), "1 key of database 1")
    self.assertEqual(self.connect(self.node)("get", "a"), b"0")

  def test_needs_only_the_right_to_read(self):
    self.source.pipeline("set a 0", "hset h f 1", "select 5", "set a 5")
    self.expect(1, self.copy(login=self.allow("~* +@read")), "name one")
    self.expect(0, self.copy(login=self.allow("~* +@read -memory"), path="/0"))
    self.expect(1, self.copy(login=self.allow("~a +@read +select")), 'may not read, such as "h"')
    self.assertEqual(self.target.pipeline("hget h f", "select 5", "get a"), [b"1", "+OK", b"5"])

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

  def test_shows_no_password_of_a_wrong_or_misplaced_url(self):
    host = self.start_redis("--rename-command", "auth", "")
    url = f"redis://:secret@{host}"
    wrong = (url, url.upper(), url.replace("//", "/"), f"valkey://secret@{host}", f":secret@{host}",
             "redis://127.0.0.1?password=secret", f"redis://secret:{host}",
             f"{host},password=secret")
    for words in (*(("import", each) for each in wrong), ("import", "from", url), (url,),
                  ("import", "from", url.replace("secret", 'secret"\\' * 20)), ("export", url),
                  ("import", "--format", url), ("import", f"--endpoint=redis://secret@{host}"),
                  ("import", f"--endpoint=redis://:secret,x@{host}")):
      done = harness.slipctl(*words, "--timeout=60s", endpoint=self.node.endpoint)
      self.assertNotEqual(done.code, 0, words)
      self.assertNotIn("secret", (done.text + done.error).lower(), words)


if __name__ == "__main__":
  harness.main()

#!/usr/bin/python3
"""The Redis port of one node: what Redis does not have, its limits, and who gets in."""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import re
import socket
import struct

from tests import harness
from tests.harness import cluster, ports, wait_until_none
from tests.harness.ports import encode

MEBIBYTE = b"x" * 2**20


class OneNodeTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start("--redis-scripts", "--call-bytes-max=64MiB")
    self.redis, self.other = self.connect(self.node), self.connect(self.node)

  def test_keys_are_records_that_outlast_a_crash_and_a_flush_spares_all_others(self):
    self.node.put(b"config/a", b"1")
    self.redis.pipeline("set a 1", "select 15", "hset h b 2 a 1")
    self.redis.pipeline("rpush l b a", "zadd z 2 a -0.5 b")
    self.assertEqual(self.other.pipeline("memory usage a", "memory usage b"), [2, None])
    self.node.kill()
    self.assertEqual(self.node.start().get(b"redis/0/a").value, b"1")
    self.assertEqual(self.node.get(b"redis/15/h").value, b"\xff\0slip1h" + encode("a", 1, "b", 2))
    self.assertEqual(self.node.get(b"redis/15/l").value, b"\xff\0slip1l" + encode("b", "a"))
    self.assertEqual(self.node.get(b"redis/15/z").value, b"\xff\0slip1z" + encode(
        "b", struct.pack("<d", -0.5), "a", struct.pack("<d", 2)))
    self.assertEqual(self.connect(self.node).pipeline("get a", "flushall", "get a"),
                     [b"1", "+OK", None])
    self.assertEqual(self.node.get(b"config/a").value, b"1")

  def test_readonly_gets_the_error_that_redis_cli_bears_before_a_scan(self):
    self.assertEqual(self.redis("READONLY"), "-ERR This instance has cluster support disabled")

  def test_a_long_row_of_sets_keeps_its_order_and_its_errors(self):
    sets = [("set", "k" * 5000 if number == 7 else "a", number) for number in range(3000)]
    replies = self.redis.pipeline(*sets, "get a")
    self.assertIn("KEY_SIZE", replies.pop(7))
    self.assertEqual(replies, ["+OK"] * 2999 + [b"2999"])

  def test_watch_sees_a_new_expiry_and_a_key_that_came_and_went(self):
    for key in ("a", "session:a", "serial:a"):
      for changes, result in (([], [None]), ([f"set {key} 1", f"del {key}"], None),
                              ([f"setex {key} 100 1"], None), ([f"expire {key} 900"], None),
                              ([f"get {key}"], [b"1"])):
        self.redis("watch", key)
        self.other.pipeline(*changes)
        self.assertEqual(self.redis.pipeline("multi", f"get {key}", "exec")[2], result, changes)

  def test_no_update_of_a_busy_key_is_lost(self):
    script = "redis.call('set', KEYS[1], redis.call('get', KEYS[1]) + 1)"
    for key in ("n", "session:n", "serial:n"):
      commands = [f"incr {key}", ("eval", script, 1, key), "multi", f"incr {key}", "exec",
                  ("eval", script.replace("KEYS", "ARGV"), 0, key)] * 15
      with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda _: self.connect(self.node).pipeline(*commands), range(6)))
      self.assertEqual(self.redis("get", key), b"360")

  def test_a_slow_update_gets_its_turn_at_a_busy_key(self):
    script = "redis.call('get', 'b') for i = 1, 5e6 do end return redis.call('incr', KEYS[1])"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
      slow = pool.submit(self.redis.pipeline, *[("eval", script, 2, "a", "b"),
                                                ("eval", script, 1, "a")] * 5)
      while not slow.done():
        self.assertEqual(self.other.pipeline("set b 1", "incr b"), ["+OK", 2])
    self.assertEqual(slow.result(), list(range(1, 11)))

  def test_a_serial_key_stands_alone_except_in_commands_that_go_key_by_key(self):
    self.assertRegex(self.redis("mset", "serial:a", 1, "b", 2), "^-CROSSSLOT")
    keys = ["serial:a", *(f"session:{number}" for number in range(600)), "serial:b", "c"]
    self.redis.pipeline(*(("set", key, key) for key in keys))
    self.assertEqual(self.redis.pipeline(("mget", *keys, "b"), ("del", *keys, "b")),
                     [[*map(str.encode, keys), None], len(keys)])

  def test_a_session_that_is_only_read_outlives_its_saved_value(self):
    for value in (b"ada", b""):
      self.redis("setex", "session:a", 60, value)
      saved = self.node.get(b"redis/0/session:a").version
      self.redis.pipeline("expire session:a 600", ("setex", "session:a", 7200, value))
      self.assertEqual(self.node.get(b"redis/0/session:a").version, saved)
      for key in (b"redis/0/session:a", b"deadline:redis/0/session:a"):
        self.node.delete(key)  # As their expiry will.
      self.assertEqual(self.redis.pipeline("get session:a", "keys *", "flushdb", "get session:a"),
                       [value, [b"session:a"], "+OK", None])

  def test_keys_of_each_mode_expire(self):
    keys = ("a", "session:a", "serial:a")
    for key in keys:
      self.assertEqual(self.redis.pipeline(f"setex {key} 600 1", f"pexpire {key} 20"), ["+OK", 1])
    wait_until_none(lambda: self.redis("exists", *keys) or self.redis("keys", "*"))
    self.assertEqual([self.redis("get", key) for key in keys], [None] * 3)
    for key in keys:
      self.assertEqual(self.redis("set", key, 1, "nx", "px", 20), "+OK")
      wait_until_none(lambda: self.redis("keys", key))
      self.assertEqual(self.redis("set", key, 2, "nx"), "+OK")

  def test_limits_are_named_and_the_connection_goes_on(self):
    self.redis("set", "big", MEBIBYTE)
    for words, *command in (
        ("VALUE_SIZE", "set", "a", MEBIBYTE + b"x"), ("VALUE_SIZE", "hset", "a", "f", MEBIBYTE),
        ("VALUE_SIZE", "mset", "a", 1, "b", 2 * MEBIBYTE), ("KEY_SIZE", "set", "k" * 4096, 1),
        ("a request has", "set", "a", 20 * MEBIBYTE), ("maximum", "setrange", "a", 2**62, 1),
        ("must not begin", "set", "a", b"\xff\0slip1h"), ("ANSWER_SIZE", "mget", *["big"] * 70),
        ("a pattern has at most", "keys", "*a" * 200), ("'blpop'", "blpop", "a", 1),
        ("'x  +OK'", "x\r\n+OK"), ("pub/sub", "subscribe", "news"),
        ("cannot change", "config", "set", "maxmemory", 1)):
      error, keys = self.redis.pipeline(command, "keys *")
      self.assertIn(words, error)
      self.assertEqual(keys, [b"big"])

  def test_what_is_no_request_ends_its_connection_alone(self):
    for wrong in (b"*1\r\n$9000000000\r\n", b"*2000000000\r\n", b"*1\r\n" * 100, b'get "a\r\n',
                  b"PUT / HTTP/1.1\r\n\r\n"):
      client = self.connect(self.node)
      client.socket.sendall(b"ping\n" + wrong + b"set a 1\r\n")
      self.assertEqual(client.read(), "+PONG")
      self.assertRegex(client.read(), "^-ERR Protocol error")
      self.assertRaises(EOFError, client.read)
    self.assertIsNone(self.redis("get", "a"))

  def test_a_client_that_reads_late_is_paused_and_gets_all_replies(self):
    self.redis("set", "big", MEBIBYTE)
    self.redis.socket.sendall(b"get big\n" * 100 + b"incr n\n")
    self.redis.socket.shutdown(socket.SHUT_WR)
    wait_until_none(lambda: self.node.report().redis.command_count < 16)
    self.assertIsNone(self.other("get", "n"))
    self.assertTrue(all(self.redis.read() == MEBIBYTE for _ in range(100)))
    self.assertEqual(self.redis.read(), 1)

  def test_clients_that_never_read_neither_fill_the_memory_nor_hold_up_a_stop(self):
    self.redis("set", "big", MEBIBYTE)
    clients = [self.connect(self.node) for _ in range(10)]
    for client in clients:
      client("ping")
      client.socket.sendall(b"get big\n" * 1000)
    wait_until_none(lambda: self.node.report().redis.connection_count > 2 + 4)
    self.assertEqual(self.other("incr", "n"), 1)
    self.assertEqual(self.node.stop(), 0)

  def test_a_stop_refuses_no_command_and_runs_none_that_it_does_not_answer(self):
    counts = [self.redis("incr", "n")]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
      stop = pool.submit(self.node.stop)
      with self.assertRaises((EOFError, ConnectionError)):
        while True:
          counts.append(self.redis("incr", "n"))
    self.assertEqual(stop.result(), 0)
    self.assertEqual(counts, list(range(1, self.connect(self.node.start())("incr", "n"))))

  def test_a_script_lists_keys_as_it_has_left_them(self):
    keys = [f"{mode}{number}" for mode in ("page:", "page:session:") for number in range(110)]
    self.redis("mset", *(word for key in keys for word in (key, 1)), "other", 1)
    flush = """redis.call('mset', 'page:150a', 1, 'page:z', 1) redis.call('del', 'page:7')
        local cursor, count = '0', 0
        repeat
          local page = redis.call('scan', cursor, 'match', 'page:*')
          cursor, count = page[1], count + #page[2]
          for _, key in ipairs(page[2]) do redis.call('del', key) end
        until cursor == '0'
        return {count, redis.call('keys', '*'), redis.call('dbsize')}"""
    self.assertEqual(self.redis("eval", flush, 0), [len(keys) + 1, [b"other"], 1])
    self.assertEqual(self.other("keys", "*"), [b"other"])

  def test_scripts_that_list_keys_take_turns(self):
    first = """if #redis.call('keys', ARGV[1] .. ':*') > 0 then return 0 end
        for i = 1, 1e5 do end return redis.call('incr', ARGV[1] .. ':' .. ARGV[2])"""
    for number in range(20):
      for name, client in (("a", self.redis), ("b", self.other)):
        client.socket.sendall(encode("eval", first, 0, number, name))
      self.assertEqual(self.redis.read() + self.other.read(), 1)

  def test_a_scan_of_a_collection_goes_by_pages_while_its_elements_are_removed(self):
    names = [b"%d" % number for number in range(2500)]
    for kind, add, remove, width in (("s", "sadd", "srem", 1), ("h", "hset", "hdel", 2),
                                     ("z", "zadd", "zrem", 2)):
      self.redis(add, "a", *sorted(names * width))
      cursor, pages = 0, []
      while cursor != b"0":
        cursor, words = self.redis(kind + "scan", "a", cursor)
        pages.append(words[::width])
        self.redis(remove, "a", *pages[-1][::2])
      self.assertEqual((len(pages), sorted(sum(pages, []))), (3, sorted(names)))
      self.redis("del", "a")

  def test_a_key_that_a_script_has_not_declared_keeps_its_mode(self):
    both = "redis.call('incr', 'a') redis.pcall('incr', 'serial:a')"
    for declared in ([], ["a"], ["serial:a"]):
      self.assertRegex(self.redis("eval", both, len(declared), *declared), "^-CROSSSLOT")
    self.assertEqual(self.redis("eval", "return redis.call('incr', 'serial:a')", 0), 1)
    self.assertIsNone(self.redis("get", "a"))

  def test_a_script_beyond_a_limit_writes_nothing(self):
    for body in ("while true do end", "while true do pcall(function() while true do end end) end",
                 "pcall(string.rep, 'abc', 2^30)", "local t = {} t[1] = t return t",
                 "local t = {} for i = 1, 30 do t = {t, t} end return t",):
      error = self.redis("eval", "redis.call('set', KEYS[1], 1); " + body, 1, "a")
      self.assertIn("exceeded the limit", error, body)
      self.assertIsNone(self.other("get", "a"))

  def test_a_script_keeps_its_writes_after_an_error(self):
    for number, (words, body) in enumerate((
        ("unknown command", "redis.call('publish', 1, 2)"),
        ("not allowed", "redis.call('flushall')"),
        ("'os'", "os.exit()"), ("'loadstring'", "loadstring('')"),
        ("a  b", "error('a\\r\\nb')")), 1):
      self.assertIn(words, self.redis("eval", "redis.call('incr', KEYS[1]) " + body, 1, "a"))
      self.assertEqual(int(self.redis("get", "a")), number)
    self.assertIn("read-only", self.redis("eval_ro", "redis.call('del', KEYS[1])", 1, "a"))
    self.assertIn("read-only",
                  self.redis("eval", "#!lua flags=no-writes\nredis.call('del', 1)", 0))
    trim = "return #ARGV[1]:match('^%s*(.-)%s*$')"
    self.assertEqual(self.redis("eval", trim, 0, " " + "a" * 1000), 1000)
    self.assertIn("bytecode", self.redis("eval", b"\x1bLuaQ", 0))
    name = self.redis("script", "load", "return 7")
    run = ("evalsha", name, 0)
    result, _, error = self.other.pipeline(run, "script flush", run)
    self.assertEqual((result, error[:9]), (7, "-NOSCRIPT"))


class LoopsTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start("--redis-scripts")

  def connect_to_all_loops(self) -> list:
    clients = [self.connect(self.node) for _ in range(6)]
    self.assertCountEqual([client("client", "id") for client in clients], range(1, 7))
    return clients

  def watched_files(self) -> set:
    """Returns pairs of an epoll instance of the node and a descriptor that it waits for."""
    pairs = set()
    for path in pathlib.Path(f"/proc/{self.node.pid}/fdinfo").iterdir():
      with contextlib.suppress(FileNotFoundError):
        pairs.update((path.name, each) for each in re.findall(r"tfd: +(\d+)", path.read_text()))
    return pairs

  def test_connections_are_spread_and_counted_together(self):
    before = self.watched_files()
    first, *others = self.connect_to_all_loops()
    self.assertGreaterEqual(len({epoll for epoll, _ in self.watched_files() - before}), 3)
    self.assertIn(b"connected_clients:6\r", first("info", "clients"))
    for client in others:
      client.close()
    wait_until_none(lambda: b"connected_clients:1\r" not in first("info", "clients"))

  def test_quick_updates_of_one_key_follow_each_other(self):
    def work(number: int, client: ports.Client) -> list:
      return client.pipeline(*(command for step in range(100) for command in (
          "incr n", "incr session:n", f"hset h {number}:{step} 1")))

    clients = self.connect_to_all_loops()
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
      replies = sum(pool.map(work, range(6), clients), [])
    for counts in (replies[0::3], replies[1::3]):
      self.assertCountEqual(counts, range(1, 601))
    self.assertEqual(clients[0]("hlen", "h"), 600)

  def test_transactions_and_scripts_see_no_half_of_an_update(self):
    clients = self.connect_to_all_loops()
    name = clients[0]("script", "load", "return {redis.call('incr', 'b'), redis.call('incr', 'a')}")
    loads = (["multi", "incr a", "incr b", "exec"], [("evalsha", name, 2, "b", "a")],
             ["mset a 0 b 0"], ["mset b 7 a 7"], ["multi", "get b", "get a", "exec"],
             [("evalsha", name, 0)])
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
      replies = sum(pool.map(lambda client, load: client.pipeline(*load * 100), clients, loads), [])
    pairs = [reply for reply in replies if reply not in ("+OK", "+QUEUED")]
    self.assertEqual([one == other for one, other in pairs], [True] * 400)

  def test_a_stop_answers_all_that_any_loop_has_run(self):
    def count_to_the_end(client: ports.Client) -> list:
      counts = []
      with contextlib.suppress(EOFError, ConnectionError):
        while True:
          counts.append(client("incr", "n"))
      return counts

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
      counts = pool.map(count_to_the_end, self.connect_to_all_loops())
      self.assertEqual(self.node.stop(), 0)
    self.assertCountEqual(sum(counts, []), range(1, self.connect(self.node.start())("incr", "n")))


class SizeTest(ports.RedisTestCase):

  def test_a_transaction_takes_ten_thousand_sessions(self):
    redis = self.connect(self.start())
    for form, reply in (("setex session:%d 600 ada", "+OK"), ("del session:%d", 1)):
      replies = redis.pipeline("multi", *(form % number for number in range(10_000)), "exec")
      self.assertEqual(set(replies[-1]), {reply})

  def test_a_million_commands_are_sent_before_a_reply_is_read(self):
    redis, key = self.connect(self.start()), "k" * 40
    redis("set", key, "v" * 60)
    redis.socket.sendall(encode("get", key) * 10**6 + encode("quit"))
    with redis.socket.makefile("rb") as replies:
      self.assertTrue(replies.read() == b"$60\r\n%s\r\n" % (b"v" * 60) * 10**6 + b"+OK\r\n")

  def test_what_a_command_reads_counts_against_the_memory_for_calls(self):
    redis, keys = self.connect(self.start("--call-bytes-max=32MiB")), range(40)
    redis.pipeline(*(("set", key, MEBIBYTE) for key in keys))
    lengths = redis.pipeline("multi", *(("strlen", key) for key in keys), "exec")[-1]
    for reply in (lengths[0], redis("mget", *keys[:20]), redis("mget", *[0] * 40)):
      self.assertRegex(reply[:99], "ANSWER_SIZE")
    self.assertTrue(redis("mget", *keys[:4]) == [MEBIBYTE] * 4)
    self.assertEqual(redis.pipeline(("exists", *keys), ("del", *keys)), [len(keys)] * 2)


class ReportTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start("--redis-scripts", "--admin-listen=127.0.0.1:0")
    self.redis = self.connect(self.node)

  def fetch(self, path: str) -> bytes:
    with contextlib.closing(http.client.HTTPConnection(self.node.admin())) as connection:
      return harness.ask(connection, "GET", path).body

  def test_each_kind_of_refusal_is_logged_once_and_shown_without_its_key(self):
    self.redis.pipeline(
        *["publish secret 1"] * 50, ("set", "secret", 2 * MEBIBYTE), "mset serial:secret 1 a 2",
        ("eval", "redis.pcall('xadd', 'secret')", 0), ("eval", "cjson.encode(1)", 0),
        ("hset", "secret", "f", MEBIBYTE[:600_000]), "secret1", "incr secret", "command docs")
    kinds = ("PUBLISH", "SET: VALUE_SIZE", "MSET: a key of the mode serial", "XADD",
             "failed in Lua", "hash is beyond half")
    wait_until_none(lambda: [kind for kind in kinds if self.node.log().count(kind) != 1])
    status = " ".join(harness.slipctl("status", endpoint=self.node.endpoint).text.split())
    self.assertEqual([kind for kind in (*kinds, "50 times") if kind not in status], [])
    self.assertEqual(len(self.node.report().redis.notices), len(kinds))
    self.assertNotIn("secret", (status + self.node.log()).lower())
    self.assertIn(b"slipstream_redis_refusals_total 54\n", self.fetch("/metrics"))

  def test_a_failed_exec_answers_each_command_that_was_queued(self):
    for words, command in (("VALUE_SIZE", ("set", "b", 2 * MEBIBYTE)), ("publish", "publish a 1"),
                           ("CROSSSLOT", "incr serial:a"), ("not allowed", "flushdb")):
      *queued, errors, value = self.redis.pipeline("multi", "incr a", command, "exec", "get a")
      self.assertEqual((queued, value), (["+OK", "+QUEUED", "+QUEUED"], None))
      self.assertEqual([words in error for error in errors], [True] * 2)

  def test_info_and_the_page_count_keys_and_commands(self):
    self.redis.pipeline("mset a 1 b 2", "setex c 600 3", "get a", "get x", "hget y f", "select 3",
                        ("mset", *range(2400)))
    page = json.loads(self.fetch("/page.json"))["traffic"]
    self.assertEqual(page["operation_count"], 7)
    self.assertGreater(sum(page["latency_counts"]), 0)
    wait_until_none(lambda: b"db3:keys=1200,expires=0," not in self.redis("info", "keyspace"))
    info = self.redis("info").decode()
    for line in (r"db0:keys=3,expires=1,avg_ttl=[56]\d{5}", "keyspace_hits:1", "keyspace_misses:2",
                 r"used_memory:\d{7,}", "blocked_clients:0", f"process_id:{self.node.pid}"):
      self.assertRegex(info, f"\n{line}\r")


class SettingsTest(ports.RedisTestCase):

  def test_wrong_settings_keep_the_node_from_starting(self):
    here, everywhere = "--redis-listen=127.0.0.1:0", "--redis-listen=0.0.0.0:0"
    for words, *flags in (("to begin with", here), ("--redis-listen", ports.RULES),
                          ("--redis-users", everywhere, ports.RULES, "--insecure-allow-remote"),
                          ("1 to 64", here, ports.RULES, "--redis-threads=0"),
                          ("1 to 64", here, ports.RULES, "--redis-threads=65"),
                          ("needs --redis-users", here, ports.RULES,
                           "--redis-plain-listen=127.0.0.1:0"),
                          ("loopback", here, ports.RULES, "--redis-plain-listen=0.0.0.0:0",
                           "--insecure-allow-remote", f"--redis-users={self.path('no')}"),
                          ("No such file", here, ports.RULES, f"--redis-users={self.path('no')}")):
      with self.assertRaisesRegex(harness.StartError, words):
        cluster.Node(self.path("node"), flags=tuple(flags)).start().kill()

  def test_no_command_changes_a_session_in_a_download(self):
    hub = self.start(name="hub")
    added = harness.slipctl("mirror", "add", "--download=redis/0/", endpoint=hub.endpoint)
    self.assertEqual(added.code, 0, added)
    self.connect(hub)("setex", "session:a", 600, "ada")
    edge = self.connect(self.start(f"--hub={hub.endpoint}", "--download=redis/0/"))
    wait_until_none(lambda: edge("get", "session:a") != b"ada")
    for reply in edge.pipeline("expire session:a 90000", "setex session:a 90000 ada",
                               "del session:a", "set a 1"):
      self.assertRegex(str(reply), "^-READONLY")

  def test_scripts_are_off_at_first(self):
    self.assertIn("--redis-scripts", self.connect(self.start())("eval", "return 1", 0))


class PasswordTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.password = self.user("add", "web", "--write=redis/0/session:", "--read=redis/0/shown:")
    self.node = self.start("--redis-scripts", f"--redis-users={self.path('users')}",
                           "--handshake-time-max=5s")
    self.redis = self.connect(self.node)
    self.assertEqual(self.redis("auth", self.password), "+OK")

  def test_a_stranger_gets_nothing_and_is_sent_away(self):
    silent, stranger = self.connect(self.node), self.connect(self.node)
    replies = stranger.pipeline("get shown:a", "hello 3", "auth wrong", f"auth db {self.password}",
                                f"auth web {self.password}", "reset", "info",
                                ("echo", "x" * 17000))
    self.assertEqual([reply.split()[0] for reply in replies],
                     "-NOAUTH -NOAUTH -WRONGPASS -WRONGPASS +OK +RESET -NOAUTH -ERR".split())
    self.assertRaises(EOFError, silent.read)
    self.assertEqual(self.redis("ping"), "+PONG")

  def test_no_command_reaches_a_foreign_key(self):
    self.node.put(b"redis/0/foreign", b"secret")
    root = self.node.roots().nodes[0].root
    # Subscriptions name no key, and give a reply for each of their words.
    names = {name for name in self.redis("command", "list") if not name.endswith(b"subscribe")}
    for name in names - {b"quit", b"reset", b"multi"}:
      for rest in ("", "*", "0", "foreign", "foreign 1", "foreign 0 -1", "shown:a foreign",
                   "shown:a 1", "foreign session:a", "1 foreign"):
        told = repr(self.redis(name, *rest.split()))
        self.assertNotIn("secret" if "foreign" in rest else "foreign", told, name)
    self.assertEqual(self.node.roots().nodes[0].root, root)
    for command in ("dbsize", "exists shown:a foreign", "mset session:a 1 foreign 2",
                    "eval return 0", "watch foreign", "memory usage foreign", "get shown:serial:a",
                    "rename session:a foreign"):
      self.assertRegex(self.redis(*command.split()), "^-NOPERM")
    self.assertEqual(self.redis.pipeline("set session:a 1", "keys session:*", "del session:a"),
                     ["+OK", [b"session:a"], 1])
    self.assertEqual(self.redis("sunionstore", "session:a", "shown:a"), 0)
    self.assertRegex(self.redis("sunionstore", "shown:a", "session:a"), "^-NOPERM")
    wait_until_none(lambda: "the Redis client web at 127.0.0.1" not in self.node.log())

  def test_no_script_reaches_a_foreign_key(self):
    password = self.user("add", "lua", "--write=redis/0/own:", "--read=redis/0/shown:", "--scripts")
    wait_until_none(lambda: self.redis("auth", password) != "+OK")
    score = struct.pack("<d", 1)
    for name, value in (("h", ["secret"] * 2), ("s", ["secret"]), ("l", ["secret"]),
                        ("z", ["secret", score])):
      self.node.put(b"redis/0/foreign-" + name.encode(),
                    b"\xff\0slip1" + name.encode() + encode(*value))
    self.node.put(b"redis/0/foreign-t", b"secret")
    self.node.put(b"redis/0/shown:a", b"1")
    forms = ("", "*", "0", "0 match f*", "F", "F 1", "F 0 -1", "F 1 a", "1 F", "2 own:a F",
             "own:a F", "own:a 1 F", "own:a F 0 -1", "F own:a", "F own:a secret", "shown:a 2",
             "F own:a left left", "usage F", "own:a 1 F 1")
    tails = {form.replace("F", f"foreign-{kind}") for form in forms for kind in "hslzt"}
    script = """local told = {}
        for index = 2, #ARGV do
          local words = {ARGV[1]}
          for word in ARGV[index]:gmatch('%S+') do words[#words + 1] = word end
          told[index - 1] = {redis.pcall(unpack(words)), redis.pcall('get', 'own:a'),
                             redis.pcall('lrange', 'own:a', 0, -1),
                             redis.pcall('zunion', 1, 'own:a')}
          redis.call('del', 'own:a')
        end
        return told"""
    root = self.node.roots().nodes[0].root
    for name in self.redis("command", "list"):
      replies = self.redis("eval", script, 0, name, *tails)
      self.assertEqual(len(replies), len(tails), replies)
      for tail, told in zip(tails, replies):
        self.assertNotRegex(repr(told), "b'secret" if "foreign" in tail else "foreign|db0", name)
    self.assertEqual(self.node.roots().nodes[0].root, root)
    self.assertEqual(self.redis("eval", "return redis.call('keys', 'shown:*')", 0), [b"shown:a"])

  def test_a_password_is_replaced_without_a_restart(self):
    new = self.user("rotate", "web")
    self.user("rotate", "web", code=1)
    self.user("add", "other", "--write=sess:*", code=2)
    self.assertRegex(self.user("list"), r'^web: .* \(old password\)\nweb: .*"$')
    wait_until_none(lambda: self.connect(self.node)("auth", new) != "+OK")
    self.assertEqual(self.redis("ping"), "+PONG")
    self.user("remove", "web", "--old-password")
    self.assertRaises(EOFError, wait_until_none, lambda: self.redis("ping"))
    self.assertEqual(self.connect(self.node)("hello", 3, "auth", "default", new)[b"proto"], 3)

  def test_a_broken_file_is_told_and_changes_nothing(self):
    pathlib.Path(self.path("users")).write_text("")
    wait_until_none(lambda: "event=redis_problem" not in self.node.log())
    self.assertIn("Mend --redis-users", harness.slipctl("status", endpoint=self.node.endpoint).text)
    self.assertEqual(self.connect(self.node)("auth", self.password), "+OK")


if __name__ == "__main__":
  harness.main()

#!/usr/bin/python3
"""What slipctl and `config check` do about the sessions, locks and users of Redis clients."""

import contextlib
import json
import os
import pty
import shlex
import subprocess

from tests import harness
from tests.harness import ports

PREFIX = "--prefix=redis/0/"
PARTS = ("", "deadline:", "keep-alive:", "logout:")
WARNING = "without --sessions"


class NodeTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.enterContext(contextlib.chdir(self.directory))
    self.node = self.start()
    self.redis = self.connect(self.node)
    self.redis.pipeline(*(f"setex session:{name} 600 {name}" for name in ("a", "b", "out")),
                        "expire session:b 90000", "del session:out")

  def ctl(self, *words: str, code: int = 0, node=None, **options) -> harness.Result:
    done = harness.slipctl(*words, "--timeout=60s", endpoint=(node or self.node).endpoint,
                           **options)
    self.assertEqual(done.code, code, done)
    if "--sessions" in words:
      self.assertNotIn(WARNING, done.error)
    return done

  def records(self, *flags: str, **options) -> dict:
    items = map(json.loads, self.ctl("export", *flags, **options).text.splitlines())
    return {item["key"]: item["value"] for item in items}

  def save(self) -> str:
    return self.ctl("snapshot", "save", "backup", "-o", "raw").text.strip()

  def revert(self, *words: str) -> harness.Result:
    return self.ctl("snapshot", "revert", *words, "--yes", "-o", "json")

  def test_a_key_that_lives_for_over_ten_years_is_imported(self):
    end = self.redis.pipeline(f"setex far {2**31 - 1} 1", "pexpiretime far")[1]
    self.ctl("export", "all.jsonl")
    for flags in ((), ("--sessions",)):
      self.redis("del", "far")
      self.ctl("import", "all.jsonl", *flags)
      self.assertEqual(self.redis("pexpiretime", "far"), end)

  def test_export_has_the_further_records_of_its_range(self):
    before = self.records()
    self.redis.pipeline("select 1", "setex session:other 600 x")
    for source in ((), ("--snapshot", self.save())):
      self.assertEqual(self.records(PREFIX, "--sessions", *source), before)
      self.assertEqual(set(self.records(PREFIX, "--to=redis/0/session:b", "--sessions", *source)),
                       {"redis/0/session:a", "deadline:redis/0/session:a"})
      plain = self.ctl("export", PREFIX, *source)
      self.assertIn(WARNING, plain.error)
      self.assertEqual(len(plain.text.splitlines()), 2)
      self.assertEqual(self.ctl("export", "--prefix=redis/2/", *source).error, "")

  def test_import_makes_each_session_as_in_the_file(self):
    self.redis.pipeline(*(f"setex session:{number} 600 x" for number in range(600)))
    before, file = self.records(), self.ctl("export").out
    self.redis.pipeline("flushdb", "setex session:b 600 new", "expire session:b 9000")
    self.assertIn(WARNING, self.ctl("import", stdin=file).error)
    self.ctl("import", "--sessions", stdin=file + b"{\n", code=1)
    self.assertIsNone(self.redis("get", "session:a"))
    self.ctl("import", "--sessions", stdin=file)
    self.assertEqual((self.records(), self.redis("get", "session:a")), (before, b"a"))
    value, deadline = (self.node.get(part + b"redis/0/session:a") for part in (b"", b"deadline:"))
    self.assertGreater(deadline.version.hlc, value.version.hlc)

  def test_import_moves_and_deletes_whole_sessions(self):
    before = self.records()
    self.ctl("import", "--sessions", "--key-prefix=old/", stdin=self.ctl("export").out)
    self.ctl("import", "--sessions", "--delete", stdin=b"old/redis/0/session:b\n")
    self.assertEqual(self.records("--prefix=old/", "--sessions"),
                     {key.replace("redis/", "old/redis/"): value for key, value in before.items()
                      if not key.endswith(":b")})

  def test_delete_ends_a_session_that_lives_by_its_keep_alive(self):
    self.assertIn(WARNING, self.ctl("delete", PREFIX, "--yes").error)
    self.assertEqual(self.redis("get", "session:b"), b"b")
    count = len(self.records())
    done = self.ctl("delete", PREFIX, "--sessions", "--yes", "-o", "json")
    self.assertEqual((done.json, self.records()), ({"deleted": count}, {}))

  def test_revert_and_its_undo_take_whole_sessions(self):
    self.redis.pipeline(*(f"setex session:{number} 600 x" for number in range(400)))
    before, snapshot = self.records(), self.save()
    self.redis.pipeline(("del", *(f"session:{number}" for number in range(400))),
                        "expire session:a 9000", "setex session:b 600 new", "setex session:c 600 c")
    mistaken = self.records()
    report = self.revert(snapshot, PREFIX, "--sessions").json
    self.assertEqual(self.records(), before)
    self.ctl(*shlex.split(report["undo_command"])[1:])
    self.assertEqual(self.records(), mistaken)

  def test_revert_of_missing_sessions_undoes_logouts_and_nothing_else(self):
    snapshot = self.save()
    self.redis.pipeline("del session:a", "setex session:b 600 new")
    self.assertIn(WARNING, self.revert(snapshot, PREFIX, "--missing-only").error)
    self.assertIsNone(self.redis("get", "session:a"))
    self.revert(snapshot, PREFIX, "--missing-only", "--sessions")
    self.assertEqual(self.redis("mget", "session:a", "session:b", "session:out"),
                     [b"a", b"new", None])
    self.assertLessEqual(max(self.redis.pipeline("ttl session:a", "ttl session:b")), 600)

  def test_revert_leaves_a_session_alone_of_which_one_record_changes_meanwhile(self):
    snapshot = self.save()
    self.redis.pipeline("setex session:a 9000 new", "del session:b")
    terminal, far_end = pty.openpty()
    self.addCleanup(os.close, terminal)
    self.addCleanup(os.close, far_end)
    run = subprocess.Popen([harness.SLIPCTL, "snapshot", "revert", snapshot, PREFIX, "--sessions",
                            f"--endpoint={self.node.endpoint}"], stdin=far_end, stderr=far_end,
                           stdout=subprocess.DEVNULL, env=harness.environment())
    self.addCleanup(run.kill)
    harness.read_until(terminal, b"[y/N]")
    self.redis("expire", "session:a", 3000)
    os.write(terminal, b"y\n")
    self.assertEqual(run.wait(ports.SECONDS_MAX), 0)
    self.assertEqual(self.redis("mget", "session:a", "session:b"), [b"new", b"b"])

  def test_revert_spares_locks(self):
    keys = {"serial:job": "ex 600", "serial:lock": "", "id_LOCK": "ex 600", "jobLock": "ex 600",
            "serial:count": "", "block:1": "ex 600", "lock:setting": ""}
    self.redis.pipeline(*(f"set old/{key} 1 {expiry}" for key, expiry in keys.items()))
    snapshot = self.save()
    for key, expiry in keys.items():
      self.redis.pipeline(f"del old/{key}", f"set new/{key} 1 {expiry}")
    self.revert(snapshot, PREFIX)
    self.assertEqual([self.redis.pipeline(f"exists old/{key}", f"exists new/{key}")
                      for key in keys], [[0, 1]] * 4 + [[1, 0]] * 3)
    self.assertEqual(self.revert(snapshot, PREFIX, "--include-locks").json["delete"], 4)

  def test_an_edge_mirrors_sessions_with_the_flags_that_it_is_told(self):
    add = ("mirror", "add", "--download=redis/0/")
    self.assertIn(WARNING, self.ctl(*add).error)
    flags = shlex.split(self.ctl(*add, "--sessions").error.split("an edge needs")[1])
    edge = self.start(f"--hub={self.node.endpoint}", *flags, name="edge")
    self.ctl("wait", "--mirrored", node=edge)
    self.assertEqual(self.records(PREFIX, "--sessions", node=edge),
                     self.records(PREFIX, "--sessions"))

  def test_refuses_the_flag_where_it_cannot_hold(self):
    for words in ("delete key", "delete --from=a --yes", "export --prefix=logout:a",
                  "import --from-line=2", "import --keep-going", "mirror add --upload=a/ --keep",
                  "mirror add --download=a/,b/,c/", "snapshot revert backup --prefix=d",
                  "cert client web --role=writer --ca-dir=ca --out=web"):
      error = harness.slipctl(*words.split(), "--sessions", endpoint=self.node.endpoint)
      self.assertEqual(error.code, 2, error)
      self.assertNotIn("unknown flag", error.error)


class FilesTest(ports.RedisTestCase):

  def test_a_certificate_has_four_grants_for_each_prefix(self):
    authority = f"--ca-dir={self.path('ca')}"
    harness.slipctl("cert", "init", authority)
    made = harness.slipctl("cert", "client", "web", "--write=a:", "--download=b:", "--sessions",
                           authority, f"--out={self.path('web')}")
    self.assertIn(",".join(part + "b:" for part in PARTS), made.text)
    grants = harness.slipctl("cert", "show", self.path("web"), "-o", "json").json["grants"]
    self.assertCountEqual([f"{grant['access']} {grant['prefix']}" for grant in grants],
                          [form.format(part) for part in PARTS
                           for form in ("write {}a:", "read {}b:", "read mirror:{}b:")])

  def test_config_check_reads_the_users_file(self):
    check = [harness.SLIPSTREAMD, "config", "check", "--redis-listen=127.0.0.1:0", ports.RULES,
             f"--redis-users={self.path('users')}"]
    self.assertEqual(harness.run(check).code, 2)
    self.user("add", "web", "--write=redis/0/")
    self.assertEqual(harness.run(check).code, 0)
    with open(self.path("users"), "a") as file:
      file.write("nonsense\n")
    done = harness.run(check)
    self.assertEqual(done.code, 2)
    self.assertRegex(done.error, "--redis-users: .*line")


if __name__ == "__main__":
  harness.main()

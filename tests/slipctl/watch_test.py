#!/usr/bin/python3
"""slipctl watch."""

import json
import os
import pathlib
import pty
import re
import shutil
import signal

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import (ERROR, OK, SECONDS_MAX, UNREACHABLE, USAGE, SlipctlTestCase,
                                   Watch, is_running, kv)


class NodeTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon(listen=f"127.0.0.1:{harness.free_ports(1)[0]}").start()
    self.token = pathlib.Path(self.path("token"))
    self.flag = f"--token-file={self.token}"

  def test_prints_the_changes_of_a_range_from_now_on(self):
    self.put(self.node, "a/old", "0")
    watch = Watch(self, self.node, "--prefix=a/", "--to=a/z")
    for key in ("b", "a/z", "a/1"):
      self.put(self.node, key, "x\ny")
    self.expect(OK, self.node, "delete", "a/old")
    self.assertEqual(watch.until("delete\ta/old\n"), "put\ta/1\tx\\ny\ndelete\ta/old\n")
    self.assertEqual(self.node.status()["replication"]["watcher_count"], 1)

  def test_tells_of_expiry_if_asked_to(self):
    plain, lines, objects, commands = (Watch(self, self.node, *flags) for flags in (
        [], ["--expiry"], ["--expiry", "-o", "json"],
        ["--expiry", "--exec", 'echo "$SLIPCTL_EVENT $SLIPCTL_KEY"']))
    version = self.put(self.node, "a", "1", "--ttl=2s")
    lines.until("expire\ta\n")
    commands.until("expire a\n")
    event = json.loads(objects.until('"expire"').splitlines()[-1])
    self.assertEqual((event["event"], event["key"], event["version"]), ("expire", "a", version))
    self.put(self.node, "b", "1")
    self.assertNotIn("expire", plain.until("put\tb"))

  def test_passes_by_a_node_that_cannot_tell_of_expiry(self):
    def ignore_expiry(_request, _context):
      yield kv.WatchResponse(current=True).SerializeToString()
    earlier = self.fake(Watch=ignore_expiry)
    self.assertIn("is too old", self.expect(ERROR, earlier, "watch", "--expiry").error)
    watch = Watch(self, [earlier, self.node], "--expiry")
    self.assertEqual(watch.until("\n", "error"), f"slipctl: watching on {self.node.endpoint}\n")

  def test_gives_its_command_no_settings_of_its_own_grpc(self):
    watch = Watch(self, self.node, "--exec", "env; echo end of it")
    self.put(self.node, "a", "1")
    self.assertNotIn("GRPC", watch.until("end of it"))

  def test_prints_the_present_state_of_a_key_as_json(self):
    version = self.put(self.node, "a", b"\xff")
    self.put(self.node, "ab", "1")
    watch = Watch(self, self.node, "a", "--present", "-o", "json")
    self.assertEqual(json.loads(watch.until("\n")), {"event": "put", "key": "a", "value": "/w==",
                                                     "encoding": "base64", "version": version})

  def test_goes_on_from_its_file(self):
    self.put(self.node, "stays", "1")
    self.put(self.node, "goes", "1")
    first = Watch(self, self.node, "--present", self.flag)
    wait_until(self.token.exists, what="a token")
    first.process.terminate()
    self.assertEqual(first.process.wait(SECONDS_MAX), -signal.SIGTERM)
    self.expect(OK, self.node, "delete", "goes")
    self.assertEqual(Watch(self, self.node, "--present", self.flag).until("\n"), "delete\tgoes\n")

  def test_waits_for_its_node_to_come_back(self):
    watch = Watch(self, self.node)
    self.assertEqual(self.node.stop(), 0)
    watch.until("trying again", "error")
    self.put(self.node.start(), "a", "1")
    watch.until("put\ta\t1\n")

  def test_is_told_when_it_fell_behind_and_misses_no_key(self):
    watch = Watch(self, self.node)
    watch.process.send_signal(signal.SIGSTOP)
    # More than the connection and the node's queue hold.
    keys = {f"key{number}" for number in range(240)}
    path = pathlib.Path(self.path("keys.tsv"))
    path.write_text("".join(f"{key}\t{'v' * 100_000}\n" for key in keys))
    self.expect(OK, self.node, "import", str(path))
    watch.process.send_signal(signal.SIGCONT)
    watch.until("fell behind", "error")
    wait_until(lambda: set(re.findall(r"put\t(\w+)\t", watch.until(""))) == keys, what="every key")

  def test_tells_a_delete_during_a_present_state_that_was_broken_off(self):
    # More than the connection holds while slipctl stands still at the first key.
    for index in range(24):
      self.put(self.node, f"{index:02}", "--value-file=-", stdin=bytes(1 << 20))
    watch = Watch(self, self.node, "--present", "--exec",
                  'mkdir once && kill -STOP $PPID; echo "$SLIPCTL_EVENT $SLIPCTL_KEY"')
    watch.until("put 00\n")
    self.node.kill()
    self.expect(OK, self.node.start(), "delete", "00")
    watch.process.send_signal(signal.SIGCONT)
    watch.until("starts over", "error")
    watch.until("put 23\ndelete 00\n")

  def test_hands_key_and_value_to_the_command_as_data(self):
    watch = Watch(self, self.node, "--exec",
                  'cat > value; echo "$SLIPCTL_EVENT $SLIPCTL_KEY $SLIPCTL_VERSION"')
    key, value = "\"'; $(echo 1) `echo 2` *", bytes(range(256)) * 4096
    version = self.put(self.node, key, "--value-file=-", stdin=value)
    self.assertEqual(watch.until("\n"), f"put {key} {version}\n")
    self.assertEqual((watch.folder / "value").read_bytes(), value)

  def test_encodes_a_key_that_no_variable_can_hold(self):
    watch = Watch(self, self.node, "--exec", 'echo "$SLIPCTL_KEY_ENCODING $SLIPCTL_KEY"')
    self.expect(OK, self.node, "import", stdin=b'{"key":"a\\u0000b","value":"unread"}')
    self.assertEqual(watch.until("\n"), "base64 YQBi\n")

  def test_gives_a_change_again_at_which_the_command_failed(self):
    failing = Watch(self, self.node, self.flag, "--exec", "exit 3")
    self.put(self.node, "a", "1")
    self.assertEqual(failing.process.wait(SECONDS_MAX), ERROR)
    failing.until('put of "a": the command exited with 3', "error")
    Watch(self, self.node, self.flag).until("put\ta\t1\n")

  def test_ends_if_it_cannot_begin(self):
    for arguments in (["a", "--prefix=b"], [""], ["--exec="], ["--exec=true", "-o", "json"]):
      self.expect(USAGE, self.node, "watch", *arguments)
    self.put(self.daemon("other").start(), "a", "1", self.flag)
    self.assertIn("TOKEN_AHEAD", self.expect(UNREACHABLE, self.node, "watch", self.flag).error)

  def test_tells_each_cause_while_it_waits(self):
    watch = Watch(self, self.node)
    self.assertEqual(self.node.stop(), 0)
    self.assertIn("(DRAINING)", watch.until("connection refused", "error"))

  def restore_under(self, *arguments) -> Watch:
    """Returns a watch that was shown a write which a restore has undone."""
    self.put(self.node, "k", "good")
    snapshot = self.expect(OK, self.node, "snapshot", "save", self.path("backup"), "-o", "json")
    watch = Watch(self, self.node, self.flag, *arguments)
    self.put(self.node, "k", "bad")
    watch.until("put\tk\tbad\n")
    self.restore(snapshot)
    return watch

  def restore(self, snapshot: harness.Result):
    self.assertEqual(self.node.stop(), 0)
    shutil.rmtree(self.node.directory)
    self.expect(OK, self.node, "snapshot", "restore", snapshot.json["path"], "--data-dir",
                self.node.directory)
    self.node.start()

  def test_starts_over_after_a_restore(self):
    watch = self.restore_under()
    watch.until("it starts over with the present state", "error")
    watch.until("good")
    self.put(self.node, "k", "later")
    self.assertEqual(watch.until("later\n"), "put\tk\tbad\nput\tk\tgood\nput\tk\tlater\n")

  def test_ends_after_a_restore_if_told_to_and_begins_anew_with_the_present_state(self):
    watch = self.restore_under("--no-start-over")
    self.assertEqual(watch.process.wait(SECONDS_MAX), UNREACHABLE)
    watch.until("has passed (TOKEN_AHEAD)", "error")
    self.assertEqual(Watch(self, self.node, self.flag, "--present").until("\n"), "put\tk\tgood\n")

  def test_with_and_without_a_restart_deletes_what_a_restore_has_taken(self):
    self.put(self.node, "stays", "1")
    snapshot = self.expect(OK, self.node, "snapshot", "save", self.path("backup"), "-o", "json")
    self.put(self.node, "goes", "1")
    running = Watch(self, self.node, "--present")
    ended = Watch(self, self.node, "--present", self.flag)
    running.until("stays")
    wait_until(self.token.exists, what="a token")
    ended.process.kill()
    self.restore(snapshot)
    for watch in (running, Watch(self, self.node, "--present", self.flag)):
      self.assertTrue(watch.until("delete\tgoes\n").endswith("put\tstays\t1\ndelete\tgoes\n"))

  def test_gives_a_missed_delete_again_at_which_the_command_failed(self):
    def fails_at(event: str):
      watch = Watch(self, self.node, "--present", self.flag, "--exec",
                    f'test "$SLIPCTL_EVENT $SLIPCTL_KEY" != "{event}"')
      self.assertEqual(watch.process.wait(SECONDS_MAX), ERROR)

    def gets(line: str):
      watch = Watch(self, self.node, "--present", self.flag)
      watch.until(line)
      wait_until(self.token.exists, what="a token")
      watch.process.kill()
      watch.process.wait()

    self.put(self.node, "stays", "1")
    snapshot = self.expect(OK, self.node, "snapshot", "save", self.path("backup"), "-o", "json")
    for key in ("deleted", "lost"):
      self.put(self.node, key, "1")
    fails_at("put stays")
    self.expect(OK, self.node, "delete", "deleted")
    fails_at("delete deleted")
    gets("delete\tdeleted\n")
    self.restore(snapshot)
    fails_at("delete lost")
    gets("delete\tlost\n")

  def test_writes_its_file_anew_and_ends_if_it_cannot(self):
    token = pathlib.Path(self.path("state/token"))
    token.parent.mkdir()
    watch = Watch(self, self.node, f"--token-file={token}")
    wait_until(token.exists, what="a token")
    before = token.read_text()
    token.unlink()
    watch.until("the token file was removed", "error")
    wait_until(token.exists, what="the token again")
    self.assertEqual(token.read_text(), before)
    token.parent.rename(self.path("moved"))
    self.assertEqual(watch.process.wait(SECONDS_MAX), ERROR)
    watch.until("cannot write", "error")

  def test_follows_a_name_to_another_address(self):
    port = self.node.endpoint.rsplit(":", 1)[1]
    hosts = pathlib.Path(self.path("etc/hosts"))
    hosts.parent.mkdir()
    (hosts.parent / "nsswitch.conf").write_text("hosts: files\n")
    hosts.write_text("127.0.0.1 store.test\n")
    own_hosts = ("unshare", "--map-root-user", "--mount", "sh", "-c",
                 'mount --bind "$0" /etc && exec "$@"', hosts.parent)
    watch = Watch(self, self.node, f"--endpoint=store.test:{port}", prefix=own_hosts)
    hosts.write_text("127.0.0.2 store.test\n")
    self.assertEqual(self.node.stop(), 0)
    self.put(self.daemon(listen=f"127.0.0.2:{port}").start(), "a", "1")
    watch.until("put\ta\t1\n")

  def run_child(self, script: str):
    """Returns a watch whose command waits for a shell that has run `script`, and that one's id."""
    watch = Watch(self, self.node, self.flag, "--exec",
                  f"sh -c '{script}; echo $$; tail -f /dev/null --pid={os.getpid()} & wait' & wait")
    self.put(self.node, "a", "1")
    return watch, int(watch.until("\n"))

  def test_passes_a_signal_on_to_all_of_its_command_and_waits_for_it(self):
    watch, child = self.run_child('trap "echo tidied; exit" TERM')
    watch.process.terminate()
    self.assertEqual(watch.process.wait(SECONDS_MAX), -signal.SIGTERM)
    self.assertFalse(is_running(child))
    self.assertEqual(watch.until(""), f"{child}\ntidied\n")
    Watch(self, self.node, self.flag).until("put\ta\t1\n")

  def test_kills_a_command_that_ignores_the_signal(self):
    watch, child = self.run_child('trap "" TERM')
    watch.process.terminate()
    self.assertEqual(watch.process.wait(SECONDS_MAX), -signal.SIGTERM)
    self.assertFalse(is_running(child))

  def test_takes_its_command_along_when_it_is_killed(self):
    watch, child = self.run_child("true")
    watch.process.kill()
    wait_until(lambda: not is_running(child), what="the command ends")

  def test_lends_its_terminal_to_a_command_that_asks(self):
    keyboard, terminal = pty.openpty()
    self.addCleanup(os.close, keyboard)
    self.addCleanup(os.close, terminal)
    watch = Watch(self, self.node, "--exec", 'read -r word </dev/tty; echo "$word"',
                  prefix=("setsid", "--ctty"), stdin=terminal)
    for word in ("first", "second"):
      os.write(keyboard, f"{word}\n".encode())
      self.put(self.node, "a", "1")
      watch.until(word)


class ClusterTest(SlipctlTestCase):

  def test_misses_nothing_on_its_way_to_the_next_node(self):
    nodes = self.await_votes(self.cluster())
    watch = Watch(self, nodes)
    self.put(nodes[0], "a", "1", "--level=all")
    watch.until("put\ta\t1\n")
    watch.process.send_signal(signal.SIGSTOP)
    nodes[0].kill()
    self.expect(OK, nodes[1], "delete", "a")
    watch.process.send_signal(signal.SIGCONT)
    watch.until("delete\ta\n")


if __name__ == "__main__":
  harness.main()

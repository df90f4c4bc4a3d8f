#!/usr/bin/python3
"""slipctl sync."""

import os
import pathlib
import shutil
import subprocess

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import CORRUPT, ERROR, OK, SECONDS_MAX, TIMEOUT, Relay, Running
from tests.slipctl.folders import MANIFEST, PREFIX, FolderTestCase, modes, read


def with_mount_at(folder) -> tuple:
  """Returns the prefix of a command that alone sees something mounted at `folder`."""
  return ("unshare", "--map-root-user", "--mount", "sh", "-c",
          'mount --types tmpfs none "$0" && exec "$@"', folder)


class OnceTest(FolderTestCase):

  def test_carries_modes_and_stages_in_private(self):
    self.write({"run": "1", "key": "2", "tls/a": "3", "$(id) -\n*": "4"})
    for name, mode in {".": 0o755, "run": 0o4777, "key": 0o400, "tls": 0o2750}.items():
      (self.source / name).chmod(mode)
    self.apply("--yes")
    done = self.sync_once('--check=cd "$SLIPCTL_DIR"; stat --format=%a .. key; touch cache')
    self.assertRegex(done.error, '^700\n400\n.*is removed: "cache"\n$')
    self.assertEqual(read(self.target), read(self.source))
    self.assertEqual(modes(self.target), modes(self.source) | {"run": 0o755, "tls": 0o750})
    (self.source / "run").chmod(0o700)
    self.apply("--yes")
    self.sync_once()
    self.assertEqual(modes(self.target)["run"], 0o700)

  def test_empties_the_folder_only_if_told_to(self):
    self.publish({"a": "1"})
    self.sync_once()
    self.publish({}, "--allow-empty")
    for flags in ([], ["--no-manifest", "--quiet-time=1ms"]):
      self.assertIn("--allow-empty", self.sync_once(*flags, code=ERROR).error)
    self.assertEqual(read(self.target), {"a": "1"})
    self.sync_once("--allow-empty")
    self.assertEqual(os.listdir(self.target), [])

  def test_ends_a_command_that_hangs_and_runs_it_the_next_time(self):
    self.publish({"a": "1"})
    hung = self.sync_once("--exec=tail -f /dev/null", "--time-limit=50ms", code=ERROR)
    self.assertIn("was ended after 50 ms", hung.error)
    self.assertEqual([self.sync_once("--exec=echo ran").error for _ in range(2)], ["ran\n", ""])

  def test_knows_its_folder_after_a_restore_and_undoes_edits(self):
    self.publish({"a": "1"})
    self.sync_once()
    shutil.copytree(self.target.parent.rename(self.path("backup")), self.target.parent)
    self.assertEqual(self.sync_once("-o", "json").json["state"], "unchanged")
    for name in ("a", "stray"):
      (self.target / name).write_text("2")
      self.assertIn(f'changed on this host: "{name}"', self.sync_once().error)
      self.assertEqual(read(self.target), {"a": "1"})

  def test_lets_a_check_change_modes_but_no_content(self):
    self.publish({"a": f"include {self.target}/b"})
    self.assertRegex(self.sync_once('--check=echo >"$SLIPCTL_DIR/a"', "--no-namespace",
                                    code=ERROR).error, 'make it relative\n.*has changed "a"')
    self.sync_once('--check=cd "$SLIPCTL_DIR"; chmod 440 a; mkdir cache')
    self.assertEqual(self.sync_once("-o", "json").json["state"], "unchanged")
    self.assertEqual(modes(self.target), modes(self.source) | {"a": 0o440})

  def test_outlives_the_reader_of_its_output_and_keeps_the_times_of_equal_files(self):
    self.publish({"a": "1", "b": "1"})
    self.sync_once("--exec=touch --date=@1000 $SLIPCTL_DIR/*")
    self.publish({"a": "1", "b": "2"})
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once", "--exec=echo ran",
                  stdout=subprocess.PIPE)
    run.process.stdout.close()
    run.until("ran", "error")
    self.assertEqual([(self.target / name).stat().st_mtime == 1000 for name in "ab"], [True, False])

  def test_refuses_a_mount_or_another_sync_within_its_folder(self):
    self.publish({"d/a": "1"})
    self.sync_once()
    self.expect(ERROR, self.node, "sync", self.target / "inner", PREFIX, "--once")
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once",
                  prefix=with_mount_at(self.target / "d"))
    run.until("/d is a mount point", "error")

  def test_restores_the_mode_of_a_private_file_but_not_against_its_command(self):
    self.write({"a": "1", "key": "2"})
    (self.source / "key").chmod(0o600)
    self.apply("--yes")
    command = '--exec=chmod 640 "$SLIPCTL_DIR/key"'
    self.sync_once(command)
    self.assertEqual(self.sync_once(command, "-o", "json").json["state"], "unchanged")
    (self.target / "key").chmod(0o644)
    self.assertIn("modes or owners of files", self.sync_once(command).error)
    self.assertEqual(modes(self.target)["key"], 0o640)

  def test_restores_a_mode_that_its_check_has_set_also_while_its_command_fails(self):
    self.publish({"key": "1"})
    check = '--check=chmod 600 "$SLIPCTL_DIR/key"'
    self.sync_once(check, "--exec=false", code=ERROR)
    (self.target / "key").chmod(0o644)
    self.assertIn("modes or owners of files", self.sync_once(check).error)
    self.assertEqual(modes(self.target)["key"], 0o600)

  def test_takes_back_a_set_user_id_bit(self):
    self.publish({"run": "1"})
    self.sync_once()
    (self.target / "run").chmod(0o4000 | modes(self.source)["run"])
    self.sync_once()
    self.assertEqual(modes(self.target), modes(self.source))

  def test_learns_how_its_check_has_ended_under_a_parent_that_ignores_children(self):
    self.publish({"a": "1"})
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once", "--check=true",
                  prefix=("env", "--ignore-signal=CHLD"))
    self.assertEqual((run.process.wait(SECONDS_MAX), run.read("error")), (OK, ""))

  def test_replaces_versions_that_its_check_or_command_makes_read_only(self):
    for version in "123":
      self.publish({"d/a": version})
      run = Running(self, self.node, "sync", self.target, PREFIX, "--once",
                    *(f'--{flag}=chmod -R a-w "$SLIPCTL_DIR"' for flag in ("check", "exec")),
                    prefix=("unshare", "--map-user=1"))  # Root needs no rights.
      self.assertEqual((run.process.wait(SECONDS_MAX), run.read("error")), (OK, ""))
    subprocess.run(["chmod", "-R", "u+w", self.target.parent], check=True)
    self.assertCountEqual(os.listdir(self.target.with_name(".app.slipctl")), ["previous", "state"])
    self.assertEqual(read(self.target), {"d/a": "3"})

  def test_sets_an_old_version_aside_that_it_cannot_remove(self):
    for version in "12":
      self.publish({"d/a": version})
      self.sync_once()
    home = self.target.with_name(".app.slipctl")
    self.publish({"d/a": "3"})
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once",
                  prefix=with_mount_at(home / "previous/d"))
    self.assertEqual(run.process.wait(SECONDS_MAX), OK, run.read("error"))
    left, = home.glob("left-*")
    self.assertIn(left.name, run.read("error"))
    self.assertEqual([read(left), read(self.target)], [{"d/a": "1"}, {"d/a": "3"}])

  def test_names_keys_that_are_no_paths_and_writes_nothing(self):
    for path in ("../../x", self.path("etc/y"), "a", "a/b"):
      self.put(self.node, "c/" + path, "1")
    self.assertRegex(self.sync_once("--no-manifest", "--quiet-time=1ms", code=ERROR).error,
                     '"../../x" has ".."(.*\n.*)etc/y" is an absolute(.*\n.*)"a" is a file')
    self.assertEqual(read(self.target.parent), {})

  def test_replaces_no_folder_that_it_did_not_make(self):
    self.publish({"a": "1"})
    for _ in ("before its first run", "where its own was"):
      self.target.mkdir(0o750)
      (self.target / "mine").write_text("1")
      self.assertIn("not made by sync", self.sync_once(code=ERROR).error)
      (self.target / "mine").unlink()
      self.sync_once()
      self.assertEqual(modes(self.target)["."] & 0o007, 0)
      shutil.rmtree(self.target)
    self.target.symlink_to(self.source)
    self.sync_once(code=ERROR)


class RunningTest(FolderTestCase):

  def sync(self, *flags) -> Running:
    return Running(self, self.node, "sync", self.target, PREFIX, *flags)

  def test_goes_on_after_a_failed_check_and_runs_the_command_once_for_a_version(self):
    sync = self.sync('--check=test -e "$SLIPCTL_DIR/upstream"',
                     '--exec=echo "reload $(cat "$SLIPCTL_DIR/site0")"')
    sites = [{f"site{n}": str(version) for n in range(50)} for version in range(3)]
    self.publish(sites[0] | {"upstream": ""})
    sync.until("reload 0", "error")
    self.publish(sites[1], "--message=broken")
    self.assertRegex(sync.until("broken", "error"), "--check has failed .* version 2")
    self.assertEqual(read(self.target), sites[0] | {"upstream": ""})
    self.publish(sites[2] | {"upstream": ""})
    self.assertEqual(sync.until("reload 2", "error").count("reload"), 2)
    self.assertIn("another sync", self.sync_once(code=ERROR).error)

  def test_only_tells_of_what_its_program_writes_into_the_folder(self):
    self.publish({"a": "1"})
    sync = self.sync('--exec=mkfifo "$SLIPCTL_DIR/socket"; echo reload')
    sync.until("reload", "error")
    self.put(self.node, MANIFEST, self.keys()[MANIFEST] + " ")  # Has it look again.
    sync.until('put into the folder: "socket"', "error")
    self.assertTrue((self.target / "socket").exists())

  def test_restores_each_mode_unless_the_same_change_comes_back_at_once(self):
    self.publish({"a": "1", "b": "1"})
    sync = self.sync()
    sync.until("installed: version 1")

    def change_mode(name: str):
      (self.target / name).chmod(0o666)
      # The same manifest in other bytes has sync look now, and not in a minute.
      self.put(self.node, MANIFEST, " " + self.keys()[MANIFEST])

    for count, name in enumerate("ab", 1):
      change_mode(name)
      wait_until(lambda: sync.read().count("restored") == count, what=f"{name} is restored")
      self.assertEqual(modes(self.target), modes(self.source))
    change_mode("b")
    sync.until("were changed again", "error")

  def test_takes_keys_without_a_manifest_and_learns_of_those_that_a_restore_took(self):
    self.put(self.node, "c/d/a", "1")
    snapshot = self.expect(OK, self.node, "snapshot", "save", self.path("backup"), "-o", "json")
    self.put(self.node, "c/lost", "1")
    sync = self.sync("--no-manifest", "--quiet-time=100ms", "--mode=640")
    sync.until("installed: 2 keys")
    self.node.stop()
    shutil.rmtree(self.node.directory)
    self.expect(OK, self.node, "snapshot", "restore", snapshot.json["path"], "--data-dir",
                self.node.directory)
    self.node.start()
    sync.until("installed: 1 key")
    self.assertEqual(modes(self.target), {".": 0o750, "d": 0o750, "d/a": 0o640})

  def test_tells_of_a_mismatch_and_without_a_manifest_waits_for_quiet(self):
    self.publish({"a": "1", "b": "1"})
    sync = self.sync()
    sync.until("installed")
    patient = Running(self, self.node, "sync", "other", PREFIX, "--no-manifest", "--quiet-time=1h")
    self.put(self.node, "c/b", "by hand")
    self.assertIn("do not match the manifest", sync.until('from the folder in "b"', "error"))
    self.assertEqual(read(self.target), {"a": "1", "b": "1"})
    self.assertIsNone(patient.process.poll())
    self.assertFalse((patient.folder / "other").exists())

  def test_without_a_manifest_takes_no_damaged_key_for_a_deleted_one(self):
    self.node.stop()
    self.node = self.daemon("uncached", flags=("--value-cache=0",)).start()
    for name, value in {"a": "1", "b": "about to rot"}.items():
      self.put(self.node, f"c/{name}", value)
    flags = ("--no-manifest", "--quiet-time=1ms")
    self.sync_once(*flags)
    harness.damage(self.node, b"about to rot")
    self.expect(CORRUPT, self.node, "get", "c/b")
    self.assertIn("RECORD_DAMAGED", self.sync_once(*flags, code=CORRUPT).error)
    sync = self.sync(*flags)
    sync.until("the folder stays as it is: keys are missing", "error")
    self.assertEqual(read(self.target), {"a": "1", "b": "about to rot"})
    self.put(self.node, "c/b", "2")
    sync.until("installed: 2 keys")
    self.assertEqual(read(self.target), {"a": "1", "b": "2"})

  def test_tries_a_command_again_after_a_crash_and_without_its_node(self):
    self.publish({"a": "1"})
    self.sync("--exec=kill -KILL $PPID").process.wait(SECONDS_MAX)
    self.node.stop()
    sync = self.sync("--exec=mkdir first 2>/dev/null && exit 3; echo reloaded")
    self.assertIn("exited with 3; trying again", sync.until("reloaded", "error"))
    self.node.start()
    self.publish({"a": "2"})
    sync.until("installed: version 2")

  def test_undoes_an_edit_while_the_next_version_fails_its_check(self):
    sync = self.sync('--check=grep -q good "$SLIPCTL_DIR/a"')
    self.publish({"a": "good"})
    sync.until("installed: version 1")
    self.publish({"a": "bad"})
    sync.until("--check has failed", "error")
    # One that starts now does not have the files of version 1.
    copy = shutil.copytree(self.target.parent, self.path("copy"))
    late = Running(self, self.node, "sync", f"{copy}/app", PREFIX, "--check=false")
    late.until("--check has failed", "error")
    for top in (self.target, pathlib.Path(copy, "app")):
      (top / "a").write_text("edited")
    harness.wait_until(
        lambda: "restored: version 1" in sync.read() and "and stays so" in late.read("error"),
        3 * SECONDS_MAX, "each sync looks at its folder, as it does once a minute")
    self.assertEqual(read(self.target), {"a": "good"})


class ClusterTest(FolderTestCase):

  def start_node(self):
    self.nodes = self.await_votes(self.cluster())
    return self.nodes[0]

  def test_does_not_go_back_at_a_node_that_is_behind(self):
    self.publish({"a": "1"})
    self.assert_converged(self.nodes)
    self.nodes[2].stop()
    self.publish({"a": "2"})
    self.sync_once()
    for node in self.nodes[:2]:
      node.kill()
    self.node = self.nodes[2].start()
    self.assertRegex(self.sync_once("--timeout=4s", code=TIMEOUT).error,
                     "may be a newer version.*\n.*an older version")
    self.assertEqual(read(self.target), {"a": "2"})


class EdgeTest(FolderTestCase):

  def start_edge(self, hub_endpoint: str) -> harness.Daemon:
    """Returns an edge that has version 1."""
    self.expect(OK, self.node, "mirror", "add", "--download=c/")
    edge = self.daemon("edge", listen=f"127.0.0.1:{harness.free_ports(1)[0]}",
                       flags=(f"--hub={hub_endpoint}", "--hub-heartbeat=10m", "--download=c/"))
    self.publish({"a": "1"})
    self.expect(OK, edge.start(), "wait", "--mirrored")
    return edge

  def test_goes_back_only_with_the_hub_and_not_at_an_edge_whose_link_is_silent(self):
    hub, link = self.node, Relay(self.node.endpoint)
    self.addCleanup(link.close)
    edge = self.start_edge(link.endpoint)
    link.is_open.clear()
    self.publish({"a": "2"})
    self.sync_once()
    self.node = edge
    self.assertIn("an older version", self.sync_once("--timeout=4s", code=TIMEOUT).error)

    self.node = hub
    self.expect(OK, hub, "delete", MANIFEST)
    self.publish({"a": "the numbers begin again"})
    link.is_open.set()
    self.expect(OK, edge, "wait", "--mirrored", f"--timeout={SECONDS_MAX}s")
    self.node = edge
    self.assertIn("installed: version 1", self.sync_once().text)

  def test_does_not_go_back_with_an_old_copy_of_the_edge(self):
    hub = self.node
    edge = self.start_edge(hub.endpoint)
    edge.stop()
    self.publish({"a": "2"})
    self.sync_once()
    hub.stop()
    self.node = edge.start()
    self.assertIn("caught up with its hub", self.sync_once("--timeout=4s", code=TIMEOUT).error)


if __name__ == "__main__":
  harness.main()

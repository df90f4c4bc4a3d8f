#!/usr/bin/python3
"""Trees as users have them, from a checkout under any umask to the folder that a service reads."""

import json
import os
import pathlib
import shutil
import signal
import subprocess

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import ERROR, OK, SECONDS_MAX, Running
from tests.slipctl.folders import MANIFEST, PREFIX, FolderTestCase, modes, read

AS_ROOT = ("unshare", "--map-root-user", "--mount")


def entries(top: pathlib.Path) -> dict:
  return {str(path.relative_to(top)): os.readlink(path) if path.is_symlink() else path.is_dir()
          for path in top.rglob("*")}


class ModesTest(FolderTestCase):

  def commit(self, files: dict):
    self.write(files)
    (self.source / "run").chmod(0o755)
    self.git("git init -q && git add . && git -c user.name=a -c user.email=a@b.test commit -qm a")
    self.source.rename(self.path("origin"))

  def git(self, script: str):
    subprocess.run(script, shell=True, check=True, cwd=self.source, env=harness.environment(
        GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1"))

  def clone(self, umask: str):
    shutil.rmtree(self.source, ignore_errors=True)
    self.source.mkdir()
    self.source.chmod(0o777 & ~int(umask, 8))
    self.git(f"umask {umask} && git clone -q ../origin .")

  def test_a_commit_with_declared_modes_gives_one_folder_under_any_umask(self):
    self.commit({".slipstream-modes": "*.key\t600\r\n", "run": "", "tls/a.key": "1", "tls/b": "2"})
    for umask in ("027", "077"):
      self.clone(umask)
      self.assertRegex(self.apply("--yes", code=ERROR).error, '--allow-readable:\n.*"run".*\n.*/b"')
    self.apply("--yes", "--allow-readable")
    self.sync_once()
    self.assertEqual(modes(self.target), {".": 0o755, "run": 0o755, "tls": 0o755,
                                          "tls/a.key": 0o600, "tls/b": 0o644})
    for umask in ("000", "022", "027", "077"):
      self.clone(umask)
      self.assertEqual(self.apply("--yes", "-o", "json").json["state"], "unchanged")

  def test_no_exclusion_and_no_folder_further_down_passes_the_modes_over(self):
    self.commit({".slipstream-modes": "*.key 600", "run": "", "tls/a.key": "1"})
    self.clone("022")
    self.apply("--yes", "--exclude=.*")
    self.sync_once()
    self.assertEqual(modes(self.target)["tls/a.key"], 0o600)
    self.assertIn("does not count for", self.expect(ERROR, self.node, "apply", self.source / "tls",
                                                    "--prefix=tls/", "--yes").error)

  def test_without_them_a_umask_changes_nothing_or_is_refused(self):
    self.commit({"run": "", "sites/a": "1"})
    self.clone("022")
    self.apply("--yes")
    self.clone("000")
    done = self.apply("--yes", "-o", "json")
    self.assertEqual(done.json["state"], "unchanged")
    self.assertIn("only the owner on the hosts", done.error)
    for umask in ("027", "077"):
      self.clone(umask)
      self.assertIn(".slipstream-modes", self.apply("--yes", code=ERROR).error)
    self.assertIn("applied version 2", self.apply("--yes", "--allow-private").text)

  def test_names_a_key_without_a_file_even_if_nothing_differs(self):
    self.publish({"a": "1", "debug": "1"})
    self.write({"a": "1"})
    self.assertIn('stays in the version: "debug"', self.apply("--yes").text)
    self.assertIn('stays in the version: "debug"', self.apply("--yes", "-o", "json").error)


class LinksTest(FolderTestCase):

  def test_links_and_empty_folders_come_change_and_go(self):
    self.write({"available/a": "1", "available/b": "2"})
    for name in ("enabled", "conf.d/deep"):
      (self.source / name).mkdir(parents=True)
    link = self.source / "enabled/site"
    for leads_to, text in ((self.target / "available/a", "1"), ("../available/b", "2")):
      link.unlink(missing_ok=True)
      link.symlink_to(leads_to)
      self.apply("--yes")
      self.sync_once()
      self.assertEqual(entries(self.target), entries(self.source))
      self.assertEqual((self.target / "enabled/site").read_text(), text)
    self.assertEqual(self.sync_once("-o", "json").json["state"], "unchanged")
    (self.target / "conf.d/deep").rmdir()
    self.assertIn('changed on this host: "conf.d/deep/"', self.sync_once().error)

    link.unlink()
    (self.source / "conf.d/deep").rmdir()
    self.assertRegex(self.apply("--dry-run").text,
                     "delete +conf.d/deep/\ndelete link +enabled/site")
    self.apply("--yes")
    self.assertEqual(self.sync_once().error, "")
    self.assertEqual(entries(self.target), entries(self.source))
    self.assertEqual(self.manifest()["format"], 1)

  def test_a_link_out_of_the_folder_needs_a_flag_and_is_never_followed(self):
    outside = pathlib.Path(self.path("outside"))
    outside.mkdir()
    (outside / "a").write_text("private")
    self.write({"b": "1"})
    (self.source / "d").symlink_to(outside)
    self.apply("--yes")
    self.assertCountEqual(self.keys(), ["c/b", MANIFEST])
    self.assertIn('--allow-outside-links: "d"', self.sync_once(code=ERROR).error)
    self.sync_once("--allow-outside-links")
    self.assertEqual(os.readlink(self.target / "d"), str(outside))
    for version in "123":
      self.publish({"d/a": version})
      self.sync_once()
    self.put(self.node, MANIFEST, json.dumps(self.manifest() | {"links": {"d": str(outside)}}))
    self.assertIn("is a link, and also", self.sync_once("--allow-outside-links", code=ERROR).error)
    self.assertEqual([read(outside), read(self.target)], [{"a": "private"}, {"d/a": "3"}])


class HostTest(FolderTestCase):

  def sync_as_root(self, *flags, code: int = OK) -> str:
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once", *flags, prefix=AS_ROOT)
    self.assertEqual(run.process.wait(SECONDS_MAX), code, run.read("error"))
    return run.read("error")

  def test_the_check_finds_the_staged_folder_where_the_service_will(self):
    check = f'--check=cat "$SLIPCTL_CURRENT/a" 2>/dev/null; grep -q good {self.target}/a'
    self.publish({"a": "bad"})
    self.sync_as_root(check, code=ERROR)
    self.assertFalse(self.target.exists())
    self.publish({"a": "good"})
    self.sync_as_root(check)
    self.assertEqual(modes(self.target), modes(self.source))
    self.publish({"a": "bad"})
    self.assertRegex(self.sync_as_root(check, code=ERROR), "^good.*--check has failed")
    self.assertEqual(read(self.target), {"a": "good"})

  def test_without_a_namespace_the_hub_learns_that_the_check_may_read_the_old_version(self):
    self.publish({"a": "1"})
    run = Running(self, self.node, "sync", self.target, PREFIX, "--once", "--check=ls /",
                  prefix=("unshare", "--map-user=1"))
    self.assertEqual(run.process.wait(SECONDS_MAX), OK)
    for said in (run.read("error"), self.expect(OK, self.node, "rollout", PREFIX).text):
      self.assertRegex(said, r"no\s+mount\s+namespace")

  def test_a_placeholder_that_a_crash_has_left_sets_no_mode(self):
    self.publish({"a": "1"})
    self.sync_as_root("--check=kill -KILL $PPID", code=-signal.SIGKILL)
    self.assertEqual(os.listdir(self.target), [])
    subprocess.run(["flock", self.target.with_name(".app.slipctl"), "true"], check=True)
    self.sync_once()
    self.assertEqual(modes(self.target), modes(self.source))

  def test_sets_aside_what_others_have_put_there_and_keeps_the_last_ten(self):
    store = self.target.with_name(".app.slipctl") / "aside"
    self.publish({"a": "0", "d/b": "0", "gone": "0"})
    self.sync_once()
    (self.target / "a").write_text("edited")
    for version in range(1, 12):
      (self.target / "d/cert").write_text(str(version))
      self.publish({"a": str(version), "d/b": "0"})
      error = self.sync_once().error
      if version == 1:
        self.assertRegex(error, 'set aside in .*: "a", "d/cert"\n')
        self.assertEqual(read(*store.iterdir()), {"a": "edited", "d/cert": "1"})
    self.assertEqual([read(each) for each in sorted(store.iterdir())],
                     [{"d/cert": str(version)} for version in range(2, 12)])

  def test_another_prefix_needs_a_flag_unless_the_state_names_none(self):
    self.publish({"a": "1"})
    self.publish({"a": "2"})
    self.sync_once()
    self.write({"b": "1"})
    self.expect(OK, self.node, "apply", self.source, "--prefix=other/", "--yes")
    other = ("sync", self.target, "--prefix=other/", "--once")
    self.assertIn("--switch-prefix", self.expect(ERROR, self.node, *other).error)
    self.expect(OK, self.node, *other, "--switch-prefix")
    self.assertEqual(read(self.target), {"b": "1"})

    state = self.target.with_name(".app.slipctl") / "state"  # As 0.5.0 has written it.
    members = json.loads(state.read_text()).items()
    state.write_text(json.dumps({name: value for name, value in members
                                 if name not in ("prefix", "paths", "earlier_paths")}))
    self.assertEqual(self.sync_once().error, "")
    self.expect(ERROR, self.node, *other)

  def test_warns_of_a_process_that_works_in_the_folder(self):
    self.publish({"d/a": "1"})
    self.sync_once()
    self.publish({"d/a": "2"})
    with subprocess.Popen("cat", cwd=self.target / "d", stdin=subprocess.PIPE) as service:
      self.assertIn(f"cat (pid {service.pid}) works in the folder", self.sync_once().error)

  def test_as_a_first_process_reaps_orphans_and_obeys_a_signal(self):
    def children(pid) -> list:
      return [child for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
              for child in (task / "children").read_text().split()]

    self.publish({"a": "1"})
    run = Running(self, self.node, "sync", self.target, PREFIX, "--exec=(echo orphan &)",
                  prefix=("unshare", "--map-root-user", "--pid", "--kill-child"))
    run.until("orphan", "error")
    first, = children(run.process.pid)
    wait_until(lambda: len(children(first)) == 1, what="the orphan is gone")
    os.kill(int(first), signal.SIGTERM)
    self.assertEqual(run.process.wait(SECONDS_MAX), 128 + signal.SIGTERM)


if __name__ == "__main__":
  harness.main()

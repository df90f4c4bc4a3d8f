#!/usr/bin/python3
"""slipctl apply."""

import contextlib
import os
import pathlib
import pty
import shlex
import signal
import subprocess
import threading

import grpc

from tests import harness
from tests.harness import fake_node, wait_until
from tests.slipctl.fixture import CONFLICT, ERROR, OK, SECONDS_MAX, USAGE, Running, kv, library
from tests.slipctl.folders import INTENT, LOCK, MANIFEST, PREFIX, FolderTestCase, modes, read


def front_of(test: FolderTestCase, transact) -> fake_node.FakeNode:
  """Returns the test's node, with another answer to its writes."""
  return test.fake(Transact=transact, **{
      method: fake_node.forward(test.node.endpoint, fake_node.KV + method)
      for method in ("Wait", "Get", "Digests", "List")})


class Git:
  """The real git in one working tree, without the settings of this machine."""

  def __init__(self, test: FolderTestCase, top: pathlib.Path, *options: str):
    self._scratch = pathlib.Path(test.directory)
    self._command = ["git", "-C", top, "-c", "user.name=Test", "-c", "user.email=test@example.org",
                     "-c", "protocol.file.allow=always", *options]
    self._environment = harness.environment(GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1")

  def run(self, *arguments):
    subprocess.run([*self._command, *arguments], env=self._environment, check=True)

  def commit(self):
    self.run("add", ".")
    self.run("commit", "--message=A version")

  @contextlib.contextmanager
  def checkout_held_at(self, name: str, commit: str):
    """Checks `commit` out, and pauses at the file `name` until the block ends."""
    gate, attributes = self._scratch / "gate", self._scratch / "attributes"
    os.mkfifo(gate)
    attributes.write_text(f"{name} filter=held\n")
    with subprocess.Popen([*self._command, "-c", f"core.attributesFile={attributes}", "-c",
                           f"filter.held.smudge=cat {shlex.quote(str(gate))} -", "checkout",
                           commit], env=self._environment), open(gate, "w"):
      yield
    gate.unlink()


class ApplyTest(FolderTestCase):

  def test_applies_only_what_differs_and_the_manifest_last(self):
    self.put(self.node, "c2", "a neighbour")
    self.publish({"a": "1", "b": "1", "d/e": "1", ".git/HEAD": "", "d/.git": "", ".gitignore": ""})
    before = self.keys("version")
    self.assertCountEqual(before, ["c2", "c/a", "c/b", "c/d/e", "c/.gitignore", MANIFEST])
    self.assertEqual(self.apply("--yes", "-o", "json").json["state"], "unchanged")

    self.write({"a": "1", "b": "2", "d": "a file now", ".gitignore": ""})
    self.assertRegex(self.apply("--prune", "--dry-run").text, "overwrite +b\nadd +d\ndelete +d/e\n")
    self.assertIn("add --yes", self.apply("--prune", code=USAGE).error)
    self.assertIn('"d" is a file, and also', self.apply("--yes", code=ERROR).error)
    self.assertEqual(self.keys("version"), before)

    done = self.apply("--prune", "--yes", "--message=Why", "-o", "json").json
    self.assertEqual([done[kind] for kind in ("add", "overwrite", "delete", "keep")], [1, 1, 1, 2])
    after, manifest = self.keys("version"), self.manifest()
    self.assertCountEqual(dict(after.items() - before.items()), ["c/b", "c/d", MANIFEST])
    self.assertEqual(max(after, key=after.get), MANIFEST)
    self.assertEqual((manifest["number"], manifest["message"], manifest["changed"]),
                     (2, "Why", ["b", "d", "d/e"]))
    self.assertIn("@" + os.uname().nodename, manifest["applied_by"])
    self.assertIn(manifest["digest"] + " ", subprocess.check_output(
        "sha256sum --zero .gitignore a b d | sha256sum", shell=True, cwd=self.source, text=True))

  def test_keeps_keys_without_files_and_makes_unknown_ones_private(self):
    self.write({"a": "1", "old": "1"})
    (self.source / "old").chmod(0o754)
    self.apply("--yes")
    self.put(self.node, "c/by hand", "1")
    self.write({"a": "2"})
    self.assertIn('get 0600: "by hand"', self.apply("--yes").text)
    self.sync_once()
    self.assertEqual(read(self.target), {"a": "2", "old": "1", "by hand": "1"})
    self.assertLessEqual({("old", 0o754), ("by hand", 0o600)}, modes(self.target).items())

  def test_makes_nothing_private_readable_unasked_and_skips_what_is_excluded(self):
    self.write({"tls/key": "1", "tls/.key.swp": "", "notes/a": ""})
    (self.source / ".env").touch()
    flags = ("--yes", "--exclude=*.swp", "--exclude", "notes/", f"--exclude={self.source}/.env")
    (self.source / "tls/key").chmod(0o600)
    self.apply(*flags)
    self.assertCountEqual(self.keys(), ["c/tls/key", MANIFEST])
    (self.source / "tls/key").chmod(0o644)
    self.assertIn('"tls/key": mode 600 to 644', self.apply(*flags, code=ERROR).error)
    self.assertIn("applied version 2", self.apply(*flags, "--allow-readable").text)

  def test_remembers_the_mode_of_a_private_file_that_a_rollback_brings_back(self):
    first = {"a": "1", "b": "1", "key": "secret"}
    self.write(first)
    (self.source / "key").chmod(0o600)
    self.apply("--yes")
    self.expect(OK, self.node, "delete", "c/key")  # As by an apply that broke off.
    for later in ({"a": "2"}, {"a": "3"}, first):
      self.write(first)
      (self.source / "key").chmod(0o644)
      self.assertIn('"key": mode 600 to 644\n', self.apply("--yes", code=ERROR).error)
      self.publish(later, *["--allow-readable"] * (later is first))
    self.assertEqual(self.manifest()["removed_modes"], {})

  def test_knows_a_private_file_and_folder_again_under_new_names(self):
    self.write({"a": "1", "key": "secret", "tls/key": "other secret"})
    (self.source / "key").chmod(0o600)
    (self.source / "tls").chmod(0o700)
    self.apply("--yes")
    (self.source / "key").rename(self.source / "moved").chmod(0o644)
    (self.source / "tls").rename(self.source / "ssl").chmod(0o755)
    error = self.apply("--yes", "--prune", code=ERROR).error
    self.assertIn('"moved": has the content of the private "key"', error)
    self.assertIn('"ssl/key": has the content of the private "tls/key"', error)
    (self.source / "moved").chmod(0o600)
    (self.source / "ssl").chmod(0o700)
    self.apply("--yes", "--prune")

  def test_knows_a_private_file_that_has_replaced_a_readable_one(self):
    self.write({"new.key": "secret", "site.key": "none yet"})
    (self.source / "new.key").chmod(0o600)
    self.apply("--yes")
    self.write({"site.key": "secret"})
    self.assertIn('"site.key": has the content of the private "new.key"',
                  self.apply("--yes", "--prune", code=ERROR).error)

  def test_excludes_a_file_by_any_path_that_leads_to_it(self):
    self.write({"a": "1", ".env": "secret"})
    link = self.source.with_name("link")
    link.symlink_to(self.source)
    for top in (os.path.relpath(self.source), f"{self.source.parent}/./source/", link):
      self.apply("--yes", f"--exclude={top}/.env")
      self.assertCountEqual(self.keys(), ["c/a", MANIFEST])

  def test_refuses_a_folder_that_changes_while_it_is_read(self):
    self.write({"a": "1"})
    checked_out = self.source.with_name("next")
    checked_out.write_text("2")
    done = self.expect(ERROR, self.node, "apply", self.source, PREFIX, "--yes",
                       LD_PRELOAD=library("checkout"), CHECKOUT_FROM=str(checked_out),
                       CHECKOUT_TO=str(self.source / "a"))
    self.assertIn("another program is writing", done.error)
    self.assertEqual(self.keys(), {})

  def commit_two_versions(self) -> Git:
    self.write({"a": "1", "b": "1"})
    git = Git(self, self.source)
    git.run("init")
    git.commit()
    git.run("tag", "first")
    for name in "ab":
      (self.source / name).write_text("2")
    git.commit()
    return git

  def test_refuses_a_checkout_that_stands_still(self):
    git = self.commit_two_versions()
    linked = self.source.with_name("linked")
    git.run("worktree", "add", linked)
    for top in (self.source, linked):
      with Git(self, top).checkout_held_at("b", "first"):
        self.assertEqual((top / "a").read_text(), "1")
        self.assertIn("git is at work",
                      self.expect(ERROR, self.node, "apply", top, PREFIX, "--yes").error)
      self.assertEqual(self.keys(), {})
    self.apply("--yes")
    self.assertEqual([self.keys()[key] for key in ("c/a", "c/b")], ["1", "1"])

  def test_refuses_a_checkout_in_a_submodule(self):
    self.commit_two_versions()
    outer = self.source.with_name("outer")
    outer.mkdir()
    Git(self, outer).run("init")
    Git(self, outer).run("submodule", "add", self.source, "parts/inner")
    with Git(self, outer / "parts/inner").checkout_held_at("b", "first"):
      self.assertIn(".git/modules/parts/inner/index.lock",
                    self.expect(ERROR, self.node, "apply", outer, PREFIX, "--yes").error)
    self.expect(OK, self.node, "apply", outer, PREFIX, "--yes")
    self.assertEqual(self.keys()["c/parts/inner/b"], "1")

  def test_refuses_a_checkout_from_the_repository_that_its_environment_names(self):
    self.commit_two_versions()
    apart = (self.source / ".git").rename(self.source.with_name("apart.git"))
    with Git(self, self.source, f"--git-dir={apart}").checkout_held_at("b", "first"):
      done = self.expect(ERROR, self.node, "apply", self.source, PREFIX, "--yes",
                         GIT_DIR=os.path.relpath(apart))
    self.assertIn(f"remove {apart.resolve()}/index.lock", done.error)

  def test_refuses_a_checkout_in_a_hook_whose_commit_does_not_hold_that_lock(self):
    git = self.commit_two_versions()
    other = self.source.with_name("other.git")
    other.mkdir()
    with git.checkout_held_at("b", "first"):
      # What git tells a hook after the commit, and one during the commit of another repository.
      for index in (self.source / ".git/index", other / "index.lock"):
        done = self.expect(ERROR, self.node, "apply", self.source, PREFIX, "--yes",
                           GIT_INDEX_FILE=str(index))
        self.assertIn("git is at work", done.error)

  def test_minds_the_lock_of_git_above_its_folder_but_not_in_the_hook_of_a_commit(self):
    self.write({"d/a": "1"})
    git = Git(self, self.source)
    git.run("init")
    git.commit()
    (self.source / "d/a").write_text("2")
    hook = self.source / ".git/hooks/pre-commit"
    hook.parent.mkdir(exist_ok=True)
    hook.write_text("#!/bin/sh\ntest -e .git/index.lock && " + shlex.join(
        [os.path.abspath(harness.SLIPCTL), "apply", "d", PREFIX, "--yes",
         f"--endpoint={self.node.endpoint}"]))
    hook.chmod(0o755)
    git.run("commit", "--all", "--message=Second")
    self.assertEqual(self.keys()["c/a"], "2")
    (self.source / "d/a").write_text("3")
    git.run("commit", "--message=Third", "d/a")
    self.assertEqual(self.keys()["c/a"], "3")

    (self.source / ".git/index.lock").touch()
    self.assertIn("source/.git/index.lock",
                  self.expect(ERROR, self.node, "apply", self.source / "d", PREFIX, "--yes").error)

  def test_takes_no_file_for_a_manifest_that_only_ends_like_one(self):
    self.publish({"old.slipstream/manifest": "1"})
    self.publish({"a": "1"})
    self.assertCountEqual(self.keys(), ["c/a", MANIFEST])

  def test_excludes_a_folder_within_that_is_named_like_the_top(self):
    top = str(self.source).lstrip("/")
    self.write({"a": "1", "d/a": "1", f"{top}/a": "1"})
    for pattern in (f"{self.source}/", f"{self.source}/a"):
      self.apply("--yes", "--prune", f"--exclude={pattern}")
      self.assertCountEqual(self.keys(), ["c/a", "c/d/a", MANIFEST])

  def test_names_special_and_large_files_before_it_writes(self):
    self.write({"a": "1", "huge": "x" * (4 << 20), "large": "x" * ((1 << 20) + 1),
                "larger": "x" * (2 << 20), "fits": "x" * (1 << 20)})
    os.mkfifo(self.source / "pipe")
    self.assertRegex(self.apply("--yes", code=ERROR).error,
                     '"huge" is too large.*\n.*"pipe" is neither')
    for name in ("huge", "pipe"):
      (self.source / name).unlink()
    self.assertRegex(self.apply("--yes", code=ERROR).error, '"larger":.*\n.*"large":.*\n$')
    self.assertEqual(self.keys(), {})

  def test_refuses_an_empty_folder_and_a_wrong_or_nested_prefix(self):
    self.write({"a": "1"})
    self.expect(OK, self.node, "apply", self.source, "--prefix=c/d/", "--yes")
    before = self.keys()
    for prefix, code in (("", USAGE), ("c", USAGE), ("c/", ERROR), ("c/d/e/", ERROR)):
      self.expect(code, self.node, "apply", self.source, "--prefix", prefix, "--prune", "--yes")
    self.write({".git/HEAD": ""})
    self.assertIn("--allow-empty", self.apply("--prune", "--yes", code=ERROR).error)
    self.assertEqual(self.keys(), before)

  def test_turns_to_the_next_node_if_a_disk_is_full(self):
    full = front_of(self, fake_node.refuse(grpc.StatusCode.RESOURCE_EXHAUSTED, "full", "DISK_FULL"))
    self.write({"a": "1"})
    self.expect(OK, [full, self.node], "apply", self.source, PREFIX, "--yes")
    self.assertEqual(self.keys()["c/a"], "1")

  def test_takes_turns(self):
    self.write({"a": "1"})
    self.put(self.node, LOCK, "somebody", "--level=serial")
    runs = [Running(self, self.node, "apply", self.source, PREFIX, "--yes") for _ in range(3)]
    for run in runs:
      run.until('is held by "somebody"', "error")
    self.assertCountEqual(self.keys(), [LOCK])
    self.expect(OK, self.node, "delete", LOCK, "--level=serial")
    self.assertEqual([run.process.wait(SECONDS_MAX) for run in runs], [OK] * 3)
    self.assertEqual(sum("applied version" in run.read() for run in runs), 1)

  def test_writes_only_the_plan_that_was_confirmed(self):
    self.write({"a": "1"})
    for answer, key, code in ((b"n\n", "x", ERROR), (b"y\n", "c/new", CONFLICT), (b"y\n", "x", OK)):
      ours, theirs = pty.openpty()
      self.addCleanup(os.close, ours)
      self.addCleanup(os.close, theirs)
      run = Running(self, self.node, "apply", self.source, PREFIX, "--prune", stdin=theirs,
                    stderr=theirs)
      self.assertRegex(harness.read_until(ours, b"[y/N]"), 'add +1 +"a"')
      self.put(self.node, key, "1")
      os.write(ours, answer)
      self.assertEqual(run.process.wait(SECONDS_MAX), code)
      self.assertEqual("c/a" in self.keys(), code == OK)


class StalledTest(FolderTestCase):
  """A front holds up the batch with the files of an apply."""

  def setUp(self):
    super().setUp()
    self.publish({"a": "1"})
    self.write({"a": "2", "b": "2"})
    self.has_come, self.may_pass = threading.Event(), threading.Event()
    forward = fake_node.forward(self.node.endpoint, fake_node.KV + "Transact")

    def transact(request, context):
      if len(kv.TransactRequest.FromString(request).operations) == 2:
        self.has_come.set()
        self.may_pass.wait()
      return forward(request, context)
    front = front_of(self, transact)
    self.addCleanup(self.may_pass.set)
    self.stalled = Running(self, front, "apply", self.source, PREFIX, "--yes")
    self.assertTrue(self.has_come.wait(SECONDS_MAX), self.stalled.read("error"))

  def test_does_not_undo_the_next_apply_which_outdates_its_batch(self):
    self.stalled.process.send_signal(signal.SIGSTOP)
    stalled_at = self.keys("version")[INTENT]
    self.expect(OK, self.node, "delete", LOCK, "--level=serial")
    self.publish({"a": "1"})
    # Had the batch reached a node that is away, these writes would win over it.
    for key in ("c/a", "c/b"):
      last_write = self.expect(OK, self.node, "explain", key, "-o", "json").json
      self.assertGreater(last_write["version"], stalled_at)
    self.may_pass.set()
    self.stalled.process.send_signal(signal.SIGCONT)
    self.assertEqual(self.stalled.process.wait(SECONDS_MAX), CONFLICT)
    self.assertEqual(self.keys() | {MANIFEST: ""}, {"c/a": "1", MANIFEST: ""})

  def test_keeps_its_lock_alive_during_a_long_call(self):
    end = self.expect(OK, self.node, "get", LOCK, "-o", "json").json["expires_at_ms"]
    wait_until(lambda: self.expect(OK, self.node, "get", LOCK, "-o", "json").json["expires_at_ms"]
               > end, what="a renewal")

  def test_leaves_no_lock_when_it_is_interrupted(self):
    self.stalled.process.terminate()
    self.may_pass.set()
    self.assertEqual(self.stalled.process.wait(SECONDS_MAX), -signal.SIGTERM)
    self.assertNotIn(LOCK, self.keys())


if __name__ == "__main__":
  harness.main()

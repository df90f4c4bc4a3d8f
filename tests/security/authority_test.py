#!/usr/bin/python3
"""The authority of a cluster is replaced while it serves, and by an operator who makes mistakes."""

import pathlib
import re
import shutil

from tests import harness
from tests.harness import wait_until
from tests.security import certified_cluster
from tests.security.certified_cluster import shown_at

ALL = ("n1", "n2", "n3", "app")
KEY_ID = re.compile(r"\(key ([0-9a-f]{8})\)")


def read(path: str) -> str:
  return pathlib.Path(path).read_text("ascii")


def all_files() -> dict:
  return {path: path.read_bytes() for name in ("ca", *ALL)
          for path in pathlib.Path(name).rglob("*") if path.is_file()}


class AuthorityTest(certified_cluster.CertifiedTestCase):

  def step(self, node: harness.Daemon, verb: str, *arguments: str) -> harness.Result:
    return self.ctl(node, "cert", f"{verb}-authority", *(arguments or ALL), "--ca-dir", "ca")

  def assert_step(self, node: harness.Daemon, verb: str, *arguments: str):
    done = self.step(node, verb, *arguments)
    self.assertEqual((done.code, done.error), (0, ""))

  def assert_refused(self, why: str, node: harness.Daemon, verb: str, *arguments: str):
    before = all_files()
    done = self.step(node, verb, *arguments)
    self.assertNotEqual(done.code, 0)
    self.assertIn(why, done.error)
    self.assertEqual(all_files(), before)

  def test_no_write_fails_and_the_old_authority_counts_no_more(self):
    nodes = self.start_three()
    self.make_client("gone")
    self.revoke("gone", nodes)
    old_key = read("ca/ca.key")
    with self.steady_writes(nodes) as hand_out:
      for verb in ("add", "switch", "drop"):
        self.assert_step(nodes[0], verb)
        if verb == "add":
          shutil.copytree("app", "former")
        self.install(nodes)
        hand_out()
        shutil.copy("former/ca.crt", "gone")
        for node in nodes:
          wait_until(lambda: shown_at(node.endpoint) == read(f"{node.name}/tls.crt"),
                     what="it is shown")
          self.assertIn("refused the certificate", self.ctl(node, "status", client="gone").error)
          self.assertEqual(self.ctl(node, "get", "all", client="former").code == 0, verb != "drop")
        self.await_all(nodes)
    self.assertNotIn(old_key, read("ca/ca.key"))
    refusal = wait_until(lambda: re.search("another authority.*writer app", nodes[0].log()),
                         what="told")
    self.assertEqual(len(set(KEY_ID.findall(refusal.group()))), 2, refusal)
    for node in nodes:
      self.assertEqual(node.stop(), 0)
      status = self.ctl(node.start(), "status", "-o", "json").json
      self.assertEqual(status["tls_directory_problem"], "")
      self.assertEqual(status["authorities"], [status["certificate_issuer"]])
    self.await_all(nodes)

  def test_a_step_that_would_lock_somebody_out_changes_nothing(self):
    first, second, last = self.start_three()
    self.assert_refused("next step for ca is slipctl cert add-authority", first, "switch")
    self.assert_refused("no directory is named for app, n3", first, "add", "n1", "n2")
    self.assert_step(first, "add")
    added = all_files()
    self.assert_step(first, "add")
    self.assertEqual(all_files(), added)
    self.assert_refused("next step for ca is slipctl cert switch-authority", first, "drop")
    self.install([first, second])
    self.assert_refused(f"n3 ({last.endpoint}) does not trust the new", first, "switch")
    self.install([last])
    shutil.copytree("app", "stale")
    self.assert_step(first, "switch")
    self.assert_refused("next step for ca is slipctl cert drop-authority", first, "add")
    self.install([first, second])
    self.assert_refused("stale still has a certificate of the old", first, "drop", *ALL, "stale")
    self.assert_refused(f"n3 ({last.endpoint}) has no certificate of the new", first, "drop")
    last.stop()
    self.assert_refused(f"cannot reach {last.endpoint}", first, "drop")
    self.assert_step(first, "drop", *ALL, "--force")
    # A directory that was left out does not keep the dropped authority.
    self.cert("client", "app", "--role", "writer", "--ca-dir", "ca", "--out", "stale", "--replace")
    self.assertEqual(read("stale/ca.crt"), read("ca/ca.crt"))

  def test_a_revocation_in_the_middle_holds_for_both_authorities(self):
    nodes = self.start_three()
    self.make_client("bob")
    self.assert_step(nodes[0], "add", *ALL, "bob")
    self.install(nodes)
    shutil.copytree("bob", "earlier-bob")
    self.assert_step(nodes[0], "switch", *ALL, "bob")
    self.revoke("bob", nodes)
    for client in ("bob", "earlier-bob"):
      self.assertIn("refused the certificate", self.ctl(nodes[0], "status", client=client).error)
    self.assert_refused("bob: its certificate", nodes[0], "drop", *ALL, "bob")

  def switch_without_a_cluster(self):
    self.cert("init", "--ca-dir", "ca")
    self.make_client("app")
    self.cert("add-authority", "app", "--ca-dir", "ca")
    self.cert("switch-authority", "app", "--ca-dir", "ca", "--force")

  def drop_without_a_cluster(self) -> harness.Result:
    return harness.slipctl("cert", "drop-authority", "app", "--ca-dir", "ca", "--force")

  def test_the_last_step_names_an_authority_that_stays_believed(self):
    self.switch_without_a_cluster()
    self.cert("init", "--ca-dir", "other")
    pathlib.Path("app/ca.crt").write_text(read("app/ca.crt") + read("other/ca.crt"), "ascii")
    other_id = KEY_ID.search(self.cert("show", "other").text).group()
    done = self.drop_without_a_cluster()
    self.assertEqual(done.code, 0, done)
    self.assertRegex(done.error, f"app still trusts .*{re.escape(other_id)}")

  def test_the_last_step_deletes_the_key_that_its_interruption_has_left(self):
    self.switch_without_a_cluster()
    both_keys = read("ca/ca.key")
    self.assertEqual(self.drop_without_a_cluster().code, 0)
    new_key = read("ca/ca.key")
    pathlib.Path("ca/ca.key").write_text(both_keys, "ascii")
    self.assertIn("deleted a key", self.drop_without_a_cluster().error)
    self.assertEqual(read("ca/ca.key"), new_key)

  def test_by_hand_the_bundle_stays_and_an_old_list_stops_no_start(self):
    self.cert("init", "--ca-dir", "old")
    self.cert("init", "--ca-dir", "new")
    self.make_client("gone", authority="old")
    self.cert("revoke", "gone", "--ca-dir", "old")
    self.make_node("n1", authority="old")
    self.make_client("app", authority="new")
    pathlib.Path("n1/ca.crt").write_text(read("old/ca.crt") + read("new/ca.crt"), "ascii")
    self.make_node("n1", authority="new")
    self.assertIn(read("old/ca.crt"), read("n1/ca.crt"))
    self.assertEqual(read("n1/revoked.crl"), read("old/revoked.crl"))
    shutil.copy("new/ca.crt", "n1")
    [node] = self.start_nodes(["n1"])
    old_id = KEY_ID.search(self.cert("show", "old").text).group()
    self.assertRegex(self.status(node), f"revoked.crl has a list .*{re.escape(old_id)}")

  def test_a_directory_of_an_unrelated_authority_starts_afresh(self):
    self.cert("init", "--ca-dir", "old")
    self.cert("init", "--ca-dir", "new")
    self.make_client("gone", authority="old")
    self.cert("revoke", "gone", "--ca-dir", "old")
    self.make_node("n1", authority="old")
    self.make_node("n1", authority="new")
    self.assertEqual((read("n1/ca.crt"), read("n1/revoked.crl")), (read("new/ca.crt"), ""))


if __name__ == "__main__":
  harness.main()

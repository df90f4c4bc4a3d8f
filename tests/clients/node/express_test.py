#!/usr/bin/python3
"""An Express application keeps its logins, and its logouts, while nodes die and are cut off."""

import contextlib
import http.client
import os
import subprocess
import sys
import tempfile

import node_package

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
import nodes  # noqa: E402
from nodes import harness  # noqa: E402


class SiteTest(nodes.TestCase):

  @classmethod
  def setUpClass(cls):
    folder = cls.enterClassContext(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")))
    cls.variables = node_package.install(folder)

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def start_site(self, *at) -> int:
    site = self.enterContext(subprocess.Popen(
        [node_package.NODE, os.path.join(HERE, "express_app.js"), ",".join(nodes.endpoints_of(at)),
         self.tls_dir], stdout=subprocess.PIPE, env=harness.environment(**self.variables)))
    self.addCleanup(site.kill)
    return int(site.stdout.readline())

  def visit(self, site: int, path: str, cookie: str = "") -> harness.Answer:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", site)) as connection:
      answer = harness.ask(connection, "GET", path, headers={"Cookie": cookie})
    self.assertEqual(answer.status, 200, answer)
    return answer

  def login(self, site: int, user: str) -> str:
    return self.visit(site, f"/login?user={user}").headers["Set-Cookie"].split(";")[0]

  def test_a_login_outlasts_the_death_of_a_node(self):
    site = self.start_site(*self.nodes)
    ada = self.login(site, "ada")
    self.visit(site, "/buy", ada)
    self.await_agreement()
    self.n1.kill()
    self.assertEqual(self.visit(site, "/whoami", ada).body, b"ada")
    self.assertEqual(self.visit(site, "/buy", ada).body, b"2")
    self.n2.kill()
    self.assertEqual(self.visit(site, "/whoami", self.login(site, "bob")).body, b"bob")

  def test_a_write_that_dies_with_its_node_keeps_nobody_out(self):
    site = self.start_site(*self.nodes)
    ada = self.login(site, "ada")
    self.await_agreement()
    self.cut_off(self.n1)
    self.login(site, "bob")
    self.n1.kill()
    self.assertEqual(self.visit(site, "/whoami", ada).body, b"ada")

  def test_a_logout_wins_over_later_touches_and_saves_at_a_site_that_was_cut_off(self):
    here, there = self.start_site(self.n1), self.start_site(self.n2, self.n3)
    touched, saved, bob = (self.login(here, user) for user in ("ada", "grace", "bob"))
    self.await_agreement()
    self.cut_off(self.n1)
    for cookie in (touched, saved):
      self.visit(here, "/logout", cookie)
    eve = self.login(here, "eve")
    self.assertEqual(self.visit(there, "/whoami", touched).body, b"ada")
    self.assertEqual([self.visit(there, "/buy", saved).body for _ in range(2)], [b"1", b"2"])
    self.heal()
    self.await_agreement()
    for site in (here, there):
      users = [self.visit(site, "/whoami", cookie).body for cookie in (touched, saved, bob, eve)]
      self.assertEqual(users, [b"nobody", b"nobody", b"bob", b"eve"])


if __name__ == "__main__":
  nodes.main()

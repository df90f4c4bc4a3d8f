#!/usr/bin/python3
"""The programs of docs/recipes.md, word for word, do what the page says of a partition."""

import contextlib
import functools
import http.client
import json
import os
import select
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests import harness
from tests.harness import cluster, node_package, nodes
from tests.harness.nodes import SECONDS_MAX
from tests.recipes import page

LANGUAGES = ("python", "js")
SUFFIXES = {"python": "py", "js": "mjs"}
INTERPRETERS = {"python": [sys.executable, "-B", "-u"], "js": [node_package.NODE]}

# A site for the page's settings, with the routes of its Express application.
DJANGO_SITE = """
from wsgiref.simple_server import make_server
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path

def view(request, route):
  if route == "login":
    request.session["user"] = "ada"
  elif route == "logout":
    request.session.flush()
  return JsonResponse(request.session.get("user"), safe=False)

urlpatterns = [path("<route>", view)]
ROOT_URLCONF, SECRET_KEY, ALLOWED_HOSTS = __name__, os.environ["SECRET"], ["127.0.0.1"]
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware"]
os.environ["DJANGO_SETTINGS_MODULE"] = __name__
make_server("127.0.0.1", int(os.environ["PORT"]), get_wsgi_application()).serve_forever()
"""


def recipe(heading: str, language: str, index: int = 0) -> str:
  sessions = {"python": ("docs/sessions.md", "Django"),
              "js": ("docs/guides/sessions.md", "Run the application")}
  place = sessions[language] if heading == "Sessions" else ("docs/recipes.md", heading)
  examples = page.examples(*place)
  return [text for its_language, text in examples if its_language == language][index]


@functools.cache
def node_modules():
  folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
  return folder, node_package.install(folder.name)["NODE_PATH"]


class Program(subprocess.Popen):

  def has_printed(self, seconds: float = 0) -> bool:
    return bool(select.select([self.stdout], [], [], seconds)[0])

  def line(self) -> str:
    assert self.has_printed(2 * SECONDS_MAX), f"{self.args} prints nothing"
    line = self.stdout.readline().decode()
    assert line, f"{self.args} has ended with {self.wait()}"
    return line.rstrip("\n")

  def number_after(self, words: str) -> int:
    line = self.line()
    assert line.startswith(words), line
    return int(line.removeprefix(words))

  def await_json(self, expected):
    end = time.monotonic() + 2 * SECONDS_MAX
    while (shown := json.loads(self.line())) != expected:
      assert time.monotonic() < end, f"{self.args} shows {shown}, not {expected}"


class RecipesTest(nodes.NetworkTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()
    os.symlink(node_modules()[1], self.path("node_modules"))

  def run_text(self, language: str, text: str, node, *arguments: str, **variables: str) -> Program:
    """Starts a program that knows one node, and so is on that node's side of a partition."""
    handle, path = tempfile.mkstemp(f".{SUFFIXES[language]}", dir=self.directory)
    os.close(handle)
    Path(path).write_text(text, "utf-8")
    variables.update(NODES=node.endpoint, PYTHONPATH=os.path.abspath("clients/python"))
    program = self.enterContext(
        Program([*INTERPRETERS[language], path, *arguments], cwd=self.directory, bufsize=0,
                stdout=subprocess.PIPE, env=harness.environment(**variables)))
    self.addCleanup(program.kill)
    return program

  def start(self, heading: str, language: str, node, *arguments: str, index: int = 0) -> Program:
    text = recipe("Before each recipe", language) + recipe(heading, language, index)
    return self.run_text(language, text, node, *arguments)

  def start_both(self, heading: str, node, index: int = 0) -> list:
    return [self.start(heading, language, node, index=index) for language in LANGUAGES]

  def cut_off_until_it_knows(self, node):
    self.cut_off(node)
    cluster.wait_for_outcome("LEVEL_UNREACHABLE", node.multi_get, [b"k"], seconds=2,
                             level="LEVEL_QUORUM")

  def start_site(self, language: str, node) -> int:
    port, = harness.free_ports(1)
    text = recipe("Sessions", language) + (DJANGO_SITE if language == "python" else "")
    self.run_text(language, text, node, PORT=str(port), SECRET="of a test")

    def is_listening():
      with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0

    harness.wait_until(is_listening, SECONDS_MAX, "the site listens")
    return port

  def visit(self, site: int, method: str, path: str, cookie: str = "") -> harness.Answer:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", site)) as connection:
      answer = harness.ask(connection, method, path, headers={"Cookie": cookie})
    self.assertEqual(answer.status, 200, answer)
    return answer

  def login(self, site: int) -> str:
    return self.visit(site, "POST", "/login").headers["Set-Cookie"].split(";")[0]

  def test_sessions(self):
    for language in LANGUAGES:
      with self.subTest(language):
        sites = here, there = [self.start_site(language, node) for node in (self.n1, self.n2)]

        def users(cookie):
          return [json.loads(self.visit(site, "GET", "/user", cookie).body) for site in sites]

        early = self.login(there)
        self.await_agreement()
        self.cut_off(self.n1)
        self.visit(here, "POST", "/logout", early)
        late = self.login(here)
        self.assertEqual((users(early), users(late)), ([None, "ada"], ["ada", None]))
        self.heal()
        self.await_agreement()
        self.assertEqual((users(early), users(late)), ([None, None], ["ada", "ada"]))

  def test_configuration(self):
    for key in (b"config/color", b"config/size", b"other"):
      self.n1.put(key, b"old", level="LEVEL_ALL")
    self.cut_off_until_it_knows(self.n1)
    programs = self.start_both("Configuration", self.n1)
    for program in programs:
      self.assertEqual(json.loads(program.line()), {"config/color": "old", "config/size": "old"})
    self.n1.put(b"config/color", b"earlier")
    for program in programs:
      program.await_json({"config/color": "earlier", "config/size": "old"})
    self.n2.put(b"config/color", b"later")
    self.n2.delete(b"config/size")
    self.heal()
    for program in programs:
      program.await_json({"config/color": "later"})

  def test_registry(self):
    self.start("Registry", "python", self.n1, "a:80")
    other = self.start("Registry", "js", self.n2, "b:80")
    here, there = (self.start_both("Registry", node, index=1) for node in (self.n1, self.n2))

    def await_lists(*lists):
      for callers, addresses in zip((here, there), lists):
        for caller in callers:
          caller.await_json(addresses)

    await_lists(["a:80", "b:80"], ["a:80", "b:80"])
    self.cut_off(self.n1)
    await_lists(["a:80"], ["b:80"])
    self.heal()
    await_lists(["a:80", "b:80"], ["a:80", "b:80"])
    other.kill()
    await_lists(["a:80"], ["a:80"])

  def test_counter(self):
    programs = [program for node in self.nodes for program in self.start_both("Counter", node)]
    self.assertEqual(sorted(int(program.line()) for program in programs), [1, 2, 3, 4, 5, 6])
    self.cut_off_until_it_knows(self.n1)
    refused = self.start_both("Counter", self.n1)
    self.assertEqual([program.line() for program in refused], ["not counted"] * 2)
    self.assertEqual({program.line() for program in self.start_both("Counter", self.n2)},
                     {"7", "8"})
    self.heal()
    self.await_agreement()
    self.assertEqual(self.n1.get(b"orders", level="LEVEL_SERIAL").value, b"8")

  def test_lock(self):
    self.cut_off_until_it_knows(self.n1)
    waiting = self.start_both("Lock", self.n1)
    early = {program.number_after("working with ") for program in self.start_both("Lock", self.n2)}
    self.assertFalse(any(program.has_printed() for program in waiting))
    self.heal()
    late = {program.number_after("working with ") for program in waiting}
    self.assertEqual(len(early | late), 4)
    self.assertLess(max(early), min(late))

  def test_election(self):
    leader = self.start("Election", "python", self.n1)
    fencing_token = leader.number_after("leading with ")
    follower = self.start("Election", "js", self.n2)
    for node in (self.n1, self.n2):
      self.assertFalse(follower.has_printed())
      self.cut_off(node)
      earlier, fencing_token = fencing_token, follower.number_after("leading with ")
      self.assertGreater(fencing_token, earlier)
      self.assertEqual(leader.line(), "following")
      leader, follower = follower, leader
      self.heal()
      cluster.wait_for_votes(self.nodes)


if __name__ == "__main__":
  nodes.main()

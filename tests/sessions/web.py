"""What the tests of this folder share: where the libraries are, and calls over HTTP."""

import collections
import contextlib
import functools
import http.client
import http.cookies
import json
import os
import re
import tempfile
import urllib.parse
from typing import NamedTuple, Optional, Tuple

from tests import harness
from tests.harness import node_package, nodes

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
PYTHON_LIBRARY = os.path.join(ROOT, "clients", "python")
NODE = node_package.NODE
Address = Tuple[str, int]
_CALLS = re.compile(r'^slipstream_calls_total\{.*method="(\w+)".*\} (\d+)$', re.MULTILINE)


class Page(NamedTuple):
  """The answer of an application."""
  status: int
  user: Optional[str]
  cart: Optional[str]
  cookie: str  # What the browser has afterwards; empty if nothing.


def ask(address: Address, path: str, cookie: str = "", form: Optional[dict] = None) -> Page:
  """Makes a GET, or with `form` a POST."""
  headers = {"Host": "shop.example", "Cookie": cookie,
             "Content-Type": "application/x-www-form-urlencoded"}
  connection = http.client.HTTPConnection(*address, timeout=3 * nodes.SECONDS_MAX)
  with contextlib.closing(connection):
    answer = harness.ask(connection, "GET" if form is None else "POST", path,
                         form and urllib.parse.urlencode(form), headers)
  for given in http.cookies.SimpleCookie(answer.headers["Set-Cookie"]).values():
    cookie = given.value and f"{given.key}={given.value}"
  shown = json.loads(answer.body) if answer.status == 200 else {}
  return Page(answer.status, shown.get("user"), shown.get("cart"), cookie)


def calls_of(node) -> collections.Counter:
  """Returns how often each method of a node with --admin-listen was called."""
  with contextlib.closing(http.client.HTTPConnection(node.admin())) as connection:
    metrics = harness.ask(connection, "GET", "/metrics").body.decode()
  counts = collections.Counter()
  for method, count in _CALLS.findall(metrics):
    counts[method] += int(count)
  return counts


@functools.cache
def _installed_for_node():
  folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
  return folder, node_package.install(folder.name)


def node_variables() -> dict:
  """Returns the variables with which Node.js finds the library, as it ships, and Express."""
  return _installed_for_node()[1]

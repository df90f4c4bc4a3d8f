#!/usr/bin/python3
"""Runs the hub and the edge with a release's programs, and packs what they leave on disk.

  bazel run //tests/golden/releases:record_edge -- RELEASED/slipstreamd RELEASED/slipctl \\
    "$PWD/tests/golden/releases/edge_0.5.0.tar.xz"

The two programs are those of the release's package, or are built from its commit.

The archive has the directories `hub` and `edge`, the certificates in `tls`, the file `users`, and
in `hosts` the folders of `sync` with their state. Its file said.json has the passwords, and the
first page of a scan with its token. The hub was stopped, and the edge was killed while it was cut
off. The authority's key is not kept.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.golden.releases import hub_and_edge, since_0_5, small_cluster
from tests.golden.releases.hub_and_edge import PREFIXES, Sites
from tests.harness import cluster, programs


def run(sites: Sites, *arguments: str, node: cluster.Node = None) -> str:
  done = sites.slipctl(*arguments, node=node)
  assert done.code == 0, done
  return done.text.strip()


def make_certificates(sites: Sites):
  terms = (f"--ca-dir={sites.directory}/ca", "--valid-for=36500d")
  run(sites, "cert", "init", *terms)
  for kind, name, *rights in (("node", "hub", "--host=127.0.0.1"),
                              ("client", "admin", "--role=admin"),
                              ("client", "shop17", *sites.prefixes),
                              ("client", "app", *hub_and_edge.APP_GRANTS)):
    run(sites, "cert", kind, name, *rights, f"--out={sites.directory}/tls/{name}", *terms)


def make_users(sites: Sites) -> dict:
  """Returns the passwords of each user."""
  file = f"--users-file={sites.directory}/users"
  passwords = {name: [run(sites, "user", "add", name, *rights, file)]
               for name, rights in hub_and_edge.USERS.items()}
  passwords["web"].append(run(sites, "user", "rotate", "web", file))
  return passwords


def write(node: cluster.Node, writes: dict):
  lifetimes = hub_and_edge.LIFETIMES | since_0_5.KEPT_LIFETIMES
  for key, value in writes.items():
    if value is None:
      node.delete(key)
    elif key in lifetimes:
      node.put(key, value, ttl={"seconds": lifetimes[key]})
    else:
      node.put(key, value)


def write_redis_keys(sites: Sites, password: str):
  redis = sites.redis()
  assert redis("auth", password) == "+OK"
  for (database, name), key in (hub_and_edge.REDIS_KEYS | since_0_5.REDIS_KEYS).items():
    replies = redis.pipeline(("select", database),
                             *((command, name, *rest) for command, *rest in key.commands))
    assert all(reply == "+OK" or isinstance(reply, int) for reply in replies), (name, replies)
  redis.close()


def write_folders(sites: Sites):
  for name, version, message in (("first", since_0_5.FIRST_VERSION, "The first version"),
                                 ("second", since_0_5.SECOND_VERSION, since_0_5.APPLY_MESSAGE)):
    run(sites, "apply", since_0_5.write_folder(sites.directory / name, version), since_0_5.FOLDER,
        "--prune", "--yes", f"--message={message}", node=sites.hub)
  (sites.directory / "hosts").mkdir()
  for host, code in ((since_0_5.CURRENT_HOST, 0), (since_0_5.DUE_HOST, 1)):
    done = sites.slipctl("sync", f"{sites.directory}/hosts/{host}", since_0_5.FOLDER, "--once",
                         f"--exec=exit {code}", node=sites.hub)
    assert done.code == code, done


def fill(sites: Sites):
  hub, edge = sites.hub, sites.edge
  make_certificates(sites)
  passwords = make_users(sites)
  run(sites, "mirror", "add", *PREFIXES, node=hub.start())
  run(sites, "mirror", "add", f"--upload={since_0_5.KEPT.decode()}", "--keep",
      f"--bytes-max={since_0_5.KEPT_BYTES_MAX}", node=hub)
  write(hub, hub_and_edge.HUB_CONNECTED)
  write(edge.start(), hub_and_edge.EDGE_CONNECTED | since_0_5.KEPT_CONNECTED)
  run(sites, "wait", "--mirrored", f"--timeout={cluster.SECONDS_MAX}s", node=edge)
  cluster.wait_for_outcome("OK", hub.get, b"mirror-edge:shop17")
  assert hub.stop() == 0
  write(edge, hub_and_edge.EDGE_CUT_OFF | since_0_5.KEPT_CUT_OFF)
  edge.kill()
  write(hub.start(), hub_and_edge.HUB_CUT_OFF)
  write_redis_keys(sites, passwords["web"][0])
  write_folders(sites)
  pages = sites.scan(page_size=2)
  said = {"passwords": passwords, "scan_token": pages[-1].next_page_token.hex(),
          "scanned": [item.key.hex() for page in pages for item in page.items]}
  (sites.directory / "said.json").write_text(json.dumps(said), encoding="ascii")
  assert hub.stop() == 0


def main(daemon: str, slipctl: str, archive: str):
  # The certificates and the users file are formats of the release too.
  programs.SLIPCTL = slipctl
  with tempfile.TemporaryDirectory() as directory:
    sites = Sites(Path(directory), hub_and_edge.RECORDED, (since_0_5.KEPT,))
    sites.hub.program = sites.edge.program = (daemon,)
    try:
      fill(sites)
    finally:
      sites.discard()
    subprocess.run(["tar", "--create", "--xz", "--sort=name", f"--file={archive}",
                    f"--directory={directory}", "edge", "hosts", "hub", "said.json", "tls",
                    "users"], check=True)


if __name__ == "__main__":
  small_cluster.enter_own_network()
  main(*sys.argv[1:])

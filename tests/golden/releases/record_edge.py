#!/usr/bin/python3
"""Runs the hub and its edges with a release's programs, and packs what they leave on disk.

  bazel run //tests/golden/releases:record_edge -- RELEASED/slipstreamd RELEASED/slipctl \\
    "$PWD/tests/golden/releases/edge_0.6.0.tar.xz"

The two programs are those of the release's package, or are built from its commit.

The archive has the directories `hub`, `edge` and `till`, the certificates in `tls`, the file
`users`, an applied folder in `source`, and in `hosts` the folders of `sync` with their state. Its
file said.json has the passwords, and the first page of a scan with its token. The hub and the till
were stopped, and the edge was killed while it was cut off. The authorities' keys are not kept.
"""

import json
import shutil
import sys

from tests import harness
from tests.golden.releases import hub_and_edge, recording, since_0_5, since_0_6
from tests.golden.releases.hub_and_edge import PREFIXES
from tests.golden.releases.since_0_6 import JOURNAL, SALES, TREE, Sites
from tests.harness import cluster, edges, programs

TIMEOUT = f"--timeout={cluster.SECONDS_MAX}s"
LONGEST = "--valid-for=36500d"


def run(sites: Sites, *arguments: str, node: cluster.Node = None) -> str:
  done = sites.slipctl(*arguments, node=node)
  assert done.code == 0, done
  return done.text.strip()


def make_certificates(sites: Sites):
  terms = (f"--ca-dir={sites.directory}/ca", LONGEST)
  run(sites, "cert", "init", *terms)
  for kind, name, *rights in (("node", "hub", "--host=127.0.0.1"),
                              ("client", "admin", "--role=admin"),
                              ("client", "shop17", *sites.prefixes),
                              ("client", "till", *sites.till_prefixes),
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


def restore_till(sites: Sites):
  """Leaves the till running, with one upload stopped and the other resumed."""
  hub, till = sites.hub, sites.till
  run(sites, "mirror", "add", f"--download={TREE.decode()}", f"--upload={SALES.decode()}", node=hub)
  run(sites, "mirror", "add", f"--upload={JOURNAL.decode()}", "--keep", node=hub)
  write(till.start(), since_0_6.TILL_SAVED)
  run(sites, "wait", "--mirrored", TIMEOUT, node=till)
  last = max(till.get(key).version.hlc for key in since_0_6.TILL_SAVED if key.startswith(SALES))
  harness.wait_until(lambda: int(till.get(b"mirrored:" + SALES).value.split()[7]) >= last,
                     what="the copied mark covers all writes")
  assert hub.stop() == 0  # So the snapshot has the hub's generations.
  snapshot = run(sites, "snapshot", "save", f"{sites.directory}/backup", "-o", "raw", node=till)
  assert till.stop() == 0
  write(hub.start(), since_0_6.HUB_MEANWHILE)
  shutil.rmtree(till.directory)
  run(sites, "snapshot", "restore", snapshot, f"--data-dir={till.directory}")
  till.start()
  for prefix in (SALES, JOURNAL):
    edges.wait_for_problem(till, prefix, "has lost data")
  run(sites, "mirror", "resume", JOURNAL.decode(), TIMEOUT, node=till)
  write(till, since_0_6.TILL_RESUMED)
  harness.wait_until(lambda: edges.values(hub, b"mirror:%s,replaced:" % JOURNAL))


def write_trees(sites: Sites):
  source, prefix = sites.directory / "source", f"--prefix={TREE.decode()}"
  for version in (since_0_6.FIRST_TREE, since_0_6.SECOND_TREE):
    shutil.rmtree(source, ignore_errors=True)
    checkout = {name: (0o755 if mode & 0o100 else 0o644, content)
                for name, (mode, content) in version.items()}
    since_0_5.write_folder(source, checkout | {".slipstream-modes": (0o644, since_0_6.MODES_FILE)})
    run(sites, "apply", str(source), prefix, "--prune", "--yes", node=sites.hub)
    harness.wait_until(lambda: edges.values(sites.till, TREE) == edges.values(sites.hub, TREE))
    run(sites, "sync", f"{sites.directory}/hosts/{since_0_6.TREE_HOST}", prefix, "--once",
        node=sites.till)


def add_authority(sites: Sites):
  terms = (f"--ca-dir={sites.directory}/ca", LONGEST)
  tls = sites.directory / "tls"
  run(sites, "cert", "add-authority", *(f"{tls}/{name}" for name in ("hub", "admin", "app")),
      *terms)
  run(sites, "cert", "renew", "--publish", *terms, node=sites.hub)
  assert sites.till.stop() == 0
  sites.till.start()  # It checks in at once.
  harness.wait_until((tls / "till/hub-ca.crt").exists)
  # The next step is taken on copies, of which only the hub's is kept.
  copies = shutil.copytree(tls, sites.directory / "copies")
  run(sites, "cert", "switch-authority", *map(str, copies.iterdir()), *terms, "--force")
  shutil.copytree(copies / "hub", sites.directory / since_0_6.SWITCHED_HUB)


def write_key_index(sites: Sites):
  hub = sites.hub
  for key, lifetime in since_0_6.INDEXED_LIFETIMES.items():
    hub.put(key, **({"ttl": {"seconds": lifetime}} if lifetime else {}))
  harness.wait_until(lambda: hub.report().key_index_bytes, what="the index has a run")
  write(hub, {key: None for key, each in since_0_6.INDEXED_LIFETIMES.items() if each is None})
  # A clean end makes a checkpoint after so much log.
  assert hub.stop() == 0
  hub.flags += ("--compression=none",)
  hub.start()
  for _ in range(40):
    hub.put(b"ballast", bytes(1 << 19))
  hub.delete(b"ballast")


def fill(sites: Sites):
  hub, edge = sites.hub, sites.edge
  make_certificates(sites)
  passwords = make_users(sites)
  run(sites, "mirror", "add", *PREFIXES, node=hub.start())
  run(sites, "mirror", "add", f"--upload={since_0_5.KEPT.decode()}", "--keep",
      f"--bytes-max={since_0_5.KEPT_BYTES_MAX}", node=hub)
  write(hub, hub_and_edge.HUB_CONNECTED)
  write(edge.start(), hub_and_edge.EDGE_CONNECTED | since_0_5.KEPT_CONNECTED)
  run(sites, "wait", "--mirrored", TIMEOUT, node=edge)
  cluster.wait_for_outcome("OK", hub.get, b"mirror-edge:shop17")
  assert hub.stop() == 0
  write(edge, hub_and_edge.EDGE_CUT_OFF | since_0_5.KEPT_CUT_OFF)
  edge.kill()
  write(hub.start(), hub_and_edge.HUB_CUT_OFF)
  write_redis_keys(sites, passwords["web"][0])
  restore_till(sites)
  write_folders(sites)
  write_trees(sites)
  add_authority(sites)
  assert sites.till.stop() == 0
  write_key_index(sites)
  pages = sites.scan(page_size=2)
  said = {"passwords": passwords, "scan_token": pages[-1].next_page_token.hex(),
          "scanned": [item.key.hex() for page in pages for item in page.items]}
  (sites.directory / "said.json").write_text(json.dumps(said), encoding="ascii")
  assert hub.stop() == 0


def main(daemon: str, slipctl: str, archive: str):
  # The certificates and the users file are formats of the release too.
  programs.SLIPCTL = slipctl
  with recording.into(archive, "edge", "hosts", "hub", "said.json", "source", "till", "tls",
                      "users") as directory:
    sites = Sites(directory, hub_and_edge.RECORDED, (since_0_5.KEPT,))
    sites.hub.program = sites.edge.program = sites.till.program = (daemon,)
    try:
      fill(sites)
    finally:
      sites.discard()


if __name__ == "__main__":
  main(*sys.argv[1:])

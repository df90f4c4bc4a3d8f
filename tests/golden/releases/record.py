#!/usr/bin/python3
"""Runs the small cluster with a released daemon, and packs what it leaves on disk.

  bazel run //tests/golden/releases:record -- "$(tests/released/daemon.sh)" \\
    "$PWD/tests/golden/releases/0.6.0.tar.xz"

The archive has the directories n1 to n3 and `snapshot`. Its file said.json has the root, the epoch
and a token as that daemon gave them. Two nodes were stopped, and n3 was killed.
"""

import itertools
import json
import sys
from pathlib import Path

from tests import harness
from tests.golden.releases import recording, small_cluster
from tests.harness import cluster


def live(nodes, writes: dict) -> str:
  """Starts the nodes, and writes at each in turn. Returns the last token, or "" without levels."""
  for node in nodes:
    node.start()
  if nodes[0].multi_get([b"none"]).token:
    for node in nodes:
      cluster.wait_for_outcome("KEY_NOT_FOUND", node.get, b"none", level=cluster.kv.LEVEL_ALL)
  for node, (key, value) in zip(itertools.cycle(nodes), writes.items()):
    written = node.delete(key) if value is None else node.put(key, value)
  for node in nodes:
    cluster.wait_for_agreement(node)
    node.multi_get([b"none"], token=written.token)
  return written.token


def fill(nodes, directory: Path):
  first, second = small_cluster.LIVES
  token = live(nodes, first)
  for node in nodes:
    node.stop()
  live(nodes, second)
  said = {"root": nodes[0].root(), "epoch": nodes[0].report().epoch.number, "token": token}
  (directory / "said.json").write_text(json.dumps(said), encoding="ascii")
  saved = harness.slipctl("snapshot", "save", str(directory), "-o", "json",
                          endpoint=nodes[0].endpoint)
  Path(saved.json["path"]).rename(directory / "snapshot")
  nodes[2].kill()
  for node in nodes[:2]:
    node.stop()


def main(daemon: str, archive: str):
  with recording.into(archive, "n1", "n2", "n3", "said.json", "snapshot") as directory:
    nodes = small_cluster.nodes_in(directory)
    for node in nodes:
      node.program = (daemon,)
    try:
      fill(nodes, directory)
    finally:
      for node in nodes:
        node.discard()


if __name__ == "__main__":
  main(*sys.argv[1:])

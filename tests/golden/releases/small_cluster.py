"""The cluster that every archive of this folder holds: its nodes, and what was written to it."""

import os
import subprocess
import sys
from pathlib import Path
from typing import List

from tests.harness import cluster

ENDPOINTS = ("127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403")
# The segments are as short as the daemons allow.
FLAGS = (*cluster.FLAGS, "--segment-bytes=4280320")

# The writes of each life of the cluster. None deletes the key.
LIVES = (
    {b"kept": b"1", b"replaced": b"1", b"deleted": b"1", b"revived": None, b"\x00\xff": b"\x00"},
    {b"replaced": b"2", b"deleted": None, b"revived": b"2", b"empty": b"", b"long": b"ab" * 50_000},
)
VALUES = {key: value for life in LIVES for key, value in life.items()}


def enter_own_network(*unshare_flags: str):
  """Runs this program anew in a network of its own, as the directories name fixed addresses."""
  if "SLIPSTREAM_HAS_OWN_NETWORK" not in os.environ:
    os.environ["SLIPSTREAM_HAS_OWN_NETWORK"] = "1"
    os.execvp("unshare", ["unshare", "--map-root-user", "--net", *unshare_flags, sys.executable,
                          *sys.argv])
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def nodes_in(directory: Path) -> List[cluster.Node]:
  """Returns the nodes, which are not started yet."""
  return [cluster.Node(str(directory / f"n{number}"), name=f"n{number}", listen=endpoint,
                       peers=",".join(ENDPOINTS), flags=FLAGS)
          for number, endpoint in enumerate(ENDPOINTS, 1)]

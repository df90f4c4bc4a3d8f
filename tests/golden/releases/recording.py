"""The place in which archives are recorded. It keeps the machine's names and paths out of them."""

import contextlib
import socket
import subprocess
import tempfile
from pathlib import Path

from tests.golden.releases import small_cluster

HOST_NAME = "recorder"
DIRECTORY = Path("/srv")


@contextlib.contextmanager
def into(archive: str, *names: str):
  """Gives an empty directory, and then packs its `names`. It first runs this program anew."""
  small_cluster.enter_own_network("--mount", "--uts")
  socket.sethostname(HOST_NAME)
  with tempfile.TemporaryDirectory() as directory:
    subprocess.run(["mount", "--bind", directory, DIRECTORY], check=True)
    yield DIRECTORY
    subprocess.run(["tar", "--create", "--xz", "--sort=name", f"--file={archive}",
                    f"--directory={DIRECTORY}", *names], check=True)

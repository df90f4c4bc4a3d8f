"""Gives tests the Node.js library as it ships, made of the sources as they are now."""

import os
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

# Bazel runs a link to this file; node_modules is in the tree that the link leads to.
_REPOSITORY = Path(__file__).resolve().parents[2]
_PACKAGES = _REPOSITORY / "clients/node/node_modules"

NODE = shutil.which("node") or "node"


def install(folder: str) -> dict:
  """Makes folder/node_modules, and returns the environment in which a program finds it.

  The library's archive is unpacked there, beside links to the packages that tools/setup.sh has
  installed, so no registry is asked.
  """
  assert _PACKAGES.is_dir(), "run tools/setup.sh: the packages of clients/node are missing"
  modules = Path(folder, "node_modules")
  modules.mkdir()
  for package in _PACKAGES.iterdir():
    (modules / package.name).symlink_to(package)
  path = f"{os.path.dirname(NODE)}:/usr/bin:/bin"
  with tempfile.TemporaryDirectory(dir=folder) as work:
    # In a copy, as several tests may build at once.
    shutil.copytree(_REPOSITORY / "proto", f"{work}/proto")
    sources = shutil.copytree(_PACKAGES.parent, Path(work, "clients/node"),
                              ignore=shutil.ignore_patterns("node_modules", "*.tgz"))
    (sources / "node_modules").symlink_to(_PACKAGES)
    subprocess.run(["npm", "pack", "--offline", "--no-update-notifier", "--loglevel=error"],
                   cwd=sources, check=True, stdout=2, env={"PATH": path, "HOME": work})
    archive, = sources.glob("*.tgz")
    with tarfile.open(archive) as files:
      files.extractall(work)
    os.rename(f"{work}/package", modules / "slipstream-kv")
  return {"NODE_PATH": str(modules), "PATH": path}

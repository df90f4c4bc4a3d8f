"""What ships: the packages under test, and the commands that the manual gives for them."""

import functools
import os
import re
import tempfile
from pathlib import Path

import harness

PACKAGES = Path(os.environ["PACKAGES"])
ARCHIVE, = PACKAGES.glob("slipstream-*.tar.gz")
VERSION = ARCHIVE.name.split("-")[1]
DEBS = [*PACKAGES.glob("slipstream_*.deb"), *PACKAGES.glob("slipctl_*.deb")]
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def attempt(*command: object, **variables: str) -> harness.Result:
  return harness.run([str(word) for word in command], stdin=b"", seconds=600,
                     **{"PATH": PATH, **variables})


def run(*command: object, **variables: str) -> str:
  """Returns the output of a command that must succeed."""
  result = attempt(*command, **variables)
  if result.code != 0:
    raise AssertionError(f"{command} ended with {result.code}:\n{result.text}{result.error}")
  return result.text


def new_directory() -> Path:
  """Returns an empty directory that lasts until all tests have ended."""
  directory = Path(tempfile.mkdtemp(dir=os.environ["TEST_TMPDIR"]))
  directory.chmod(0o755)
  return directory


@functools.cache
def unpacked_archive() -> Path:
  prefix = new_directory()
  run("tar", "--extract", "--file", ARCHIVE, "--strip-components=1", "--directory", prefix)
  return prefix


@functools.cache
def unpacked_debs() -> Path:
  root = new_directory()
  for deb in DEBS:
    run("dpkg-deb", "--extract", deb, root)
  return root


def examples(page: str, heading: str) -> list[str]:
  """Returns the examples between a heading of docs/PAGE.md and the next one."""
  text = Path(f"docs/{page}.md").read_text(encoding="utf-8")
  section = text.split(f"## {heading}\n")[1].split("\n##")[0]
  return re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)

"""What ships: the packages under test, and the commands that the manual gives for them."""

import functools
import os
import re
import tempfile
import unittest
from pathlib import Path

from tests import harness

PACKAGES = Path(os.environ["PACKAGES"])
ARCHIVE, = PACKAGES.glob("slipstream-*.tar.gz")
VERSION = ARCHIVE.name.split("-")[1]
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def debs_in(packages: Path) -> list[Path]:
  """Returns the Debian packages of the two programs."""
  return [*packages.glob("slipstream_*.deb"), *packages.glob("slipctl_*.deb")]


def attempt(*command: object, **variables: str) -> harness.Result:
  return harness.run([str(word) for word in command], stdin=b"", seconds=3600,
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
def unpacked_archive(packages: Path = PACKAGES) -> Path:
  prefix = new_directory()
  archive, = packages.glob("slipstream-*.tar.gz")
  run("tar", "--extract", "--file", archive, "--strip-components=1", "--directory", prefix)
  return prefix


@functools.cache
def unpacked_debs(packages: Path = PACKAGES) -> Path:
  root = new_directory()
  for deb in debs_in(packages):
    run("dpkg-deb", "--extract", deb, root)
  return root


def assert_needs_little(test: unittest.TestCase, prefix: Path, objdump: str = "objdump") -> None:
  """The archive in `prefix` needs no more than glibc 2.34 and the runtime of GCC 11."""
  newest = {"GLIBC": (2, 34), "GCC": (11, 0, 0)}
  for name in ("bin/slipstreamd", "bin/slipctl", "lib/slipstream/libisal.so.2"):
    headers = run(objdump, "--private-headers", prefix / name)
    for library in re.findall(r"NEEDED +(\S+)", headers):
      test.assertRegex(library, r"^(libc|libm|libgcc_s|libisal|ld-linux.*)\.so", name)
    versions = re.findall(r" ([A-Z]+)_(\S+)", headers.split("Version References:")[1])
    test.assertTrue(versions, name)
    for family, version in versions:
      test.assertLessEqual(tuple(map(int, version.split("."))), newest[family], name)


def examples(page: str, heading: str) -> list[str]:
  """Returns the examples between a heading of docs/PAGE.md and the next one."""
  text = Path(f"docs/{page}.md").read_text(encoding="utf-8")
  section = text.split(f"## {heading}\n")[1].split("\n##")[0]
  return re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)

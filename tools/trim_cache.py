#!/usr/bin/env python3
"""Removes the least recently used files of the disk cache that .bazelrc names, down to its bound.

Bazel 4 never removes any. It compiles again what it does not find, so any file may go.
"""

import contextlib
import os
import pwd
from pathlib import Path

CACHE_BYTES_MAX = 4 << 30


def trim(cache: Path, bytes_max: int) -> None:
  files = []
  for path in cache.rglob("*"):
    # Another clone may build or trim meanwhile.
    with contextlib.suppress(FileNotFoundError):
      if path.is_file():
        status = path.stat()
        files.append((max(status.st_atime, status.st_mtime), status.st_size, path))
  newer_bytes = 0
  for _, size, path in sorted(files, reverse=True):
    newer_bytes += size
    if newer_bytes > bytes_max:
      path.unlink(missing_ok=True)


if __name__ == "__main__":
  # Bazel takes "~" from the user's account, not from $HOME.
  trim(Path(pwd.getpwuid(os.getuid()).pw_dir, ".cache/slipstream/objects"), CACHE_BYTES_MAX)

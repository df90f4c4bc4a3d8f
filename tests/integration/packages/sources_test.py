"""The image of deploy/container is built from the source tree alone, on a bare Debian."""

import os
import unittest
from pathlib import Path

from tests.integration.packages.containers import build_image
from tests.integration.packages.shipped import VERSION, new_directory, run


class ImageFromSourcesTest(unittest.TestCase):

  def test_has_the_programs_and_no_compiler(self):
    # This machine's objects spare the test the compiling, if its libraries are up to date.
    objects = Path(os.path.expanduser("~root"), ".cache/slipstream/objects")
    # A chroot hides the mounts of version 1 of cgroups, and Java ends if it looks for them.
    settings = new_directory() / "bazelrc"
    settings.write_text("startup --host_jvm_args=-XX:-UseContainerSupport\n")
    root = build_image(Path.cwd(), f"--volume={objects}:/root/.cache/slipstream/objects",
                       f"--volume={settings}:/root/.bazelrc").root
    for program in ("slipstreamd", "slipctl"):
      self.assertEqual(run("chroot", root, "env", "LD_LIBRARY_PATH=/usr/local/lib/slipstream",
                           program, "--version"), f"{program} {VERSION}\n")
    self.assertFalse((root / "usr/bin/clang").exists())
    self.assertFalse((root / "context").exists())

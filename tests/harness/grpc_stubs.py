"""The Python client that protoc makes of proto/, so that tests depend on no library of ours."""

import importlib
import os
import shutil
import subprocess
import sys
import tempfile
import types

from tests.harness.programs import environment


def generate_stubs(target: str, names: tuple = ("kv", "admin")):
  """Generates the Python client in the folder `target`, as docs/grpc.md says."""
  subprocess.run(["protoc", "-Iproto", f"--python_out={target}", f"--grpc_out={target}",
                  f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}",
                  *(f"slipstream/v1/{name}.proto" for name in names)],
                 check=True, env=environment())


def stubs(*names: str) -> list:
  """Generates the Python client; returns NAME_pb2 and NAME_pb2_grpc of each name."""
  target = tempfile.mkdtemp(prefix="slipstream-stubs-", dir=os.environ.get("TEST_TMPDIR"))
  generate_stubs(target, names)
  # The generated modules import each other from this package.
  for name in ("slipstream", "slipstream.v1"):
    package = sys.modules.setdefault(name, types.ModuleType(name))
    package.__path__ = [os.path.join(target, *name.split("."))]
  try:
    return [importlib.import_module(f"slipstream.v1.{name}_{kind}")
            for name in names for kind in ("pb2", "pb2_grpc")]
  finally:
    shutil.rmtree(target)

#!/usr/bin/python3
"""docs/security.md, typed word for word. Its hosts are ports of this one."""

import os
import pathlib
import re
import shutil

from tests import harness

INTERPRETERS = {"sh": None, "python": "/usr/bin/python3", "js": "node"}


def script() -> str:
  """Returns the examples of the page as one program for the shell."""
  text = pathlib.Path("docs/security.md").read_text("utf-8")
  # The procedures are written for the hosts of docs/operating.md, and tested with those.
  procedures, rest = text.index("## Renew a certificate"), text.index("## The status page in a")
  text = text[:procedures] + text[rest:]
  grpc_port, admin_port = harness.free_ports(2)
  text = text.replace("n1:7400", f"localhost:{grpc_port}")
  text = text.replace("n1:7480", f"127.0.0.1:{admin_port}")
  # One node stands in for the cluster of docs/guides/cluster.md.
  lines = ["set -euo pipefail", "trap 'kill $(jobs -p); wait' EXIT",
           "slipctl cert init --ca-dir ca", "slipctl cert node n1 --host n1 --ca-dir ca --out n1",
           f"export SLIPCTL_ENDPOINT=127.0.0.1:{grpc_port}",
           f"slipstreamd --listen=$SLIPCTL_ENDPOINT --admin-listen=127.0.0.1:{admin_port}"
           " --tls-dir=n1 --data-dir=data &",
           "slipctl wait --converged --tls-dir n1"]
  for language, example in re.findall(r"```(\w+)\n(.*?)```", text, re.DOTALL):
    interpreter = INTERPRETERS[language]
    lines.append(example if interpreter is None else f"{interpreter} - <<'END'\n{example}END")
  return "\n".join(lines)


class PageTest(harness.TestCase):

  def test_can_be_typed_as_it_stands(self):
    home = self.path("home")
    stubs = self.path("stubs")
    os.makedirs(home)
    os.makedirs(stubs)
    os.symlink(os.path.abspath("proto"), os.path.join(home, "proto"))
    harness.generate_stubs(stubs)
    programs = [os.path.dirname(program) for program in (harness.SLIPSTREAMD, harness.SLIPCTL)]
    packages = harness.repository_path("clients", "node", "node_modules")
    node = os.path.dirname(shutil.which("node") or "")
    done = harness.run(["/bin/bash", "-c", f"cd '{home}'\n{script()}"], HOME=home,
                       PATH=":".join([*programs, node, "/usr/bin", "/bin"]), NODE_PATH=packages,
                       PYTHONPATH=stubs)
    self.assertEqual(done.code, 0, done)
    # What Python, Node.js and curl print.
    self.assertEqual(done.text.splitlines()[-3:], ["b'hello'", "hello", "hello"], done)


if __name__ == "__main__":
  harness.main()

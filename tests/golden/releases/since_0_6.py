"""What the archives edge_VERSION.tar.xz hold from 0.6.0 on, beside the tables of earlier versions.

The archives never change, so neither may a line of these tables.
"""

from tests.golden.releases import hub_and_edge
from tests.golden.releases.hub_and_edge import DAY, HOUR, RECORDED
from tests.harness import cluster

# The report of a host lives for a day.
OPENED = RECORDED + 12 * HOUR

# The hub has a key index on disk, and a checkpoint, so that a start does not meet these keys in the
# log. They are so long that a node at rest writes them to a run. Each has its lifetime in seconds,
# 0 for none. None: it was deleted afterwards.
INDEXED = b"indexed/"
INDEXED_LIFETIMES = {INDEXED + b"." * 4000 + b"%03d" % number: lifetime
                     for number, lifetime in enumerate((0, 10 * DAY, HOUR, None) * 70)}

# A second edge, the till, has two uploads. It wrote these keys, and was restored from a snapshot
# that has them all. That has stopped both uploads.
SALES, JOURNAL = b"till/", b"journal/"
TILL_SAVED = {b"till/held": b"1", b"till/refreshed": b"1",
              b"journal/earlier": b"1", b"journal/rewritten": b"1"}
# The stop of SALES has fetched what was written at the hub meanwhile, and waits for a resume.
HUB_MEANWHILE = {b"till/refreshed": b"2", b"till/fetched": b"2"}
# JOURNAL has --keep, and was resumed. The hub has set aside the value that this replaced.
TILL_RESUMED = {b"journal/rewritten": b"2"}

# Two versions of a folder were applied at the hub, and `sync` took each from the till. A link has
# its target in place of a content. The second one is also in `source`, with the modes of a checkout
# and this file.
TREE = b"tree/"
TREE_HOST = "tree"
MODES_FILE = b'# Private\n*.key\t600\n"top secret/" 700\n./ 750\n'
_IN_BOTH = {".": (0o750, None), "a.key": (0o600, b"1"), "run": (0o755, b"1"),
            "top secret": (0o700, None), "top secret/b.key": (0o600, b"1")}
FIRST_TREE = _IN_BOTH | {"first": (0o644, b"1"), "current": (0o777, "first")}
SECOND_TREE = _IN_BOTH | {"second": (0o644, b"2"), "current": (0o777, "second"),
                          "spool": (0o755, None), "spool/empty": (0o755, None)}

# A new authority was added and published. The till has taken it; the first edge was away. This
# folder has what the hub gets in the next step: a certificate of the new authority.
SWITCHED_HUB = "tls/switched-hub"


class Sites(hub_and_edge.Sites):
  """Has the till too."""

  till_prefixes = (f"--download={TREE.decode()}", f"--upload={SALES.decode()}",
                   f"--upload={JOURNAL.decode()}")

  def __init__(self, *arguments):
    super().__init__(*arguments)
    self.till = cluster.Node(
        str(self.directory / "till"), name="till", listen="127.0.0.1:7403", variables=self.clock,
        flags=(*hub_and_edge.FLAGS, f"--hub={self.hub.endpoint}",
               f"--hub-tls-dir={self.directory}/tls/till", *self.till_prefixes))

  def discard(self):
    self.till.discard()
    super().discard()

#!/usr/bin/python3
"""python_get_benchmark.py ENDPOINT: times a get through the library, and through the bare stub.

The node must speak no TLS. The two take turns, so that a busy moment costs both the same.
"""

import statistics
import sys
import time
from pathlib import Path

import grpc

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "clients" / "python"))
import slipstream_kv  # noqa: E402
from slipstream_kv._generated import kv_pb2, kv_pb2_grpc  # noqa: E402

KEY = b"benchmark:get"
ROUND_COUNT = 20_000


def microseconds_of(get) -> float:
  begin = time.perf_counter()
  get()
  return (time.perf_counter() - begin) * 1e6


def main():
  if len(sys.argv) != 2:
    sys.exit(__doc__)
  stub = kv_pb2_grpc.KvServiceStub(grpc.insecure_channel(sys.argv[1]))
  with slipstream_kv.Client(sys.argv[1]) as db:
    db.put(KEY, b"v" * 100, ttl=3600)
    rounds = [(microseconds_of(lambda: stub.Get(kv_pb2.GetRequest(key=KEY), timeout=10).value),
               microseconds_of(lambda: db.get(KEY).value)) for _ in range(ROUND_COUNT)]
  bare, library = map(statistics.median, zip(*rounds))
  print(f"bare stub {bare:.1f} us, library {library:.1f} us, ratio {library / bare:.3f}")


if __name__ == "__main__":
  main()

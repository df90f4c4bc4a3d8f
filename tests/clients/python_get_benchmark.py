#!/usr/bin/python3
"""python_get_benchmark.py ENDPOINT: times a get through each client, and through its bare stub.

The node must speak no TLS. Client and stub take turns, so that a busy moment costs both the same.
It prints the medians of the time that has passed, and of the processor time of all threads.
Start it with tests/python.sh.
"""

import asyncio
import statistics
import sys
import time

import grpc

import slipstream_kv
from slipstream_kv._generated import kv_pb2, kv_pb2_grpc

KEY = b"benchmark:get"
ROUND_COUNT = 10_000


def read_clocks() -> tuple[float, float]:
  return time.perf_counter(), time.process_time()


def report(name: str, rounds: list):
  """Takes the clocks of each round: at its begin, after the stub and after the client."""
  for number, clock in enumerate(("time", "processor time")):
    bare, library = (statistics.median(at[turn + 1][number] - at[turn][number] for at in rounds)
                     for turn in (0, 1))
    print(f"{name}, {clock}: bare stub {bare * 1e6:.1f} us, library {library * 1e6:.1f} us, "
          f"ratio {library / bare:.3f}")


def time_client(endpoint: str):
  rounds = []
  with grpc.insecure_channel(endpoint) as channel, slipstream_kv.Client(endpoint) as db:
    stub = kv_pb2_grpc.KvServiceStub(channel)
    db.put(KEY, b"v" * 100, ttl=3600)
    for _ in range(ROUND_COUNT):
      begin = read_clocks()
      stub.Get(kv_pb2.GetRequest(key=KEY), timeout=10).value
      middle = read_clocks()
      db.get(KEY).value
      rounds.append((begin, middle, read_clocks()))
  report("Client", rounds)


async def time_async_client(endpoint: str):
  rounds = []
  async with (grpc.aio.insecure_channel(endpoint) as channel,
              slipstream_kv.AsyncClient(endpoint) as db):
    stub = kv_pb2_grpc.KvServiceStub(channel)
    await db.put(KEY, b"v" * 100, ttl=3600)
    for _ in range(ROUND_COUNT):
      begin = read_clocks()
      (await stub.Get(kv_pb2.GetRequest(key=KEY), timeout=10)).value
      middle = read_clocks()
      (await db.get(KEY)).value
      rounds.append((begin, middle, read_clocks()))
  report("AsyncClient", rounds)


def main():
  if len(sys.argv) != 2:
    sys.exit(__doc__)
  time_client(sys.argv[1])
  asyncio.run(time_async_client(sys.argv[1]))


if __name__ == "__main__":
  main()

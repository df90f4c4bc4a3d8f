"""Counts through redis-py, set up for Sentinel, and prints each number that it is given."""

import os
import time

import redis

access = {"password": os.environ["REDIS_PASSWORD"], "ssl": True, "ssl_ca_certs": "ca.crt",
          "socket_timeout": 1}
sentinel = redis.Sentinel([(host, 6379) for host in os.environ["NODES"].split(",")],
                          sentinel_kwargs=access, **access)
master = sentinel.master_for("shop")
while True:
  try:
    print(master.incr("redis-py"), flush=True)
  except redis.RedisError as error:
    print(repr(error), flush=True)
  time.sleep(0.01)

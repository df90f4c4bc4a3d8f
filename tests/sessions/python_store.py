"""python_store.py ENDPOINTS OPTIONS: a store as case_runner.py needs it, by lines of JSON."""

import json
import math
import sys
import time

from slipstream_kv._sessions import Sessions

HOUR = 3600


def serve(sessions: Sessions, method: str, key: str, *arguments):
  session = sessions.load(key)
  if method == "read":
    return session and (session.value.decode(), (session.end - time.time()) / HOUR)
  if method == "save":
    value, hours, *_ = *arguments, math.inf
    sessions.save(key, value.encode(), hours * HOUR, previous=session)
  elif method == "expire" and session:
    sessions.keep_alive(session, arguments[0] * HOUR)
  elif method == "log_out":
    sessions.log_out(key)


def main():
  options = json.loads(sys.argv[2])
  prefix = options.pop("prefix")
  sessions = Sessions(sys.argv[1], tls_dir=None, max_age=30 * 24 * HOUR, **options)
  for method, name, *arguments in map(json.loads, sys.stdin):
    print(json.dumps(serve(sessions, method, prefix + name, *arguments)), flush=True)


if __name__ == "__main__":
  main()

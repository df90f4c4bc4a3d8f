#!/usr/bin/python3
"""Debian's redis-server and a node run the same scripts, and must reply with the same bytes."""

from tests import harness
from tests.harness import ports

KEYS = ("text", "hash", "set", "absent")
# In these tables each line is a script.
VALUES = r"""
return {1, 2.9, -1.5, 'a', true, false, {ok='fine'}, {3}, nil, 4}
return {{double=1.5}, {double=1/0}, {map={a={1}}}, {set={a=1}}, {big_number='1\n2'}, {map=1, 2}}
return {{verbatim_string={format='md', string='a'}}, {verbatim_string={}, 1}}
return {redis.call('echo', 2^53), redis.call('echo', 0.1), redis.call('mget', 'text', 'absent')}
redis.setresp(3) return {true, false, type(redis.call('get', 'absent'))}
redis.setresp(3) return {redis.call('hgetall', 'hash'), redis.call('smembers', 'set')}
redis.setresp(3) return redis.call('hgetall', 'hash').map.field
return setmetatable({}, {__index=function() error('asked') end})
return _G
"""
PATTERNS = r"""
return #(' ' .. ('x'):rep(3e5) .. ' '):match('^%s*(.-)%s*$')
return {('a:b:' .. ('x'):rep(1200)):match('(.-):(.-):(.*)')}
return {(('x'):rep(9999) .. '1: 2:3:'):match('(%d+):%s*(%d+):([^:]*):(.*)')}
local n = 0 for k, v in ('key=1&'):rep(9999):gmatch('([^&=]+)=([^&]*)') do n = n + v end return n
return {('a.b*'):gsub('%p', '%%%0')}
return {('$a $b'):gsub('%$(%w+)', {a=1})}
return {('a'):find('b[')}
return {('a'):find('a[')}
return {('a'):gsub('a')}
return {string.match(nil, 'a')}
"""
ERRORS = r"""
error('mine')
error('mine', 0)
error({err='MY own'})
error(redis.error_reply('word'))
assert(false, 'mine')
return {err='MY own'}
return nil + 1
return (
local function f() return 1 + f() end return f()
redis.call('incr', 'text')
return redis.pcall('incr', 'hash')
return {redis.pcall(), redis.pcall('get', {}), redis.pcall('get', nil)}
redis.call('set', 'text', true)
return {pcall(redis.call, 'incr', 'text')}
return {pcall(redis.pcall, 'incr', 'text')}
return {{pcall(error, {err='a'})}, {pcall(error, {1})}, {pcall(math.modf, 2)}}
return {xpcall(function() redis.call('incr', 'text') end, function(e) return e.err, 1 end)}
return {{xpcall(function() return 1, 2 end, error)}, {xpcall(error, error)}, {xpcall(error, 1)}}
local e = redis.error_reply return {e('word'), e('-word'), e('MY own\r\n'), e(''), e(), e({})}
return {redis.status_reply('A b'), redis.status_reply()}
return undefined
return {pcall(function() return os.time() end)}
return rawget(_G, 'undefined')
"""
LIBRARY = r"""
return {redis.sha1hex('abc'), redis.sha1hex(1), redis.sha1hex(false)}
redis.sha1hex()
return {redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING}
return redis.log(redis.LOG_DEBUG, 'a', 1)
return {{pcall(redis.log, 1)}, {pcall(redis.log, 'a', 'b')}, {pcall(redis.log, 4, 'b')}}
return {{pcall(redis.setresp)}, {pcall(redis.setresp, 4)}}
return {redis.REPL_NONE, redis.REPL_AOF, redis.REPL_REPLICA, redis.REPL_SLAVE, redis.REPL_ALL}
return {redis.replicate_commands(), redis.breakpoint(), redis.set_repl(redis.REPL_ALL)}
return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}
math.randomseed(-7) return {tostring(math.random()), math.random(1e6), math.random(-9, 9)}
math.random(0)
local t = {3, 1, 2} table.sort(t) table.insert(t, 2^40) return {table.remove(t, 1), unpack(t)}
local t = {} for i = 1, 7999 do t[i] = 'text' end return redis.call('mget', unpack(t))
unpack({}, 1, 8000)
"""
FIRST_LINES = ("#!lua", "#!lua flags=", "#!lua  flags=no-writes,allow-stale flags=allow-oom\r",
               "#!lua flags=no-cluster,allow-cross-slot-keys", "#!js", "#!lua name=a",
               "#!lua flags=fast")


def reply_bytes(client: ports.Client, *words) -> bytes:
  """Returns the reply as it was sent. That of an ECHO marks its end."""
  client.socket.sendall(ports.encode(*words) + ports.encode("echo", "the end"))
  received = b""
  while not received.endswith(b"the end\r\n"):
    if not (more := client.socket.recv(1 << 16)):
      raise EOFError(received)
    received += more
  return received


class ScriptsTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.ours = self.connect(self.start("--redis-scripts", "--sync=none"))

  def test_scripts_reply_as_on_redis(self):
    clients = [self.ours, self.connect(self.start_redis())]
    scripts = [*(VALUES + PATTERNS + ERRORS + LIBRARY).splitlines(), "#!lua",
               *(line + "\nerror('in line 2')" for line in FIRST_LINES)]
    for protocol in (2, 3):
      for client in clients:
        client.pipeline(f"hello {protocol}", "set text a", "hset hash field 1", "sadd set a")
      for script in scripts:
        with self.subTest(script=script, protocol=protocol):
          self.assertEqual(*(reply_bytes(client, "eval", script, len(KEYS), *KEYS)
                             for client in clients))

  def test_a_large_value_is_read_and_changed_many_times(self):
    self.assertEqual(self.ours("set", "a", "x" * 1_000_000), "+OK")
    script = "local v for i = 1, 20 do v = redis.call('get', KEYS[1]) .. i end return #v:upper()"
    self.assertEqual(self.ours("eval", script, 1, "a"), 1_000_002)

  def test_a_pattern_that_would_take_years_ends_at_the_time_limit_and_nothing_is_written(self):
    script = "redis.call('set', KEYS[1], 1) pcall(string.find, ARGV[1], ARGV[2])"
    self.assertIn("limit on time", self.ours("eval", script, 1, "a", "a" * 99, "a*" * 20 + "b"))
    self.assertIsNone(self.ours("get", "a"))


if __name__ == "__main__":
  harness.main()

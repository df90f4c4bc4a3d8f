# The first call at level serial has a leader elected. Here that is b, which has the least node id.
nodes 3
quietly put a lock ada serial
wait 2s

# The leader's window has passed meanwhile, so it asks the voters for a new one. Then it makes an
# ordinary write, and answers when a majority has that.
put a lock bea serial
    a -> b  forward the call
    b -> a  ask for a confirmation
    b -> c  ask for a confirmation
    b -> a  push lock
    b -> c  push lock
    a answers: ok

# Within the window a write needs no confirmation.
put c lock cem serial
    c -> b  forward the call
    b -> a  push lock
    b -> c  push lock
    c answers: ok

# A read always does: the leader may have been replaced without knowing it.
get a lock serial
    a -> b  forward the call
    b -> a  ask for a confirmation
    b -> c  ask for a confirmation
    a answers: cem

# Without a majority there is no leader, and nothing is written.
kill b
kill c
wait 5s
put a lock dan serial
    a answers: LEVEL_UNREACHABLE
get a lock
    a answers: cem

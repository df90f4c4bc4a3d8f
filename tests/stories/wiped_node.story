# A node that has lost its disk may have forgotten a write that it confirmed.
nodes 3
quietly load a 100
wait 3s
kill b
kill c
wipe c
wait 3s

# It gets all that a has: the 100 keys, and the three with which every story begins.
start c
wait 3s
    c -> a  list: 103 keys
    c -> a  fetch 103 keys

# It serves at level one, but counts for no quorum: the forgotten write may be on b alone.
get c key7
    c answers: value
votes
    a
put c cart 3 quorum
    c answers: LEVEL_UNREACHABLE

# When all members are there, it catches up from each of them. That is a round.
start b
wait 3s
    c -> b  list: nothing
    c -> a  list: nothing
votes
    a, b, c

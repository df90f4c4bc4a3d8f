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

# It serves at level one, where it asks a first. It counts for no quorum: the forgotten write may be
# on b alone.
get c key7
    c -> a  ask for the version of key7
    c answers: value
votes
    a
put c cart 3 quorum
    c answers: LEVEL_UNREACHABLE

# A majority of the others admits it by a new epoch. Then each member catches up, and votes.
start b
wait 3s
    b -> a  propose epoch 2: a b c
    b -> c  propose epoch 2: a b c
    a -> c  list: nothing
    c -> b  list: nothing
    a -> b  list: nothing
    c -> a  list: nothing
    a -> b  list: nothing
    c -> a  list: nothing
    b -> c  list: nothing
    b -> a  list: nothing
votes
    a, b, c

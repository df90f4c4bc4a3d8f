# A new node asks a member to add it, and copies the keys meanwhile. It takes two epochs: in the
# first the node has no vote, and the second makes it a voter. In each, the members catch up anew.
nodes 2
quietly load a 100
join a
wait 5s
    c -> b  list: 102 keys
    c -> b  fetch 102 keys
    b -> a  propose epoch 2: a b (c)
    a -> b  list: nothing
    a -> b  list: nothing
    b -> a  list: nothing
    b -> a  list: nothing
    c -> b  list: nothing
    b -> a  propose epoch 3: a b c
    a -> b  list: nothing
    c -> b  list: nothing
    a -> b  list: nothing
    b -> a  list: nothing
    b -> a  list: nothing
    c -> b  list: nothing
votes
    a, b, c

# A quorum is now two of three.
kill a
put b cart 3 quorum
    b -> c  push cart
    b answers: ok

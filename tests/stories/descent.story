# Node b has nearly all the data, but no marks to say so. A list would name every key.
nodes 2
quietly load a 5000
wait 3s
kill b
lose-marks b
wait 3s
put a cart 3
    a answers: ok

# The first 64 entries show that b holds what is listed. So it compares the Merkle trees instead.
start b
wait 3s
    b -> a  list: 64 keys
    b -> a  descend
    b -> a  list what a descent misses: nothing
    b -> a  fetch cart
    a -> b  propose epoch 2: a b
    b -> a  list: nothing
    a -> b  list: nothing
roots
    a = b

# The repair has given b the marks of a. The new epoch has admitted it, and so it votes again.
votes
    a, b

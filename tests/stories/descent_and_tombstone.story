# The trees hold live keys only. A key that came and went while b was away leaves them equal.
nodes 2
quietly load a 5000
wait 3s
kill b
lose-marks b
wait 3s
put a cart 3
    a answers: ok
delete a cart
    a answers: ok

# Node b needs the tombstone all the same: an old put of that key might still reach it.
start b
roots
    a = b
wait 3s
    b -> a  list: 64 keys
    b -> a  descend
    b -> a  list what a descent misses: cart
    b -> a  fetch cart
    a -> b  propose epoch 2: a b
    b -> a  list: nothing
    a -> b  list: nothing

# A write spreads by a push. At level one the client does not wait for it.
nodes 3
put a cart 3
    a answers: ok
    a -> b  push cart
    a -> c  push cart
roots
    a = b = c

# The push has also raised the marks of b and c, so there is nothing to repair.
wait 10s

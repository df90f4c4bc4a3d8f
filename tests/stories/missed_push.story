# Nothing is kept for a node that is away. When it is back, its marks say what it has missed.
nodes 2
quietly load a 1000
cut b
wait 3s
put a cart 3
    a answers: ok
roots
    a, b

# The peer lists only what those marks do not cover, however much else it holds.
heal b
wait 3s
    b -> a  list: cart
    b -> a  fetch cart
roots
    a = b

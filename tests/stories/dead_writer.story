# Any peer can bring a write that a node has missed. The node that took it need not live.
nodes 3
cut c
wait 3s
put a cart 3 quorum
    a -> b  push cart
    a answers: ok
kill a
heal c
wait 3s
    c -> b  list: cart
    c -> b  fetch cart
get c cart
    c answers: 3

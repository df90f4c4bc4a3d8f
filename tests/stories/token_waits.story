# A client reads its own write on another node, because it carries a session token.
nodes 2
cut b
put a cart 3
    a answers: ok

# Node b lacks the write that the token names. It does not answer before it has got it.
heal b
get b cart
    b -> a  list: cart
    b -> a  fetch cart
    b answers: 3

# A node that cannot get the writes of a session token refuses, and never answers with older data.
nodes 2
quietly put a cart 3
cut b
put a cart 4
    a answers: ok
get b cart
    b answers: TOKEN_AHEAD

# A client without a token is served what the node has.
forget
get b cart
    b answers: 3

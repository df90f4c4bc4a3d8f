# A read at level quorum returns the newest version in a majority, and leaves it on a majority.
nodes 3
wait 300ms
kill c
cut b
put a cart 3
    a answers: ok
heal b

# Node b has an older copy than a, so it gets the newer one before the client does.
get a cart quorum
    a -> b  ask for the version of cart
    a -> b  push cart
    a answers: 3

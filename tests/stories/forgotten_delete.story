# A delete is remembered as a tombstone for as long as some member may lack it.
nodes 3 10s
quietly put a cart 3
quietly wait 3s
kill c
delete a cart
    a answers: ok
    a -> b  push cart

# The grace is 10 seconds, but no timer forgets a delete: c still has the key.
quietly wait 40s
tombstones
    a has 1, b has 1

start c
quietly wait 5s
tombstones
    a has 1, b has 1, c has 1

# Now each member knows that it has all writes up to the delete. A grace later the floor passes it.
quietly wait 20s
tombstones
    a has 0, b has 0, c has 0
get c cart
    c answers: not found

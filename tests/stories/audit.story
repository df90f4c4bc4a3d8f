# Damage takes a key out of the tree. The marks of both nodes are equal, yet their roots are not.
nodes 2
quietly load a 1000
quietly put a basket 3
wait 3s
damage b basket
roots
    a, b

# That calls for an audit. With equal marks there is nothing to list, so it descends at once. The
# node with the smaller id begins it, here b. Had it been a, it would have pushed the record.
wait 2s
    b -> a  descend
    b -> a  fetch basket
roots
    a = b

# Both sides of a partition take writes. Afterwards the later write of a key wins on both.
nodes 2
cut b
wait 3s
put a cart 3
    a answers: ok
wait 1s
forget
put b cart 4
    b answers: ok

# Each lacks the write of the other. Only a fetches it: b sees in the list that its own is later.
heal b
wait 3s
    b -> a  list: cart
    a -> b  list: cart
    a -> b  fetch cart
get a cart
    a answers: 4
roots
    a = b

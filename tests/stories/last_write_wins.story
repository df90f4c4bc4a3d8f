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

# Node b lacks the write of a. But a has replaced it by then, and so lists nothing.
heal b
wait 3s
    a -> b  list: cart
    a -> b  fetch cart
    b -> a  list: nothing
get a cart
    a answers: 4
roots
    a = b

// Whether the keys of a download came from its hub, when the edge downloaded other prefixes.
#ifndef SLIPSTREAM_NODE_MIRROR_INHERITANCE_H_
#define SLIPSTREAM_NODE_MIRROR_INHERITANCE_H_

#include <functional>

#include "node/mirror/comparison.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {

// Tells `then` whether each key of `mirrored`, whose roots are `roots`, lies in a download that is
// paired with the same cluster.
void FindInheritance(const MirrorSides& sides, const MirroredPrefix& mirrored,
                     const MirrorRoots& roots, std::function<void(bool)> then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_INHERITANCE_H_

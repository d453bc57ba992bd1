// How the classes of the core state their invariants.
//
// A class lists them in a method `broken_invariant()`, beside the fields that they bind. The simulator calls it after every step
// and the exhaustive test after every move, and both fail if it names one. The daemon does not call it, so a mistaken invariant
// cannot stop a node.
#pragma once

namespace clusterd {

// The text of the first condition that is false, or null if all hold.
using BrokenInvariant = char const*;

}  // namespace clusterd

#define CLUSTERD_INVARIANT(condition)        \
    do {                                     \
        if (!(condition)) return #condition; \
    } while (false)

// The state of a group whose open connections finish on this node after a planned move (protocol.md, "Finishing connections").
#pragma once

#include "clusterd/core/model/time.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace clusterd {

struct Finishing {
    enum class Phase : std::uint8_t {
        none,
        awaiting_peer,  // The group is to move, and the peer has not yet reported its servers under that decision.
        preparing,      // The shell passes the list of connections to the peer. The addresses stay until then.
        serving,        // The addresses may go, and the servers stay.
        over,           // There is no second attempt in the same move.
    };
    Phase phase = Phase::none;
    std::uint64_t ticket = 0;
    Instant until = forever;                  // The end of `preparing` or `serving`.
    std::set<std::string> held_offline = {};  // As it was decided when `preparing` began.

    bool delays_release() const { return phase == Phase::awaiting_peer || phase == Phase::preparing; }
    bool has_begun() const { return phase == Phase::preparing || phase == Phase::serving; }
};

}  // namespace clusterd

// Passes the timing that the core uses to the other parts of the worker, to the guard and to the agent hosts.
#pragma once

#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"
#include "clusterd/programs/worker/permit/guard_state.hpp"
#include "clusterd/programs/worker/votes/fences.hpp"

#include <optional>

namespace clusterd {

class LiveTiming {
public:
    struct Uses {
        Node const& node;
        GuardState& guard_state;
        Enforcement& enforcement;
        Hosts& hosts;
        Fences& fences;
        Links& links;
        Replica& replica;
    };
    explicit LiveTiming(Uses uses) : uses_(uses) {}

    // Call this in every step, before the step's effects are performed.
    void follow();

private:
    Uses uses_;
    std::optional<Timing> passed_on_;
    Duration renewal_permit_{0};  // The gates and the address lifetimes are renewed as often as a permit of this length needs.
};

}  // namespace clusterd

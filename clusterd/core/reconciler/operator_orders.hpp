// Notices `clusterctl fail` and `clusterctl reset` for one resource.
//
// Both are counters in the decision. Each rise is obeyed once, even if decisions in between were missed. The values in the first
// decision that this node sees are history, and are not obeyed.
#pragma once

#include "clusterd/core/model/decision.hpp"

#include <optional>

namespace clusterd {

class OperatorOrders {
public:
    struct Due {
        bool fail = false;
        bool reset = false;
    };

    [[nodiscard]] Due take(GroupDecision const& decision, std::string const& resource) {
        Counters const now{counter(decision.fail_orders, resource), counter(decision.reset_orders, resource)};
        Counters const before = seen_.value_or(now);
        seen_ = now;
        return {.fail = now.fails > before.fails, .reset = now.resets > before.resets};
    }

private:
    struct Counters {
        std::uint64_t fails = 0;
        std::uint64_t resets = 0;
    };

    static std::uint64_t counter(std::map<std::string, std::uint64_t> const& orders, std::string const& resource) {
        auto const found = orders.find(resource);
        return found == orders.end() ? 0 : found->second;
    }

    std::optional<Counters> seen_;
};

}  // namespace clusterd

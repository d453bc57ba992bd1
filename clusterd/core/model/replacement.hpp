// Decides for a driver whether its copy may follow the primary, may be rewound, must be replaced, or must not be touched.
//
// The core's view of a copy is a moment old, so the driver asks this class with a fresh state. The simulated driver does the same.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

namespace clusterd {

class Replacement {
public:
    enum class Way : std::uint8_t { forbidden, rejoin, replace };

    // If it returns false, the next state asks for a rebuild.
    [[nodiscard]] bool may_follow(ReplaceOrder const& order, CopyState const& state);
    [[nodiscard]] Way way_to_rebuild(ReplaceOrder const& order, CopyState const& state) const;
    void began(ReplaceOrder const& order) { begun_ = order.name; }
    // Adds the request for a rebuild, or the news that the order has been carried out.
    void complete(ReplaceOrder const& order, CopyState& state);

    [[nodiscard]] static bool is_finished(ReplaceOrder const& order, CopyState const& reported);

private:
    [[nodiscard]] bool awaits(ReplaceOrder const& order) const { return order && order.name != begun_; }

    // A new agent host does not know these, and replaces the copy once more.
    std::string begun_;
    std::string finished_;
    bool refused_to_follow_ = false;
};

}  // namespace clusterd

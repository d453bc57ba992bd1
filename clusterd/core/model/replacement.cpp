#include "clusterd/core/model/replacement.hpp"

namespace clusterd {

// A server's log does not show what somebody else has changed, so even an empty foreign copy is replaced.
bool Replacement::may_follow(ReplaceOrder const& order, CopyState const& state) {
    refused_to_follow_ = state.foreign;
    return !state.foreign && !awaits(order);
}

Replacement::Way Replacement::way_to_rebuild(ReplaceOrder const& order, CopyState const& state) const {
    if (state.foreign && state.has_data && !order.covers(state)) return Way::forbidden;
    return state.foreign || (order && order.name != finished_) ? Way::replace : Way::rejoin;
}

void Replacement::complete(ReplaceOrder const& order, CopyState& state) {
    bool const runs = state.role == CopyRole::replica;
    refused_to_follow_ = refused_to_follow_ && runs && state.foreign;
    if (refused_to_follow_ || (awaits(order) && (runs || state.cannot_start))) state.needs_rebuild = true;
    if (order && runs && state.streaming && state.id != 0 && !state.needs_rebuild) finished_ = order.name;
    if (order && order.name == finished_) state.attributes["replaced"] = finished_;
    state.takes_orders = true;
}

bool Replacement::is_finished(ReplaceOrder const& order, CopyState const& reported) {
    return copy_property(reported.attributes, "replaced") == order.name;
}

}  // namespace clusterd

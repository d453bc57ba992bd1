#include "clusterd/programs/worker/configuration/live_timing.hpp"

#include <algorithm>

namespace clusterd {

void LiveTiming::follow() {
    Timing const& timing = uses_.node.timing();
    uses_.fences.set_peer_permit(timing.permit_with_drift());
    if (passed_on_ == timing) return;
    // The node may still hold a permit of the old length, so renewals slow down only at the end of a change.
    bool const is_changing = passed_on_ && timing.wait != Duration{0};
    renewal_permit_ = is_changing ? std::min(renewal_permit_, timing.permit) : timing.permit;
    passed_on_ = timing;
    uses_.guard_state.publish_timing(timing);
    uses_.enforcement.follow_timing(renewal_permit_);
    uses_.hosts.use_permit_length(renewal_permit_);
    uses_.links.use_timing(timing);
    uses_.replica.use_timing(timing);
}

}  // namespace clusterd

#include "clusterd/features/data/duty/copies/loss_bound.hpp"

#include <algorithm>

namespace clusterd::copying {

void LossBound::peer_has_stored(Instant moment) {
    stored_ = std::max(stored_, moment);
}

// A mark is withdrawn only for a moment that is younger than a third of the limit. A lease of half the limit therefore ends in
// time even if the withdrawal follows at once.
Instant LossBound::lease_end(Instant now, std::string const* mark) const {
    return std::max(stored_ + max_loss_, is_covered_by(mark) ? now + max_loss_ / 2 : long_ago);
}

}  // namespace clusterd::copying

// A change of the timing, the links or the third vote that is in progress (docs/internals/live-changes.md).
//
// The nodes cannot switch at the same instant. Such a change therefore takes several decisions, and a node that has stored one of
// them works safely with a peer that has stored the previous or the next one.
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

struct Decision;

// The two ends of one link, by node.
using LinkEnds = std::array<LinkSpec, 2>;
std::vector<LinkEnds> links_of(Spec const& spec);
// The links of the configuration, followed by those of `others` that the configuration does not have.
std::vector<LinkEnds> links_with(Spec const& spec, std::vector<LinkEnds> const& others);

// Without the address gate, only its lifetime removes an address, and the kernel counts lifetimes in whole seconds.
inline constexpr Duration shortest_permit_without_gate = std::chrono::seconds(3);

struct Transition {
    // A permit of either node may last this long. It is 0 if no permit is longer than the configured one.
    Duration wait{0};
    // Upper limits for the configured values. 0 means no limit.
    Duration heartbeat{0}, suspect{0}, kill{0};
    // The links of the next or of the previous configuration. The nodes use them in addition to the configured links.
    std::vector<LinkEnds> other_links;
    // The third vote is being changed: no disk gets a vote, and the tiebreaker is not used.
    bool vote_suspended = false;

    bool in_progress() const { return *this != Transition{}; }
    bool operator==(Transition const&) const = default;
};

// What a node uses. `stored` is the newest decision in its store. Without one, the node uses `seed`.
Timing timing_in_force(Decision const* stored, Spec const& seed);
TiebreakerSpec tiebreaker_in_force(Decision const* stored, Spec const& seed);

}  // namespace clusterd

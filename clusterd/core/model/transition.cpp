#include "clusterd/core/model/transition.hpp"

#include "clusterd/core/model/decision.hpp"

#include <algorithm>

namespace clusterd {
namespace {

Duration limited_to(Duration configured, Duration limit) {
    return limit == Duration{0} ? configured : std::min(configured, limit);
}

}  // namespace

std::vector<LinkEnds> links_of(Spec const& spec) {
    std::vector<LinkEnds> links;
    auto const& [first, second] = spec.nodes;
    for (std::size_t i = 0; i < std::min(first.links.size(), second.links.size()); ++i)
        links.push_back({first.links[i], second.links[i]});
    return links;
}

std::vector<LinkEnds> links_with(Spec const& spec, std::vector<LinkEnds> const& others) {
    std::vector<LinkEnds> links = links_of(spec);
    for (LinkEnds const& link : others)
        if (std::find(links.begin(), links.end(), link) == links.end()) links.push_back(link);
    return links;
}

Timing timing_in_force(Decision const* stored, Spec const& seed) {
    if (stored == nullptr || !stored->config) return seed.timing;
    Transition const& transition = stored->transition;
    Timing timing = stored->config->spec.timing;
    timing.wait = transition.wait;
    timing.heartbeat = limited_to(timing.heartbeat, transition.heartbeat);
    timing.suspect = limited_to(timing.suspect, transition.suspect);
    timing.kill = limited_to(timing.kill, transition.kill);
    return timing;
}

TiebreakerSpec tiebreaker_in_force(Decision const* stored, Spec const& seed) {
    if (stored == nullptr || !stored->config) return seed.tiebreaker;
    return stored->transition.vote_suspended ? TiebreakerSpec{} : stored->config->spec.tiebreaker;
}

}  // namespace clusterd

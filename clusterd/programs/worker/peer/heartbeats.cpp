#include "clusterd/programs/worker/peer/heartbeats.hpp"

#include "clusterd/core/membership/cue.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

namespace clusterd {

Heartbeats::Heartbeats(NodeIndex self, Key const& key, Uses uses, std::function<void()> link_recovered)
    : self_(self),
      uses_(uses),
      link_recovered_(std::move(link_recovered)),
      links_(uses.loop, uses.node.spec(), self, key,
             {.heartbeat = [this](Heartbeat const& heartbeat, int link) { received(heartbeat, link); },
              .note = [this](Severity severity,
                             auto const& what) { uses_.recorder.record(severity, EventKind::link_problem, what); }}) {}

void Heartbeats::use_links(LinkSet const& set) {
    last_received_.clear();  // The links may have other numbers now.
    links_.use_links(set);
}

void Heartbeats::received(Heartbeat const& heartbeat, int link) {
    Instant const now = uses_.loop.now().mono;
    auto const index = static_cast<std::size_t>(link);
    if (index >= last_received_.size()) last_received_.resize(index + 1);
    Cue const cue = cue_of(heartbeat);
    Arrival const previous = std::exchange(last_received_[index], Arrival{now, cue.announces_rest()});
    Timing const& timing = uses_.node.timing();
    if (previous.at != long_ago) {
        Duration const expected = (previous.announced_rest ? 2 : 1) * timing.heartbeat;
        if (cue.turn != Cue::Turn::confirmation) uses_.counts.heartbeat(index, now - previous.at, expected, timing.permit);
        if (now - previous.at > 2 * timing.suspect) link_recovered_();
    }
    // A copy from another link contains nothing new, and a step for it would double the cost.
    Echo const identity{heartbeat.incarnation, heartbeat.sent};
    if (std::exchange(newest_, identity) == identity) return;
    peer_clock_.heard(heartbeat.incarnation, heartbeat.sent, now);
    uses_.queue.dispatch(event::HeartbeatReceived{heartbeat, link});
}

// The warning comes early, at a fifth of the difference that permits allow for.
std::string Heartbeats::clock_rate_warning() const {
    Spec const& spec = uses_.node.spec();
    auto const rate = peer_clock_.permille();
    int const allowed = spec.timing.rho_permille;
    if (!rate || std::abs(*rate) * 5 < allowed) return {};
    return fmt::format(
        "the clock of {} runs {:.1f} % {} than this node's clock. The permit to run resources is safe only up to a difference of "
        "{} %. On both nodes, limit the time service's correction rate to 0.1 % (chrony: maxslewrate 1000)",
        spec.nodes[at(other(self_))].name, std::abs(*rate) / 10, *rate > 0 ? "faster" : "slower", allowed / 10.0);
}

}  // namespace clusterd

#include "clusterd/programs/worker/votes/fence_requests.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

Error unknown_fence_target(std::string const& target, std::string const& peer) {
    return {fmt::format("there is no node '{}'. The other node is {}", target, peer)};
}

}  // namespace

Result<Done> check_fence_target(Status const& status, std::string const& target) {
    std::string const& peer = status.nodes[at(other(status.self))].name;
    if (target == status.nodes[at(status.self)].name)
        return Error{fmt::format("{} is this node, and a node cannot fence itself. Run the command on {}", target, peer)};
    if (target != peer) return unknown_fence_target(target, peer);
    if (status.quorum.may_fence) return Done{};
    if (status.quorum.tiebreaker.kind == TiebreakerSpec::Kind::gateway && status.permit != PermitSource::joined)
        return Error{fmt::format(
            "the third vote of this pair is a gateway, so the pair does not fence. If {} is certainly powered off, run: clusterctl "
            "quorum force",
            peer)};
    if (status.quorum.tiebreaker.kind == TiebreakerSpec::Kind::fence && status.permit == PermitSource::none)
        return Error{fmt::format(
            "this node has not joined {0} since clusterd started, and may have missed changes. If {0} is certainly powered off, "
            "run: clusterctl quorum force",
            peer)};
    if (status.permit == PermitSource::alone) return Done{};
    if (status.permit == PermitSource::joined)
        return Error{fmt::format(
            "{0} is not lost: {0} is a member of the cluster and sends heartbeats. To move the groups from {0} to this node: "
            "clusterctl pause {0} --drain",
            peer)};
    return Error{fmt::format(
        "this node has no quorum, so this node cannot take over from {0}, even if {0} is off. 'clusterctl status' shows the cause",
        peer)};
}

Result<Done> check_has_fence_device(Spec const& spec, NodeIndex target) {
    if (std::ranges::any_of(spec.fences, [target](FenceSpec const& fence) { return fence.node == target; })) return Done{};
    return Error{fmt::format(
        "there is no <fence node=\"{0}\"> in the configuration. Power off {0} manually, then run: clusterctl fence confirm {0}",
        spec.nodes[at(target)].name)};
}

Result<Done> check_is_silent(Spec const& spec, NodeIndex target, std::vector<LinkInfo> const& links, Instant now) {
    for (LinkInfo const& link : links) {
        if (link.last_heard == long_ago || now - link.last_heard >= 2 * spec.timing.suspect) continue;
        return Error{fmt::format("{} is not off: that node's last heartbeat arrived {} ms ago", spec.nodes[at(target)].name,
                                 to_ms(now - link.last_heard))};
    }
    return Done{};
}

// Powering a node on needs no quorum: the node starts as it would after any power cut.
Result<Done> check_power_on_target(Spec const& spec, NodeIndex self, std::string const& target) {
    std::string const& peer = spec.nodes[at(other(self))].name;
    if (target == peer) return Done{};
    if (target == spec.nodes[at(self)].name) return Error{target + " is this node, and is already powered on"};
    return unknown_fence_target(target, peer);
}

}  // namespace clusterd

#include "clusterd/features/tunnel/model/tunnel_course.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

namespace clusterd::tunnel {
namespace {

// A new database waits for the tunnel unless its link is private. The command that makes a mirror has asked for that already.
bool may_begin_in_clear_text(ReplicationFlow const& flow, TunnelState const& peer, CourseFacts const& facts) {
    return flow.is_mirror || peer.device == TunnelDevice::older || std::ranges::contains(facts.private_links, flow.link);
}

void judge_trial(TunnelState& own, TunnelState const& peer, ReplicationFlows const& flows, CourseFacts const& facts) {
    auto const flow = std::ranges::find(flows, own.trying, &ReplicationFlow::port);
    if (flow == flows.end() || std::ranges::contains(own.encrypted, own.trying)) {
        own.trying = 0;
    } else if (facts.outdated.contains(flow->resource) || std::ranges::contains(peer.returned, own.trying)) {
        own.returned.push_back(std::exchange(own.trying, 0));
    } else if (facts.trial_is_over) {
        own.encrypted.push_back(std::exchange(own.trying, 0));
    }
}

}  // namespace

ReplicationFlows flows_of_both(TunnelState const& own, TunnelState const& peer) {
    std::map<std::uint16_t, ReplicationFlow> by_port;
    for (TunnelState const* const state : {&own, &peer})
        for (ReplicationFlow const& flow : state->flows) by_port.try_emplace(flow.port, flow).first->second.is_new |= flow.is_new;
    return by_port | std::views::values | std::ranges::to<ReplicationFlows>();
}

bool suits(TunnelDevice device, ReplicationFlow const& flow) {
    return device == TunnelDevice::kernel || (device == TunnelDevice::userspace && !flow.is_mirror);
}

bool can_carry(ReplicationFlow const& flow, TunnelState const& own, TunnelState const& peer) {
    return suits(own.device, flow) && suits(peer.device, flow);
}

bool cannot_carry(ReplicationFlow const& flow, TunnelState const& own, TunnelState const& peer) {
    return std::ranges::any_of(std::array{own.device, peer.device},
                               [&flow](TunnelDevice device) { return device != TunnelDevice::unknown && !suits(device, flow); });
}

void advance(TunnelState& own, TunnelState const& peer, CourseFacts const& facts) {
    auto const stays_clear = [&](ReplicationFlow const& flow) {
        return cannot_carry(flow, own, peer) && may_begin_in_clear_text(flow, peer, facts);
    };
    for (ReplicationFlow& flow : own.flows) flow.is_new &= !stays_clear(flow);
    bool const knows_both = own.device != TunnelDevice::unknown && peer.device != TunnelDevice::unknown;
    ReplicationFlows const flows = flows_of_both(own, peer);
    TunnelPorts encrypted;
    for (ReplicationFlow const& flow : flows) {
        bool const is_settled = std::ranges::contains(own.encrypted, flow.port) || std::ranges::contains(peer.encrypted, flow.port);
        if (is_settled || (flow.is_new && knows_both && !stays_clear(flow))) encrypted.push_back(flow.port);
    }
    own.encrypted = std::move(encrypted);
    judge_trial(own, peer, flows, facts);

    auto const is_candidate = [&](ReplicationFlow const& flow) {
        auto const is_in = [&flow](TunnelPorts const& ports) { return std::ranges::contains(ports, flow.port); };
        return can_carry(flow, own, peer) && is_in(own.passed) && is_in(peer.passed) && !is_in(own.encrypted) &&
               !is_in(own.returned) && !is_in(peer.returned) && !facts.outdated.contains(flow.resource) &&
               !facts.in_maintenance.contains(flow.resource);
    };
    auto const next = std::ranges::find_if(flows, is_candidate);
    own.offer = own.trying == 0 && facts.has_all_votes && next != flows.end() ? next->port : 0;
    if (own.trying != 0) return;
    // The peer may have taken up an offer that this node has withdrawn since.
    bool const peer_has_begun = std::ranges::contains(flows, peer.trying, &ReplicationFlow::port) &&
                                !std::ranges::contains(own.returned, peer.trying) &&
                                !std::ranges::contains(own.encrypted, peer.trying);
    if (peer_has_begun)
        own.trying = peer.trying;
    else if (own.offer == peer.offer)
        own.trying = own.offer;
}

}  // namespace clusterd::tunnel

// See force.hpp.
#include "clusterd/programs/worker/votes/force.hpp"

#include "clusterd/core/model/third_vote.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {

namespace {
std::string term_and_index(DecisionId id) { return id.exists() ? std::to_string(id.term) + "/" + std::to_string(id.index) : "none"; }

// What shows that the peer is running, although this node has no permit. Empty if nothing does.
std::string sign_of_life(Status const& s) {
    NodeStatus const& peer = s.nodes[at(other(s.self))];
    if (std::any_of(peer.links.begin(), peer.links.end(), [](LinkStatus const& l) { return l.up; })) return "the other node's heartbeats arrive";
    if (s.facts.peer_writes_slot) return "the other node writes to the " + disk_or_witness(s.quorum.disk);
    if (s.facts.peer_rejected) return "packets arrive from the other node's address, although this node rejects the packets";
    return s.facts.peer_outlived_links ? "the other node still wrote to the " + disk_or_witness(s.quorum.disk) + " after the links failed" : "";
}
}  // namespace

std::string describe_forced_quorum(Node const& node, Status const& s) {
    Spec const& spec = node.spec();
    std::string const& peer = spec.nodes[at(other(s.self))].name;
    std::string text = "Newest decision known to " + spec.nodes[at(s.self)].name + " (this node): " + term_and_index(node.stored_id()) + ".\n";
    text += "Newest decision known to " + peer + ", at its last heartbeat: " + term_and_index(node.peer_newest()) + ".\n";
    for (auto n : {NodeIndex::a, NodeIndex::b}) {
        auto const& slot = s.quorum.slots[at(n)];
        if (slot) text += "Newest decision of " + spec.nodes[at(n)].name + " on the " + disk_or_witness(s.quorum.disk) + ", as last read: " + term_and_index(slot->newest) + ".\n";
    }
    text += "If you force quorum, every cluster state update that this node has not received is lost. Such updates include moves, pauses, other commands and configuration changes.\n";
    bool const mirrored = std::any_of(spec.groups.begin(), spec.groups.end(), [](GroupSpec const& g) { return std::any_of(g.resources.begin(), g.resources.end(), [](ResourceSpec const& r) { return r.traits.mirrored; }); });
    if (mirrored) text += "A lost cluster state update may have marked this node's replica of a mirrored disk as outdated. Data that " + peer + " wrote without this node may then be lost too.\n";
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.copied)
                text += fmt::format("A lost cluster state update may have marked this node's copy of {} as outdated. Files that {} wrote without this node may then be missing.\n", resource.name, peer);
    for (auto const& [name, replication] : s.replicated)
        if (!replication.by_agent) text += fmt::format("After that, no copy of {0} is known to be current. 'clusterctl status' then shows the next step.\n", name);
    if (std::string const sign = sign_of_life(s); !sign.empty())
        text += "WARNING: " + peer + " appears to be running: " + sign + ". Do not force quorum while the other node runs. 'clusterctl status' shows the cause and the next step.\n";
    text += "Continue only if " + peer + " is powered off, or if you are sure that the other node runs no resource of this cluster and stays disconnected. clusterd cannot check the other node, and will start all groups on this node.\n";
    if (DecisionPtr const known = node.decision(); known && has_one_vote(*known) && known->watched_disk == 0)
        text += fmt::format("{0} kept running alone when this node left. If {0} starts and cannot reach this node, {0} will run alone again. Make sure that the links work before you power on {0}.\n", peer);
    return text;
}

Result<Done> check_forced_quorum(Node const& node, Status const& s) {
    if (s.permit != PermitSource::none && !s.quorum.peer_may_run) return Error{"this node has quorum, so there is no need to force quorum"};
    NodeStatus const& peer = s.nodes[at(other(s.self))];
    auto const& slot = s.quorum.slots[at(other(s.self))];
    if (peer.state == NodeState::up || peer.state == NodeState::paused || (s.facts.peer_writes_slot && slot && slot->state == Role::alone))
        return Error{peer.name + " is running and has quorum, so forcing quorum on this node would run every group twice. 'clusterctl status' shows why the nodes have not joined"};
    DecisionPtr const known = node.decision();
    bool const has_vote = known && !s.facts.vote_returned && known->stores[at(s.self)] != 0 && known->stores[2] != 0;  // else it can't take over by the disk
    bool const disk_says = has_vote && s.quorum.state == QuorumState::ok && slot && slot->state == Role::alone && node.stored_id().exists();
    if (disk_says)
        return Error{fmt::format("there is no need to force quorum: the {1} works, and shows that {0} was running alone. If {0} is off, this node takes over automatically within seconds", peer.name, disk_or_witness(s.quorum.disk))};
    return Done{};
}

}  // namespace clusterd

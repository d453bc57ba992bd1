// `quorum force` and `fence`: what an operator is shown before, and what happens then. Part of Worker.
#include "clusterd/programs/worker/worker.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {

namespace {
std::string text_of(DecisionId id) { return id.exists() ? std::to_string(id.term) + "." + std::to_string(id.index) : "none"; }

// What shows that the peer is running, although this node has no permit. Empty if nothing does.
std::string sign_of_life(Status const& s) {
    NodeStatus const& peer = s.nodes[at(other(s.self))];
    if (std::any_of(peer.links.begin(), peer.links.end(), [](LinkStatus const& l) { return l.up; })) return "its heartbeats arrive";
    if (s.facts.peer_writes_slot) return "it writes to the quorum disk";
    if (s.facts.peer_rejected) return "packets arrive from its address, although this node rejects them";
    return s.facts.peer_outlived_links ? "it still wrote to the quorum disk after the links failed" : "";
}
}  // namespace

std::string Worker::force_preview() {
    Status const s = status();
    Spec const& spec = node_->spec();
    std::string const& peer = spec.nodes[at(other(self_))].name;
    std::string text = "Newest decision known to " + name_ + " (this node): " + text_of(node_->stored_id()) + "\n";
    text += "Newest decision known to " + peer + ", when it was last heard: " + text_of(node_->peer_newest()) + "\n";
    for (auto n : {NodeIndex::a, NodeIndex::b}) {
        auto const& slot = s.quorum.slots[at(n)];
        if (slot) text += "Newest decision of " + spec.nodes[at(n)].name + " on the quorum disk, as last read: " + text_of(slot->newest) + "\n";
    }
    text += "What was decided after " + text_of(node_->stored_id()) + " is lost if you go on here: moves, pauses and orders of operators, and the configuration of that time.\n";
    bool const mirrored = std::any_of(spec.groups.begin(), spec.groups.end(), [](GroupSpec const& g) { return std::any_of(g.resources.begin(), g.resources.end(), [](ResourceSpec const& r) { return r.type == "mirror"; }); });
    if (mirrored) text += "So is what says that a mirrored disk's copy here is old: what " + peer + " has written without this node may be lost, too.\n";
    if (std::string const sign = sign_of_life(s); !sign.empty())
        text += "WARNING: " + peer + " appears to be running: " + sign + ". Do not force quorum while it runs. 'clusterctl status' shows the cause and the next step.\n";
    text += "Go on only if " + peer + " is switched off, or certainly runs nothing of this cluster and stays cut off: clusterd can't know, and would run everything here.\n";
    if (DecisionPtr const known = node_->decision(); known && has_one_vote(*known))
        text += peer + " went on by itself when this node left, and does so again whenever it is switched on and doesn't hear this one: see that the links are whole first.\n";
    return text;
}

Result<Done> Worker::force() {
    Status const s = status();
    if (s.permit != PermitSource::none) return Error{"this node has quorum: nothing has to be forced"};
    NodeStatus const& peer = s.nodes[at(other(self_))];
    auto const& slot = s.quorum.slots[at(other(self_))];
    if (peer.state == NodeState::up || peer.state == NodeState::paused || (s.facts.peer_writes_slot && slot && slot->state == Role::alone))
        return Error{peer.name + " is running and has quorum, so forcing this node would run every group twice. 'clusterctl status' shows why the nodes have not joined"};
    DecisionPtr const known = node_->decision();
    bool const has_vote = known && known->stores[at(self_)] != 0 && known->stores[2] != 0;  // else it can't take over by the disk
    bool const disk_says = has_vote && s.quorum.state == QuorumState::ok && slot && slot->state == Role::alone && node_->stored_id().exists();
    if (disk_says)
        return Error{"the quorum disk answers, and " + s.nodes[at(other(self_))].name +
                     " is alone on it; if it is off, this node takes over by itself within seconds: nothing has to be forced"};
    happen(event::Forced{"root"});
    return Done{};
}

Result<Done> Worker::fence(std::string const& node, bool confirmed, std::string const& user) {
    Spec const& spec = node_->spec();
    std::string const& peer = spec.nodes[at(other(self_))].name;
    if (node == name_) return Error{name_ + " is this node: a lost one is fenced by the other"};
    if (node != peer) return Error{"there is no node '" + node + "'; the other one is " + peer};
    Status const s = node_->status(loop_.now());
    if (s.permit != PermitSource::alone) {
        if (s.permit == PermitSource::joined) return Error{peer + " isn't lost: it is a member, and this node hears it. To take its groups away: clusterctl pause " + peer + " --drain"};
        return Error{"this node has no quorum, so it may take nothing over from " + peer + ", off or not; see 'clusterctl status'"};
    }
    bool const any = std::any_of(spec.fences.begin(), spec.fences.end(), [&](FenceSpec const& f) { return f.node == other(self_); });
    if (!confirmed && !any) return Error{"there is no <fence node=\"" + peer + "\"> in the configuration. Switch it off yourself, then: clusterctl fence confirm " + peer};
    if (confirmed)
        for (LinkInfo const& link : links_->info())
            if (auto const ago = loop_.now().mono - link.last_heard; link.last_heard != long_ago && ago < 2 * spec.timing.suspect)
                return Error{fmt::format("{} isn't off: its heartbeat came {} ms ago", peer, to_ms(ago))};
    happen(event::FenceOrdered{confirmed, user.empty() ? "an operator" : user});
    return Done{};
}

// No question of who may run what: it comes up like after any loss of power.
Result<Done> Worker::switch_on(std::string const& node, std::string const& user) {
    std::string const& peer = node_->spec().nodes[at(other(self_))].name;
    if (node != peer) return Error{node == name_ ? name_ + " is this node, and it is on" : "there is no node '" + node + "'; the other one is " + peer};
    if (auto const begun = fences_->switch_on(node); !begun) return begun;
    note(EventKind::fence_device, Severity::info, (user.empty() ? "an operator" : user) + " lets " + node + " be switched on");
    return Done{};
}

}  // namespace clusterd

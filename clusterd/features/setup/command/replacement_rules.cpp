#include "clusterd/features/setup/command/replacement_rules.hpp"

#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/features/setup/command/inspection.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

std::string old_machines_sign_of_life(Status const& status) {
    if (peer_sends_heartbeats(status)) return "its heartbeats arrive";
    if (status.facts.peer_writes_slot) return "it writes to the " + disk_or_witness(status.quorum.disk);
    return status.facts.peer_rejected ? "packets arrive from its address" : "";
}

}  // namespace

bool peer_sends_heartbeats(Status const& status) {
    NodeState const state = status.nodes[at(other(status.self))].state;
    return state != NodeState::down && state != NodeState::unknown;
}

Result<Done> check_survivor(Status const& status, Spec const& spec) {
    NodeIndex const lost = other(status.self);
    std::string const& survivor = spec.nodes[at(status.self)].name;
    std::string const& name = spec.nodes[at(lost)].name;
    if (std::string const sign = old_machines_sign_of_life(status); !sign.empty())
        return Error{fmt::format("{} still responds: {}. To replace that machine, shut it down first", name, sign)};
    // Without a quorum disk, a new cluster makes its first decision only when both nodes are up.
    if (!status.facts.has_state && !spec.quorum_disk) return Done{};
    if (status.permit != PermitSource::alone)
        return Error{fmt::format(
            "{0} has no quorum of its own, so it cannot admit a new node. 'clusterctl status' on {0} shows the next step",
            survivor)};
    // The new machine would inherit such a group, and start it although the old one is not fenced or has the newest data.
    for (GroupStatus const& group : status.groups) {
        auto const configured = std::ranges::find(spec.groups, group.name, &GroupSpec::name);
        if (group.owner == lost && configured != spec.groups.end() && configured->possible[at(status.self)])
            return Error{
                fmt::format("{0} has not taken over the group {1} from {2}. 'clusterctl why {1}' on {0} shows the next step",
                            survivor, group.name, name)};
    }
    return Done{};
}

Result<Done> check_new_machine(MachineFacts const& machine, NodeSpec const& node, MachineFacts const& survivor) {
    if (machine.boot_id == survivor.boot_id)
        return Error{fmt::format("the connection leads to {} itself. Name the new machine", survivor.name)};
    if (machine.name != node.name)
        return Error{
            fmt::format("the new machine is called {}. If it is the right machine, run 'hostnamectl set-hostname {}' there",
                        machine.name, node.name)};
    if (machine.cluster_remnant == usual_state_directory)
        return Error{
            fmt::format("{} is not blank: {} holds the state of a cluster. If this is the old machine, run 'systemctl start "
                        "clusterd' there. If its state is damaged, move that directory's contents elsewhere",
                        node.name, usual_state_directory)};
    for (LinkSpec const& link : node.links) {
        auto const address = parse_address(link.address);
        if (address && std::ranges::count(machine.addresses, format_address(*address), &OwnAddress::address) == 0)
            return Error{fmt::format("the new machine lacks the address {}. Give it the address of each <link> of {}", link.address,
                                     node.name)};
    }
    return Done{};
}

std::vector<std::string> groups_drawn_to(Spec const& spec, NodeIndex node) {
    std::vector<std::string> names;
    for (GroupSpec const& group : spec.groups) {
        bool const fails_back = group.preferred == node && group.failback.kind != FailbackSpec::Kind::never;
        if (fails_back || !group.apart.empty() || !group.checks.empty()) names.push_back(group.name);
    }
    return names;
}

}  // namespace clusterd::tool::setup

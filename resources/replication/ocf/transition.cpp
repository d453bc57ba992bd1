#include "resources/replication/ocf/transition.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

constexpr std::array transition_lists{&OcfTransition::promoted, &OcfTransition::unpromoted, &OcfTransition::start,
                                      &OcfTransition::stop,     &OcfTransition::promote,    &OcfTransition::demote};

// Pacemaker writes an empty list as one space, and the agent pgsql relies on that.
std::string transition_list(NodeSet nodes, std::string const& own, std::string const& peer) {
    if (nodes.self && nodes.peer) return own + " " + peer;
    if (nodes.self) return own;
    return nodes.peer ? peer : " ";
}

}  // namespace

OcfTransition present_roles(CrmCluster const& cluster) {
    CopyRole const own = cluster.own.role;
    CopyRole const peer = cluster.view.peer ? cluster.view.peer->role : CopyRole::stopped;
    return {.promoted = {own == CopyRole::primary, peer == CopyRole::primary},
            .unpromoted = {own == CopyRole::replica, peer == CopyRole::replica}};
}

std::vector<std::string> transition_environment(OcfTransition const& transition, CrmNames const& names) {
    NodeSet const active{transition.promoted.self || transition.unpromoted.self,
                         transition.promoted.peer || transition.unpromoted.peer};
    std::pair<char const*, NodeSet> const lists[] = {
        {"active", active},
        {"inactive", {!active.self, !active.peer}},
        {"promoted", transition.promoted},
        {"master", transition.promoted},
        {"unpromoted", transition.unpromoted},
        {"slave", transition.unpromoted},
        {"start", transition.start},
        {"stop", transition.stop},
        {"promote", transition.promote},
        {"demote", transition.demote},
        {"all", {true, true}},
        {"available", {true, true}},
    };
    std::vector<std::string> environment;
    for (auto const& [list, nodes] : lists) {
        std::string const prefix = fmt::format("OCF_RESKEY_CRM_meta_notify_{}_", list);
        environment.push_back(prefix + "uname=" + transition_list(nodes, names.node, names.peer));
        environment.push_back(prefix + "resource=" + transition_list(nodes, names.resource, names.resource));
    }
    return environment;
}

// For example "pre-promote 230012". Each digit is one list: 1 stands for the sender, 2 for the receiver, and 3 for both.
std::string encode_for_peer(Notification const& notification) {
    std::string text = notification.type + "-" + notification.operation + " ";
    for (auto const list : transition_lists) {
        NodeSet const nodes = notification.transition.*list;
        text += std::to_string((nodes.self ? 1 : 0) + (nodes.peer ? 2 : 0));
    }
    return text;
}

std::optional<Notification> decode_from_peer(std::string_view text) {
    std::size_t const dash = text.find('-');
    std::size_t const space = text.find(' ');
    if (space == std::string_view::npos || dash > space) return std::nullopt;
    std::string_view const type = text.substr(0, dash);
    std::string_view const operation = text.substr(dash + 1, space - dash - 1);
    std::string_view const digits = text.substr(space + 1);
    if (type != "pre" && type != "post") return std::nullopt;
    if (operation != "start" && operation != "stop" && operation != "promote" && operation != "demote") return std::nullopt;
    if (digits.size() != transition_lists.size() || digits.find_first_not_of("0123") != std::string_view::npos) return std::nullopt;
    Notification notification{std::string(type), std::string(operation), {}};
    for (std::size_t i = 0; i < digits.size(); ++i)
        notification.transition.*transition_lists.at(i) = {.self = digits[i] >= '2', .peer = digits[i] == '1' || digits[i] == '3'};
    return notification;
}

}  // namespace clusterd

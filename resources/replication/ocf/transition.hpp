// Describes a change of roles as Pacemaker does to the agents of a clone: with lists of nodes in OCF_RESKEY_CRM_meta_notify_*.
#pragma once

#include "resources/replication/ocf/crm_answers.hpp"

namespace clusterd {

struct NodeSet {
    bool self = false;
    bool peer = false;
    bool operator==(NodeSet const&) const = default;
};
inline constexpr NodeSet only_self{true, false};
inline constexpr NodeSet only_peer{false, true};

struct OcfTransition {
    // The roles before the change.
    NodeSet promoted = {};
    NodeSet unpromoted = {};
    // The actions that belong to the change.
    NodeSet start = {};
    NodeSet stop = {};
    NodeSet promote = {};
    NodeSet demote = {};
    bool operator==(OcfTransition const&) const = default;
};

// The present roles of both nodes, without any action.
OcfTransition present_roles(CrmCluster const& cluster);
std::vector<std::string> transition_environment(OcfTransition const& transition, CrmNames const& names);

struct Notification {
    std::string type;       // "pre" or "post"
    std::string operation;  // "start", "stop", "promote" or "demote"
    OcfTransition transition;
    bool operator==(Notification const&) const = default;
};

// The text in which a notification travels to the peer. Decoding exchanges the two nodes, and accepts any bytes.
std::string encode_for_peer(Notification const& notification);
std::optional<Notification> decode_from_peer(std::string_view text);

}  // namespace clusterd

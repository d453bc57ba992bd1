// What Pacemaker's tools print, made from this node's view of one promotable resource. It is pure.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "resources/replication/ocf/crm_command.hpp"

#include <vector>

namespace clusterd {

// Agents choose their commands by these versions. They are those of the Pacemaker in Debian 12.
inline constexpr std::string_view imitated_pacemaker = "2.1.5";
inline constexpr std::string_view imitated_feature_set = "3.16.2";

// The exit codes are Pacemaker's.
struct CrmReply {
    static constexpr int usage = 64;
    static constexpr int no_such_object = 105;
    static constexpr int timed_out = 124;
    int exit_code = 0;
    std::string text;  // It goes to the standard output if the exit code is 0, and otherwise to the standard error.
};

struct CrmNames {
    std::string resource;
    std::string agent;
    std::string node;
    std::string peer;
};

struct CrmCluster {
    CrmNames names;
    CopyState own;
    CopyView view;
    bool has_quorum = false;
};

// Where an attribute is stored: in CopyState::attributes of one node if it is transient, and otherwise in the properties.
struct CrmPlace {
    bool transient = false;
    bool on_peer = false;
    std::string key;
};
inline constexpr std::string_view transient_key_prefix = "agent/";

// It fails if the command names an unknown node.
Result<CrmPlace> place_of(CrmCommand const& command, CrmNames const& names);

// This node's promotion score. A transient score overrides a permanent one. It is empty if there is no score.
std::string promotion_score(CrmCluster const& cluster);

// The meta attributes of the promotable clone that we imitate.
std::vector<std::pair<std::string, std::string>> const& clone_meta_attributes();

// Answers any command but an update.
CrmReply answer_crm_query(CrmCommand const& command, CrmCluster const& cluster);

}  // namespace clusterd

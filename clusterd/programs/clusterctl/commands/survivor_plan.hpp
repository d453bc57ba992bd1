// What it takes to run every group on a node whose peer is gone. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"

#include <set>

namespace clusterd::tool {

struct SurvivorPlan {
    bool forces_quorum = false;
    bool confirms_fencing = false;
    bool peer_outlived_links = false;      // The peer may be running behind failed links.
    std::set<std::string> marks = {};      // The mirrors and copied directories that are outdated on this node.
    std::set<std::string> databases = {};  // Those whose copy on this node is not current.
    std::vector<std::string> losses = {};  // Sentences, each of which begins with its group.

    bool needs_peer_off() const { return forces_quorum || confirms_fencing; }
    bool needs_consent() const { return needs_peer_off() || !marks.empty() || !databases.empty(); }
};

// What shows that the peer runs, or an empty text.
std::string peers_sign_of_life(Status const& status);

// The sentences that ask for the peer to be powered off before quorum is forced.
std::string power_off_warning(Status const& status);

SurvivorPlan plan_for_survivor(Status const& status, Spec const& spec, TimeText const& time_text);

// The groups that should and may run on this node, but are not online.
std::set<std::string> groups_still_to_start(Status const& status, Spec const& spec);

// If each of those groups has a database whose copy is half rebuilt, this names them. Otherwise it is empty.
std::set<std::string> databases_that_end_the_start(Status const& status, Spec const& spec);

}  // namespace clusterd::tool

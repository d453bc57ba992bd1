// What a node knows about its pair without a daemon, for `clusterctl standalone` and for the removal of the package.
// All failures throw runtime_error.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"

#include <filesystem>
#include <optional>

namespace clusterd::standalone {

inline constexpr char const* live_state_directory = "/var/lib/clusterd";
// An unfinished `clusterctl standalone` has the node's state and configuration here.
inline constexpr char const* departure_directory = "/var/lib/clusterd-data/standalone";
inline constexpr char const* instructions_file = "/var/lib/clusterd-data/README.txt";

struct LoneNode {
    Spec spec;
    Decision decision;
    NodeIndex self = NodeIndex::a;
    bool peer_went_on = false;         // The third vote has a newer decision.
    bool knows_last_decision = false;  // It has none.

    std::string const& name() const { return spec.nodes[at(self)].name; }
    std::string const& peer() const { return spec.nodes[at(other(self))].name; }
};

// It is empty if this machine has never been a node.
std::optional<LoneNode> read_lone_node();
void ask_third_vote(LoneNode& node);
// Who answers although nobody may, or empty.
std::string answering_party(LoneNode const& node);

bool group_has_state(GroupSpec const& group);
// The other node can reach the same storage.
bool uses_shared_storage(GroupSpec const& group);
// Sentences on whether this node's data of the group is current.
std::string currency_of(LoneNode const& node, GroupSpec const& group);

std::filesystem::path mirror_file(ResourceSpec const& mirror, std::string const& extension);
// It is empty if clusterd has not created the mirror.
std::optional<MirrorRecord> record_of_mirror(ResourceSpec const& mirror);
// The drop-ins that keep the units of a resource from starting.
std::vector<std::filesystem::path> drop_ins_of(ResourceSpec const& resource);
// Makes each copied directory a whole moment.
void settle_copies();

}  // namespace clusterd::standalone

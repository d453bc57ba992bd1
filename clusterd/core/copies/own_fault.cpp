#include "clusterd/core/copies/own_fault.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_readiness.hpp"

namespace clusterd {
namespace {

bool replica_could_do_better(CopySituation const& s) {
    if (s.peer->role != CopyRole::replica || !s.record->is_current(other(s.self))) return false;
    CopyProperties const& facts = s.peer->attributes;
    return !facts.contains(copy_damage_key) && !facts.contains(unreadable_key) && !facts.contains(save_failure_key);
}

}  // namespace

// The obstacle ends with the demotion, so the replica has to reach the final position as in any planned move.
std::string obstacle_from_own_fault(CopySituation const& s) {
    if (s.maintenance || s.record == nullptr || s.peer == nullptr) return {};
    std::string unsaved = copy_property(s.own.attributes, save_failure_key);
    if (!s.owns) return s.peer_is_primary() ? unsaved : "";
    if (s.own.role != CopyRole::primary || !replica_could_do_better(s)) return {};
    if (!unsaved.empty()) return unsaved;
    // The damaged copy would be preserved, and all commits would then wait for a replica.
    if (s.resource.replication.mode == ReplicationMode::strict) return {};
    std::string const part = copy_property(s.own.attributes, damaged_part_key);
    bool const replica_is_sound = !part.empty() && copy_property(s.peer->attributes, sound_part_key) == part;
    return replica_is_sound ? copy_property(s.own.attributes, copy_damage_key) : "";
}

}  // namespace clusterd

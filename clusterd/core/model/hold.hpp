// A hold keeps a resource stopped after `systemctl stop`, while its dependents and its data stay online (docs/internals/holds.md).
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <cstdint>

namespace clusterd {

// Why a resource that the cluster has put online on this node does not work as usual, although that is no fault of the node.
enum class Intervention : std::uint8_t {
    none,
    stopped,
    restarting,
    disabled,  // It is stopped, and was also disabled or masked.
    crashed,   // systemd restarts it by its Restart=. This is reported once for each restart, and `restarting` follows.
    broken,    // A restart that somebody has ordered has failed, just after a change of its settings.
    full,      // A filesystem has no room, on whichever node it is mounted.
    unusable,  // Something is missing from the group's storage, such as a share's directory. The driver waits for it.
    // The core turns each of these into one of the values above, and remembers the difference.
    exited,                // As `crashed`, but the program has exited cleanly.
    recovering,            // As `restarting`, and the start uses the processor or a disk.
    broken_after_upgrade,  // As `broken`, but a package has changed too.
};

inline bool is_failed_restart(Intervention seen) {
    return seen == Intervention::broken || seen == Intervention::broken_after_upgrade;
}

struct Hold {
    enum class Phase : std::uint8_t {
        stopped,
        interrupted,  // The node on which it was stopped is lost, so the work on its data may be unfinished.
        restarting,   // The first half of a database's `systemctl restart`.
        starting,     // The start is ordered. The hold ends when the resource is online.
    };
    std::int64_t since_wall_ms = 0;
    Phase phase = Phase::stopped;
    std::optional<NodeIndex> disabled_on = {};  // While it is set, no shutdown ends the hold.

    bool keeps_stopped() const { return phase != Phase::starting; }
    bool operator==(Hold const&) const = default;
};

inline bool attribute_is(ResourceSpec const& resource, std::string const& name, std::string_view value) {
    auto const found = resource.attributes.find(name);
    return found != resource.attributes.end() && found->second == value;
}

// The unit's own settings hold, and a person's act is no fault (docs/internals/units.md).
inline bool obeys_unit(ResourceSpec const& resource) {
    return resource.attributes.contains("unit") && !resource.attributes.at("unit").starts_with("clusterd-cron@");
}

// What it finds missing or full would be so on the other node too (config/safeguards.hpp).
inline bool is_on_group_storage(ResourceSpec const& resource) {
    return attribute_is(resource, "group-storage", "yes");
}

inline bool can_be_held(ResourceSpec const& resource) {
    return attribute_is(resource, "manual-stop", "hold");
}

// A failure that has followed the group to the other node causes no further failover.
inline bool stays_with_its_fault(ResourceSpec const& resource) {
    return attribute_is(resource, "fault-follows", "restart");
}

// An address, a disk or a database does not fail because a program of its group is stopped.
inline bool is_foundation(ResourceSpec const& resource) {
    ResourceTraits const& traits = resource.traits;
    return traits.floating_address || traits.uses_block_device() || traits.copied || traits.replicated;
}

}  // namespace clusterd

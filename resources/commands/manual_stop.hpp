// Tells a `systemctl stop` from every other end of a unit (docs/internals/holds.md).
//
// The unit gets a companion, an empty target that is part of it. systemd passes a stop job on to the companion, but not an exit or
// a crash. The companion's state therefore shows how the unit has ended, however quickly that happened.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_condition.hpp"

#include <string>

namespace clusterd {

class ManualStop {
public:
    // `condition` must outlive this object.
    ManualStop(std::string const& resource, UnitCondition const& condition);

    // The line for the [Unit] section of the unit's drop-in.
    std::string dependency() const { return "Wants=" + companion_ + "\n"; }
    // These return true if a file has changed, so that systemd has to reload.
    Result<bool> install(std::string const& id) const;
    bool uninstall() const;
    // Starts the companion of a unit that did not start it.
    void arm(SystemdManager& bus) const;
    // For a unit that was seen running. It leaves the companion stopped if `systemctl stop` has come since.
    void arm_for_running(SystemdManager& bus, std::string const& unit) const;
    // An instance such as postfix@-.service is part of postfix.service, which must be active for `systemctl reload postfix`.
    static void show_in_wrapper(SystemdManager& bus, std::string const& unit, bool runs);

    // The cluster's own stop. systemd passes it on to units with PartOf= and the like, where it must not look like a person's.
    Result<Done> stop(SystemdManager& bus, std::string const& unit, int signal = 0) const;

    // The unit has a stop job, or was ended by one.
    bool was_ordered(SystemdManager& bus, UnitState const& state) const;
    // That job is neither part of a shutdown, nor the result of another unit's failure or of the cluster's own stop.
    bool is_deliberate(SystemdManager& bus, UnitState const& state) const;
    // systemd's mode for a start. It must not start a unit that has a hold.
    char const* start_mode(SystemdManager& bus, std::string const& unit) const;
    // Starts the units that such a start would skip, apart from the held ones.
    Result<Done> start_requirements(SystemdManager& bus, std::string const& unit) const;

private:
    bool would_end_hold(SystemdManager& bus, std::string const& unit) const;
    bool has_spread(SystemdManager& bus, std::string const& unit, int depth) const;

    std::string companion_;
    UnitCondition const& condition_;
};

}  // namespace clusterd

// Changes of units, each with the inverse that restores the state that it found.
#pragma once

#include <algorithm>

#include "clusterd/operations/procedures/pair.hpp"
#include "clusterd/wire/actions/units.hpp"

namespace clusterd::procedures {

inline void disable_units(Machine& machine, Texts const& units) {
    UnitStates const found = machine.perform(ReadUnits{units});
    if (!found.enabled.empty())
        machine.perform(ChangeUnits{UnitChange::disable, found.enabled}, RestoreUnitLinks{found.enabled, found.links});
}

inline void stop_units(Machine& machine, Texts const& units) {
    UnitStates const found = machine.perform(ReadUnits{units});
    machine.perform(ChangeUnits{UnitChange::stop, units}, RestartUnits{found.running});
    // A unit may fail under the cluster.
    Texts sound = units;
    std::erase_if(sound, [&](std::string const& unit) { return std::ranges::count(found.failed, unit) > 0; });
    machine.on_undo(ChangeUnits{UnitChange::reset_failed, sound});
}

}  // namespace clusterd::procedures

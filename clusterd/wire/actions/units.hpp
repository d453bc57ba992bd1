// The actions on systemd's units.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

struct UnitLink {
    std::string path, target;
};

struct UnitStates {
    Texts running = {}, failed = {};
    Texts enabled = {};                // Also those that are enabled only until the next boot.
    std::vector<UnitLink> links = {};  // All links by which any unit is enabled.
};

struct ReadUnits {
    static constexpr char const* name = "read_units";
    using Reply = UnitStates;
    Texts units;
};

enum class UnitChange : std::uint8_t { start, stop, enable, disable, reset_failed };

// Changes the units in their order. The inverses depend on ReadUnits; see operations/procedures/unit_steps.hpp.
struct ChangeUnits {
    static constexpr char const* name = "change_units";
    using Reply = NoReply;
    UnitChange change = {};
    Texts units = {};
};

// The inverse of a stop. A unit that does not start is reported, and does not keep the other changes from being undone.
struct RestartUnits {
    static constexpr char const* name = "restart_units";
    using Reply = NoReply;
    Texts units;
};

// Enables the units, but creates no link other than those in `links`.
struct RestoreUnitLinks {
    static constexpr char const* name = "restore_unit_links";
    using Reply = NoReply;
    Texts units;
    std::vector<UnitLink> links;
};

}  // namespace clusterd::procedures

// Puts two watchers beside each unit of a frozen group. systemd runs them before it stops, restarts or reloads the unit, and
// they then kill the unit or cancel the job (packaging/frozen-unit). docs/internals/freezing.md says why FreezeUnit is not used.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace clusterd {

struct FrozenUnit {
    std::string name;  // It is empty for a database's packaged unit, which the configuration does not name.
    std::string resource;
    bool may_be_stopped = false;  // Nothing would undo the stop.
};

class FrozenUnits {
public:
    explicit FrozenUnits(std::string const& run_dir);

    // Both functions use only the run directory, which is in memory. Without its record, a unit's watchers do nothing.
    void record(std::vector<FrozenUnit> const& units) const;
    [[nodiscard]] std::vector<std::string> withdraw() const;  // Returns the units that were recorded.

    // These block. The first finds the missing names, and adds each wrapper through which a unit such as postfix@-.service takes
    // its orders.
    static std::vector<FrozenUnit> completed(SystemdManager& systemd, std::vector<FrozenUnit> units);
    static void order_watchers(SystemdManager& systemd, std::string const& unit, bool start);

private:
    std::filesystem::path records_;
};

}  // namespace clusterd

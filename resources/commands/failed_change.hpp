// Tells a start that fails because of a recent change, which would follow the group, from a fault of this machine.
// docs/internals/units.md has the rules. Any thread may call it.
#pragma once

#include "clusterd/platform/os/changed_files.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/wire/unit_rules.hpp"

#include <mutex>

namespace clusterd {

class FailedChange {
public:
    // Without rules, it explains nothing.
    void configure(std::optional<UnitRules> rules);

    // These two are the cluster's own start and stop.
    void started(UnitState const& state);
    void stopped(bool is_planned);
    void see(UnitState const& state, bool is_held);

    // The unit has ended. It is false for the crash of a good run, and then needs no disk.
    bool may_explain(UnitState const& state);
    bool explains(UnitState const& state, std::string const& how);

    // It is empty unless the unit is down after a change.
    std::string complaint() const;
    bool retry_is_due();

private:
    // The latest run that has lasted, or the first one on this node.
    struct GoodRun {
        std::uint64_t order = 0;
        os::WallTime since;
        std::optional<os::WallTime> crashed = {};
    };

    mutable std::mutex mutex_;
    std::optional<UnitRules> rules_;
    std::optional<GoodRun> good_, present_;
    std::uint64_t present_start_ = 0;
    Instant forgotten_at_ = forever;
    std::string complaint_;
    Instant complaint_since_ = long_ago, retry_at_ = forever;
};

}  // namespace clusterd

// Recognises a restart that somebody has ordered just after a change of the unit's settings, and that has failed. The core decides
// what follows (docs/internals/outages.md). Any thread may call it.
#pragma once

#include "clusterd/core/model/hold.hpp"
#include "clusterd/platform/os/changed_files.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/wire/unit_rules.hpp"

#include <mutex>

namespace clusterd {

class FailedChange {
public:
    // Without rules, it explains nothing.
    void configure(std::optional<UnitRules> rules);

    // These two are the cluster's own start and stop. A planned stop and the next start are an operator's restart.
    void started(UnitState const& state);
    void stopped(bool is_planned);
    void see(UnitState const& state, bool is_held);

    // The unit has ended. It is false for a crash, and then needs no disk.
    bool may_explain(UnitState const& state);
    bool explains(UnitState const& state, std::string const& how);

    // It is empty unless the unit is down after a change.
    std::string complaint() const;
    Intervention kind() const;
    bool retry_is_due();

private:
    struct Run {
        std::uint64_t order = 0;
        os::WallTime since;
    };

    mutable std::mutex mutex_;
    std::optional<UnitRules> rules_;
    std::optional<Run> good_;   // The latest run that has lasted a minute, or the first one on this node.
    std::optional<Run> begun_;  // The latest run that has lasted a few seconds, and has ended.
    std::optional<Run> present_;
    std::uint64_t present_start_ = 0, last_order_ = 0;
    bool is_ordered_ = false;  // Somebody has ordered the latest start, and its run has not lasted yet.
    Instant forgotten_at_ = forever;
    std::string complaint_;
    Intervention kind_ = Intervention::broken;
    Instant retry_at_ = forever;
};

}  // namespace clusterd

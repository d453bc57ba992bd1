// Lets a database's packaged unit stand for the server that clusterd runs on this node (docs/internals/holds.md).
//
// A drop-in replaces the unit's commands with `clusterctl __unit`, which gives the orders to the cluster. The stop is the command
// of a companion that is part of the unit, so that it also works while the unit is inactive.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_condition.hpp"

namespace clusterd {

class UnitStandIn {
public:
    // `condition` must outlive this object.
    UnitStandIn(std::string resource, UnitCondition const& condition);

    bool is_installed(std::string const& unit) const;
    // These return true if a file has changed. The unit must not be running the real server.
    Result<bool> install(SystemdManager& systemd, std::string const& unit) const;
    // For a unit that only passes its jobs on, but must not return from a stop before the server has ended.
    Result<bool> install_on_parent(std::string const& parent, std::string const& unit) const;

    // Makes the unit active or inactive. That orders nothing. It returns false if it has to wait for a job.
    bool show(SystemdManager& systemd, std::string const& unit, bool server_runs) const;
    // Makes the unit inactive, and removes the companion. The caller replaces the drop-in.
    void withdraw(SystemdManager& systemd, std::string const& unit) const;

private:
    std::string resource_;
    UnitCondition const& condition_;
    std::string companion_;
    std::filesystem::path markers_;
};

}  // namespace clusterd

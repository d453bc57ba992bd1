// The service driver's part of the condition that lets a unit start only on its owner. unit_files.hpp describes the whole.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <filesystem>
#include <string>

namespace clusterd {

class UnitCondition {
public:
    // `unit` is the name in the configuration. `rule` explains the drop-in to its reader.
    UnitCondition(
        std::string resource, std::string unit,
        std::string rule = "The unit can start only on the node where the cluster runs it, or on its owner during maintenance.");

    // Writes the drop-in for the unit whose Id is `id`. True if a file has changed, so that systemd has to reload.
    Result<bool> install(std::string const& id) const;
    // The same for a unit that stays enabled (os/kept_units.hpp). With `restarts`, the condition also covers its Restart=.
    Result<bool> install_for_kept(std::string const& id, bool restarts, bool has_own_root, bool only_if_kept) const;
    // Ends that. The unit is disabled, and keeps the ordinary drop-in.
    Result<bool> release(std::string const& id) const;
    // The same for a further unit that the resource blocks. The drop-ins of other resources stay.
    Result<bool> install_on_triggered(std::string const& id) const;
    // The same for the service that the resource's timer or socket starts. Its Restart= then obeys the condition too.
    Result<bool> confine_restarts(std::string const& id, bool has_own_root) const;
    // Makes a reload of this unit, which only stands for the blocked units, run `clusterctl reload`.
    Result<bool> forward_reload(std::string const& id) const;
    std::string installed_text(std::string const& id) const;
    std::string condition_line() const;
    // True if the unit has the condition of another resource.
    bool belongs_to_another_resource(std::string const& id) const;
    // Whether the unit is that of a resource which has a hold, or which the cluster does not run here now.
    bool is_held(std::string const& id) const;
    bool is_withdrawn(std::string const& id) const;
    bool any_is_held() const;
    // Writes the drop-in with other lines. They must contain condition_line().
    Result<bool> install_instead(std::string const& id, std::string const& lines) const;
    // Removes the drop-in. True if there was one.
    bool uninstall(std::string const& id) const;

    // The marker also records that the unit is stopped on purpose, for the next agent host.
    Result<Done> allow_start(bool is_held = false) const;
    bool start_is_held() const;
    void forbid_start() const;
    bool start_allowed() const;  // by allow_start(), which may have been called in an earlier agent host
    bool in_maintenance() const;
    // A probe may overtake the guard's thaw, which puts the marker back. This waits for that thaw, if there is one.
    void await_thaw(Instant deadline) const;
    bool take_stop_while_frozen()
        const;  // True once, if an administrator has stopped the unit during a freeze that ended in a kill.
    std::filesystem::path const& markers() const { return markers_; }

private:
    std::string drop_in_text() const;
    std::string restart_lines(bool has_own_root) const;
    Result<bool> write_drop_in(std::string const& id, std::string const& text) const;

    std::string resource_;
    std::string unit_;
    std::string rule_;
    std::string run_dir_;
    std::filesystem::path markers_;
};

}  // namespace clusterd

// Keeps the drop-ins with which the cluster controls a unit. Any thread may call it.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "resources/commands/manual_stop.hpp"
#include "resources/commands/triggered_unit.hpp"
#include "resources/commands/unit_watch.hpp"

#include <atomic>
#include <mutex>

namespace clusterd {

class UnitControl {
public:
    enum class Renewal : std::uint8_t {
        always,
        if_kept,  // The worker may be removing the drop-ins, because the unit is leaving the configuration.
    };

    // `condition` and `manual` must outlive this object.
    UnitControl(ResourceSpec const& resource, UnitCondition const& condition, ManualStop const& manual);

    UnitPolicy policy() const { return policy_; }
    // True if the drop-ins are outdated now.
    bool configure(ResourceSpec const& resource);
    // Installs the drop-ins, and returns the unit's state.
    Result<UnitState> take(SystemdManager& bus, Renewal renewal = Renewal::always);
    // Likewise, but only if it must. Clients are waiting, and the driver's watch keeps the drop-ins of a loaded unit current.
    Result<UnitState> take_for_start(SystemdManager& bus);
    // The caller must renew them if this is true, and call outdate() if that fails.
    bool claim_renewal() { return are_outdated_.exchange(false); }
    void outdate() { are_outdated_ = true; }
    void give_back() const;

    // The service that this timer or socket starts, unless that service is a resource itself.
    std::optional<TriggeredUnit> triggered_by_it(SystemdManager& bus, UnitState const& state) const;

private:
    // What take() has last achieved.
    enum class Coverage : std::uint8_t { none, kept, kept_with_restart };

    Result<UnitState> renew_once(SystemdManager& bus, Renewal renewal, bool& changed) const;
    Result<UnitState> write_drop_ins(SystemdManager& bus, Renewal renewal, bool& changed) const;
    // These return true if a file has changed, so that systemd has to reload.
    Result<bool> install_condition(SystemdManager& bus, UnitState const& state, Renewal renewal) const;
    Result<bool> confine_triggered(SystemdManager& bus, UnitState const& state, Renewal renewal) const;
    Result<bool> confine_steps(SystemdManager& bus, UnitState const& state, Renewal renewal) const;
    Result<bool> supervise(SystemdManager& bus, UnitState const& state) const;
    std::string drop_in() const;
    Error error_about_unit(std::string const& what) const { return Error{"unit " + unit_ + ": " + what}; }

    std::string const unit_;
    bool const is_warm_;
    UnitCondition const& condition_;
    ManualStop const& manual_;
    std::atomic<UnitPolicy> policy_;
    std::atomic<bool> are_outdated_ = false;
    std::atomic<Coverage> coverage_ = Coverage::none;
    std::mutex mutex_;
};

}  // namespace clusterd

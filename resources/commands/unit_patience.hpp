// Decides how long a unit may take to start or stop once clusterd's own timeout has passed.
#pragma once

#include "agents/service_activity.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"

#include <algorithm>
#include <optional>

namespace clusterd {

class GuardClient;

class UnitPatience {
public:
    static constexpr Duration slice = std::chrono::minutes(1);

    UnitPatience(std::string resource, GuardClient& guard)
        : resource_(std::move(resource)), guard_(guard), meter_(resource_, guard) {}

    // Whether the unit gets another slice: systemd enforces a limit of its own, or the unit has worked since the last call.
    bool lasts(SystemdManager& bus, UnitState const& state);

    // The same rule for a restart that clusterd has not ordered. Call it after each look at the unit, and at next_look().
    bool has_run_out(SystemdManager& bus, UnitState const& state, bool is_restarting);
    // Likewise: whether the start of such a restart works, if there is news about that.
    std::optional<bool> progress(UnitState const& state, bool is_restarting);
    Instant next_look() const { return std::min(next_look_, meter_.next_sample()); }

private:
    std::string const resource_;
    GuardClient& guard_;
    std::optional<Duration> worked_;
    Instant next_look_ = forever;
    WorkMeter meter_;
    bool works_ = false;
};

// Where no file but `own_file` sets a timeout, these lines raise systemd's default to clusterd's.
std::string least_timeout_lines(SystemdManager& bus, UnitState const& state, std::string const& own_file);

// After a failed start, this waits for the unit's RestartSec= and for systemd's next attempt.
Result<UnitState> await_own_restart(SystemdManager& bus, UnitState const& failed, Instant until);

}  // namespace clusterd

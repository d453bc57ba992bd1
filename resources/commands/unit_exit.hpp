// Tells a unit's crash from its clean exit.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_journal.hpp"

#include <csignal>
#include <thread>

namespace clusterd {

// Result= does not tell all: a unit that may fail (ExecStart=-, as PostgreSQL's) calls any end a success, and an ExecStop= that
// fails after it an exit code. A signal that a stop may send is an order.
inline bool was_killed_by_force(UnitState const& state) {
    int const signal = state.main_status;
    return (state.main_code == CLD_KILLED || state.main_code == CLD_DUMPED) && signal != SIGTERM && signal != SIGINT &&
           signal != SIGHUP && signal != SIGPIPE;
}

// It is about the unit's last run. Once the next one has begun, only the journal knows how that has ended.
inline bool has_exited_cleanly(UnitState const& state) {
    if (state.result != "success" || was_killed_by_force(state)) return false;
    if (state.ended() || state.awaits_restart()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));  // The journal may be a moment behind systemd.
    return !os::last_run_has_failed(state.id);
}

}  // namespace clusterd

// Exchanges the revocations and suspensions of the console's users with the peer. programs/agent/console/standings.cpp has the
// rules.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/programs/worker/standby/machine_changes.hpp"

namespace clusterd {

class StandingsKeeper {
public:
    StandingsKeeper(DutyContext context, DutyPost& post);

    void tell_peer();
    void take_from_peer(std::string_view payload);
    // Calls `done` when this node's newest changes are on their way to the peer.
    void update(std::function<void()> done) { task_.run_now(std::move(done)); }

private:
    void look();
    void take_report(Result<std::string> const& line);

    DutyContext const context_;
    DutyPost& post_;
    procedures::ConsoleStandings own_, peers_;
    bool has_failed_ = false;
    std::unique_ptr<Job> job_;
    ScheduledTask task_;
    MachineChanges::Subscription changes_;
};

}  // namespace clusterd

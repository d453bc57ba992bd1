// Decides when the monitor of a promotable OCF agent runs. It is pure.
//
// A monitor is costly, so it normally runs at its interval. But agents elect a primary and set their scores in their monitors, and
// pgsql needs four runs for an election. So after a change, the monitor runs more often until the replica has a score.
#pragma once

#include "resources/replication/ocf/crm_answers.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace clusterd {

class MonitorSchedule {
public:
    static constexpr Duration quick_interval = std::chrono::seconds(1);
    static constexpr int quick_runs = 8;  // Then the pause doubles with each run, up to the interval.

    [[nodiscard]] bool is_due(Instant now, CrmCluster const& cluster, Duration interval) {
        CopyState const peer = cluster.view.peer.value_or(CopyState{});
        bool const primary = cluster.own.role == CopyRole::primary;
        Situation const situation{cluster.own.role, peer.role, primary && peer.id != 0};
        if (std::exchange(situation_, situation) != situation) runs_since_change_ = 0;
        if (now - last_run_ >= interval) return true;
        // An election must not end before the peer's server can take part.
        if (peer.role == CopyRole::starting) return false;
        bool const lacks_score = primary ? peer.role == CopyRole::replica && peer.id == 0 : cluster.own.id == 0;
        if (!lacks_score && !(primary && runs_since_change_ == 0)) return false;
        return now - last_run_ >= quick_interval * (1 << std::clamp(runs_since_change_ - quick_runs + 1, 0, 16));
    }

    void note_run(Instant ended) {
        last_run_ = ended;
        runs_since_change_ = std::min(runs_since_change_ + 1, 100);
    }
    // An action other than the monitor has just shown the server's state.
    void postpone(Instant now) { last_run_ = now; }

private:
    using Situation = std::tuple<CopyRole, CopyRole, bool>;
    Situation situation_;
    Instant last_run_{};
    int runs_since_change_ = 0;
};

}  // namespace clusterd

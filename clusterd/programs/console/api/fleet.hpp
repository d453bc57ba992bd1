// One line of facts about each pair of the fleet, worst first. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"
#include "clusterd/programs/console/cluster/fleet_file.hpp"

#include <mutex>

namespace clusterd::console {

class Fleet {
public:
    Fleet(Cluster& cluster, FleetPairs pairs) : cluster_(cluster), pairs_(std::move(pairs)) {}

    bool has_other_pairs() const { return !pairs_.empty(); }
    // All users share one result, which is reused for 3 s and while another request refreshes it.
    std::string document(Identity identity);

private:
    std::string survey(Identity const& identity) const;

    Cluster& cluster_;
    FleetPairs const pairs_;
    std::mutex survey_mutex_;
    std::mutex result_mutex_;
    std::string result_;
    Clock::time_point surveyed_;
};

}  // namespace clusterd::console

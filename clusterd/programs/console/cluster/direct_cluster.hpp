// Performs calls with this process's own rights, reduced to the caller's role: through the daemon's socket, or by running
// clusterctl where clusterctl has the logic.
#pragma once

#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"
#include "clusterd/programs/console/cluster/fleet_file.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace clusterd::console {

struct ClusterSettings {
    std::string socket = "/run/clusterd/clusterd.sock";
    std::string clusterctl = {};  // By default, the one that was installed or built with this program.
    FleetPairs fleet = {};
    std::string fleet_certificate = {};
    std::string fleet_ca = {};
};

// The highest role that the daemon grants to this process.
Role role_of_this_process(std::string const& socket);

class DirectCluster final : public Cluster {
public:
    explicit DirectCluster(ClusterSettings settings);
    Answer call(Identity const& identity, Call const& call) override;

private:
    Answer request(Identity const& identity, char const* method, Call const& call) const;
    Answer fleet_status(Identity const& identity, std::string const& url) const;
    Answer apply(Identity const& identity, Call const& call) const;
    Answer ask_duty(Identity const& identity, Call const& call) const;
    Answer run_offered(Identity const& identity, Call const& call) const;
    Answer run_procedure(Identity const& identity, Call const& call) const;
    os::ChildOptions clusterctl(Identity const& identity, Call const& call, std::vector<std::string> words, bool as_root) const;
    Answer run_clusterctl(Identity const& identity, Call const& call, std::vector<std::string> words,
                          std::chrono::seconds timeout) const;

    ClusterSettings settings_;
};

}  // namespace clusterd::console

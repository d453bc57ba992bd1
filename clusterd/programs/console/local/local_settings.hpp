// What `clusterctl console` passes to clusterd-console.
#pragma once

#include "clusterd/programs/console/cluster/direct_cluster.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::console {

struct LocalSettings {
    std::string address = "127.0.0.1";
    std::optional<std::uint16_t> port;  // The default is 7782 or, if that is in use, any free port.
    std::string assets;
    std::vector<std::string> host_names;
    std::string peer_url;
    std::string user;
    std::string cluster_name;
    bool read_only = false;
    bool json = false;
    ClusterSettings cluster;
};

}  // namespace clusterd::console

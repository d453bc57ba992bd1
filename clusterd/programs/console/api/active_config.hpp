// The active configuration as a role may see it. It is parsed again only after it has changed. Thread-safe.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

#include <memory>
#include <mutex>

namespace clusterd::console {

class ActiveConfig {
public:
    explicit ActiveConfig(Cluster& cluster) : cluster_(cluster) {}

    // Null if the daemon does not respond, or if this version cannot read the configuration.
    std::shared_ptr<Spec const> spec(Identity const& identity);

private:
    Cluster& cluster_;
    std::mutex mutex_;
    std::string xml_;
    std::shared_ptr<Spec const> spec_;
};

}  // namespace clusterd::console

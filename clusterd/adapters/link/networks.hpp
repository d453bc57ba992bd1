// The public networks: is each <network> well on this node? Used by the shell, which tells the core.
//
// A network is well while its interface has carrier and, where it names ping targets, at least one of them answers. Carrier comes
// by netlink events; interfaces may come and go. Never blocks.
//
// A standby may have no address or route to ping from, because they belong to a group. It is then judged by what it can test: ARP
// probes to the next hop, or else the carrier alone.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <functional>
#include <map>
#include <memory>

namespace clusterd {

class Networks {
public:
    struct Callbacks {
        // Once for each network as soon as it is known (where it has ping targets: once one answers, or all are silent), then at each change. `network`
        // counts as in the file.
        std::function<void(int network, bool well, std::string message)> changed;
        std::function<void(Severity, Reason const&)> note;  // for the record; may be empty
    };

    // For one network: the ping targets that are reached through a floating address or route, each with its next hop.
    using NextHops = std::map<std::string, std::string>;

    // `networks` name this node's interfaces, or none. `next_hops` is empty or has one entry for each network.
    // A target is silent after `misses` pings `every` apart; until then it is taken to answer.
    Networks(Loop& loop, std::vector<NetworkSpec> const& networks, Callbacks callbacks, Duration every = std::chrono::seconds(1),
             int misses = 3, std::vector<NextHops> const& next_hops = {});
    Networks(Loop& loop, std::vector<NetworkSpec> const& networks, Callbacks callbacks, std::vector<NextHops> const& next_hops)
        : Networks(loop, networks, std::move(callbacks), std::chrono::seconds(1), 3, next_hops) {}
    ~Networks();
    Networks(Networks&&) noexcept;
    Networks& operator=(Networks&&) noexcept;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace clusterd

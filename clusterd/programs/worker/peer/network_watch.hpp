// Watches the <network> elements of the active configuration on this node, and reports their state to the core.
#pragma once

#include "clusterd/adapters/link/networks.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/configuration/local_network.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class NetworkWatch {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
    };
    // `recovered` is called when a network that was down is up again.
    NetworkWatch(NodeIndex self, Uses uses, std::function<void()> recovered);

    // Starts again if the networks of the active configuration differ from those of `previous`.
    void configure(Spec const& previous);
    bool any_down() const { return !down_.empty(); }
    std::vector<std::string> names_of_down() const;

private:
    void watch();
    void changed(int network, bool up, std::string message);

    NodeIndex self_;
    Uses uses_;
    std::function<void()> recovered_;
    LocalNetworks watched_;
    std::set<std::size_t> down_;  // Positions in the configuration.
    std::unique_ptr<Networks> networks_;
};

}  // namespace clusterd

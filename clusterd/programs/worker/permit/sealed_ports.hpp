// Seals the port of each adopted database whose own server is stopped. A server that somebody else starts then gets no client
// through that port, even before clusterd has noticed the server.
#pragma once

#include "clusterd/adapters/gate/port_gate.hpp"
#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/events.hpp"

#include <map>
#include <optional>
#include <string>

namespace clusterd {

class SealedPorts {
public:
    explicit SealedPorts(PortGate& gate) : gate_(gate) {}

    void configure(Spec const& spec);
    // Called after each step of the core. `observed` is null unless the step's event was a driver's report.
    void follow(DecisionPtr const& decision, event::CopyObserved const* observed);

private:
    struct Seen {
        bool stopped = false;
        bool foreign_server = false;
        bool operator==(Seen const&) const = default;
    };
    struct Server {
        std::uint16_t port = 0;
        bool on_all_addresses = true;
        std::optional<Seen> seen;
    };

    [[nodiscard]] bool needs_seal(std::string const& resource, Server const& server) const;

    PortGate& gate_;
    std::map<std::string, Server> servers_;
    DecisionPtr decision_;
    bool reconfigured_ = false;
};

}  // namespace clusterd

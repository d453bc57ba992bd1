// Which real servers of a virtual server are up, and what the IPVS table must therefore contain. It makes no system calls.
#pragma once

#include "clusterd/core/model/report.hpp"
#include "resources/balancer/ipvs.hpp"

#include <vector>

namespace clusterd {

class ServerPool {
public:
    struct Server {
        ServerEndpoint endpoint;
        std::uint32_t weight = 1;
        bool drains = false;              // While it is down, it stays in the table with the weight 0.
        std::optional<HealthSpec> check;  // Empty if it always counts as up.
        bool up = true;
        bool has_passed = false;  // Until then, one failed check is enough.
        int failures_in_row = 0;
        std::string cause = {};  // Why it is down.
    };

    explicit ServerPool(ResourceSpec const& resource);

    ipvs::ServiceId const& id() const { return id_; }
    std::vector<Server> const& servers() const { return servers_; }

    // Continues from a table that an earlier driver has kept: a server that is missing there stays down until its check passes.
    void adopt(ipvs::Service const& present);
    // Returns true if the server went up or down.
    bool record(std::size_t server, CheckOutcome const& outcome);

    ipvs::Service wanted() const;
    // For the status. Empty if all real servers are up.
    std::string summary() const;

private:
    bool needs_sorry_server() const;

    ipvs::ServiceId id_;
    ipvs::ServiceSettings settings_;
    ipvs::Method method_ = ipvs::Method::nat;
    std::optional<ServerEndpoint> sorry_server_;
    std::vector<Server> servers_;
};

}  // namespace clusterd

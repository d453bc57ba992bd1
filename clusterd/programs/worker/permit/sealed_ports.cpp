#include "clusterd/programs/worker/permit/sealed_ports.hpp"

#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "config/resource_types/server_instance.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <cerrno>
#include <utility>

namespace clusterd {
namespace {

// The probe does not listen, so it is not in the way of a server that binds the port at the same moment.
bool port_has_listener(std::uint16_t port) {
    UniqueFd const probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    int const yes = 1;
    setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    return bind(probe.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) != 0 && errno == EADDRINUSE;
}

}  // namespace

void SealedPorts::configure(Spec const& spec) {
    std::map<std::string, Server> before = std::exchange(servers_, {});
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.replicated || resource.traits.agent_replicates) continue;
            auto const port = static_cast<std::uint16_t>(Attributes(resource.attributes).number("port", 0));
            servers_[resource.name] = {port, listens_on_all_addresses(resource), before[resource.name].seen};
        }
    }
    reconfigured_ = true;
}

void SealedPorts::follow(DecisionPtr const& decision, event::CopyObserved const* observed) {
    bool changed = std::exchange(reconfigured_, false) || decision != decision_;
    if (observed != nullptr && servers_.contains(observed->resource)) {
        gate_.set_second_port(observed->resource,
                              static_cast<std::uint16_t>(Attributes(observed->state.attributes).number(second_port_key, 0)));
        Seen const seen{observed->state.role == CopyRole::stopped, observed->state.foreign_server};
        changed = std::exchange(servers_.at(observed->resource).seen, seen) != seen || changed;
    }
    if (!changed) return;
    decision_ = decision;
    std::set<std::uint16_t> ports;
    for (auto const& [resource, server] : servers_)
        if (needs_seal(resource, server)) ports.insert(server.port);
    gate_.seal(std::move(ports));
}

bool SealedPorts::needs_seal(std::string const& resource, Server const& server) const {
    bool const is_sealed = gate_.sealed().contains(server.port);
    if (server.seen && !server.seen->stopped) return false;
    if (!server.seen || !decision_) return is_sealed;
    if (!decision_->copies.contains(resource)) return false;
    if (server.seen->foreign_server) return true;
    // A program that had the port first and does not use the resource's data is an unrelated service.
    return server.on_all_addresses && (is_sealed || !port_has_listener(server.port));
}

}  // namespace clusterd

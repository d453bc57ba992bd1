// Sends probes, and sees those of the peer. A raw socket receives a packet only after the firewall has accepted it, whether or not
// a server listens. The kernel resets a connection that a probe has half opened, so the server never sees it.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <map>
#include <optional>
#include <utility>

namespace clusterd::clients {

class PortProber {
public:
    struct Order {
        std::uint32_t id = 0;   // At most 19 bits.
        std::string from = {};  // If it is empty, the routing table decides.
        std::string to = {};
        int port = 0;
        bool udp = false;
    };

    // Call it for each kind of packet before either node probes. Throws std::system_error.
    void watch(bool v6, bool udp);
    // Repeats the TCP probes that get no response, for at most 1.2 s.
    void probe(std::vector<Order> const& orders);
    void receive();
    Response response(std::uint32_t id) const;
    int arrival_port(std::uint32_t id) const { return arrived_.contains(id) ? arrived_.at(id) : 0; }
    // Shows this node's own firewall a TCP probe from any IPv4 address, and then the reply. Neither packet leaves the node.
    // The probe seems to arrive on the interface that has the address `order.to`. The result is empty if it cannot be sent.
    std::optional<Admission> test_own_firewall(Order const& order);

private:
    void take(std::string_view segment, bool udp);
    void await_responses(std::vector<Order> const& orders);

    std::map<std::pair<bool, bool>, UniqueFd> sockets_;  // By the arguments of watch().
    std::map<std::uint32_t, Response> responses_;
    std::map<std::uint32_t, int> arrived_;
};

}  // namespace clusterd::clients

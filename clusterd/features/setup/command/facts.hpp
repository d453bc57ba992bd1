// What setup learns about one machine before it plans anything.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/actions/setup/daemon.hpp"

#include <string>
#include <vector>

namespace clusterd::tool::setup {

using namespace procedures;

struct OwnAddress {
    std::string interface;
    std::string address;
    int prefix = 0;
    int mtu = 0;
    bool permanent = true;  // It is false for an address from DHCP or from a router advertisement.
};

struct UnitAccount {
    std::string name;
    std::int64_t uid = -1;  // It is -1 if the machine has no such user.
    std::int64_t gid = -1;
};

struct ListeningPort {
    std::string address;  // It is empty if the socket listens on all addresses.
    int port = 0;
};

struct UnitFacts {
    std::string name;       // As it was requested.
    std::string real_name;  // It differs from `name` for an alias.
    bool installed = false;
    bool masked = false;
    bool running = false;
    bool socket_activated = false;           // The socket unit of the same name is listening on a TCP port for this service.
    std::vector<std::string> triggers;       // The sockets, timers and paths that start the unit.
    std::vector<std::string> wrapped_units;  // The units that do the work, if this unit only starts other units.
    std::vector<std::string> users;          // The users that the unit runs as, other than root.
    std::vector<ListeningPort> ports;
};

// NAME.socket for NAME.service.
inline std::string socket_of(std::string const& service) {
    return service.substr(0, service.rfind('.')) + ".socket";
}

struct MachineFacts {
    std::string name;  // The name that clusterd.service will use for this node.
    std::string version, revision;
    std::string boot_id;
    bool has_systemd = false;
    std::string hypervisor;   // It is empty on a physical machine.
    std::string router;       // The default IPv4 gateway, if there is one.
    std::string ssh_address;  // The address at which ssh reached this machine.
    std::vector<OwnAddress> addresses;
    std::vector<UnitFacts> units;
    std::vector<UnitAccount> accounts;  // The users that the request named.
    std::string key_id;                 // Identifies the key without revealing it. It is empty if there is no key.
    std::string cluster_remnant;        // A file or directory that shows that the machine belongs to a cluster.
};

// The worst delays that were measured on either machine.
struct Delays {
    Duration round_trip{};
    Duration disk_sync{};
    Duration scheduling{};
    Duration vote{};  // One access to the third vote.
};

}  // namespace clusterd::tool::setup

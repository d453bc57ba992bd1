// The sandbox's network: interfaces with the machine's names and addresses and the floating addresses, and no route.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::trial {

struct FloatingAddress {
    std::string address;    // With its prefix length.
    std::string interface;  // If empty, the subnet selects it.
};

struct SandboxNetwork {
    std::map<std::string, std::set<std::string>> addresses;  // By interface.
    std::map<std::string, std::string> settings;             // By path below /proc/sys/net.
};

// These run the program `ip`. The second throws if it fails.
Result<Done> try_ip(std::vector<std::string> arguments);
void run_ip(std::vector<std::string> const& arguments);

// Called in the machine's network namespace.
std::map<std::string, std::string> network_settings();
SandboxNetwork plan_network(std::vector<FloatingAddress> const& floating);
// Called in the sandbox's. `settings_directory` is a writable /proc/sys/net.
void build_network(SandboxNetwork const& network, int settings_directory);

// How often something in this network namespace has tried to reach another host.
std::uint64_t unrouted_attempts();
// The same, with the datagrams for local servers that are missing here.
std::uint64_t undelivered_attempts();
// How often a local TCP port was closed.
std::uint64_t refused_attempts();

}  // namespace clusterd::trial

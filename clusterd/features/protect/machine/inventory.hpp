// What is installed and running on this machine. The observations of several applications can share it.
#pragma once

#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "config/profiles/profile.hpp"

namespace clusterd::applications {

struct UnitMentions {
    Names paths = {};
    std::set<int> ports = {};  // Of this machine.
};

struct MachineInventory {
    machine::ServiceDescriptions services = {};
    machine::SocketTables sockets = {};
    std::map<std::string, machine::Package> packages = {};
    std::vector<Profile> profiles = {};
    std::optional<MailFacts> mail = {};
    mutable std::map<std::string, UnitMentions> mentions = {};  // See mentions.hpp.
};

// It looks at the processes several times, to catch more of the files that they open briefly.
MachineInventory look_at_machine(int looks);

// Every machine runs its own, for all its programs.
bool is_shared_server(std::string const& unit);

// It watches the machine on which it runs.
bool is_monitor(std::string const& unit);

// "openvpn" for openvpn@office.service.
std::string stem_of_unit(std::string const& unit);

std::string file_name_of(std::string const& path);

}  // namespace clusterd::applications

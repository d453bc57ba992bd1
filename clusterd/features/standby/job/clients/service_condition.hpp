// Examines a running service from the outside: its processes, its shares, its access to its files, and its logs
// (docs/reference/standby-checks.md).
#pragma once

#include "clusterd/features/standby/model/messages/inquiry.hpp"

namespace clusterd::clients {

// A network filesystem can hang, and would take the whole round with it.
std::vector<std::string> remote_mount_points();

// Each of these adds to the troubles or the complaints of `service.condition`. Call them after refresh_reading().
void examine_processes(Service& service, std::string const& cgroup);
void examine_shares(Service& service);  // This and the next need the users that examine_processes() has found.
void examine_access(Service& service);
void examine_logs(Service& service);

// Replaces the results of the previous round.
inline void examine_condition(Service& service, std::vector<std::string> const& cgroups) {
    service.condition.troubles.clear();
    service.condition.users.clear();
    for (std::string const& cgroup : cgroups) examine_processes(service, cgroup);
    examine_shares(service);
    examine_access(service);
    examine_logs(service);
}

}  // namespace clusterd::clients

#include "agents/moved_port.hpp"

#include "agents/service_activity.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd {
namespace {

constexpr Duration time_to_open_all_ports = std::chrono::seconds(10);

}  // namespace

MovedPort::MovedPort(HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard)
    : resource_(resource.name), unit_(Attributes(resource.attributes).text("unit")), guard_(guard), began_(boot_now()) {
    auto const rules = read_unit_rules(check.attributes);
    if (!rules) return;
    settings_ = rules->files;
    settings_.insert(settings_.end(), rules->tested_files.begin(), rules->tested_files.end());
    settings_.push_back(unit_files::unit_directories().front() / (unit_ + ".d/override.conf"));
}

CheckOutcome MovedPort::review(int port, CheckOutcome outcome) {
    os::WallTime const now = std::chrono::system_clock::now();
    if (outcome.result == Health::ok && !first_pass_) first_pass_ = now;
    if (outcome.result != Health::failed || port == 0 || settings_.empty()) return outcome;
    if (!first_pass_ && boot_now() - began_ < time_to_open_all_ports) return outcome;
    std::set<int> ports;
    for (std::string const& cgroup : cgroups_of_resource(resource_, guard_))
        for (UnitListener const& each : machine::listeners_of(machine::processes_in_cgroup_directory(cgroup)))
            ports.insert(each.port);
    if (ports.empty() || ports.contains(port)) return outcome;
    os::WallTime const since = first_pass_.value_or(os::time_of_change(os::record_of_kept_unit(unit_)));
    was_reconfigured_ = was_reconfigured_ || !os::path_changed_between(settings_, since, now).empty();
    if (!was_reconfigured_) return outcome;
    // A service that has never passed may still be starting, so its start period goes on.
    return {first_pass_ ? Health::degraded : Health::unknown,
            fmt::format("its settings have changed, and it listens on port {} but not on {}. If that is intended, run on its "
                        "owner: clusterctl protect {}",
                        fmt::join(ports, ", "), port, unit_)};
}

}  // namespace clusterd

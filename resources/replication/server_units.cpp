#include "resources/replication/server_units.hpp"

#include "clusterd/platform/os/files.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/server_instance.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// The systemd service whose cgroup contains the process, or nothing.
std::string service_around(int pid) {
    auto const cgroups = os::read_file(fmt::format("/proc/{}/cgroup", pid), 65536);
    std::size_t const end = cgroups ? cgroups->rfind(".service") : std::string::npos;
    if (end == std::string::npos) return {};
    std::size_t const begin = cgroups->rfind('/', end) + 1;
    return cgroups->substr(begin, end - begin) + ".service";
}

// A daemon that a test or the demo has started must leave the machine's own units alone.
bool may_manage_units() {
    static bool const is_system_service =
        geteuid() == 0 && access("/run/systemd/system", F_OK) == 0 && service_around(getpid()) == "clusterd.service";
    return is_system_service;
}

// A server that was started from a shell or a cron job may be in the cgroup of an unrelated unit.
bool unit_starts_server(SystemdManager& systemd, std::string const& unit, int pid) {
    return std::ranges::any_of(systemd.relations(unit).programs, [pid](std::filesystem::path const& program) {
        std::string const name = program.filename();
        std::error_code error;
        return name == "pg_ctl" || name == "mariadbd-safe" || name == "mysqld_safe" ||
               std::filesystem::equivalent(program, fmt::format("/proc/{}/exe", pid), error);
    });
}

// Only systemd's answer shows that a unit is idle.
bool unit_is_busy(SystemdManager& systemd, std::string const& unit) {
    auto const state = systemd.state(unit);
    return !state || !state->ended() || state->job;
}

}  // namespace

ServerUnits::ServerUnits(ResourceSpec resource)
    : resource_(std::move(resource)),
      condition_(resource_.name, server_instance(resource_),
                 "This unit cannot start, because clusterd runs the server. Use 'clusterctl restart " + resource_.name + "'.") {}

Result<Done> ServerUnits::add_unit(SystemdManager& systemd, PackagedUnit const& unit) {
    auto const triggered_by = systemd.relations(unit.service).triggered_by;
    auto const state = systemd.state(unit.service);
    if (!state) return state.failure();
    // A running server with other data is an unrelated service, and the resource has the wrong port.
    if (state->load == "not-found" || (!unit.same_data && (!state->ended() || state->job))) return Done{};
    units_.insert(state->id);
    if (unit.same_data) services_.insert(state->id);
    for (auto const& triggers : {unit.sockets, triggered_by}) {
        for (std::string const& trigger : triggers) {
            auto const found = systemd.state(trigger);
            if (!found) return found.failure();
            if (found->load != "not-found") units_.insert(found->id);
        }
    }
    return Done{};
}

Result<Done> ServerUnits::find_units(SystemdManager& systemd) {
    if (found_all_) return Done{};
    for (PackagedUnit const& unit : packaged_units(resource_))
        if (auto added = add_unit(systemd, unit); !added) return added;
    found_all_ = !services_.empty();  // Otherwise the package may be installed later.
    return Done{};
}

Result<Done> ServerUnits::install_conditions(SystemdManager& systemd) {
    for (std::string const& unit : units_) {
        auto const changed = condition_.install_on_triggered(unit);
        if (!changed) return changed.failure();
        reload_due_ = reload_due_ || *changed;
    }
    if (std::ranges::any_of(services_, [](std::string const& unit) { return layouts::DebianCluster::of_unit(unit).has_value(); })) {
        auto const changed = condition_.forward_reload(layouts::DebianCluster::parent_unit);
        if (!changed) return changed.failure();
        reload_due_ = reload_due_ || *changed;
    }
    if (auto reloaded = reload_due_ ? systemd.reload() : Done{}; !reloaded) return reloaded;
    reload_due_ = false;
    for (std::string const& unit : units_) {
        if (!unit.ends_with(".socket") || !unit_is_busy(systemd, unit)) continue;
        if (auto stopped = systemd.stop(unit); !stopped) return stopped;
    }
    return Done{};
}

Result<Done> ServerUnits::block(Instant deadline) {
    if (!may_manage_units()) return Done{};
    auto const systemd = SystemdManager::connect(deadline);
    if (!systemd) return systemd.failure();
    auto const found = find_units(**systemd);
    return found ? install_conditions(**systemd) : found;
}

Result<std::string> ServerUnits::busy_service(bool or_enabled, Instant deadline) {
    if (!may_manage_units()) return std::string();
    std::vector<PackagedUnit> units = packaged_units(resource_);
    std::erase_if(units, [](PackagedUnit const& unit) { return !unit.same_data; });
    auto const is_blocked = [this](PackagedUnit const& unit) { return condition_.is_installed(unit.service); };
    if (units.empty() || std::ranges::any_of(units, is_blocked)) return std::string();
    auto const systemd = SystemdManager::connect(deadline);
    if (!systemd) return systemd.failure();
    for (PackagedUnit const& unit : units) {
        auto const state = (*systemd)->state(unit.service);
        if (!state) return state.failure();
        if (!state->ended() || state->job || (or_enabled && state->file.starts_with("enabled"))) return unit.service;
    }
    return std::string();
}

// A signal would not do: Restart=always starts the server again, and a late ExecStop= would stop the resource's own server.
Result<Done> ServerUnits::stop(int server, Instant deadline) {
    if (!may_manage_units()) return Done{};
    auto const connected = SystemdManager::connect(deadline);
    if (!connected) return connected.failure();
    SystemdManager& systemd = **connected;
    Result<Done> done = find_units(systemd);
    if (std::string const unit = service_around(server); done && !unit.empty() && unit_starts_server(systemd, unit, server))
        done = add_unit(systemd, {.service = unit, .same_data = true});
    if (done) done = install_conditions(systemd);
    for (std::string const& unit : services_)
        if (done && unit_is_busy(systemd, unit)) done = systemd.stop(unit);
    return done;
}

}  // namespace clusterd

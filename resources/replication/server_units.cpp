#include "resources/replication/server_units.hpp"

#include "clusterd/core/model/hold.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/server_instance.hpp"
#include "resources/commands/manual_stop.hpp"
#include "resources/replication/systemd_server.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration unit_show_timeout = std::chrono::seconds(2), unit_show_pace = std::chrono::seconds(15);
constexpr Duration unit_stop_delay = std::chrono::seconds(2);

// The systemd service whose cgroup contains the process, or nothing.
std::string service_around(int pid) {
    auto const cgroups = os::read_file(fmt::format("/proc/{}/cgroup", pid), 65536);
    std::size_t const end = cgroups ? cgroups->rfind(".service") : std::string::npos;
    if (end == std::string::npos) return {};
    std::size_t const begin = cgroups->rfind('/', end) + 1;
    return cgroups->substr(begin, end - begin) + ".service";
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
                 "This unit cannot start, because clusterd runs the server. Use 'clusterctl restart " + resource_.name + "'."),
      stand_in_(resource_.name, condition_),
      holds_(can_be_held(resource_)) {}

ServerUnits::~ServerUnits() {
    if (standing_in_.empty()) return;
    if (auto const systemd = SystemdManager::connect(boot_now() + unit_show_timeout)) stand_in_.withdraw(**systemd, standing_in_);
}

void ServerUnits::adjust(ResourceSpec const& resource) {
    holds_ = can_be_held(resource);
}

// A server that is restarted at once never appears as stopped. Failures are repeated at the next regular turn.
void ServerUnits::show(bool server_runs, bool at_once) {
    if ((!holds_ && standing_in_.empty()) || services_.empty()) return;
    Instant const now = boot_now();
    bool const is_new = std::exchange(shown_, server_runs) != server_runs;
    if (is_new) next_show_ = now + (server_runs ? Duration{0} : unit_stop_delay);
    if (now < next_show_ && !at_once) return;
    // An order of systemctl may be in progress just after a change.
    next_show_ = now + (is_new || at_once || standing_in_.empty() ? unit_stop_delay : unit_show_pace);
    auto const systemd = SystemdManager::connect(now + unit_show_timeout);
    if (!systemd || !install_conditions(**systemd) || standing_in_.empty()) return;
    if (!stand_in_.show(**systemd, standing_in_, server_runs)) next_show_ = now + unit_stop_delay;
    // The unit that stands for all clusters is disabled on a node that got the package from `protect`.
    if (!server_runs || !layouts::DebianCluster::of_unit(standing_in_) || condition_.is_held(standing_in_)) return;
    if (std::string const parent = layouts::DebianCluster::parent_unit; !unit_is_busy(**systemd, parent))
        (*systemd)->order_alone(parent, true);
}

// A unit that still runs the real server needs its own commands for the stop.
Result<bool> ServerUnits::install_on(SystemdManager& systemd, std::string const& unit) {
    bool const is_stand_in = stand_in_.is_installed(unit);
    if (holds_ && !services_.empty() && unit == *services_.begin() && (is_stand_in || !unit_is_busy(systemd, unit))) {
        standing_in_ = unit;
        return stand_in_.install(systemd, unit);
    }
    if (is_stand_in) stand_in_.withdraw(systemd, unit);
    if (unit == standing_in_) standing_in_.clear();
    return condition_.install_on_triggered(unit);
}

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
    // systemd finishes a reload that has outlasted our deadline, and would outlast it again.
    auto const is_stale = [&systemd](std::string const& unit) { return systemd.has_newer_files(unit); };
    reload_due_ = reload_due_ && (std::ranges::any_of(units_, is_stale) || is_stale(layouts::DebianCluster::parent_unit));
    for (std::string const& unit : units_) {
        auto const changed = install_on(systemd, unit);
        if (!changed) return changed.failure();
        reload_due_ = reload_due_ || *changed;
    }
    if (std::ranges::any_of(services_, [](std::string const& unit) { return layouts::DebianCluster::of_unit(unit).has_value(); })) {
        std::string const parent = layouts::DebianCluster::parent_unit;
        auto const changed =
            standing_in_.empty() ? condition_.forward_reload(parent) : stand_in_.install_on_parent(parent, standing_in_);
        if (!changed) return changed.failure();
        reload_due_ = reload_due_ || *changed;
    }
    if (auto reloaded = reload_due_ ? systemd.reload() : Done{}; !reloaded) return reloaded;
    reload_due_ = false;
    for (std::string const& unit : units_) {
        if (!unit.ends_with(".socket") || !unit_is_busy(systemd, unit)) continue;
        if (auto stopped = ManualStop(resource_.name, condition_).stop(systemd, unit); !stopped) return stopped;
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
    auto const is_blocked = [this](PackagedUnit const& unit) { return !condition_.installed_text(unit.service).empty(); };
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
        if (done && unit != standing_in_ && unit_is_busy(systemd, unit))
            done = ManualStop(resource_.name, condition_).stop(systemd, unit);
    return done;
}

}  // namespace clusterd

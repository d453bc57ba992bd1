#include "resources/replication/unit_stand_in.hpp"

#include "clusterd/platform/os/own_stops.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

// The prefix + runs a command as root, and outside the unit's sandbox.
constexpr char stand_in_lines[] =
    R"(# clusterd runs the server. This unit passes its orders on, and shows whether the server runs on this node.
[Unit]
{condition}
IgnoreOnIsolate=yes
StartLimitIntervalSec=0
Wants={companion}
[Service]
Type=oneshot
RemainAfterExit=yes
Restart=no
WatchdogSec=0
TimeoutStartSec=infinity
PIDFile=
RuntimeDirectory=
ExecCondition=
ExecStartPre=
ExecStart=
ExecStart=+clusterctl __unit start {resource} %n
ExecStartPost=
ExecReload=
ExecReload=+clusterctl reload {resource}
ExecStop=
ExecStopPost=
)";

constexpr char stop_companion_text[] = R"(# Written by clusterd.
[Unit]
Description=clusterd's watch for 'systemctl stop' of {unit}
DefaultDependencies=no
IgnoreOnIsolate=yes
StartLimitIntervalSec=0
PartOf={unit}
After={unit}
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStopSec=infinity
ExecStop=-clusterctl __unit stop {resource} {unit}
)";

}  // namespace

UnitStandIn::UnitStandIn(std::string resource, UnitCondition const& condition)
    : resource_(std::move(resource)),
      condition_(condition),
      companion_(companion_of_database(resource_)),
      markers_(condition.markers().string() + unit_files::server_unit_suffix) {}

bool UnitStandIn::is_installed(std::string const& unit) const {
    return condition_.installed_text(unit).find("__unit start") != std::string::npos;
}

Result<bool> UnitStandIn::install(SystemdManager& systemd, std::string const& unit) const {
    // A stop that has begun without the marker is the end of an earlier driver, and must not become an order.
    if (unit_files::entries_of_directory(markers_).empty()) {
        auto const companion = systemd.state(companion_);
        if (!companion) return companion.failure();
        if (companion->job_type == "stop") OwnStops(markers_.parent_path(), companion_).note(systemd);
    }
    auto const path = unit_files::unit_directories().back() / companion_;
    std::string const text = fmt::format(stop_companion_text, fmt::arg("unit", unit), fmt::arg("resource", resource_));
    bool const is_new = unit_files::read_text(path) != text;
    if ((is_new && !unit_files::replace_text(path, text)) || !unit_files::create_marker(markers_ / unit_files::started_marker))
        return Error{path.string() + " or its marker cannot be written"};
    auto const written = condition_.install_instead(
        unit, fmt::format(stand_in_lines, fmt::arg("condition", condition_.condition_line() + unit_files::server_unit_suffix),
                          fmt::arg("companion", companion_), fmt::arg("resource", resource_)));
    return written ? Result<bool>(*written || is_new) : written;
}

Result<bool> UnitStandIn::install_on_parent(std::string const& parent, std::string const& unit) const {
    return condition_.install_instead(
        parent, fmt::format("# The server's own unit has "
                            "{0}{1}\n[Unit]\nIgnoreOnIsolate=yes\nWants={3}\nAfter={3}\n[Service]\nTimeoutStopSec=infinity\n"
                            "ExecReload=clusterctl reload {2}\nExecStop=-clusterctl __unit stop {2} {3}\n",
                            condition_.condition_line(), unit_files::server_unit_suffix, resource_, unit));
}

bool UnitStandIn::show(SystemdManager& systemd, std::string const& unit, bool server_runs) const {
    auto const state = systemd.state(unit), companion = systemd.state(companion_);
    if (!state || !companion || state->job || companion->job) return false;
    if (companion->ended()) systemd.order_alone(companion_, true);
    if (server_runs && state->ended() && !condition_.is_held(unit)) systemd.order_alone(unit, true);
    if (!server_runs && state->runs()) systemd.order_alone(unit, false);
    return true;
}

// The companion's stop orders nothing. The next driver may have restored the marker by then, so there is a note too.
void UnitStandIn::withdraw(SystemdManager& systemd, std::string const& unit) const {
    OwnStops(markers_.parent_path(), companion_).note(systemd);
    std::error_code error;
    std::filesystem::remove_all(markers_, error);
    for (std::string const& each : {unit, companion_}) systemd.order_alone(each, false);
    std::filesystem::remove(unit_files::unit_directories().back() / companion_, error);
}

}  // namespace clusterd

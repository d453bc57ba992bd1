#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/application_state.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <chrono>

namespace clusterd {
namespace {

using procedures::SealVictim;

constexpr std::size_t most_examined_failures = 20;

// These only tidy up what they find, so they have nothing to do at a sealed path, and do the rest of their work.
bool is_stock_housekeeping(std::string const& unit) {
    return matches_any({"logrotate.service", "phpsessionclean.service", "systemd-tmpfiles-*.service"}, unit);
}

// A line lacks its invocation ID if the unit had ended when the journal received it, so the run is selected by its time.
std::string log_of_last_run(std::string const& unit) {
    auto const start = systemctl::property(unit, "InactiveExitTimestampMonotonic", systemctl::query_timeout);
    auto const start_us = parse_integer(start ? *start : "");
    if (!start_us) return {};
    auto const age = std::chrono::steady_clock::now().time_since_epoch() - std::chrono::microseconds(*start_us);
    auto const since = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch() - age);
    return os::run_program({"journalctl", "--quiet", "--boot", "--output=cat", "--lines=200",
                            "--since=@" + std::to_string(since.count()), "_SYSTEMD_UNIT=" + unit, "+", "UNIT=" + unit},
                           os::system_query)
        .out;
}

bool names_path(std::string_view line, std::string const& path) {
    std::size_t const place = line.find(path);
    return place != std::string_view::npos &&
           std::string_view("/:'\"’ ").find(line.substr(place + path.size(), 1)) != std::string_view::npos;
}

std::string seal_in_log(std::string const& log, procedures::Texts const& paths) {
    for (std::string_view const line : split_lines(log))
        for (std::string const& path : paths)
            if (names_path(line, path) && (line.find("No such process") != std::string_view::npos ||
                                           line.find("mount namespacing") != std::string_view::npos))
                return path;
    return {};
}

// logrotate begins each of its complaints with this word.
bool has_other_errors(std::string const& log, procedures::Texts const& paths) {
    return std::ranges::any_of(split_lines(log), [&paths](std::string_view line) {
        return line.starts_with("error:") && line.find("found error in") == std::string_view::npos &&
               std::ranges::none_of(paths, [line](std::string const& path) { return names_path(line, path); });
    });
}

// A start of the service on the standby, as by a package's script, starts only its socket. The first client then makes that fail.
void clear_sockets_of_blocked_services() {
    auto const failed = systemctl::list({"list-units", "--type=socket", "--state=failed"}, systemctl::query_timeout);
    if (!failed) return;
    for (systemctl::ListedUnit const& socket : *failed) {
        auto state = systemctl::properties(socket.name, "Result,Triggers", systemctl::query_timeout);
        if (!state || (*state)["Result"] != "trigger-limit-hit" || !os::is_kept_unit((*state)["Triggers"])) continue;
        if (auto const met = systemctl::property((*state)["Triggers"], "ConditionResult", systemctl::query_timeout);
            met && *met == "no")
            systemctl::run({"reset-failed", "--", socket.name}, systemctl::query_timeout);
    }
}

}  // namespace

void run_seal_victims_job(JobChannel& channel) {
    auto const paths = procedures::unpack<procedures::Texts>(channel.receive());
    std::vector<SealVictim> victims;
    auto failed =
        procedures::value_or_stop(systemctl::list({"list-units", "--type=service", "--state=failed"}, systemctl::query_timeout));
    if (failed.size() > most_examined_failures) failed.resize(most_examined_failures);
    for (systemctl::ListedUnit const& unit : failed) {
        std::string const log = log_of_last_run(unit.name), path = seal_in_log(log, paths);
        if (path.empty()) continue;
        if (!is_stock_housekeeping(unit.name))
            victims.push_back({path, unit.name});
        else if (!has_other_errors(log, paths))
            systemctl::run({"reset-failed", "--", unit.name}, systemctl::query_timeout);
    }
    clear_sockets_of_blocked_services();
    channel.send(procedures::pack(victims));
}

}  // namespace clusterd

// The readiness checks of <service> and <ocf>.
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/readiness_jobs.hpp"
#include "resources/commands/unit_problems.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/readiness_parts.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

// Adds the unit's user and group to the settings, and returns those that do not exist.
std::vector<std::string> collect_unit_accounts(SystemdManager& manager, std::string const& unit, Inspection& found) {
    UnitAccount const account = manager.account(unit);
    auto const is_name = [](std::string const& text) { return text.find_first_not_of("0123456789") != std::string::npos; };
    std::vector<std::string> missing;
    if (is_name(account.user) && !add_user_setting(account.user, found)) missing.push_back("user " + account.user);
    if (is_name(account.group) && !add_group_setting(account.group, found)) missing.push_back("group " + account.group);
    return missing;
}

void check_unit_can_start(SystemdManager& manager, std::string const& unit, ReadinessCheck& check) {
    auto const state = manager.state(unit);
    if (!state)
        return check.doubt(fmt::format("the state of unit {} cannot be read: {}", unit, state.error()), "systemctl status " + unit);
    if (state->load == "not-found")
        return check.fail(fmt::format("unit {} isn't installed", unit), "install the unit's package, or correct the name");
    if (state->load == "masked") return check.fail(fmt::format("unit {} is masked", unit), "systemctl unmask " + unit);
    if (state->load != "loaded")
        return check.fail(fmt::format("unit {} can't be loaded ({})", unit, state->load), "systemctl status " + unit);
    if (unit_is_enabled(*state) && !check.request.may_be_enabled)
        check.doubt(fmt::format("unit {} is enabled: systemd starts the unit at boot, outside the cluster's control", unit),
                    how_to_disable_unit(*state));
    for (Finding& problem : unit_problems(manager, *state)) check.found.lacks.push_back(std::move(problem));
    for (std::string const& account : collect_unit_accounts(manager, unit, check.found))
        check.fail(fmt::format("unit {} runs as {}, which does not exist", unit, account),
                   "create the account with the same UID or GID as on the other node");
    for (std::string const& program : manager.relations(unit).programs) {
        if (!comes_with_group(program, check.request) && find_program(program).empty())
            check.fail(fmt::format("unit {} runs {}, which is not installed", unit, program),
                       "install the program as on the other node");
    }
}

}  // namespace

void check_service_readiness(ReadinessCheck& check) {
    if (!check.request.runs_here) check_job_programs(check);
    auto manager = SystemdManager::connect(boot_now() + readiness_query_timeout);
    if (!manager) return check.doubt("systemd does not respond: " + manager.error(), "systemctl status");
    (*manager)->deadline(boot_now() + readiness_query_timeout);
    if (check.request.runs_here)
        collect_unit_accounts(**manager, check.attribute("unit"), check.found);
    else
        check_unit_can_start(**manager, check.attribute("unit"), check);
}

void check_ocf_readiness(ReadinessCheck& check) {
    inspect_ocf_agent(check.resource, check.request, check.found);
}

}  // namespace clusterd

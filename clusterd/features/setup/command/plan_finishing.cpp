// Which servers setup proposes, and whether it proposes that open connections finish on the old owner. See plan.hpp.
#include "clusterd/features/setup/command/plan.hpp"
#include "config/text/spelling.hpp"

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// A server that runs on both machines now can do so during a move, and it can start without the virtual IP address.
bool is_running_warm(UnitFacts const& unit, Profiles const& profiles) {
    return unit.running && !unit.socket_activated && profile_of_unit(profiles, unit.real_name).may_run_warm.value_or(false);
}

}  // namespace

std::vector<std::string> usual_services(Profiles const& profiles) {
    std::vector<std::string> units;
    for (bool const stateless : {true, false})
        for (Profile const& profile : profiles)
            for (std::string const& unit : profile.units)
                if (profile.may_run_warm.value_or(false) && profile.is_stateless == stateless && !check_service(unit))
                    units.push_back(unit);
    return units;
}

Duration time_to_finish_connections(Answers const& answers, PairFacts const& facts, Profiles const& profiles) {
    if (auto const chosen = parse_duration(standard_duration(answers.finish_connections).value_or(answers.finish_connections)))
        return *chosen;
    auto const is_suitable = [&profiles](MachineFacts const& machine) {
        return !machine.units.empty() &&
               std::ranges::all_of(machine.units, [&](UnitFacts const& unit) { return is_running_warm(unit, profiles); });
    };
    return std::chrono::seconds(answers.shares_data != "yes" && std::ranges::all_of(facts, is_suitable) ? 60 : 0);
}

}  // namespace clusterd::tool::setup

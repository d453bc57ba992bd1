// Whether setup proposes that open connections finish on the old owner. See plan.hpp.
#include "clusterd/programs/clusterctl/setup/plan.hpp"
#include "config/text/spelling.hpp"

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// A server that runs on both machines now can do so during a move, and it can start without the virtual IP address.
bool is_running_web_server(UnitFacts const& unit) {
    static constexpr std::array known{"nginx.service", "haproxy.service",  "apache2.service", "httpd.service",
                                      "caddy.service", "lighttpd.service", "varnish.service", "squid.service"};
    return unit.running && !unit.socket_activated && std::find(known.begin(), known.end(), unit.real_name) != known.end();
}

}  // namespace

bool proposes_finishing(Answers const& answers, PairFacts const& facts) {
    auto const is_suitable = [](MachineFacts const& machine) {
        return !machine.units.empty() && std::ranges::all_of(machine.units, is_running_web_server);
    };
    return answers.finish_connections.empty() && answers.shares_data != "yes" && std::ranges::all_of(facts, is_suitable);
}

// Such a group refuses resources that a script for version 0.2.0 may add next, so a person must have accepted the proposal.
Duration time_to_finish_connections(Answers const& answers, PairFacts const& facts) {
    if (auto const chosen = parse_duration(standard_duration(answers.finish_connections).value_or(answers.finish_connections)))
        return *chosen;
    return std::chrono::seconds(!answers.yes && !answers.dry_run && proposes_finishing(answers, facts) ? 60 : 0);
}

}  // namespace clusterd::tool::setup

// See finishing.hpp.
#include "tests/sim/finishing.hpp"

#include <algorithm>

namespace clusterd::sim {

ConfigPtr with_finishing(Config const& plain, Duration limit) {
    auto config = std::make_shared<Config>(plain);
    auto const has_data = [](ResourceSpec const& resource) {
        return resource.traits.holds_shared_data() || resource.attributes.contains("protection");
    };
    auto const is_address = [](ResourceSpec const& resource) { return resource.traits.floating_address; };
    for (GroupSpec& group : config->spec.groups) {
        if (std::ranges::any_of(group.resources, has_data)) continue;
        if (std::ranges::any_of(group.resources, is_address)) group.finish_connections = limit;
        for (ResourceSpec& resource : group.resources)
            if (!is_address(resource)) resource.attributes["warm"] = "yes";
    }
    return config;
}

void add_finishing(Scenario& scenario) {
    if (scenario.seed / 100'000'000'000 != 5 || scenario.mode != Mode::storm) return;
    Random random(scenario.seed);
    Duration const limit(random.between(100 * ms, 10'000 * ms));
    scenario.setup.config = with_finishing(*scenario.setup.config, limit);
    scenario.conditions.passing_connections = {ms, random.chance(0.2) ? 4000 * ms : 50 * ms};
    scenario.conditions.last_connection = {ms, 2 * limit.count()};
    std::vector<Fault> moves;
    for (Fault& fault : scenario.faults) {
        if (fault.command.config != nullptr) fault.command.config = with_finishing(*fault.command.config, limit);
        while (random.chance(0.5)) {
            Fault& move = moves.emplace_back();
            move.at = std::max(ms, fault.at - random.between(0, limit.count()));
            move.kind = Kind::command;
            move.which = static_cast<int>(random.below(2));
            move.number = scenario.drawn + 20'000 + moves.size();
            move.command.id = "finish-" + std::to_string(moves.size());
            move.command.verb = Verb::move;
            move.command.target = random.chance(0.5) ? "web" : "mail";
        }
    }
    scenario.faults.insert(scenario.faults.end(), moves.begin(), moves.end());
}

}  // namespace clusterd::sim

// See tiebreakers.hpp.
#include "tests/sim/tiebreakers.hpp"

namespace clusterd::sim {

ConfigPtr with_tiebreaker(Config const& config, TiebreakerSpec::Kind kind) {
    auto changed = std::make_shared<Config>(config);
    Spec& spec = changed->spec;
    spec.quorum_disk.reset();
    spec.fences.clear();
    spec.tiebreaker.kind = kind;
    if (kind == TiebreakerSpec::Kind::gateway) {
        spec.tiebreaker.gateway = "192.0.2.254";
        for (GroupSpec& group : spec.groups)
            for (ResourceSpec& resource : group.resources) resource.attributes.erase("protection");
        return changed;
    }
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        FenceSpec& fence = spec.fences.emplace_back();
        fence.node = node;
        fence.device.name = "power-" + spec.nodes[at(node)].name;
        fence.timeout = std::chrono::seconds(3);
    }
    return changed;
}

TiebreakerSpec::Kind draw_tiebreaker(Scenario const& scenario) {
    Random random((scenario.seed * 2) + 28'000'000'007ULL);
    if (scenario.seed >= first_special_seed || scenario.mode != Mode::storm || !random.chance(0.2))
        return TiebreakerSpec::Kind::none;
    return random.chance(0.5) ? TiebreakerSpec::Kind::fence : TiebreakerSpec::Kind::gateway;
}

Scenario with_tiebreaker(Scenario scenario, TiebreakerSpec::Kind kind) {
    scenario.mode = Mode::storm;
    change_configurations(scenario, [kind](Config const& config) { return with_tiebreaker(config, kind); });
    scenario.setup.initial_disk = false;
    scenario.rest = {.name = "all well"};
    // Some devices take longer than their timeout promises, so that the nodes also fence each other.
    if (scenario.seed % 4 == 0) scenario.conditions.fence.high = 20'000 * ms;
    std::erase_if(scenario.faults, [](Fault const& fault) {
        return fault.kind == Kind::new_disk || fault.kind == Kind::force || fault.kind == Kind::lose_store;
    });
    constexpr std::array network_faults{Kind::cable_cut, Kind::isolated, Kind::partition, Kind::gateway_down, Kind::cut_both};
    for (Fault& fault : scenario.faults) {
        bool const of_disk = fault.kind == Kind::disk_fails || fault.kind == Kind::disk_hangs || fault.kind == Kind::disk_slow ||
                             fault.kind == Kind::lost_write || fault.kind == Kind::torn_write;
        if (of_disk) fault.kind = network_faults.at(fault.detail % network_faults.size());
    }
    return scenario;
}

}  // namespace clusterd::sim

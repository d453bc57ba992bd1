#include "tests/sim/live_changes.hpp"

namespace clusterd::sim {
namespace {

constexpr std::uint64_t most_live_changes = 40;
constexpr std::uint64_t first_live_fault_number = 5000;

// The scenario's conditions suit the first timing, so no other timing is shorter than that one.
Timing stretched(Timing timing, Random& random) {
    auto const factor = random.pick(std::vector<int>{1, 2, 6});
    for (Duration* time : {&timing.heartbeat, &timing.suspect, &timing.permit, &timing.kill}) *time *= factor;
    if (random.chance(0.3)) timing.permit *= 2;
    return timing;
}

ConfigPtr with_other_timing_or_vote(Config const& first, Random& random, std::uint64_t number) {
    auto config = std::make_shared<Config>(random.chance(0.2) ? *other_config(first, random, 1000 + number) : first);
    config->hash.back() = static_cast<std::uint8_t>(number + 1);
    config->xml = "<live" + std::to_string(number) + "/>";
    Spec& spec = config->spec;
    if (random.chance(0.7)) spec.timing = stretched(spec.timing, random);
    if (random.chance(0.3)) spec.quorum_disk = spec.quorum_disk ? std::nullopt : std::optional<std::string>("/dev/quorum");
    return config;
}

// It begins within the few decisions of a change, or while the old permits expire.
Fault fault_during(Fault const& change, Scenario const& scenario, Random& random) {
    Timing const& timing = scenario.setup.config->spec.timing;
    Ns const decision = 2 * scenario.conditions.fsync.high + 2 * scenario.conditions.delay.high;
    Ns const window =
        random.pick(std::vector<Ns>{5 * decision, 5 * timing.heartbeat.count() + 8 * decision, 8 * timing.permit.count()});
    Fault fault;
    fault.kind = random.pick(std::vector<Kind>{Kind::power_cut, Kind::kill_worker, Kind::kill_service, Kind::freeze_all,
                                               Kind::cut_both, Kind::cut_one_way, Kind::lose_store});
    fault.at = change.at + random.between(0, window);
    fault.which = static_cast<int>(random.below(2));
    fault.lasts = random.between(ms, 15 * timing.permit.count());
    fault.detail = random.next();
    return fault;
}

}  // namespace

void draw_live_changes(Scenario& scenario) {
    if (scenario.seed < first_live_seed || scenario.seed >= first_live_seed + live_seeds) return;
    if (scenario.mode != Mode::storm && scenario.mode != Mode::calm) return;
    Random random(scenario.seed * 2 + 22'000'000'007ULL);
    Ns const permit = scenario.setup.config->spec.timing.permit.count();
    std::size_t next_number = scenario.drawn + first_live_fault_number;
    auto const add = [&](Fault fault) {
        fault.number = next_number++;
        if (fault.at < scenario.safety_ends) scenario.faults.push_back(std::move(fault));
    };
    Ns at = 5000 * ms;
    for (std::uint64_t number = 0; number < most_live_changes; ++number) {
        at += random.between(ms, 30 * permit);
        if (at > scenario.safety_ends - 60'000 * ms) break;
        Fault change;
        change.at = at;
        change.kind = Kind::apply;
        change.which = static_cast<int>(random.below(2));
        change.command.id = "live" + std::to_string(number);
        change.command.verb = Verb::apply;
        change.command.user = "root";
        change.command.config = with_other_timing_or_vote(*scenario.setup.config, random, number);
        if (random.chance(0.2)) change.command.confirm_ms = random.between(1000, 20'000);
        add(change);
        while (scenario.mode == Mode::storm && random.chance(0.5)) add(fault_during(change, scenario, random));
    }
}

}  // namespace clusterd::sim

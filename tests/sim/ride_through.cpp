#include "tests/sim/ride_through.hpp"

#include "tests/hand_built_types.hpp"

#include <algorithm>

namespace clusterd::sim {
namespace {

void add_common_fault(Scenario& scenario, Random& random, Ns at, Ns lasts) {
    auto const add = [&](Kind kind, int which, Ns delay, Ns duration) {
        scenario.faults.push_back({.at = at + delay,
                                   .kind = kind,
                                   .which = which,
                                   .lasts = duration,
                                   .detail = random.next(),
                                   .number = scenario.drawn + 6000 + scenario.faults.size(),
                                   .command = {}});
    };
    Kind const disk = random.chance(0.5) ? Kind::disk_fails : Kind::disk_hangs;
    int const one = static_cast<int>(random.below(2));
    switch (random.below(5)) {
        case 0:  // The switch reboots, and one node may reach the disk sooner.
            add(Kind::cut_both, 0, 0, lasts);
            add(disk, one, 0, lasts);
            return add(disk, 1 - one, 0, random.chance(0.5) ? lasts : random.between(ms, lasts));
        case 1:  // One node is off, and the third vote goes away.
            add(Kind::power_cut, one, 0, 2 * lasts);
            return add(disk, 2, lasts / 2, 2 * lasts);
        case 2:  // A group goes to the peer, which is lost before the owner returns.
            add(Kind::cut_both, 0, 0, lasts);
            add(disk, one, 0, lasts);
            return add(Kind::power_cut, 1 - one, lasts * 3 / 4, lasts);
        case 3:
            return add(Kind::freeze_all, 2, 0, lasts);
        default:  // Both machines are paused, and one of them for longer.
            add(Kind::pause_machine, one, 0, lasts);
            return add(Kind::pause_machine, 1 - one, 0, lasts + random.between(ms, lasts));
    }
}

}  // namespace

ConfigPtr with_ride_through(Config const& plain, bool mirrors) {
    auto config = std::make_shared<Config>(plain);
    for (GroupSpec& group : config->spec.groups) {
        for (ResourceSpec& resource : group.resources) {
            resource.repairable = resource.traits.floating_address;
            resource.traits.may_freeze = group.name != "batch";
        }
        if (!mirrors || std::ranges::any_of(group.resources, &ResourceTraits::mirrored, &ResourceSpec::traits)) continue;
        ResourceSpec& mirror = group.resources.emplace_back();
        set_type(mirror, "mirror");
        mirror.name = mirror.attributes["drbd"] = group.name + "-mirror";
        mirror.retry_after = std::chrono::seconds(5);
        mirror.online_timeout = std::chrono::seconds(10);
        mirror.offline_timeout = std::chrono::seconds(3);
    }
    return config;
}

ConfigPtr without_freezing(Config const& plain) {
    auto config = std::make_shared<Config>(plain);
    for (GroupSpec& group : config->spec.groups)
        for (ResourceSpec& resource : group.resources) resource.traits.may_freeze = false;
    return config;
}

void add_ride_through(Scenario& scenario) {
    bool const is_ride_seed = scenario.seed >= first_ride_seed && scenario.seed < first_ride_seed + ride_seeds;
    Random random((scenario.seed * 2) + 24'000'000'007ULL);
    if (!is_ride_seed && (scenario.draws != Draws::all || random.chance(0.25)))
        return change_configurations(scenario, without_freezing);
    bool const has_faults = is_ride_seed || random.chance(0.45);
    auto const takes_no_data = [](GroupSpec const& group) { return group.finish_connections > Duration{0}; };
    bool const mirrors =
        has_faults && random.chance(0.6) && std::ranges::none_of(scenario.setup.config->spec.groups, takes_no_data);
    change_configurations(scenario, [mirrors](Config const& plain) { return with_ride_through(plain, mirrors); });
    if (!has_faults || scenario.mode != Mode::storm) return;
    Ns const permit = scenario.setup.config->spec.timing.permit.count();
    for (Ns at = (12 * permit) + (3000 * ms); at < scenario.safety_ends;) {
        Ns const lasts = random.between(permit, 8 * permit);
        add_common_fault(scenario, random, at, lasts);
        at += (3 * lasts) + random.between(ms, 20 * permit);
    }
}

}  // namespace clusterd::sim

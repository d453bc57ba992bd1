#include "tests/sim/ordinary_days.hpp"

#include <algorithm>

namespace clusterd::sim {

namespace {

ConfigPtr with_recovery(Config const& plain, Random r) {
    auto config = std::make_shared<Config>(plain);
    config->spec.most_on_probation = Spec{}.most_on_probation;
    for (GroupSpec& g : config->spec.groups) {
        g.ride_out = std::chrono::milliseconds(r.chance(0.2) ? 0 : r.between(100, 2000));
        g.failover_backoff = g.failover_limit > 0 && r.chance(0.5);
        for (ResourceSpec& resource : g.resources) {
            resource.repairable = resource.type == "ip-address";
            if (resource.repairable) resource.attributes["interface"] = "eth0";
            for (HealthSpec& check : resource.health) check.start_period = std::chrono::seconds(r.between(0, 5));
        }
    }
    return config;
}

bool rests_healthy(Rest const& rest) {
    auto const both = [](std::array<bool, 2> const& of) { return of[0] && of[1]; };
    return rest.sticks < 0 && rest.mute < 0 && !rest.only_heartbeats && both(rest.up) && both(rest.link) && both(rest.disk);
}

}  // namespace

void add_ordinary_days(Scenario& s) {
    Random r(s.seed * 2 + 20'000'000'007ULL);
    if ((s.mode != Mode::storm && s.mode != Mode::calm) || !r.chance(s.mode == Mode::calm ? 0.6 : 0.3)) return;
    s.ordinary_days = true;
    Random const settings(r.next());
    change_configurations(s, [&settings](Config const& plain) { return with_recovery(plain, settings); });
    if (s.mode == Mode::calm) std::erase_if(s.faults, [](Fault const& f) { return f.command.verb == Verb::fail; });
    std::vector<Kind> const kinds = {Kind::blocked, Kind::blocked, Kind::network_down, Kind::address_removed};
    Ns at = 3000 * ms;
    for (std::size_t n = 0; n < 100; ++n) {
        at += r.between(ms, 20'000 * ms);
        if (at > s.safety_ends) break;
        Fault f;
        f.at = at;
        f.kind = r.pick(kinds);
        f.which = static_cast<int>(r.below(3));
        f.lasts = r.chance(0.5) ? r.between(ms, 1000 * ms) : r.between(ms, 30'000 * ms);
        f.detail = r.next();
        f.number = s.drawn + 5000 + n;
        s.faults.push_back(f);
    }
    if (!rests_healthy(s.rest) || s.resource_trouble || !r.chance(0.7)) return;
    s.rest.blocked = static_cast<int>(r.below(2));
    s.rest.name = s.rest.blocked == 0 ? "a precondition is missing on A" : "a precondition is missing on B";
}

std::string const& lastingly_blocked(Scenario const& s, GroupSpec const& group) {
    return group.resources[s.seed % group.resources.size()].name;
}

void check_waiting_was_free(Cluster& c, Scenario const& s) {
    if (!s.ordinary_days || s.mode != Mode::calm || s.rest.sticks >= 0) return;
    c.probe("waiting was checked for its cost");
    for (char const* cost : {"a failure was counted", "a failover by failure"})
        if (c.memory.probes.contains(cost)) throw Violation("waiting", std::string(cost) + ", although no resource had failed");
}

}  // namespace clusterd::sim

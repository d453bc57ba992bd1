#include "tests/sim/unit_faults.hpp"

#include <array>

namespace clusterd::sim {
namespace {

// The units get the attributes that the parser gives to each <service>.
ConfigPtr with_units(Config const& plain) {
    auto config = std::make_shared<Config>(plain);
    for (GroupSpec& group : config->spec.groups)
        for (ResourceSpec& resource : group.resources) {
            if (!resource.name.ends_with("-server")) continue;
            resource.type = "service";
            resource.attributes["unit"] = resource.name + ".service";
            resource.attributes["manual-stop"] = "hold";
            resource.attributes["fault-follows"] = "restart";
        }
    return config;
}

}  // namespace

void add_unit_faults(Scenario& scenario) {
    Random random((scenario.seed * 2) + 26'000'000'007ULL);
    if (!scenario.resource_trouble || !random.chance(0.6)) return;
    change_configurations(scenario, with_units);
    for (Ns at = random.between(5000 * ms, 40'000 * ms); at < scenario.safety_ends; at += random.between(ms, 60'000 * ms))
        scenario.faults.push_back({.at = at,
                                   .kind = Kind::unit_fault,
                                   .which = static_cast<int>(random.below(3)),
                                   .lasts = random.between(ms, random.chance(0.5) ? 5000 * ms : 150'000 * ms),
                                   .detail = random.next(),
                                   .number = scenario.drawn + 30'000 + scenario.faults.size(),
                                   .command = {}});
}

std::function<void()> strike_unit(Cluster& cluster, Fault const& fault, NodeIndex node) {
    std::string const unit = fault.detail % 2 == 0 ? "web-server" : "mail-server";
    constexpr std::array reports{Intervention::crashed, Intervention::exited, Intervention::broken, Intervention::stopped};
    std::size_t const kind = fault.detail / 2 % (reports.size() + 2);
    if (kind >= reports.size()) {
        auto& hindered = (kind == reports.size() ? cluster.conditions.cannot_run : cluster.conditions.start_stalls)[at(node)];
        hindered.insert(unit);
        cluster.resource_dies(node, unit);
        return [&hindered, unit] { hindered.erase(unit); };
    }
    Intervention const seen = reports.at(kind);
    cluster.intervene(node, unit, seen);
    if (seen == Intervention::crashed || seen == Intervention::exited) cluster.intervene(node, unit, Intervention::restarting);
    return [&cluster, node, unit] { cluster.intervene(node, unit, Intervention::none); };
}

}  // namespace clusterd::sim

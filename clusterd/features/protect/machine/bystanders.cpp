#include "clusterd/features/protect/machine/bystanders.hpp"

#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/profiles/database_type.hpp"

#include <algorithm>

namespace clusterd::applications {
namespace {

// They come and go with sessions and requests.
bool is_plumbing(std::string const& unit) {
    return matches_any({"systemd-*", "dbus*", "clusterd*", "user@*", "*getty*", "ssh@*", "sshd@*", "run-*", "ifup@*"}, unit);
}

// Of the machine's common servers, only these must be there before the application. The others start with it, or do not matter.
bool is_container_engine(std::string const& unit) {
    return matches_any({"docker.*", "containerd.*", "podman.*"}, unit);
}

bool has_place(Facts const& facts, Spec const& spec, std::string const& unit) {
    auto const server = std::ranges::find(facts.servers, unit, &ServerFacts::unit);
    return std::ranges::count(facts.units, unit, &UnitFacts::name) > 0 || group_of_unit(spec, unit) != nullptr ||
           (server != facts.servers.end() && server->is_used) || (facts.mail && facts.mail->unit == unit);
}

// Zabbix's server polls its agent, but only its database says so.
std::string use_of_monitor(std::string const& package, Facts const& facts, MachineInventory const& inventory) {
    for (std::string const& own : facts.own_packages)
        if (inventory.packages.contains(own) && inventory.packages.contains(package) &&
            inventory.packages.at(own).source == inventory.packages.at(package).source)
            return "it is the agent of " + own;
    return {};
}

}  // namespace

std::vector<BystanderFacts> find_bystanders(MachineInventory const& inventory, Spec const& spec, Facts const& facts,
                                            Names const& used, PulledUnits const& pulled) {
    Names units;
    for (auto const& [unit, service] : inventory.services)
        if (unit.ends_with(".service") && !service.processes.empty()) units.insert(unit);
    for (auto const& entry : pulled.shared) units.insert(entry.first);
    std::vector<BystanderFacts> found;
    for (std::string const& unit : units) {
        if (is_plumbing(unit) || has_place(facts, spec, unit)) continue;
        BystanderFacts bystander{.unit = unit};
        bool const may_be_used = (!is_shared_server(unit) || is_container_engine(unit)) && database_type_of(unit).empty();
        if (may_be_used && pulled.shared.contains(unit))
            bystander.use = pulled.shared.at(unit);
        else if (may_be_used && used.contains(unit))
            bystander.use = "the application uses it";
        else if (is_monitor(unit))
            bystander.use = use_of_monitor(package_of(properties_of(unit)["FragmentPath"]), facts, inventory);
        found.push_back(std::move(bystander));
    }
    return found;
}

// A socket or the bus starts some services when they are needed.
std::string state_of_unit(std::string const& unit) {
    auto state = procedures::value_or_stop(systemctl::properties(unit, "LoadState,ActiveState,Type,TriggeredBy"));
    if (state["LoadState"] != "loaded") return procedures::missing_state;
    bool const runs = matches_any({"active", "activating", "reloading"}, state["ActiveState"]) || state["Type"] == "dbus" ||
                      std::ranges::any_of(machine::words_between(state["TriggeredBy"], " "),
                                          [](std::string const& trigger) { return systemctl::is_active(trigger); });
    return runs ? procedures::running_state : procedures::stopped_state;
}

std::string sign_of_unit(std::string const& unit) {
    return "/run/systemd/units/invocation:" + unit;
}

}  // namespace clusterd::applications

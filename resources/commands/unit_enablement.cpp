#include "resources/commands/unit_enablement.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/kept_units.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// A package's scripts start postfix@-.service through postfix.service. That must not start an instance without a condition.
std::string wrapper_to_enable(SystemdManager& bus, std::string const& unit) {
    std::size_t const mark = unit.find('@');
    std::string const wrapper = unit.substr(0, mark) + ".service";
    if (mark == std::string::npos || std::ranges::count(bus.related(unit, "PartOf"), wrapper) == 0) return {};
    auto const state = bus.state(wrapper);
    auto const is_unprotected = [&](std::string const& each) {
        return each.starts_with(unit.substr(0, mark + 1)) && !os::is_kept_unit(each);
    };
    return state && state->type == "oneshot" && std::ranges::none_of(bus.related(wrapper, "Wants"), is_unprotected) ? wrapper : "";
}

}  // namespace

bool enable_once(SystemdManager& bus, UnitState const& state) {
    if (state.load != "loaded" || !os::is_kept_unit(state.id) || !os::units_enabled_for(state.id).empty()) return false;
    std::vector<std::string> names{state.id};
    if (std::string wrapper = wrapper_to_enable(bus, state.id); !wrapper.empty()) names.push_back(std::move(wrapper));
    if (!os::enable_kept_unit(state.id, names)) return true;
    bus.deadline(boot_now() + std::chrono::seconds(30));
    if (state.file != "enabled" && state.file != "static") (void)bus.reload();
    return true;
}

bool was_disabled_by_hand(SystemdManager& bus, UnitState const& state) {
    return state.file == "masked" || std::ranges::any_of(os::units_enabled_for(state.id), [&bus](std::string const& name) {
               auto const each = bus.state(name);
               return each && (each->file == "disabled" || each->file == "masked" ||
                               (each->file == "generated" && bus.related(name, "WantedBy").empty()));
           });
}

}  // namespace clusterd

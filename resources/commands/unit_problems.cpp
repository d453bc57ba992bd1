// See unit_problems.hpp.
#include "resources/commands/unit_problems.hpp"

#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "config/profiles/layouts.hpp"
#include "resources/commands/triggered_unit.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

namespace clusterd {
namespace {

// The services for which an umbrella unit stands. Empty if the unit does work of its own.
std::vector<std::string> services_under_umbrella(UnitRelations const& relations) {
    auto const does_nothing = [](std::string const& program) { return std::filesystem::path(program).filename() == "true"; };
    if (!std::all_of(relations.programs.begin(), relations.programs.end(), does_nothing)) return {};
    std::vector<std::string> services = relations.consists_of;
    std::erase_if(services, [](std::string const& unit) { return !unit.ends_with(".service"); });
    std::sort(services.begin(), services.end());
    if (!services.empty() || relations.programs.empty()) return services;
    // ConsistsOf lists only loaded units, and an instance that nothing starts is not loaded. Its template can still be named.
    std::filesystem::path const file = relations.file;
    std::string const stem = file.stem();
    std::error_code error;
    if (std::filesystem::exists(file.parent_path() / (stem + "@.service"), error)) return {stem + "@INSTANCE.service"};
    return {};
}

std::vector<Finding> problems_of_trigger(SystemdManager& systemd, std::string const& trigger) {
    auto const triggered = find_triggered_unit(systemd, trigger);
    if (!triggered && !systemd.state(trigger)) return {};  // systemd is not responding, which says nothing about the unit
    if (!triggered)
        return {{.message = fmt::format("unit {}: {}", trigger, triggered.error()), .next = "systemctl cat " + trigger}};
    if (triggered->enabled.empty()) return {};
    return {
        {.message = fmt::format("{} is enabled, so systemd tries to start the service at boot without {}", triggered->id, trigger),
         .next = "run on both nodes: " + triggered->enabled}};
}

// A generator may always attach a template's instances to one unit, so that they start at boot only if that unit does.
std::string wrapper_of_instance(UnitState const& state) {
    std::size_t const mark = state.id.find('@');
    if (state.file != "enabled-runtime" || mark == std::string::npos) return {};
    std::string const wrapper = state.id.substr(0, mark) + ".service";
    return machine::unit_profile(wrapper).starts_instances ? wrapper : "";
}

}  // namespace

bool unit_is_enabled(UnitState const& state) {
    if (!state.file.starts_with("enabled") || os::is_kept_unit(state.id)) return false;
    std::error_code error;
    if (std::string const wrapper = wrapper_of_instance(state); !wrapper.empty())
        return std::filesystem::exists("/etc/systemd/system/multi-user.target.wants/" + wrapper, error);
    return state.file == "enabled" || state.file == "enabled-runtime";
}

std::string how_to_disable_unit(UnitState const& state) {
    if (state.file != "enabled-runtime") return "systemctl disable " + state.id;
    // Debian's generator enables these again at each reload of systemd.
    if (std::string const wrapper = wrapper_of_instance(state); !wrapper.empty()) return "systemctl disable " + wrapper;
    if (auto const cluster = layouts::DebianCluster::of_unit(state.id))
        return "echo manual >" + cluster->configuration() + "/start.conf; systemctl daemon-reload";
    return "systemctl disable --runtime " + state.id;
}

std::vector<Finding> unit_problems(SystemdManager& systemd, UnitState const& state) {
    if (is_trigger_unit(state.id)) return problems_of_trigger(systemd, state.id);
    std::vector<Finding> problems;
    UnitRelations const relations = systemd.relations(state.id);
    if (auto const services = services_under_umbrella(relations); !services.empty())
        problems.push_back(
            {.message = fmt::format("unit {} only starts other units, so clusterd cannot detect a crash of the service "
                                    "and cannot kill the service",
                                    state.id),
             .next = fmt::format("use unit=\"{}\" instead", fmt::join(services, "\" or unit=\""))});
    for (std::string const& name : relations.triggered_by) {
        auto const trigger = systemd.state(name);
        if (!trigger || !unit_is_enabled(*trigger)) continue;
        problems.push_back(
            {.message = fmt::format("{} is enabled, and tries to start {} outside the cluster", name, state.id),
             .next = fmt::format("run on both nodes: {0}; systemctl stop {1}", how_to_disable_unit(*trigger), name)});
    }
    return problems;
}

}  // namespace clusterd

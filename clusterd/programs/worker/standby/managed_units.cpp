#include "clusterd/programs/worker/standby/managed_units.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/platform/os/container_lock.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/worker/standby/unit_drop_ins.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/server_instance.hpp"
#include "config/types.hpp"

#include <systemd/sd-daemon.h>
#include <systemd/sd-login.h>

#include <unistd.h>
#include <algorithm>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

bool has_unit_condition(ResourceSpec const& resource) {
    return descriptor_of(resource).names_unit && (!is_warm(resource) || (obeys_unit(resource) && !is_clone(resource)));
}

std::vector<std::filesystem::path> installed_unit_conditions() {
    std::vector<std::filesystem::path> files;
    auto const [persistent, runtime] = unit_files::unit_directories();
    for (auto const& root : {os::kept_units_directory(), persistent, runtime})
        for (auto const& directory : unit_files::entries_of_directory(root)) {
            if (!directory.string().ends_with(".d")) continue;
            for (auto const& file : unit_files::entries_of_directory(directory))
                if (file.filename().string().starts_with(unit_files::drop_in_prefix)) files.push_back(file);
        }
    return files;
}

void remove_unit_conditions_except(std::set<std::string> const& titles, std::string const& run_dir) {
    bool removed = false;
    for (auto const& file : installed_unit_conditions()) {
        std::string const text = unit_files::read_text(file);
        bool const ours = text.find(unit_files::condition_prefix(run_dir)) != std::string::npos;
        if (!ours || titles.contains(text.substr(0, text.find('\n') + 1))) continue;
        auto const released = os::release_kept_unit(file.parent_path().stem(), file.filename());
        if (released) removed = unit_files::remove_drop_in(file) || *released || removed;
    }
    if (removed) ask_systemd_to_reload();
}

std::map<std::string, std::string> unit_names_by_group(Spec const& spec) {
    std::map<std::string, std::string> names;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (descriptor_of(resource).names_unit) names[group.name] += " " + resource.attributes.at("unit");
    return names;
}

// A daemon that a test or the demo has started must leave the machine's shutdown order alone.
bool runs_as_clusterd_service() {
    char* unit = nullptr;
    bool const is_ours = sd_pid_get_unit(0, &unit) >= 0 && std::string_view(unit) == "clusterd.service";
    std::free(unit);
    return is_ours;
}

}  // namespace

ManagedUnits::ManagedUnits(Loop& loop, NodeIndex self, std::string run_dir)
    : loop_(loop), self_(self), run_dir_(std::move(run_dir)), published_(unit_files::read_text(run_dir_ + "/owned-units")) {
    // An earlier worker may have left markers.
    for (auto const& directory : unit_files::entries_of_directory(unit_files::marker_root(run_dir_)))
        marked_.insert(directory.filename());
}

void ManagedUnits::follow(ConfigPtr const& config, DecisionPtr const& decision, bool has_permit) {
    if (config == config_ && decision == decision_ && has_permit == has_permit_) return;
    bool const reconfigured = std::exchange(config_, config) != config;
    decision_ = decision;
    has_permit_ = has_permit;
    if (reconfigured) {
        units_of_groups_ = unit_names_by_group(config_->spec);
        update_drop_ins();
    }
    update_maintenance_markers();
    publish_owned_units();
}

void ManagedUnits::update_drop_ins() {
    if (sd_booted() <= 0 && std::getenv("CLUSTERD_SYSTEMD_UNITS") == nullptr) return;
    std::set<std::string> titles;
    for (GroupSpec const& group : config_->spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (has_unit_condition(resource))
                titles.insert(unit_files::drop_in_title(resource.name, resource.attributes.at("unit")));
            else if (resource.traits.replicated)
                titles.insert(unit_files::drop_in_title(resource.name, server_instance(resource)));
            else if (Attributes const given(resource.attributes); resource.type == "container")
                titles.insert({unit_files::drop_in_title(resource.name, given.text("former-unit")),
                               os::ContainerLock(resource.name, given.text("container")).title()});
    if (!thread_) thread_ = std::make_unique<IoThread>("units", loop_);
    thread_->run([titles = std::move(titles), run_dir = run_dir_, config = config_] {
        as_any_thread();
        remove_unit_conditions_except(titles, run_dir);
        if (runs_as_clusterd_service()) update_runtime_drop_ins(config->spec);
    });
}

std::set<std::string> ManagedUnits::resources_in_maintenance() const {
    std::set<std::string> names;
    if (!decision_ || !has_permit_) return names;
    for (auto const& [name, state] : decision_->groups) {
        if (state.maintenance_until == 0 || state.owner != self_ || state.draining_to) continue;
        auto const& groups = config_->spec.groups;
        auto const group = std::find_if(groups.begin(), groups.end(), [&key = name](auto const& g) { return g.name == key; });
        if (group == groups.end()) continue;
        auto const is_offline = [&placed = state](std::string const& each) {
            return !placed.wanted_online || placed.held_offline.contains(each);
        };
        for (ResourceSpec const& resource : group->resources) {
            // A package's script would start an enabled unit, perhaps without its data.
            if (obeys_unit(resource) && std::ranges::any_of(with_dependencies(*group, resource.name), is_offline)) continue;
            if (has_unit_condition(resource) || descriptor_of(resource).is_guest) names.insert(resource.name);
        }
    }
    return names;
}

// The run directory is in memory, so this does not block the loop.
void ManagedUnits::update_maintenance_markers() {
    auto const marker = [this](std::string const& resource) {
        return unit_files::marker_root(run_dir_) / resource / unit_files::maintenance_marker;
    };
    std::set<std::string> wanted = resources_in_maintenance();
    for (std::string const& resource : marked_)
        if (!wanted.contains(resource)) unlink(marker(resource).c_str());
    for (std::string const& resource : wanted) unit_files::create_marker(marker(resource));
    marked_ = std::move(wanted);
}

// packaging/debian/apt-hook reads this file. Each line has a group, the end of its maintenance or 0, and its units.
void ManagedUnits::publish_owned_units() {
    if (!decision_) return;
    std::string text;
    for (auto const& [group, units] : units_of_groups_) {
        auto const state = decision_->groups.find(group);
        if (state == decision_->groups.end() || state->second.owner != self_ || !state->second.wanted_online) continue;
        text += group + " " + std::to_string(state->second.maintenance_until) + units + "\n";
    }
    if (text != published_ && unit_files::replace_text(std::filesystem::path(run_dir_) / "owned-units", text)) published_ = text;
}

}  // namespace clusterd

// See managed_units.hpp.
#include "clusterd/shell/managed_units.hpp"

#include "clusterd/core/warm.hpp"
#include "resources/unit_files.hpp"

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include <unistd.h>
#include <algorithm>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

bool has_unit_condition(ResourceSpec const& resource) {
    return resource.type == "service" && !is_warm(resource);
}

// Empty if the directory cannot be read.
std::vector<std::filesystem::path> entries_of_directory(std::filesystem::path const& directory) {
    std::vector<std::filesystem::path> entries;
    std::error_code error;
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error))
        entries.push_back(it->path());
    return entries;
}

std::vector<std::filesystem::path> installed_unit_conditions() {
    std::vector<std::filesystem::path> files;
    for (auto const& root : unit_files::unit_directories())
        for (auto const& directory : entries_of_directory(root)) {
            if (!directory.string().ends_with(".service.d")) continue;
            for (auto const& file : entries_of_directory(directory))
                if (file.filename().string().starts_with(unit_files::drop_in_prefix)) files.push_back(file);
        }
    return files;
}

// If this fails, systemd keeps the removed condition until its next reload, and `systemctl start` says that one is needed.
void ask_systemd_to_reload() {
    char const* const for_tests = std::getenv("CLUSTERD_SYSTEMD_ADDRESS");
    sd_bus* bus = nullptr;
    if (sd_bus_new(&bus) < 0) return;
    if (sd_bus_set_address(bus, for_tests != nullptr ? for_tests : "unix:path=/run/systemd/private") >= 0 && sd_bus_start(bus) >= 0)
        sd_bus_call_method(bus, "org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager",
                           "Reload", nullptr, nullptr, nullptr);
    sd_bus_close_unref(bus);
}

void remove_unit_conditions_except(std::set<std::string> const& titles, std::string const& run_dir) {
    bool removed = false;
    for (auto const& file : installed_unit_conditions()) {
        std::string const text = unit_files::read_text(file);
        bool const ours = text.find(unit_files::condition_prefix(run_dir)) != std::string::npos;
        if (ours && !titles.contains(text.substr(0, text.find('\n') + 1))) removed = unit_files::remove_drop_in(file) || removed;
    }
    if (removed) ask_systemd_to_reload();
}

}  // namespace

ManagedUnits::ManagedUnits(Loop& loop, NodeIndex self, std::string run_dir)
    : loop_(loop), self_(self), run_dir_(std::move(run_dir)) {
    // An earlier worker may have left markers.
    for (auto const& directory : entries_of_directory(unit_files::marker_root(run_dir_))) marked_.insert(directory.filename());
}

void ManagedUnits::follow(ConfigPtr const& config, DecisionPtr const& decision, bool has_permit) {
    if (config == config_ && decision == decision_ && has_permit == has_permit_) return;
    bool const reconfigured = std::exchange(config_, config) != config;
    decision_ = decision;
    has_permit_ = has_permit;
    if (reconfigured) remove_obsolete_drop_ins();
    update_maintenance_markers();
}

void ManagedUnits::remove_obsolete_drop_ins() {
    if (sd_booted() <= 0 && std::getenv("CLUSTERD_SYSTEMD_UNITS") == nullptr) return;
    std::set<std::string> titles;
    for (GroupSpec const& group : config_->spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (has_unit_condition(resource))
                titles.insert(unit_files::drop_in_title(resource.name, resource.attributes.at("unit")));
    if (!thread_) thread_ = std::make_unique<IoThread>("units", loop_);
    thread_->run([titles = std::move(titles), run_dir = run_dir_] {
        as_any_thread();
        remove_unit_conditions_except(titles, run_dir);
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
        for (ResourceSpec const& resource : group->resources)
            if (has_unit_condition(resource)) names.insert(resource.name);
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

}  // namespace clusterd

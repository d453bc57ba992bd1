#include "resources/commands/pulled_steps.hpp"

#include "clusterd/platform/os/unit_files.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

constexpr char step_remark[] = "# That resource's unit pulls this one in, so it runs only on the same node.\n";

// A package's unit may serve the whole machine.
bool is_step_of(SystemdManager& bus, std::string const& step, std::set<std::string> const& users) {
    if (!step.ends_with(".service") || users.contains(step)) return false;
    UnitRelations const relations = bus.relations(step);
    if (!(relations.file.starts_with("/etc/") || relations.file.starts_with("/usr/local/")) || !relations.triggered_by.empty())
        return false;
    auto const state = bus.state(step);
    return state && state->type == "oneshot" &&
           std::ranges::all_of(std::array{"RequiredBy", "WantedBy", "BoundBy"}, [&](char const* relation) {
               return std::ranges::all_of(bus.related(step, relation),
                                          [&](std::string const& user) { return users.contains(user); });
           });
}

std::set<std::string> steps_of(SystemdManager& bus, std::string const& id, UnitCondition const& condition) {
    std::set<std::string> found{id};
    for (std::vector<std::string> open{id}; !open.empty();) {
        std::string const unit = open.back();
        open.pop_back();
        for (char const* const relation : {"Requires", "Wants", "BindsTo"})
            for (std::string const& other : bus.related(unit, relation))
                if (is_step_of(bus, other, found) && !condition.belongs_to_another_resource(other)) {
                    found.insert(other);
                    open.push_back(other);
                }
    }
    found.erase(id);
    return found;
}

}  // namespace

Result<bool> confine_pulled_steps(SystemdManager& bus, std::string const& id, UnitCondition const& condition) {
    std::set<std::string> const steps = steps_of(bus, id, condition);
    if (!bus.state(id)) return false;  // A systemd that did not respond has named no step.
    bool changed = false;
    for (auto const& directory : unit_files::unit_directories())
        for (auto const& folder : unit_files::entries_of_directory(directory))
            if (std::string const unit = folder.stem(); folder.extension() == ".d" && !steps.contains(unit) &&
                                                        condition.installed_text(unit).find(step_remark) != std::string::npos)
                changed = condition.uninstall(unit) || changed;
    for (std::string const& step : steps) {
        auto const written = condition.install_instead(step, step_remark + ("[Unit]\n" + condition.condition_line()) + "\n");
        if (!written) return written;
        changed = changed || *written;
    }
    return changed;
}

}  // namespace clusterd

// Diagnoses the resources that were stopped with systemctl.
#include "clusterd/diagnosis/diagnosis_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::diagnosing {
namespace {

bool awaits_choice_of_copy(Status const& status, std::string const& resource) {
    auto const replicated = status.replicated.find(resource);
    return replicated != status.replicated.end() && std::ranges::any_of(replicated->second.copies, [](CopyStatus const& copy) {
               return copy.undecided || copy.kept || copy.state.cannot_start;
           });
}

bool has_started_without_data(Status const& status, std::string const& resource, NodeIndex owner) {
    auto const replicated = status.replicated.find(resource);
    if (replicated == status.replicated.end() || awaits_choice_of_copy(status, resource)) return false;
    auto const& copies = replicated->second.copies;
    return copies[at(owner)].state.role == CopyRole::replica && !copies[at(owner)].current && copies[at(other(owner))].current;
}

// The hold of a database lasts until its server runs, so it is still there after a restart that has failed.
bool examine_failed_start(Findings& found, GroupStatus const& group, ResourceStatus const& resource) {
    auto const replicated = found.status.replicated.find(resource.name);
    if (replicated == found.status.replicated.end() || resource.hold->state == HoldStatus::State::interrupted) return false;
    CopyStatus const& copy = replicated->second.copies[at(*group.owner)];
    if (!copy.state.cannot_start || copy.undecided || copy.kept) return false;
    std::string const& owner = found.status.nodes[at(*group.owner)].name;
    Finding& finding = found.add(Cause::resource_failed,
                                 fmt::format("The server of {} cannot start on {}: {}", resource.name, owner, copy.state.message),
                                 fmt::format("Remove the cause, and start the database's unit on {}.", owner));
    finding.summary = fmt::format("the server of {} cannot start", resource.name);
    finding.group = group.name;
    finding.resource = resource.name;
    finding.node = owner;
    finding.requests_fail = true;
    return true;
}

}  // namespace

bool examine_hold(Findings& found, GroupStatus const& group, ResourceStatus const& resource) {
    if (!resource.hold || !group.owner) return false;
    if (examine_failed_start(found, group, resource)) return true;
    HoldStatus const& hold = *resource.hold;
    std::string const& owner = found.status.nodes[at(*group.owner)].name;
    std::string const& name = hold.unit.empty() ? resource.name : hold.unit;
    Advice const start =
        hold.unit.empty()
            ? Advice("start the database's unit on " + owner)
            : advice_from("run '{}' on {}", {shell_step("systemctl start " + hold.unit, First::work_done, owner), owner});
    std::string const fact = fmt::format("{} was stopped with systemctl at {}", name, found.time(hold.since_wall_ms));
    Finding* finding = nullptr;
    if (hold.state == HoldStatus::State::interrupted)
        finding = &found.add(Cause::hold_interrupted, fact + ", and its node was then lost. Its data may be half restored.",
                             "Check the data, and then " + start + ".");
    else
        finding = &found.add(hold.state == HoldStatus::State::held ? Cause::unit_held : Cause::hold_forgotten,
                             fact + ". It stays stopped, and its data stays available.", "When your work is done, " + start + ".");
    if (!hold.disabled_on.empty()) {
        finding->message += fmt::format(" It is disabled or masked on {}, so a reboot does not start it.", hold.disabled_on);
        finding->next += fmt::format(" Unmask and enable it on {} first.", hold.disabled_on);
        if (hold.unit.starts_with("postgresql@"))
            finding->next = fmt::format(
                "If pg_upgradecluster has replaced it, leave it stopped, and repeat 'clusterctl protect' for the application on "
                "{}. Otherwise unmask and enable it on {}, and {}.",
                owner, hold.disabled_on, start.text);
    }
    if (has_started_without_data(found.status, resource.name, *group.owner)) {
        std::string const& peer = found.status.nodes[at(other(*group.owner))].name;
        finding->message = fmt::format("{}. Its start has failed, because the copy on {} is not current.", fact, owner);
        finding->advise(advice_from("To restore a backup, stop the unit first. To use the data on {}: {}",
                                    {peer, ctl_step("copy use " + resource.name + " --node " + peer, First::choice)}));
    }
    finding->summary = name + (hold.state == HoldStatus::State::forgotten ? " is still stopped" : " is stopped");
    finding->group = group.name;
    finding->resource = resource.name;
    return resource.report.state != ResourceState::failed && !awaits_choice_of_copy(found.status, resource.name);
}

}  // namespace clusterd::diagnosing

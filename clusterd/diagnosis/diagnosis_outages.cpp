// The findings on a resource's crashes, and on why its group has not failed over.
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/stay_text.hpp"

#include <fmt/format.h>

namespace clusterd::diagnosing {
namespace {

std::string const& standby_of(Findings const& found, GroupStatus const& group) {
    return found.status.nodes[at(other(group.owner.value_or(found.status.self)))].name;
}

Finding& add_for_resource(Findings& found, Cause cause, GroupStatus const& group, ResourceStatus const& resource,
                          std::string const& summary) {
    Finding& finding = found.add(cause, summary);
    finding.summary = summary;
    finding.group = group.name;
    finding.resource = resource.name;
    return finding;
}

}  // namespace

void explain_stay(Findings& found, GroupStatus const& group, ResourceStatus const& resource, std::size_t place) {
    ResourceReport const& report = resource.report;
    if (report.stay == Stay::none || resource.stale_ms > 0) return;
    if (place == found.all.size()) {
        if (!found.has_room_for(Cause::resource_message)) return;
        add_for_resource(found, Cause::resource_message, group, resource, resource.name + " is being restarted after a failure");
    }
    std::string& message = found.all[place].message;
    message += message.ends_with('.') ? " " : ". ";
    message += stay_sentence(report.stay, standby_of(found, group),
                             report.stays_until_wall_ms == 0 ? "" : found.time(report.stays_until_wall_ms));
}

// One crash that systemd has repaired has its event, and is no problem.
void report_crashes(Findings& found, GroupStatus const& group, ResourceStatus const& resource) {
    if (resource.report.fault_follows || !found.has_room_for(Cause::resource_restarted)) return;
    auto const crashes = static_cast<std::size_t>(resource.report.crashes);
    Finding& finding = add_for_resource(found, Cause::resource_restarted, group, resource,
                                        fmt::format("{} crashed {} recently", resource.name, counted(crashes, "time")));
    finding.message += fmt::format(", and systemd restarted it. After {} crashes within 15 minutes, the group is tried on {}.",
                                   crash_limit, standby_of(found, group));
    if (crashes == 1) finding.severity = Severity::info;
    finding.advise(advice_from("'{}' lists the crashes. To clear the count: {}",
                               {ctl_step("why " + resource.name), ctl_step("reset " + resource.name, First::cause_removed)}));
}

}  // namespace clusterd::diagnosing

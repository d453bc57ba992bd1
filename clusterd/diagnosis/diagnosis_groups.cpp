// Diagnoses groups and resources.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/diagnosis/general_advice.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::diagnosing {
namespace {

// In a start period, a failed check counts as `degraded`. The released format of a report tells that apart only in its message.
bool last_check_failed(ResourceReport const& report) {
    std::string_view const starting = catalogue_entry(ReasonCode::health_check_starting).line;
    return report.health == Health::failed || report.message.starts_with(starting.substr(0, starting.find('{')));
}

// The end of a sentence that tells until when earlier failures count against a limit.
std::string counting_until(Findings const& found, std::vector<std::int64_t> const& times) {
    if (times.empty()) return {};
    if (times.size() == 1) return "; this failure counts against the limit until " + found.time(times.front());
    return fmt::format("; the first failure counts against the limit until {}, and the last failure until {}",
                       found.time(times.front()), found.time(times.back()));
}

class GroupExaminer {
public:
    GroupExaminer(Findings& found, GroupStatus const& group) : found_(found), group_(group) {}

    void examine() {
        examine_policy();
        for (auto const& check : group_.checks) examine_check(check);
        if (awaits_first_report(found_, group_)) return;
        // Without a permit or without the owner, nothing is known of the resources, and another finding explains why.
        bool const owner_lost = group_.owner == other(found_.status.self) && found_.status.role != Role::joined;
        bool const unknowable = owner_lost || !holds_permit(found_.status) || found_.has(Cause::starting);
        bool explained = false;
        for (auto const& resource : group_.resources) {
            bool const stuck = resource.report.state == ResourceState::failed || (resource.report.blocked && group_.wanted_online);
            if (examine_hold(found_, group_, resource)) continue;
            bool const not_promoted = examine_copies(found_, resource.name);
            if (stuck || (!unknowable && !not_promoted)) examine_resource(resource);
            examine_clone(resource);
            explained = explained || stuck || not_promoted;
        }
        if (!is_amiss(group_) || explained || !holds_permit(found_.status) || found_.has(Cause::starting)) return;
        if (owner_lost) return report_not_taken_over();
        auto const held = std::ranges::find_if(group_.resources, &ResourceStatus::held_offline);
        if (held != group_.resources.end()) return report_held_offline(*held);
        report_offline();
    }

private:
    // `what` is the summary, and it begins the message.
    void add(Cause cause, std::string const& what, std::string const& rest, Advice next = {},
             ResourceStatus const* resource = nullptr) {
        if (!found_.has_room_for(cause)) return;
        Finding& finding = found_.add(cause, what + rest, std::move(next));
        finding.summary = what;
        finding.group = group_.name;
        if (resource == nullptr) return;
        finding.resource = resource->name;
        finding.requests_fail =
            cause == Cause::shared_fault || (cause == Cause::resource_unhealthy && last_check_failed(resource->report));
    }

    void report_not_taken_over() {
        if (is_persistent_maintenance(group_.maintenance_until))
            return add(Cause::group_offline, group_.name + " has not been taken over",
                       fmt::format(" from {}, because its maintenance is persistent.", found_.peer.name),
                       "To let this node start it: " + ctl_step("maintenance off " + group_.name, First::choice));
        if (group_.failover.answer == failover_answer::manual)
            return add(Cause::group_offline, group_.name + " has not been taken over",
                       fmt::format(" from {}: {}. {}", found_.peer.name, verdict_label(group_.failover), group_.failover.reason),
                       fmt::format("Bring {} back.", found_.peer.name));
        add(Cause::group_offline, group_.name + " has not been taken over",
            fmt::format(" from {}, so its state is unknown.", found_.peer.name),
            advice_from("A takeover follows automatically if {} has stopped and the group is allowed to run on this node. If no "
                        "takeover follows: {}",
                        {found_.peer.name, ctl_step("why " + group_.name)}));
    }

    Advice how_to_start() const {
        if (group_.maintenance_until != 0) return "clusterd starts nothing in this group until the maintenance ends.";
        return "To start the whole group: " + ctl_step("online " + group_.name, First::work_done);
    }

    void report_held_offline(ResourceStatus const& first) {
        for (Finding const& each : found_.status.typed_warnings)
            if (each.cause == Cause::filesystem_damaged && each.group == group_.name)
                return add(Cause::group_offline, fmt::format("{} is {}", group_.name, spell(group_.state)),
                           fmt::format(", and its filesystem {} needs a repair.", each.resource), each.advice());
        auto const others = static_cast<std::size_t>(std::ranges::count_if(group_.resources, &ResourceStatus::held_offline)) - 1;
        add(Cause::group_offline, fmt::format("{} is {}", group_.name, spell(group_.state)),
            fmt::format(": an operator's command keeps {}{} offline.", first.name,
                        others == 0 ? "" : " and " + counted(others, "other resource")),
            "'" + ctl_step("events") + "' shows who gave the command. " + how_to_start());
    }

    void report_offline() {
        // The last change may be the loss of a peer that has since returned.
        bool const tells_cause = !group_.cause.empty() && !found_.peer_heard();
        add(Cause::group_offline, fmt::format("{} is {}", group_.name, spell(group_.state)),
            fmt::format(", but it should be online{}.", tells_cause ? " (last change: " + group_.cause + ")" : ""),
            advice_from("See what happened with '{}'. {}", {ctl_step("why " + group_.name), how_to_start()}));
    }

    void examine_policy() {
        std::string const& name = group_.name;
        if (group_.maintenance_until != 0) {
            bool const endless = group_.maintenance_until >= persistent_maintenance_ms;
            add(Cause::maintenance, name + " is in maintenance",
                (endless ? "" : " until " + found_.time(group_.maintenance_until)) + ": failed resources are not restarted" +
                    (is_persistent_maintenance(group_.maintenance_until) ? ", and the other node does not take over." : "."),
                "When your maintenance work is done: " + ctl_step("maintenance off " + name, First::work_done));
        }
        if (!group_.note.empty() && found_.has_room_for(Cause::group_held)) {
            Finding& finding = found_.add(Cause::group_held, group_.note);
            finding.summary = name + " stays on its node for now";
            finding.group = name;
        }
        if (group_.failover_limit <= 0 || group_.failovers_in_window <= 0) return;
        std::string const until = counting_until(found_, group_.failovers_until);
        if (group_.failover_backoff) {
            add(Cause::recent_failovers, name + " failed over",
                fmt::format(" {} recently{}.", counted(static_cast<std::size_t>(group_.failovers_in_window), "time"), until));
        } else if (group_.failovers_in_window >= group_.failover_limit) {
            add(Cause::failover_limit,
                fmt::format("{} has reached its limit of {}", name,
                            counted(static_cast<std::size_t>(group_.failover_limit), "failover")),
                " and will not move after another failure" + until + ".", "To allow failovers again: " + ctl_step("reset " + name));
        } else {
            add(Cause::recent_failovers, name + " failed over",
                fmt::format(" {} recently (the limit is {}){}.",
                            counted(static_cast<std::size_t>(group_.failovers_in_window), "time"), group_.failover_limit, until));
        }
    }

    void examine_check(GroupCheckStatus const& check) {
        for (auto const node : {NodeIndex::a, NodeIndex::b}) {
            auto const& result = check.nodes[at(node)];
            if (!result || !group_.wanted_online || result->settling) continue;
            if (result->state != CheckState::failing && result->state != CheckState::unknown) continue;
            add(group_.owner == node ? Cause::group_check_failing : Cause::standby_check_failing,
                fmt::format("check {} of {} {} on {}", check.label, group_.name,
                            result->state == CheckState::failing ? "is failing" : "has no result",
                            found_.status.nodes[at(node)].name),
                fmt::format(" since {}: {}", found_.time(result->since_wall_ms), result->message));
        }
    }

    Advice advice_for_failure(ResourceStatus const& resource) const {
        if (group_.maintenance_until != 0)
            return "The resource is started again when you run: " + ctl_step("maintenance off " + group_.name, First::work_done);
        std::int64_t const retry = resource.report.retry_wall_ms;
        std::string const probation = resource.report.probation == Probation::none
                                          ? ""
                                          : "The resource is new and on probation, so its failure does not move the group. ";
        return probation + (retry > 0 ? "The next attempt to start the resource is at " + found_.time(retry) + ". " : "") +
               "After fixing the cause, start the resource: " + ctl_step("reset " + resource.name, First::cause_removed);
    }

    static Advice advice_on_health(ResourceStatus const& resource) {
        if (resource.type != "mirror") return {};
        return "A synchronisation needs no action. Otherwise, see '" + ctl_step("check-standby") + "'.";
    }

    void examine_state(ResourceStatus const& resource) {
        ResourceReport const& report = resource.report;
        std::string const& name = resource.name;
        std::string const why = report.message.empty() ? "" : ": " + report.message;
        if (report.fault_follows) {
            add(Cause::fault_follows, name + " fails on both nodes", ", so it is restarted where it is" + (why.empty() ? "." : why),
                "The cause is probably in the application: read its log. To allow failovers again: " +
                    ctl_step("reset " + group_.name, First::cause_removed),
                &resource);
        } else if (report.shared_fault) {
            add(Cause::shared_fault, name + " is unavailable", why + ". A move would not help, so the group stays.", {}, &resource);
        } else if (report.blocked && group_.wanted_online) {
            add(Cause::resource_waiting, name + " is waiting" + why, "", {}, &resource);
        } else if (report.state == ResourceState::failed) {
            add(Cause::resource_failed, name + " failed", why, advice_for_failure(resource), &resource);
        } else if (report.probation == Probation::failed && group_.wanted_online && !resource.held_offline) {
            // The finding lasts through the retries, so that they send no further alerts.
            add(Cause::resource_failed, name + " failed", " and is being tried again" + (why.empty() ? "." : why),
                advice_for_failure(resource), &resource);
        } else if (report.state == ResourceState::unknown && group_.wanted_online) {
            add(Cause::resource_unknown, name + " is in an unknown state", why, {}, &resource);
        } else if (resource.type == "print-queue" && report.health == Health::degraded && !report.message.empty()) {
            add(Cause::resource_message, name, why, {}, &resource);  // A paused printer is no fault of the pair.
        } else if (report.health != Health::ok && report.health != Health::none) {
            add(Cause::resource_unhealthy, fmt::format("{}'s health is {}", name, spell(report.health)), why,
                advice_on_health(resource), &resource);
        } else if (!report.message.empty()) {
            add(Cause::resource_message, name, why, {}, &resource);
        }
    }

    void examine_resource(ResourceStatus const& resource) {
        std::size_t const earlier = found_.all.size();
        examine_state(resource);
        explain_stay(found_, group_, resource, earlier);
        if (resource.report.crashes > resource.report.restarts_in_window) return report_crashes(found_, group_, resource);
        if (resource.report.restarts_in_window > 0 && !resource.report.fault_follows &&
            found_.has_room_for(Cause::resource_restarted)) {
            auto const restarts = static_cast<std::size_t>(resource.report.restarts_in_window);
            std::string const until =
                resource.restarts_until.size() == restarts ? counting_until(found_, resource.restarts_until) : "";
            add(Cause::resource_restarted, fmt::format("{} was restarted {} recently", resource.name, counted(restarts, "time")),
                (resource.last_failure.empty() ? "" : " (last failure: " + resource.last_failure + ")") + until + ".",
                advice_from("'{}' lists the failures. To clear the restart count: {}",
                            {ctl_step("why " + resource.name), ctl_step("reset " + resource.name, First::cause_removed)}),
                &resource);
        }
        if (resource.stale_ms > 0) {
            add(Cause::resource_stale, resource.name + " was last reported " + age_text(resource.stale_ms) + " ago", ".", {},
                &resource);
        }
    }

    void examine_clone(ResourceStatus const& resource) {
        if (!resource.on_standby || !group_.owner || resource.on_standby->state != ResourceState::failed) return;
        std::string const& node = found_.status.nodes[at(other(*group_.owner))].name;
        std::string const& message = resource.on_standby->message;
        add(Cause::standby_not_ready, fmt::format("{} failed on the standby node {}", resource.name, node),
            message.empty() ? "." : ": " + message,
            "After fixing the cause, you can start the resource at once: " +
                ctl_step("reset " + resource.name, First::cause_removed),
            &resource);
    }

    Findings& found_;
    GroupStatus const& group_;
};

GroupStatus const* group_of_copied(Status const& status, std::string const& resource) {
    for (GroupStatus const& group : status.groups)
        for (DataStatus const& data : group.data)
            if (data.resource == resource && data.storage == "copy") return &group;
    return nullptr;
}

// One finding covers the directories of a group, and one command accepts their loss.
void report_outdated_copy(Findings& found, GroupStatus const& group, std::string const& resource, OldCopy const& old) {
    std::vector<std::string_view> names;
    for (auto const& [name, mark] : found.status.old_copies)
        if (mark.node == old.node && std::ranges::count(group.data, name, &DataStatus::resource) > 0) names.emplace_back(name);
    if (names.front() != resource) return;
    std::string const& node = found.status.nodes[at(old.node)].name;
    NodeStatus const& newer = found.status.nodes[at(other(old.node))];
    auto const is_gone = [](NodeStatus const& each) { return each.state == NodeState::down || each.state == NodeState::unknown; };
    Advice next = "This warning ends when the copy has caught up.";
    if (is_gone(found.status.nodes[at(old.node)])) next = fmt::format("Bring {} back, so that its copy can catch up.", node);
    if (is_gone(newer)) next = advice_on_lost_data(newer.name);
    Finding& finding =
        found.add(Cause::outdated_replica,
                  fmt::format("The copy of {} on {} has been outdated since {}. The later writes of {} are missing, "
                              "and perhaps some earlier ones, so group {} cannot run on {}.",
                              fmt::join(names, ", "), node, found.time(old.since_wall_ms), newer.name, group.name, node),
                  std::move(next));
    finding.summary = fmt::format("the data of {} on {} is outdated", group.name, node);
    finding.node = node;
    finding.group = group.name;
    if (is_gone(newer)) finding.severity = Severity::error;
}

// A mark outlives its resource, because the resource may return.
void report_unused_mark(Findings& found, std::string const& name, OldCopy const& old) {
    std::string const& node = found.status.nodes[at(old.node)].name;
    Finding& finding =
        found.add(Cause::outdated_replica,
                  fmt::format("{} is no longer in the configuration, but its copy on {} is still marked as outdated.", name, node),
                  "If it will not return, remove the mark: " + ctl_step("copy accept-loss " + name, First::choice));
    finding.summary = "a removed resource has an outdated copy";
    finding.severity = Severity::info;
}

bool may_have_mirrors(Status const& status) {
    return status.groups.empty() || std::ranges::any_of(status.groups, [](GroupStatus const& group) {
               return std::ranges::count(group.resources, "mirror", &ResourceStatus::type) > 0;
           });
}

void examine_replicas(Findings& found) {
    for (auto const& [mirror, old] : found.status.old_copies) {
        if (GroupStatus const* const group = group_of_copied(found.status, mirror)) {
            report_outdated_copy(found, *group, mirror, old);
            continue;
        }
        if (!may_have_mirrors(found.status)) {
            report_unused_mark(found, mirror, old);
            continue;
        }
        std::string const& node = found.status.nodes[at(old.node)].name;
        NodeStatus const& newer = found.status.nodes[at(other(old.node))];
        bool const gone = newer.state == NodeState::down || newer.state == NodeState::unknown;
        Finding& finding = found.add(
            Cause::outdated_replica,
            fmt::format("The replica of {} on {} has been outdated since {}. The later writes of {} are missing, so the group that "
                        "uses the replica cannot run on {}.",
                        mirror, node, found.time(old.since_wall_ms), newer.name, node),
            gone ? advice_on_lost_data(newer.name)
                 : "This warning ends when DRBD has resynchronised the replica. To check: " + ctl_step("check-standby"));
        finding.node = node;
        if (gone) finding.severity = Severity::error;
    }
}

}  // namespace

void examine_groups(Findings& found) {
    Status const& status = found.status;
    if (status.confirm_until != 0) {
        bool const maintained =
            std::ranges::any_of(status.groups, [](GroupStatus const& group) { return group.maintenance_until != 0; });
        found.add(Cause::config_unconfirmed,
                  fmt::format(
                      "The configuration (revision {}) will be rolled back at {} unless you confirm the configuration.{}",
                      status.origin.revision, found.time(status.confirm_until),
                      maintained ? " A rollback that must stop a resource in maintenance waits until the maintenance ends." : ""));
    }
    examine_replicas(found);
    for (auto const& group : status.groups) GroupExaminer(found, group).examine();
}

}  // namespace clusterd::diagnosing

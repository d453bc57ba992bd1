// Diagnoses replicated resources.
#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/diagnosis/comparison_status.hpp"
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/replication_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::diagnosing {
namespace {

constexpr char const* advice_on_locks = "End the transaction that holds the lock, or the statement that is first in the queue.";

// Such a copy is left when the cluster has gone on without its node.
bool is_merely_superseded(CopyStatus const& copy) {
    return copy.kept && !copy.state.foreign && !copy.state.attributes.contains(copy_damage_key);
}

class CopyExaminer {
public:
    CopyExaminer(Findings& found, std::string const& resource)
        : found_(found),
          resource_(resource),
          replication_(found.status.replicated.at(resource)),
          text_(found.status, resource, found.time) {}

    // Returns true if a finding explains why the resource is not online.
    bool examine() {
        auto const primary = primary_of(replication_);
        bool asks = false;
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            CopyStatus const& copy = replication_.copies[at(node)];
            report_risks(node);
            asks = asks || (!primary && (copy.undecided || copy.state.foreign_server));
            if (copy.state.foreign_server)
                report_foreign_server(node);
            else if (copy.undecided)
                report_unknown(node);
            else if (copy.kept)
                report_kept(node);
            else if (primary == other(node) && !copy.current)
                report_not_current(node);
        }
        if (asks) return true;
        auto const refusal = text_.refusal();
        if (refusal) add(Cause::no_current_copy, resource_ + " has no copy that may be promoted", refusal->cause, refusal->next);
        return refusal || (!primary && text_.is_wanted() && (report_obstacles() || report_backlog()));
    }

private:
    std::string const& name(NodeIndex node) const { return found_.status.nodes[at(node)].name; }

    Advice choice_of(char const* verb, NodeIndex node) const {
        return ctl_step(fmt::format("copy {} {} --node {}", verb, resource_, name(node)), First::choice);
    }

    Finding& add(Cause cause, std::string summary, std::string message, Advice next) {
        Finding& finding = found_.add(cause, std::move(message), std::move(next));
        finding.summary = std::move(summary);
        finding.group = replication_.group;
        finding.resource = resource_;
        return finding;
    }

    // The owner's obstacle is usually reported already, as that of a blocked resource.
    bool report_obstacles() {
        auto const& groups = found_.status.groups;
        GroupStatus const& group = *std::ranges::find(groups, replication_.group, &GroupStatus::name);
        auto const waits = [this](ResourceStatus const& each) { return each.name == resource_ && each.report.blocked; };
        if (std::ranges::any_of(group.resources, waits)) return false;
        bool any = false;
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            std::string const obstacle = obstacle_of(replication_.copies[at(node)].state);
            if (obstacle.empty()) continue;
            std::string const summary = fmt::format("the server of {} cannot start on {}", resource_, name(node));
            add(Cause::resource_waiting, summary, fmt::format("{} is waiting on {}: {}", resource_, name(node), obstacle), "")
                .node = name(node);
            any = true;
        }
        return any;
    }

    bool applies_backlog(NodeIndex node) const {
        return replication_.copies[at(node)].state.attributes.contains(copy_applying_key);
    }

    bool report_backlog() {
        NodeIndex const node = applies_backlog(NodeIndex::a) ? NodeIndex::a : NodeIndex::b;
        if (!applies_backlog(node) || !replication_.copies[at(node)].current) return false;
        Advice const way_back =
            advice_from("Or, with {} running, go back to it and lose nothing: {}",
                        {name(other(node)), ctl_step("move " + replication_.group + " --to " + name(other(node)), First::choice)});
        add(Cause::resource_waiting, fmt::format("{} is applying its backlog on {}", resource_, name(node)),
            fmt::format("{} is promoted on {} when it has applied the log that it received. Its state: {}.", resource_, name(node),
                        text_.condition_of(node)),
            replication_.copies[at(other(node))].current ? "Wait. " + way_back : "Wait.")
            .node = name(node);
        return true;
    }

    bool blocks_commits(NodeIndex replica) const {
        return replication_.spec.mode == ReplicationMode::strict && replication_.copies[at(replica)].lag_bytes < 0;
    }

    void add_about_replica(Cause cause, NodeIndex node, std::string const& summary, std::string message, Advice next) {
        bool const blocks = primary_of(replication_) && blocks_commits(node);
        if (blocks) message += " Commits wait until the replica is connected, because of replication=\"strict\".";
        Finding& finding = add(cause, blocks ? "the commits of " + resource_ + " wait for its replica" : summary,
                               std::move(message), std::move(next));
        finding.node = name(node);
        if (blocks) finding.severity = Severity::error;
    }

    void report_warning(NodeIndex node) {
        CopyState const& state = replication_.copies[at(node)].state;
        Finding& finding = add(Cause::server_warning, fmt::format("the server of {} on {} needs attention", resource_, name(node)),
                               fmt::format("{} on {}: {}", resource_, name(node), state.warning), "");
        finding.node = name(node);
        std::string const refused = copy_property(state.attributes, copy_refuses_key);
        if (refused.empty() || state.role != CopyRole::primary) return;
        finding.requests_fail = true;
        if (refused == "writes") finding.fault = FaultKind::writes_refused;
        std::string const lock = refused == "writes" ? "" : copy_property(state.attributes, lock_wait_key);
        std::string const reason = lock.empty() ? copy_property(state.attributes, copy_refusal_key) : lock;
        finding.summary = fmt::format("{} refuses {}{}", resource_, refused == "writes" ? "writes" : "new connections",
                                      reason.empty() ? "" : ": " + reason);
        finding.advise(lock.empty() ? advice_from("Correct that on {}. If you have changed a file of settings, run: {}",
                                                  {name(node), ctl_step("reload " + resource_, First::cause_removed)})
                                    : Advice(advice_on_locks));
    }

    void report_lock_wait(NodeIndex node, std::string const& wait) {
        Finding& finding =
            add(Cause::server_warning, wait, fmt::format("{} on {}: {}.", resource_, name(node), wait), advice_on_locks);
        finding.node = name(node);
        finding.fault = FaultKind::stalled;
    }

    Advice advice_on_damage(NodeIndex node) const {
        CopyStatus const& replica = replication_.copies[at(other(node))];
        if (replica.state.attributes.contains(copy_damage_key))
            return "The other copy is damaged too, so the group stays. Repair that part, or restore it from a backup.";
        if (!replica.current)
            return "The group stays, because no other copy is current. Repair that part, or let the replica catch up.";
        return advice_from("Check the disk. If the group does not move by itself, repair that part, or use the other copy: {}",
                           {choice_of("use", other(node))});
    }

    void report_damage(NodeIndex node, std::string const& damage) {
        Finding& finding =
            add(Cause::server_warning, fmt::format("{} is damaged on {}: {}", resource_, name(node), damage),
                fmt::format("The files of {} on {} are damaged: {}.", resource_, name(node), damage), advice_on_damage(node));
        finding.node = name(node);
        finding.requests_fail = true;
        finding.fault = FaultKind::writes_refused;
    }

    void report_faults_of_primary(NodeIndex node) {
        CopyProperties const& facts = replication_.copies[at(node)].state.attributes;
        if (facts.contains(copy_damage_key)) report_damage(node, facts.at(copy_damage_key));
        if (facts.contains(lock_wait_key) && !facts.contains(copy_refuses_key)) report_lock_wait(node, facts.at(lock_wait_key));
    }

    void report_risks(NodeIndex node) {
        CopyState const& state = replication_.copies[at(node)].state;
        auto const report = [&](Cause cause, std::string summary, std::string message, Advice next) {
            add(cause, std::move(summary), std::move(message), std::move(next)).node = name(node);
        };
        if (state.commits_blocked)
            report(Cause::commits_blocked, fmt::format("the commits of {} are blocked", resource_),
                   fmt::format("The primary of {} on {} waits for a replica that is gone, and clusterd cannot end the wait: {}",
                               resource_, name(node), state.message),
                   "Fix that cause. clusterd keeps trying.");
        if (state.role == CopyRole::primary) report_faults_of_primary(node);
        if (!state.warning.empty()) report_warning(node);
        if (std::string const pending = copy_property(state.attributes, restart_pending_key); !pending.empty())
            report(Cause::restart_pending, fmt::format("{} needs a restart", resource_),
                   fmt::format("A restart of {} on {} is pending for: {}.", resource_, name(node), pending),
                   "To restart one server at a time: " + ctl_step("restart --rolling " + resource_, First::choice));
        for (OutsideWarning const& warning : outside_warnings_of(state))
            report(Cause::outside_replica, fmt::format("an outside replica of {} needs attention", resource_),
                   fmt::format("{} on {}: {}", resource_, name(node), warning.message), warning.next);
        bool const is_reported = node == NodeIndex::b && replication_.copies[0].state.unverified;
        if (state.unverified && !is_reported && replication_.copies[0].current && replication_.copies[1].current)
            report(Cause::copy_unverified, fmt::format("the copies of {} may differ", resource_),
                   fmt::format("The copies of {} may differ, and have not been compared yet.", resource_),
                   "Compare them: " + ctl_step("copy verify " + resource_));
    }

    void report_foreign_server(NodeIndex node) {
        std::string message =
            fmt::format("A server that clusterd did not start uses the copy of {} on {}. ", resource_, name(node));
        Advice next = "Stop that server. If the group is online and not in maintenance, clusterd stops it.";
        if (replication_.last_primary) {
            message += "Its writes are not replicated.";
        } else {
            message += "It may be in production, so clusterd leaves it alone and promotes nothing.";
            if (CopyState const& state = replication_.copies[at(node)].state; state.cannot_start)
                message += " Fix this first: " + state.message;
            next = advice_from("If {} has the right data, restart the database under clusterd: {}",
                               {name(node), choice_of("use", node)});
        }
        add(Cause::foreign_server, fmt::format("a server of {} on {} runs outside clusterd", resource_, name(node)), message, next)
            .node = name(node);
    }

    void report_unknown(NodeIndex node) {
        std::string const dispute = copy_property(replication_.copies[at(node)].state.attributes, "disputed");
        add(Cause::copy_unknown, fmt::format("choose the right copy of {}", resource_),
            fmt::format("The copy of {} on {} {} Nothing is promoted until you choose a copy. The other copy is then preserved.",
                        resource_, name(node),
                        dispute.empty() ? "has data that clusterd did not write, for example a restored backup."
                                        : "is not current. " + dispute),
            text_.choice_between(node))
            .node = name(node);
    }

    // One command discards all preserved copies of a node, so it is offered only if none needs a closer look.
    bool is_one_of_several_kept(NodeIndex node) const {
        int count = 0;
        for (auto const& [resource, each] : found_.status.replicated) {
            if (!each.copies[at(node)].kept) continue;
            if (!is_merely_superseded(each.copies[at(node)]) || difference_finding(found_.status, resource)) return false;
            ++count;
        }
        return count > 1;
    }

    void report_kept_damage(NodeIndex node, std::string const& damage) {
        add_about_replica(
            Cause::copy_kept, node, fmt::format("the copy of {} on {} is damaged", resource_, name(node)),
            fmt::format(
                "The copy of {0} on {1} is damaged, so clusterd preserves it: {2}. {0} has no replica and cannot fail over.",
                resource_, name(node), damage),
            advice_from("Check the disk of {}. Then overwrite the copy: {}", {name(node), choice_of("discard", node)}));
    }

    void report_kept(NodeIndex node) {
        if (std::string const damage = copy_property(replication_.copies[at(node)].state.attributes, copy_damage_key);
            !damage.empty())
            return report_kept_damage(node, damage);
        bool const foreign = replication_.copies[at(node)].state.foreign;
        std::string const cause = foreign ? "has data that clusterd did not write"
                                          : fmt::format("may have data that the copy on {} lacks", name(other(node)));
        std::string const dispute = copy_property(replication_.copies[at(node)].state.attributes, "disputed");
        std::string const reason =
            dispute.empty() ? fmt::format("The copy of {} on {} {}, so clusterd preserves the copy.", resource_, name(node), cause)
                            : fmt::format("clusterd preserves the copy of {} on {}. {}", resource_, name(node), dispute);
        Advice const alternative =
            foreign ? advice_from("If that copy is the right one: {}. Otherwise, save", {choice_of("use", node)}) : "Save";
        Advice const next = is_one_of_several_kept(node)
                                ? advice_from("Save what you need from the preserved copies on {}. Then overwrite them all: {}",
                                              {name(node), ctl_step("copy discard --all --node " + name(node), First::choice)})
                            : difference_finding(found_.status, resource_)
                                ? "Decide which copy is right before you overwrite one."
                                : advice_from("{} what you need from the copy on {}. Then overwrite the copy: {}",
                                              {alternative, name(node), choice_of("discard", node)});
        add_about_replica(Cause::copy_kept, node, fmt::format("the copy of {} on {} does not replicate", resource_, name(node)),
                          fmt::format("{} {} has no replica and cannot fail over.", reason, resource_), next);
    }

    Advice advice_for(NodeIndex node) const {
        CopyState const& state = replication_.copies[at(node)].state;
        if (state.role == CopyRole::unknown && found_.status.role != Role::joined)
            return fmt::format("Bring {} back, so that its replica can catch up.", name(node));
        if (state.role == CopyRole::stopped)
            return advice_from("If the replica does not start automatically, see '{}' and the server's log on {}.",
                               {ctl_step("why " + resource_), name(node)});
        if (state.streaming || state.role != CopyRole::replica || replication_.by_agent)
            return advice_from("If the replica makes no progress, see '{}'.{}", {ctl_step("why " + resource_), link_advice()});
        if (applies_backlog(node)) return "The replica first applies the log that it has already received.";
        if (state.needs_rebuild && replication_.copies[at(other(node))].state.attributes.contains(copy_damage_key))
            return advice_from("Repair the primary first. To copy it with its damage: {}", {choice_of("rebuild", node)});
        if (state.needs_rebuild) return "clusterd tries to rebuild the copy, unless the group is in maintenance.";
        return fmt::format("The replica is not receiving the log. If that lasts, check that {} can reach the primary's port.{}",
                           name(node), link_advice());
    }

    std::string link_advice() const {
        if (!found_.has(Cause::link_down)) return {};
        return " A link is down, and replication uses only the link that the attribute 'link' selects (by default the first).";
    }

    void report_not_current(NodeIndex node) {
        if (std::string const cause = hindrance_of(replication_.copies[at(node)].state); !cause.empty())
            return add_about_replica(Cause::replica_not_current, node, fmt::format("the replica of {} cannot catch up", resource_),
                                     fmt::format("Group {} cannot fail over, because the replica of {} on {} cannot catch up: {}.",
                                                 replication_.group, resource_, name(node), cause),
                                     "Fix that cause. clusterd keeps trying." + link_advice());
        add_about_replica(Cause::replica_not_current, node, fmt::format("the replica of {} is not current", resource_),
                          fmt::format("Group {} cannot fail over until the replica of {} on {} is current. Its state: {}.",
                                      replication_.group, resource_, name(node), text_.condition_of(node)),
                          advice_for(node));
    }

    Findings& found_;
    std::string const& resource_;
    ReplicationStatus const& replication_;
    ReplicationText text_;
};

}  // namespace

bool examine_copies(Findings& found, std::string const& resource) {
    // Without a permit, this node's decision may be out of date.
    if (!found.status.replicated.contains(resource) || !holds_permit(found.status) || found.has(Cause::starting)) return false;
    return CopyExaminer(found, resource).examine();
}

}  // namespace clusterd::diagnosing

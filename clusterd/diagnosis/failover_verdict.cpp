// The part of failover_verdict.hpp that follows from the present state. The answer "no" mirrors the planner's conditions for a
// takeover, and the system tests compare it with each power cut.
#include "clusterd/diagnosis/failover_verdict.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/freezing.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"
#include "clusterd/diagnosis/general_advice.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/wire/readiness_words.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace clusterd {
namespace {

constexpr std::size_t most_reasons_per_cause = 100;

constexpr std::array risks_to_failover{Cause::mirror_not_started, Cause::hold_interrupted, Cause::hold_forgotten,
                                       Cause::unit_held,          Cause::copies_differ,    Cause::state_unprotected,
                                       Cause::files_behind,       Cause::failover_limit,   Cause::gateway_unsteady,
                                       Cause::quorum_unreachable, Cause::quorum_unusable,  Cause::quorum_blank};

// What a node has found out about itself. The empty name stands for the whole node.
struct InspectedNode {
    explicit InspectedNode(std::optional<Readiness> const& report) : is_known(report.has_value()) {
        if (!report) return;
        looked_at.insert(report->looked_at.begin(), report->looked_at.end());
        awaited.insert(report->unchecked.begin(), report->unchecked.end());
        for (Finding const& lack : report->lacks) lacks.emplace(lack.resource, &lack);
    }
    bool is_known;
    std::set<std::string_view> looked_at, awaited;
    std::map<std::string_view, Finding const*> lacks;
};

struct VerdictFacts {
    Status const& status;
    InspectedNode own, peer;
    std::map<std::string, std::vector<Finding>> findings = {};  // By group. The empty name stands for the pair.
};

class FailoverJudge {
public:
    FailoverJudge(VerdictFacts const& facts, GroupSpec const& spec, GroupStatus const& group)
        : facts_(facts), status_(facts.status), spec_(spec), group_(group), standby_(other(group.owner.value_or(status_.self))) {}

    FailoverVerdict judge(FailoverVerdict verdict) const {
        auto const because = [&verdict](char const* answer, Finding const& finding) {
            verdict.answer = answer;
            verdict.code = finding.cause == Cause::other ? "" : cause_info(finding.cause).code;
            verdict.reason = fmt::format("{}.", trim_end(finding.message, ". "));
            Advice advice = finding.next.empty() ? general_advice(finding) : finding.advice();
            verdict.next = std::move(advice.text);
            verdict.steps = std::move(advice.steps);
            return verdict;
        };
        if (!group_.wanted_online) return {failover_answer::offline, "", verdict.loss, verdict.max_loss_ms};
        if (verdict.answer == failover_answer::no) return verdict;
        if (group_.owner) verdict.to = standby().name;
        verdict.left_out = group_.left_out;
        if (!verdict.left_out.empty() || leaves_state_behind()) {
            verdict.loss = failover_loss::unprotected_state;
            verdict.max_loss_ms = -1;
        }
        if (auto const found = with_cause(Cause::starting)) return because(failover_answer::unchecked, *found);
        if (verdict.answer == failover_answer::manual && has_lost_owner() && !unusable_data()) return verdict;
        if (auto const found = unusable_standby()) return because(failover_answer::no, *found);
        if (auto const found = unusable_data()) return because(failover_answer::no, *found);
        if (verdict.answer == failover_answer::manual) return verdict;
        if (auto const found = unusable_vote()) return because(failover_answer::manual, *found);
        if (auto const found = risk()) return because(failover_answer::at_risk, *found);
        if (auto const found = missing_check()) return because(failover_answer::unchecked, *found);
        return verdict;
    }

private:
    using Objection = std::optional<Finding>;

    NodeStatus const& standby() const { return status_.nodes[at(standby_)]; }
    InspectedNode const& inspected() const { return standby_ == status_.self ? facts_.own : facts_.peer; }
    bool has_lost_owner() const {
        NodeState const owner = status_.nodes[at(other(standby_))].state;
        return owner == NodeState::down || owner == NodeState::unknown;
    }

    // The first finding about this group, or else about the pair, that fits.
    template <class Test>
    Objection first(Test const& fits) const {
        for (auto const& list : {facts_.findings.find(group_.name), facts_.findings.find("")}) {
            if (list == facts_.findings.end()) continue;
            if (auto const found = std::ranges::find_if(list->second, fits); found != list->second.end()) return *found;
        }
        return std::nullopt;
    }
    Objection with_cause(Cause cause) const {
        return first([cause](Finding const& each) { return each.cause == cause; });
    }

    bool leaves_state_behind() const {
        auto const stays = [](Finding const& each) {
            return each.hinders && (each.cause == Cause::state_unprotected || each.cause == Cause::database_at_risk);
        };
        return first(stays).has_value();
    }

    Objection unusable_standby() const {
        bool const is_up = standby().state == NodeState::up || standby().state == NodeState::paused;
        if (!is_up || standby().leaving || status_.role != Role::joined || !holds_permit(status_))
            return first([](Finding const& each) { return prevents_failover(each.cause); })
                .value_or(Finding{Cause::joining, "The nodes have not joined"});
        if (standby().paused)
            return advised({Cause::node_paused, standby().name + " is paused"},
                           "When your maintenance work is done: " + ctl_step("resume " + standby().name, First::work_done));
        if (is_persistent_maintenance(group_.maintenance_until))
            return advised({Cause::maintenance, "Its maintenance is persistent"},
                           "When your maintenance work is done: " + ctl_step("maintenance off " + group_.name, First::work_done));
        return with_cause(Cause::group_pinned);
    }

    Objection unusable_data() const {
        for (ResourceSpec const& resource : spec_.resources) {
            std::string const* const key = mark_name(resource);
            auto const mark = key != nullptr ? status_.old_copies.find(*key) : status_.old_copies.end();
            auto const database = status_.replicated.find(resource.name);
            bool const is_marked = mark != status_.old_copies.end() && mark->second.node == standby_;
            if (!is_marked && (database == status_.replicated.end() || database->second.copies[at(standby_)].current)) continue;
            auto const is_cause = [this](Finding const& each) {
                if (each.cause == Cause::storage_failed || each.cause == Cause::data_not_copied) return each.hinders == standby_;
                return each.cause == Cause::copy_unknown || each.cause == Cause::copy_kept ||
                       each.cause == Cause::replica_not_current;
            };
            bool const lacks_primary = with_cause(Cause::no_current_copy).has_value();
            return first(is_cause).value_or(Finding{is_marked ? Cause::outdated_replica : Cause::replica_not_current,
                                                    fmt::format("The data on {} is not current", standby().name),
                                                    lacks_primary
                                                        ? "It cannot catch up without a primary."
                                                        : "Wait until it has caught up. 'clusterctl status' names any obstacle."});
        }
        return std::nullopt;
    }

    Objection unusable_vote() const {
        QuorumStatus const& quorum = status_.quorum;
        auto const own = first([](Finding const& each) { return is_vote_fault(each.cause); });
        if (standby_ == status_.self) return own;
        if (quorum.disk.empty() || status_.facts.peer_reads_disk) return std::nullopt;
        if (own) return own;
        auto const reported =
            first([this](Finding const& each) { return each.node == standby().name && each.fault == FaultKind::vote_unusable; });
        return reported.value_or(Finding{Cause::quorum_unreachable,
                                         fmt::format("{} cannot use the {}", standby().name, disk_or_witness(quorum.disk)),
                                         fmt::format("Run 'clusterctl status' on {} to see why.", standby().name)});
    }

    Objection failed_inspection(std::string const& resource) const {
        auto const lack = inspected().lacks.find(resource);
        if (lack == inspected().lacks.end()) return std::nullopt;
        std::string const task = resource.empty() ? "take over" : "start " + resource;
        Advice next = lack->second->advice();
        for (NextStep& step : next.steps)
            if (step.node.empty()) step.node = standby().name;
        return advised({Cause::standby_not_ready, fmt::format("{} is not ready to {}: {}", standby().name, task,
                                                              with_node_named(lack->second->message, standby().name))},
                       next.text.empty() ? next : "On " + standby().name + ": " + next);
    }

    Objection risk() const {
        for (ResourceStatus const& resource : group_.resources) {
            if (auto found = failed_inspection(resource.name)) return found;
            if (resource.on_standby && resource.on_standby->state == ResourceState::failed)
                return advised({Cause::standby_not_ready, fmt::format("{} has failed on {}", resource.name, standby().name)},
                               "After fixing the cause: " + ctl_step("reset " + resource.name, First::cause_removed));
        }
        auto const endangers = [this](Finding const& each) {
            if (each.cause == Cause::node_flapping) return each.node == standby().name;
            if (each.cause == Cause::resource_failed || each.cause == Cause::fault_follows) return true;
            return each.hinders == standby_ || prevents_failover(each.cause) ||
                   std::ranges::count(risks_to_failover, each.cause) > 0;
        };
        if (auto found = first(endangers)) return found;
        return failed_inspection("");
    }

    // A node that has just handed the group over has shown more than its next inspection will.
    Objection missing_check() const {
        if (!group_.owner || group_.draining_to)
            return Finding{Cause::other, "The group is changing its node", "Wait until it has arrived."};
        TrialStatus const* const evidence = takeover_evidence_of(group_);
        bool const has_evidence = evidence != nullptr && evidence->outcome != evidence_kind::none;
        auto const is_open = [&](ResourceSpec const& each) {
            return each.possible[at(standby_)] && !inspected().looked_at.contains(each.name) &&
                   (!has_evidence || inspected().awaited.contains(each.name));
        };
        if (inspected().is_known && std::ranges::none_of(spec_.resources, is_open)) return std::nullopt;
        return advised({Cause::other, standby().name + " has not finished its inspection"},
                       "Wait a minute, or run '" + ctl_step("check-standby") + "'.");
    }

    VerdictFacts const& facts_;
    Status const& status_;
    GroupSpec const& spec_;
    GroupStatus const& group_;
    NodeIndex standby_;
};

}  // namespace

void add_failover_verdicts(Status& status, Spec const& spec, Readinesses const& inspections) {
    VerdictFacts facts{status, InspectedNode(inspections.own), InspectedNode(inspections.peer)};
    for (Finding const& finding : diagnose(status, rfc3339, most_reasons_per_cause).findings)
        facts.findings[finding.group].push_back(finding);
    ThirdVote const vote = third_vote_of(spec);
    std::vector<GroupSpec const*> const freezable = freezable_groups(spec);
    for (std::size_t index = 0; index < std::min(status.groups.size(), spec.groups.size()); ++index) {
        GroupSpec const& group = spec.groups[index];
        status.groups[index].failover =
            FailoverJudge(facts, group, status.groups[index]).judge(planned_verdict(failover_design(vote, group)));
        status.groups[index].failover.freezes =
            std::ranges::binary_search(freezable, &group) && status.groups[index].maintenance_until == 0;
    }
}

}  // namespace clusterd

#include "clusterd/features/update/model/proof.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "config/nfs_server.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

constexpr Duration proof_with_checks = std::chrono::seconds(1), proof_without_checks = std::chrono::seconds(3);
// A check that cannot be run may never give a result.
constexpr Duration longest_wait_for_result = std::chrono::seconds(10);
// The cluster may tolerate a failing check, or leave the resource running.
constexpr Duration longest_failure = std::chrono::seconds(30);

// The resource's own message has gone with the group, but the record of the move may have it.
std::string cause_of_failover(View const& view, GroupStatus const& group, std::string const& node) {
    auto const moves = view.failovers();
    auto const failed = std::find_if(moves.rbegin(), moves.rend(),
                                     [&](FailoverRecord const& move) { return move.group == group.name && move.to == node; });
    return failed != moves.rend() && failed->outcome == MoveOutcome::failed ? failed->problem : group.cause;
}

std::string const& cause_of_stop(ResourceStatus const& resource) {
    return resource.report.message.empty() ? resource.last_failure : resource.report.message;
}

std::string remark_on_grace(View const& view, FailoverRecord const& move) {
    GroupSpec const* const group = find_group(view.spec, move.group);
    if (group == nullptr || nfs_server_with_grace(*group).empty() || !move.may_have_succeeded()) return {};
    if (move.client_ms >= 0)
        return fmt::format(". NFS clients could open no file for {:.1f} s", static_cast<double>(move.client_ms) / 1000);
    return ". NFS clients can open no file until the server's grace period ends. 'clusterctl failovers' then shows their downtime";
}

}  // namespace

bool needs_proof(ResourceSpec const& resource) {
    return descriptor_of(resource).runs_program && !resource.traits.replicated;
}

Proof::Proof(View const& view, std::string node, std::set<std::string> const& resources)
    : node_(std::move(node)), began_(view.now.mono) {
    ResourcesByName const specs = resources_by_name(view.spec, resources);
    for (GroupStatus const& group : view.status.groups)
        for (ResourceStatus const& resource : group.resources) {
            auto const spec = specs.find(resource.name);
            if (spec == specs.end() || !needs_proof(*spec->second.resource)) continue;
            started_[resource.name] = {resource.report.since_wall_ms, !spec->second.resource->health.empty()};
            failovers_[group.name] = group.failovers_in_window;
        }
}

void Proof::accept_degraded(std::string const& resource, Instant now) {
    Instant& since = started_.at(resource).works_since;
    since = std::min(since, now);
}

Proof::Verdict Proof::judge(View const& view) {
    Verdict verdict;
    for (auto const& [name, started] : started_) verdict.unconfirmed += started.has_checks ? 1 : 0;
    for (GroupStatus const& group : view.status.groups) {
        if (failovers_.contains(group.name) && group.wanted_online && group.maintenance_until == 0)
            judge_group(view, group, verdict);
        if (verdict.failure) return {.failure = verdict.failure};
    }
    return verdict;
}

void Proof::judge_group(View const& view, GroupStatus const& group, Verdict& verdict) {
    bool const has_left = group.draining_to || group.owner != find_node(view.spec, node_);
    bool const is_lost = node_ == view.peer().name && peer_is_lost(view);
    if (is_lost || (has_left && group.failovers_in_window > failovers_.at(group.name)))
        verdict.failure = reasons::service_did_not_stay_up(
            group.name, node_, is_lost ? node_ + " was lost" : cause_of_failover(view, group, node_), group.name);
    if (is_lost || has_left) return;  // Another command may have moved it on.
    judge_resources(view, group, verdict);
}

void Proof::judge_resources(View const& view, GroupStatus const& group, Verdict& verdict) {
    Duration const elapsed = view.now.mono - began_;
    for (ResourceStatus const& resource : group.resources) {
        auto const started = started_.find(resource.name);
        if (started == started_.end() || resource.held_offline) continue;
        ResourceReport const& report = resource.report;
        if (report.state != ResourceState::online || report.since_wall_ms != started->second.since_wall_ms) {
            std::string const& cause = cause_of_stop(resource);
            // A resource without a cause may have been stopped because another one has failed.
            if (!verdict.failure || !cause.empty())
                verdict.failure =
                    reasons::service_did_not_stay_up(resource.name, node_, cause.empty() ? "it was stopped" : cause, group.name);
        } else if (!started->second.has_checks) {
            verdict.is_final = verdict.is_final && elapsed >= proof_without_checks;
        } else {
            judge_health(view.now.mono, group, resource, verdict);
        }
    }
}

void Proof::judge_health(Instant now, GroupStatus const& group, ResourceStatus const& resource, Verdict& verdict) {
    Started& started = started_.at(resource.name);
    Health const health = resource.report.health;
    started.fails_since = health == Health::failed ? std::min(started.fails_since, now) : forever;
    if (health == Health::ok) --verdict.unconfirmed;
    if (health == Health::failed && now - started.fails_since >= longest_failure) {
        std::string const cause = fmt::format("its health check has been failing for {} s", to_ms(longest_failure) / 1000);
        verdict.failure = reasons::service_did_not_stay_up(resource.name, node_, cause, group.name);
    } else if (health == Health::degraded && started.works_since != forever) {
        // The node's answer can arrive before the status that shows a failure.
        verdict.is_final = verdict.is_final && now - started.works_since >= proof_with_checks;
    } else if (health == Health::degraded || health == Health::failed) {
        verdict.is_final = false;
        verdict.unhealthy = resource.name;
    } else if (now - began_ < (health == Health::ok ? proof_with_checks : longest_wait_for_result)) {
        verdict.is_final = false;
    }
}

std::string remark_on_slow_checks(Proof::Verdict const& verdict, Duration unhealthy_for) {
    auto const seconds = to_ms(unhealthy_for) / 1000;
    return verdict.unconfirmed == 0 ? fmt::format(". Its health checks passed only {} s after its start", seconds)
                                    : fmt::format(". {} s after its start, its health was not confirmed", seconds);
}

std::string resets_in_words(std::int64_t connections) {
    return connections == 1 ? "1 connection was reset" : fmt::format("{} connections were reset", connections);
}

std::string remarks_on_connections(View const& view, std::set<std::string> const& groups,
                                   std::set<std::string> const& earlier_moves) {
    std::int64_t reset = 0;
    std::string text;
    for (FailoverRecord const& move : view.failovers()) {
        if (!groups.contains(move.group) || earlier_moves.contains(move.id)) continue;
        reset += move.reset_connections;
        text += remark_on_grace(view, move);
    }
    if (reset != 0) text += ". " + resets_in_words(reset);
    for (GroupStatus const& group : view.status.groups) {
        if (!groups.contains(group.name) || !group.finishing || group.finishing->connections == 0) continue;
        FinishingStatus const& open = *group.finishing;
        text += fmt::format(". {} still serves {} open connection{} to {}, and resets any that remain in {} s",
                            name_of(view.spec, open.node), open.connections, open.connections == 1 ? "" : "s", group.name,
                            (open.remaining_ms + 999) / 1000);
    }
    return text;
}

}  // namespace clusterd::ops

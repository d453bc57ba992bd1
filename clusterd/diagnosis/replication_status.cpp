#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/diagnosis/comparison_status.hpp"
#include "clusterd/diagnosis/general_advice.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd {
namespace {

bool resource_has_type(Status const& status, std::string const& resource, std::string_view type) {
    auto const is_meant = [&](ResourceStatus const& each) { return each.name == resource && each.type == type; };
    return std::ranges::any_of(status.groups,
                               [&](GroupStatus const& group) { return std::ranges::any_of(group.resources, is_meant); });
}

// MariaDB's log positions count transactions. Those of the other servers count bytes.
bool counts_transactions(Status const& status, std::string const& resource) {
    return resource_has_type(status, resource, "mariadb");
}

std::string lag_text(std::int64_t lag, bool transactions) {
    constexpr std::int64_t kib = 1024;
    if (transactions) return fmt::format("{} transaction{}", lag, lag == 1 ? "" : "s");
    if (lag < 10 * kib) return fmt::format("{} B", lag);
    if (lag < 10 * kib * kib) return fmt::format("{} KiB", lag / kib);
    return fmt::format("{} MiB", lag / kib / kib);
}

std::string replay_text(CopyProperties const& replica) {
    if (!replica.contains(replay_ms_key)) return {};
    std::string const size = lag_text(static_cast<std::int64_t>(copy_number(replica, replay_bytes_key)), false);
    std::uint64_t const lag = copy_number(replica, replay_lag_ms_key) / 1000;
    std::uint64_t const cost = copy_number(replica, replay_ms_key) / 1000;
    bool const is_open = replica.contains(replay_open_ended_key);
    std::string effect = is_open ? "delays a failover for an unknown time" : "adds less than 1 s to a failover";
    if (cost != 0) effect = fmt::format("adds {} {} s to a failover", is_open ? "at least" : "about", cost);
    return fmt::format("; replay lags by {}, which {}", lag == 0 ? size : fmt::format("{} s ({})", lag, size), effect);
}

std::string outside_activity(OutsideReplica const& replica, bool transactions) {
    std::string const lag = replica.lag < 0 ? "" : ", " + lag_text(replica.lag, transactions) + " behind";
    if (replica.state == OutsideReplica::State::streaming) return "streaming" + lag;
    return (replica.state == OutsideReplica::State::connected ? "connected" : "not connected") + lag;
}

}  // namespace

// Redis acknowledges a write before the replica has it, whatever the configured mode is.
ReplicationMode mode_for_clients(Status const& status, std::string const& resource) {
    return resource_has_type(status, resource, "redis") ? ReplicationMode::async : status.replicated.at(resource).spec.mode;
}

std::string_view spell(CopyRole role) {
    constexpr auto names = std::to_array<std::string_view>({"unknown", "stopped", "starting", "rebuilding", "replica", "primary"});
    auto const index = static_cast<std::size_t>(role);
    return index < names.size() ? names.at(index) : "unknown";
}

std::string_view spell(ReplicationMode mode) {
    if (mode == ReplicationMode::sync) return "sync";
    return mode == ReplicationMode::strict ? "strict" : "async";
}

std::optional<NodeIndex> primary_of(ReplicationStatus const& replication) {
    // The peer's report may be a moment old, so the node that was promoted last is preferred.
    NodeIndex const first = replication.last_primary.value_or(NodeIndex::a);
    for (NodeIndex const node : {first, other(first)})
        if (replication.copies[at(node)].state.role == CopyRole::primary) return node;
    return std::nullopt;
}

ReplicationText::ReplicationText(Status const& status, std::string resource, TimeText time_text)
    : status_(status), resource_(std::move(resource)), replication_(status.replicated.at(resource_)), time_(std::move(time_text)) {}

bool ReplicationText::is_wanted() const {
    auto const group = std::ranges::find(status_.groups, replication_.group, &GroupStatus::name);
    return group != status_.groups.end() && group->wanted_online;
}

std::string ReplicationText::activity_of(NodeIndex node) const {
    CopyState const& state = copy(node).state;
    if (!reports(node)) return "not reporting";
    if (state.foreign_server) return "in use";
    if (state.role != CopyRole::replica) return state.cannot_start ? "cannot start" : std::string(spell(state.role));
    if (copy(node).kept || !primary_of(replication_)) return "read-only";
    if (replication_.by_agent) return "running";
    if (!hindrance_of(state).empty()) return "not replicating";
    if (state.needs_rebuild) return "waiting to be rebuilt";
    if (copy(node).lag_bytes >= 0) return lag_text(copy(node).lag_bytes, counts_transactions(status_, resource_)) + " behind";
    return state.streaming ? "receiving the log" : "connecting to the primary";
}

std::string ReplicationText::condition_of(NodeIndex node) const {
    CopyStatus const& shown = copy(node);
    std::string standing = "not current";
    if (replication_.by_agent)
        standing = shown.current ? "promotable" : "not promotable";
    else if (shown.chosen)
        standing = "chosen";
    else if (shown.undecided)
        standing = "changed outside clusterd";
    else if (shown.kept)
        standing = shown.state.attributes.contains(copy_damage_key) ? "damaged and preserved" : "preserved";
    else if (shown.current)
        standing = primary_of(replication_) ? fmt::format("current, {}", spell(mode_for_clients(status_, resource_))) : "current";
    else if (shown.outdated_since_ms != 0)
        standing = "outdated since " + time_(shown.outdated_since_ms);
    else if (!replication_.last_primary && reports(node) && !is_blocked(node))
        standing = shown.state.has_data ? "has data" : "empty";
    std::string const details = shown.state.message.empty() ? "" : " (" + shown.state.message + ")";
    return fmt::format("{}, {}{}", standing, activity_of(node), details);
}

std::string ReplicationText::summary() const {
    if (auto const primary = primary_of(replication_)) {
        NodeIndex const standby = other(*primary);
        bool const hinders = !copy(standby).current && !replication_.by_agent;
        std::string const& problem = copy(*primary).state.message;
        std::string const primary_text = name(*primary) + (problem.empty() ? "" : " (" + problem + ")");
        std::string const uncopied = copy_property(copy(*primary).state.attributes, uncopied_key);
        std::string lacks = uncopied.empty() ? "" : ", but lacks " + uncopied;
        if (copy(standby).state.attributes.contains(unreadable_key)) lacks = ", but not ready, because it cannot read all its data";
        return fmt::format("primary on {}; replica on {}: {}{}{}{}", primary_text, name(standby), condition_of(standby),
                           hinders ? "" : lacks + replay_text(copy(standby).state.attributes), comparison_text(replication_),
                           hinders ? ". No failover until the replica is current." : "");
    }
    auto const copy_text = [this](NodeIndex node) {
        return fmt::format("copy on {}: {}{}", name(node), condition_of(node), replay_text(copy(node).state.attributes));
    };
    return fmt::format("no primary; {}; {}", copy_text(NodeIndex::a), copy_text(NodeIndex::b));
}

std::vector<std::string> ReplicationText::outside_lines() const {
    std::vector<std::string> lines;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        OutsideReplicas const found = outside_replicas_of(copy(node).state);
        for (OutsideReplica const& each : found.listed) {
            bool const adds_address = each.name.find(each.address) == std::string::npos;
            lines.push_back(fmt::format("outside replica {}{} of {}: {}", each.name, adds_address ? " (" + each.address + ")" : "",
                                        name(node), outside_activity(each, counts_transactions(status_, resource_))));
        }
        if (found.unlisted != 0) lines.push_back(fmt::format("further outside replicas of {}: {}", name(node), found.unlisted));
    }
    return lines;
}

std::string ReplicationText::loss_on(NodeIndex node) const {
    std::string const& peer = name(other(node));
    if (is_incomplete(copy(node).state)) return fmt::format("The copy on {} is half rebuilt, and cannot be used.", name(node));
    if (reports(node) && !copy(node).state.has_data)
        return fmt::format("The copy on {} is empty, so clients would lose all data that {} has.", name(node), peer);
    if (copy(node).state.foreign && replication_.last_primary)
        return fmt::format("Clients will not see any data that only the copy on {} has.", peer);
    if (copy(node).current) return fmt::format("The copy on {} has every write that clusterd's primary acknowledged.", name(node));
    if (!replication_.last_primary) return fmt::format("With the copy on {}, clients would lose the data on {}.", name(node), peer);
    bool const may_have_lagged = mode_for_clients(status_, resource_) == ReplicationMode::async;
    if (copy(node).outdated_since_ms != 0)
        return fmt::format("With the copy on {}, clients would lose what was written on {} since about {}{}.", name(node), peer,
                           time_(copy(node).outdated_since_ms), may_have_lagged ? ", and perhaps some earlier writes" : "");
    if (replication_.last_primary == node)
        return fmt::format("{} was the last primary, but its copy may lack the last writes before its server or quorum was lost.",
                           name(node));
    return fmt::format("{} was the replica, and its copy may lack the last writes of {}.", name(node), peer);
}

Advice ReplicationText::accept_command(NodeIndex node) const {
    if (is_incomplete(copy(node).state)) return "restore a backup on " + name(node);
    return ctl_step("copy accept-loss " + resource_ + (node == status_.self ? "" : " --node " + name(node)), First::choice);
}

Advice ReplicationText::choice_between(NodeIndex first) const {
    auto const choice = [this](NodeIndex node) -> Advice {
        if (!reports(node)) return fmt::format("To choose the data on {0}, first start {0}", name(node));
        return advice_from("To choose the data on {}: {}",
                           {name(node), ctl_step("copy use " + resource_ + " --node " + name(node), First::choice)});
    };
    return choice(first) + ". " + choice(other(first));
}

std::optional<PromotionRefusal> ReplicationText::refusal_at_first_start() const {
    NodeIndex const self = status_.self;
    // Only a running server can say that the files of a new installation contain no data.
    auto const has_data = [this](NodeIndex node) {
        CopyState const& state = copy(node).state;
        if (!obstacle_of(state).empty()) return false;  // A missing directory only may have data.
        return state.has_data && (state.role == CopyRole::replica || state.cannot_start || state.needs_rebuild);
    };
    if (has_data(self) && has_data(other(self)))
        return PromotionRefusal{
            fmt::format("This is the first start of {}, and both nodes have data. clusterd cannot know which data is right. "
                        "Clients will see only the copy that you choose. The other copy is preserved until you discard it.",
                        resource_),
            choice_between(self)};
    if (status_.role == Role::joined || copy(self).state.role != CopyRole::replica) return std::nullopt;
    return PromotionRefusal{
        fmt::format("This is the first start of {}, and {} may have the data. {}", resource_, name(other(self)), loss_on(self)),
        advice_from("Start {}. To begin without that node: {}", {name(other(self)), accept_command(self)})};
}

std::optional<PromotionRefusal> ReplicationText::refusal_after_failed_start() const {
    if (!is_wanted() || primary_of(replication_) || replication_.by_agent) return std::nullopt;
    NodeIndex const stuck = copy(NodeIndex::a).current ? NodeIndex::a : NodeIndex::b;
    CopyStatus const& spare = copy(other(stuck));
    std::string const error = copy_property(copy(stuck).state.attributes, failed_start_key);
    if (!copy(stuck).current || error.empty() || is_blocked(stuck)) return std::nullopt;
    if (spare.current || spare.state.role != CopyRole::replica || !spare.state.has_data) return std::nullopt;
    return PromotionRefusal{
        fmt::format("Only the copy of {} on {} is current, and its server cannot start: {}. {}", resource_, name(stuck), error,
                    loss_on(other(stuck))),
        advice_from("Fix that cause if you can. Only if the data on {} is lost: {}",
                    {name(stuck), ctl_step("copy use " + resource_ + " --node " + name(other(stuck)), First::choice)})};
}

std::optional<PromotionRefusal> ReplicationText::refusal() const {
    if (auto stuck = refusal_after_failed_start()) return stuck;
    NodeIndex const self = status_.self;
    NodeIndex const peer = other(self);
    if (!is_wanted() || primary_of(replication_) || !reports(self) || copy(self).current) return std::nullopt;
    if (is_blocked(self) && (is_blocked(peer) || !reports(peer))) return std::nullopt;  // No choice of a copy would help.
    if (!replication_.last_primary) return refusal_at_first_start();
    if (NodeIndex const chosen = *replication_.last_primary; copy(chosen).chosen && reports(chosen))
        return PromotionRefusal{fmt::format("The copy of {} on {} is promoted when its server has started. Its state: {}.",
                                            resource_, name(chosen), condition_of(chosen)),
                                "If the server cannot start, fix the cause or choose the other copy with 'clusterctl copy use'."};
    // A peer that has just joined reports its copy in a moment.
    if (status_.role == Role::joined && (copy(peer).current || !reports(peer))) return std::nullopt;
    if (replication_.by_agent) {
        if (copy(self).state.role != CopyRole::replica) return std::nullopt;
        return PromotionRefusal{fmt::format("The agent of {} does not allow a promotion on any running node.", resource_),
                                "Read the agent's messages in clusterd's log, and see the agent's documentation."};
    }
    if (status_.role != Role::joined)
        return PromotionRefusal{fmt::format("{} is gone, and the copy of {} on {} is not current. {}", name(peer), resource_,
                                            name(self), loss_on(self)),
                                is_incomplete(copy(self).state)
                                    ? advice_from("Bring {} back, or {}.", {name(peer), accept_command(self)})
                                    : advice_on_lost_data(name(peer))};
    return refusal_without_current_copy(*replication_.last_primary);
}

bool ReplicationText::is_blocked(NodeIndex node) const {
    return !obstacle_of(copy(node).state).empty();
}

PromotionRefusal ReplicationText::refusal_without_current_copy(NodeIndex last_primary) const {
    NodeIndex best = last_primary;
    if (is_blocked(best))
        return {fmt::format("The last primary of {} was on {}, and cannot start: {}. {}", resource_, name(best),
                            obstacle_of(copy(best).state), loss_on(other(best))),
                advice_from("Fix that cause. Only if the data on {} is lost: {}", {name(best), accept_command(other(best))})};
    if (!copy(best).state.has_data && copy(other(best)).state.has_data) best = other(best);
    return PromotionRefusal{
        fmt::format("Neither copy of {} is known to have every acknowledged write. {} {}", resource_, loss_on(best),
                    loss_on(other(best))),
        replication_.spec.accepts_loss
            ? advice_from("The copy on {} is promoted automatically when both servers have started.", {name(best)})
            : advice_from("The copy on {} probably has the newest data. To use that copy: {}", {name(best), accept_command(best)})};
}

}  // namespace clusterd

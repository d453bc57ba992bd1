// See copy_commands.hpp: when a command about a copy is complete.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/copy_commands.hpp"
#include "clusterd/core/placement/copy_draft.hpp"

namespace clusterd {
namespace {

using CopyOutcome = std::pair<Outcome, Reason>;

CopyOutcome outcome_of_verify(Spec const& spec, Command const& command, CopyRecord const& record) {
    using Verdict = ComparisonState::Verdict;
    auto const [name, verdict, details] = ComparisonState::read(record.properties);
    if (name != command.id) return {Outcome::failed, reasons::comparison_failed(command.target, reasons::comparison_interrupted())};
    if (verdict == Verdict::open) return {};
    if (verdict == Verdict::equal) return {Outcome::done, reasons::copies_equal(command.target, details)};
    if (verdict == Verdict::failed) return {Outcome::failed, reasons::comparison_failed(command.target, details)};
    return {Outcome::failed, reasons::copies_differ(command.target, name_of(spec, other(record.last_primary)), details)};
}

CopyOutcome outcome_of_use(Operations::View const& view, Command const& command, CopyRecord const& record,
                           GroupDecision const& group) {
    NodeIndex const node = record.last_primary;
    auto const hold = group.holds.find(command.target);
    if (hold != group.holds.end() && hold->second.keeps_stopped())
        return {Outcome::done, reasons::use_done(command.target, command.to)};
    bool const starts = group.wanted_online && !group.held_offline.contains(command.target) && group.maintenance_until == 0;
    CopyReport const* const copy = copy_report_in(view.reports[at(node)], command.target);
    if (!starts || copy == nullptr || !CopyOrders::read(record.properties).chosen[at(node)])
        return {Outcome::done, reasons::use_done(command.target, command.to)};
    if (copy->state.role == CopyRole::stopped && (copy->state.cannot_start || copy->state.needs_rebuild))
        return {Outcome::failed, reasons::chosen_copy_cannot_start(command.target, command.to, copy->state.message)};
    return {};
}

// This copy may be the only one with the data, so no other copy is promoted while this one's server cannot start.
bool obstacle_holds_up_promotion(Operations::View const& view, ResourceSpec const& resource, NodeIndex node,
                                 CopyState const& state) {
    if (!state.has_data || obstacle_of(state).empty()) return false;
    auto const record = view.acting->copies.find(resource.name);
    if (record == view.acting->copies.end()) return !hindrance_of(state).empty();
    return record->second.last_primary == node && !record->second.is_current(other(node));
}

}  // namespace

CopyOutcome copy_command_outcome(Operations::View const& view, Command const& command) {
    if (command.verb == Verb::accept_loss) return {Outcome::done, reasons::accept_loss_done(command.target, command.to)};
    if (command.verb == Verb::discard || command.verb == Verb::rebuild)
        return {Outcome::done, reasons::discard_done(command.target, command.to)};
    GroupSpec const* const group = find_by_name(view.spec, command.target).group;
    auto const record = view.acting->copies.find(command.target);
    if (group == nullptr || record == view.acting->copies.end() || !view.acting->groups.contains(group->name))
        return {Outcome::failed, reasons::command_target_removed(command.target)};
    if (command.verb == Verb::verify) return outcome_of_verify(view.spec, command, record->second);
    return outcome_of_use(view, command, record->second, view.acting->groups.at(group->name));
}

Reason awaited_copy_choice(Operations::View const& view, ResourceSpec const& resource) {
    if (resource.traits.agent_replicates) return {};
    auto const record = view.acting->copies.find(resource.name);
    bool const first_start = record == view.acting->copies.end();
    int with_data = 0;
    for (NodeIndex const node : both_copy_nodes) {
        CopyReport const* const copy = copy_report_in(view.reports[at(node)], resource.name);
        CopyState const state = copy != nullptr ? copy->state : CopyState{};
        if (first_start && state.foreign_server) return reasons::server_needs_adoption(resource.name, name_of(view.spec, node));
        if (obstacle_holds_up_promotion(view, resource, node, state))
            return reasons::command_resource_waiting(resource.name, name_of(view.spec, node), obstacle_of(state));
        if (state.role == CopyRole::replica && state.has_data) ++with_data;
        // A server that is still starting may turn out to be empty.
        bool const settled =
            copy == nullptr || state.cannot_start || state.needs_rebuild || (state.role == CopyRole::replica && state.has_data);
        if (first_start || !settled || !CopyOrders::read(record->second.properties).undecided[at(node)]) continue;
        if (copy == nullptr || has_unknown_data(record->second, node, state))
            return reasons::copy_needs_choice(resource.name, name_of(view.spec, node));
    }
    return first_start && with_data == 2 ? reasons::command_first_copy_unchosen(resource.name) : Reason{};
}

}  // namespace clusterd

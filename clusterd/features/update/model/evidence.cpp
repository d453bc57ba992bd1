#include "clusterd/features/update/model/evidence.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/wire/readiness_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::ops {
namespace {

constexpr std::size_t most_evidence_warnings = 10;

// Most findings of duties are sentences already.
Finding finding_about(std::string const& node, Finding lack) {
    lack.node = node;
    if (lack.cause != Cause::trial_failed && !lack.message.ends_with('.')) {
        std::string const task = lack.resource.empty() ? "take over" : "start " + lack.resource;
        lack.message = fmt::format("{} is not ready to {}: {}", node, task, lack.message);
        if (!lack.hinders && !lack.next.empty()) lack.message += " (" + std::exchange(lack.next, {}) + ")";
        lack.message = with_node_named(lack.message, node);
    }
    lack.message = as_sentence(lack.message);
    if (!lack.next.empty()) lack.next = as_sentence(lack.next);
    return lack;
}

// A resource that runs on both nodes is not inspected, because its state on the standby is known.
void add_broken_clones(std::vector<Finding>& lacks, View const& view, std::string const& node) {
    for (GroupStatus const& group : view.status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (!resource.on_standby || resource.report.state != ResourceState::online) continue;
            ResourceReport const& there = *resource.on_standby;
            if ((there.state == ResourceState::online && there.health != Health::failed) || view.owner_of(group.name) == node)
                continue;
            Found const spec = find_by_name(view.spec, resource.name);
            if (!can_move(*spec.group) || !spec.resource->possible[0] || !spec.resource->possible[1]) continue;
            lacks.push_back({.message = fmt::format("{} does not work on {}", resource.name, node),
                             .next = there.message,
                             .resource = resource.name,
                             .definite = there.state == ResourceState::failed || there.health == Health::failed});
        }
}

// A fault in a node's routes concerns every group with an address. If both nodes have one, a move may change nothing.
void add_route_faults(std::vector<Finding>& lacks, View const& view, Arrival const& arrival) {
    auto const found = std::ranges::find(lacks, Cause::client_route, &Finding::cause);
    if (arrival.alone || found == lacks.end()) return;
    Finding fault = *found;
    auto const owner = view.readiness_of(view.other_than(arrival.node));
    if (owner && std::ranges::count(owner->lacks, Cause::client_route, &Finding::cause) > 0) fault.definite = false;
    auto const is_address = [](ResourceSpec const& resource) { return resource.traits.floating_address; };
    for (GroupSpec const& group : view.spec.groups)
        if (std::ranges::any_of(group.resources, is_address)) lacks.emplace_back(fault).group = group.name;
}

// The standby can start with these files, but would serve an older version.
void add_older_files(std::vector<Finding>& lacks, View const& view, std::string const& node) {
    for (Finding const& warning : view.status.typed_warnings)
        if (warning.cause == Cause::files_behind && view.owner_of(warning.group) != node)
            lacks.push_back({.message = as_sentence(warning.message), .group = warning.group});
}

void add_losses(std::vector<Finding>& lacks, View const& view, std::string const& node) {
    for (Finding const& warning : view.status.typed_warnings)
        if (is_loss_of_a_move(warning) && view.owner_of(warning.group) != node)
            lacks.push_back(
                {.message = as_sentence(warning.message), .next = warning.next, .group = warning.group, .definite = true});
}

// A service that is down already has nothing to lose. A database's server runs on both nodes, so its state decides.
bool endangers_service(View const& view, Arrival const& arrival, Finding const& lack) {
    Found const found = find_by_name(view.spec, lack.resource.empty() ? lack.group : lack.resource);
    GroupStatus const* const group = found.group != nullptr ? view.group(found.group->name) : nullptr;
    if (group == nullptr) return true;
    if (arrival.alone) return group->wanted_online;
    if (found.resource == nullptr) return group->state == GroupState::online;
    if (found.resource->traits.replicated && !lack.hinders) return false;
    return found.resource->affects_group && std::ranges::any_of(group->resources, [&](ResourceStatus const& each) {
               return each.name == lack.resource && each.report.state == ResourceState::online;
           });
}

}  // namespace

void Evidence::overrule() {
    doubts.insert(doubts.begin(), failures.begin(), failures.end());
    failures.clear();
}

Reason Evidence::refusal() const {
    return failures.empty() ? Reason{} : reasons::start_would_fail(failures.front().line());
}

std::vector<Reason> Evidence::warnings() const {
    std::vector<Reason> all;
    for (Finding const& doubt : doubts)
        if (all.size() < most_evidence_warnings) all.push_back(reasons::start_in_doubt(doubt.message));
    return all;
}

Arrival arrival_of(View const& view, std::vector<std::string> const& groups, std::string const& node) {
    Arrival arrival{node};
    auto const index = find_node(view.spec, node);
    if (!index) return arrival;
    GroupsByName const specs = groups_by_name(view.spec);
    std::set<std::string_view> moving;
    for (std::string const& name : groups)
        if (specs.contains(name))
            for (GroupSpec const* const companion : companions_of(view.spec, *specs.at(name))) moving.insert(companion->name);
    for (GroupStatus const& group : view.status.groups) {
        if (!moving.contains(group.name) || !group.wanted_online || group.owner == index) continue;
        arrival.groups.insert(group.name);
        for (ResourceStatus const& resource : group.resources)
            if (!resource.held_offline) arrival.resources.insert(resource.name);
        for (ResourceSpec const& resource : specs.at(group.name)->resources)
            if (!resource.possible[at(*index)]) arrival.resources.erase(resource.name);
    }
    return arrival;
}

Arrival arrival_of(View const& view, Decision const& decision, Command const& command) {
    std::string const& target = command.target;
    if (command.verb == Verb::move)
        return arrival_of(view, {target}, command.to.empty() ? view.other_than(view.owner_of(target)) : command.to);
    if (command.drain) return arrival_of(view, movable_groups_on(view, target), view.other_than(target));
    std::vector<std::string> drained;
    for (auto const& [name, group] : decision.groups)
        if (group.drained_from == find_node(view.spec, target) && group.maintenance_until == 0) drained.push_back(name);
    return arrival_of(view, drained, target);
}

std::vector<Arrival> arrivals_of(View const& view, Operation const& operation) {
    if (operation.kind == Kind::update)
        return {{.node = view.self().name, .alone = true}, {.node = view.peer().name, .alone = true}};
    std::string const owner = view.owner_of(operation.group);
    std::string const& target = operation.order.target;
    auto const restarted = with_dependents(*find_group(view.spec, operation.group), target);
    Arrival again{owner};
    for (ResourceStatus const& resource : view.group(operation.group)->resources)
        if (resource.report.state == ResourceState::online && (target == operation.group || restarted.contains(resource.name)))
            again.resources.insert(resource.name);
    if (operation.kind == Kind::restart) return {again};
    bool const is_hard = std::ranges::count(operation.steps, StepKind::freeze, &Step::kind) > 0;
    Arrival away =
        arrival_of(view, is_hard ? movable_groups_on(view, owner) : std::vector{operation.group}, view.other_than(owner));
    if (operation.kind == Kind::rolling_restart) return {away};
    return {away, again};
}

bool is_loss_of_a_move(Finding const& warning) {
    return warning.cause == Cause::database_at_risk && warning.definite;
}

Evidence weigh_evidence(View const& view, std::vector<Arrival> const& arrivals) {
    Evidence evidence;
    for (Arrival const& arrival : arrivals) {
        std::vector<Finding> lacks = view.readiness_of(arrival.node).value_or(Readiness{}).lacks;
        add_broken_clones(lacks, view, arrival.node);
        add_route_faults(lacks, view, arrival);
        add_older_files(lacks, view, arrival.node);
        add_losses(lacks, view, arrival.node);
        for (Finding const& lack : lacks) {
            bool const is_meant =
                lack.resource.empty() ? arrival.groups.contains(lack.group) : arrival.resources.contains(lack.resource);
            if (!arrival.alone && !is_meant) continue;
            bool const cancels = lack.definite && endangers_service(view, arrival, lack);
            (cancels ? evidence.failures : evidence.doubts).push_back(finding_about(arrival.node, lack));
        }
    }
    return evidence;
}

}  // namespace clusterd::ops

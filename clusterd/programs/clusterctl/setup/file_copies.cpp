#include "clusterd/programs/clusterctl/setup/file_copies.hpp"

#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/programs/clusterctl/setup/changes.hpp"
#include "clusterd/programs/clusterctl/setup/plan_output.hpp"
#include "clusterd/programs/clusterctl/setup/saved_tree.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "config/edit/files_element.hpp"
#include "config/file_sets.hpp"

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

machine::Proposal proposal_of(Machine& node, machine::ProposalOrder const& order) {
    return value_or_stop(
        machine::from_json<machine::Proposal>(node.call({.action = Action::find_files, .content = to_json(order)}).text));
}

void append_texts(std::vector<std::string>& list, std::vector<std::string> const& more) {
    list.insert(list.end(), more.begin(), more.end());
}

// The sets in which the first copy changes something.
std::vector<FilesSpec> unequal_sets(machine::FirstCopy const& copy) {
    std::vector<std::string> paths = copy.replaced;
    append_texts(paths, copy.added);
    append_texts(paths, copy.removed);
    std::vector<FilesSpec> sets;
    for (FilesSpec const& set : copy.sets)
        if (std::ranges::any_of(paths, [&](std::string const& path) { return covers(set, path); })) sets.push_back(set);
    return sets;
}

void save_set_on_peer(Session& session, FilesSpec const& set) {
    session.step = "save the service's files";
    machine::Proposal const arriving = proposal_of(*session.nodes[0], {.sets = {{.path = set.path}}});
    session.nodes[1]->call({.action = Action::save_files, .target = set.path, .content = to_json(arriving)});
}

}  // namespace

machine::FirstCopy plan_copy_between(Machine& from, Machine& to, machine::ProposalOrder const& order,
                                     std::vector<FilesSpec> const& existing) {
    machine::Proposal const source = proposal_of(from, order);
    return plan_first_copy(source, source.sets.empty() ? machine::Proposal() : proposal_of(to, {.sets = source.sets}), existing);
}

void plan_file_copies(Session& session) {
    Plan& plan = session.plan;
    for (std::size_t index = 0; index < plan.units.size() && !session.answers.no_files; ++index) {
        machine::FirstCopy const copy =
            plan_copy_between(*session.nodes[0], *session.nodes[1], {"service", plan.units[index]}, plan.copy.sets);
        for (FilesSpec set : copy.sets) {
            std::string const name = set.name = editing::files_name(plan.group, set.path);
            for (int number = 2; std::ranges::count(plan.copy.sets, set.name, &FilesSpec::name) > 0; ++number)
                set.name = name + "-" + std::to_string(number);
            if (!set.reload.empty()) set.reload = service_name(plan, index);
            plan.copy.sets.push_back(std::move(set));
        }
        append_texts(plan.copy.replaced, copy.replaced);
        append_texts(plan.copy.added, copy.added);
        append_texts(plan.copy.removed, copy.removed);
        append_texts(plan.warnings, copy.notes);
    }
}

void save_peer_files(Session& session) {
    for (FilesSpec const& set : unequal_sets(session.plan.copy)) save_set_on_peer(session, set);
}

void make_first_copy(Session& session) {
    for (FilesSpec const& set : unequal_sets(session.plan.copy)) {
        // The push also replaces what was edited on the peer while the pair started.
        save_set_on_peer(session, set);
        session.step = "copy the service's files";
        session.dialog.say("Copying " + set.path + " to " + session.plan.nodes[1]);
        run_clusterctl({"files", "push", set.name, "--from", session.plan.nodes[0], "--yes"});
    }
}

std::string find_service_files(std::string const& json) {
    return to_json(machine::propose_files(value_or_stop(machine::from_json<machine::ProposalOrder>(json))));
}

void Changes::save_files(std::string const& path, std::string const& arriving) {
    auto const saved = std::make_shared<SavedTree>(path, value_or_stop(machine::from_json<machine::Proposal>(arriving)).files);
    saved->save();
    undo_steps_.emplace_back([saved] { saved->restore(); });
}

}  // namespace clusterd::tool::setup

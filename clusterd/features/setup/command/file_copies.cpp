#include "clusterd/features/setup/command/file_copies.hpp"

#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/edit/files_element.hpp"
#include "config/file_sets.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <set>

namespace clusterd::tool::setup {
namespace {

machine::Proposal proposal_of(Machine& node, machine::ProposalOrder const& order) {
    return value_or_stop(machine::from_json<machine::Proposal>(node.perform(ProposeFiles{to_json(order)})));
}

// Setup restarts the service, and not even its undo could start a server that rejects its configuration.
void require_valid_configuration(Session& session) {
    if (std::ranges::none_of(session.facts[0].units, &UnitFacts::running)) return;
    session.step = "check the service";
    std::set<std::string> tested{""};
    for (FilesSpec const& set : session.plan.copy.sets) {
        if (!tested.insert(set.validate).second) continue;
        ProgramOutcome const test = session.nodes[0]->perform(RunProgram{value_or_stop(split_words(set.validate))});
        if (test.code > 0)
            throw Stop{exit_failed, fmt::format("the service could not start again, because '{}' fails on {}: {}. Correct the "
                                                "configuration. If that test is wrong, add --no-files",
                                                set.validate, session.nodes[0]->name, test.failure)};
    }
}

void append_texts(std::vector<std::string>& list, std::vector<std::string> const& more) {
    list.insert(list.end(), more.begin(), more.end());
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
    require_valid_configuration(session);
}

std::vector<FilesSpec> unequal_sets(machine::FirstCopy const& copy) {
    std::vector<std::string> paths = copy.replaced;
    append_texts(paths, copy.added);
    append_texts(paths, copy.removed);
    std::vector<FilesSpec> sets;
    for (FilesSpec const& set : copy.sets)
        if (std::ranges::any_of(paths, [&](std::string const& path) { return covers(set, path); })) sets.push_back(set);
    return sets;
}

}  // namespace clusterd::tool::setup

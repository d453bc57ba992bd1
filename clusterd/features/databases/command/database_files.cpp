#include "clusterd/features/databases/command/database_files.hpp"

#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/files_element.hpp"
#include "config/file_sets.hpp"

#include <algorithm>

namespace clusterd::tool {
namespace {

std::vector<FilesSpec> files_elements_of(Spec const& spec) {
    std::vector<FilesSpec> all;
    for (GroupSpec const& group : spec.groups) all.insert(all.end(), group.files.begin(), group.files.end());
    return all;
}

}  // namespace

machine::FirstCopy plan_database_files(DaemonPair const& pair, AdoptionPlan const& plan, Spec const& spec) {
    Daemon daemon(pair.options.socket);
    machine::ProposalOrder order = files_order_for(plan.server);
    order.mounts = machine::mount_points(spec);
    auto const ask = [&](std::string const& node) {
        return setup::value_or_stop(
            machine::from_json<machine::Proposal>(ask_duty(daemon, "compare/propose", to_json(order), node)));
    };
    machine::Proposal const source = ask(plan.primary);
    order.sets = source.sets;
    return plan_first_copy(source, source.sets.empty() ? machine::Proposal() : ask(plan.replica), files_elements_of(spec));
}

CheckedFile with_staged_files(CheckedFile const& original, Spec const& proposed, std::string const& source) {
    std::vector<FilesSpec> const existing = files_elements_of(original.spec);
    std::vector<std::string> lines{
        editing::start_tag("group", {{"name", procedures::staging_group}, {"preferred", source}}, false)};
    for (FilesSpec const& set : files_elements_of(proposed))
        if (std::ranges::count(existing, set.name, &FilesSpec::name) == 0)
            lines.push_back("\t" + editing::files_element({.name = set.name, .path = set.path, .exclude = set.exclude}));
    lines.emplace_back("</group>");
    editing::TextEditor editor(original.xml);
    editor.append(editing::outline_of(original.xml), lines);
    return parsed_configuration(editor.result());
}

}  // namespace clusterd::tool

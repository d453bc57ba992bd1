// What both directions of a cut-over use. See cutover.hpp.
#include "clusterd/features/setup/model/cutover/cutover.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "config/parse.hpp"

namespace clusterd::procedures {

Procedure interrupted_cutover(Cutover& cutover, JournalHead const& head) {
    // The records are written first and removed last, so without one no step has anything to do.
    for (auto const& node : cutover.pair.nodes)
        if (auto record = node->is_lost() ? std::nullopt : record_on(*node)) {
            use_record(cutover, std::move(*record));
            return head.kind == cutover_kind ? cutover_procedure(cutover) : cutover_undo_procedure(cutover);
        }
    return {.kind = head.kind, .command = head.command};
}

std::optional<CutoverRecord> record_on(Machine& machine) {
    if (files_on(machine, cutover_record_path).empty()) return std::nullopt;
    auto record = parse_cutover_record(read_on(machine, cutover_record_path));
    if (!record)
        throw Stop{exit_failed, fmt::format("on {}, {}. Copy that file from the other node", machine.name, record.error())};
    return std::move(*record);
}

void use_record(Cutover& cutover, CutoverRecord record) {
    if (!record.nodes.empty() && record.nodes[0].name != cutover.pair.nodes[0]->name) std::swap(record.nodes[0], record.nodes[1]);
    if (!record.configuration.empty()) cutover.spec = checked_spec(record.configuration);
    cutover.record = std::move(record);
    cutover.old = cutover.record.manager == "keepalived" ? keepalived_manager(cutover) : pacemaker_manager(cutover);
}

GroupOwners old_owners(Cutover const& cutover) {
    GroupOwners owners;
    std::vector<OldResource> const& running = cutover.record.resources;
    for (GroupSpec const& group : cutover.spec.groups)
        for (OldResource const& old : running) {
            bool const marks_owner = old.promoted || std::ranges::count(running, old.name, &OldResource::name) == 1;
            if (marks_owner && std::ranges::count(group.resources, old.name, &ResourceSpec::name) > 0)
                owners[group.name] = old.node;
        }
    return owners;
}

Spec checked_spec(std::string const& xml) {
    ParseResult result = parse_config(xml, "cluster.xml");
    if (result.spec) return std::move(*result.spec);
    std::string errors;
    for (Problem const& problem : result.problems)
        if (!problem.warning) errors += "\n  " + problem.message;
    throw Stop{exit_failed, "the configuration would not be valid:" + errors};
}

void apply_stage(Cutover const& cutover, std::string const& xml, std::string const& over) {
    cutover.pair.apply(xml, over.empty() ? cutover.pair.nodes[0]->configuration() : over);
}

void send_group(Cutover const& cutover, std::string const& group, std::string const& node) {
    Command command;
    command.verb = node.empty() ? Verb::offline : Verb::move;
    command.target = group;
    if (!node.empty()) command.to = node;
    cutover.pair.give(std::move(command));
}

void store_cutover_record(Cutover const& cutover) {
    for (auto const& node : cutover.pair.nodes) write_on(*node, cutover_record_path, record_json(cutover.record), true);
}

std::string blocking_drop_in(std::string const& unit) {
    return "/etc/systemd/system/" + unit + ".d/replaced-by-clusterd.conf";
}

}  // namespace clusterd::procedures

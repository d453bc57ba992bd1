// Reads the old manager on both nodes, tests the machines, and prints the plan. See command.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/cutover/command.hpp"
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

RecordedNode inspect_old_manager(OldManager const& old, Machine& machine) {
    RecordedNode node{.name = machine.name};
    for (std::string const& unit : old.units()) {
        if (unit_property_on(machine, unit, "ActiveState") != "active") continue;
        node.units.push_back(unit);
        if (unit_property_on(machine, unit, "UnitFileState") == "enabled") node.enabled_units.push_back(unit);
    }
    if (node.units.empty() || node.units.back() != old.units().back())
        throw Stop{exit_refused,
                   fmt::format("{} is not running on {}. Start it, or translate its configuration with 'clusterctl import'",
                               old.units().back(), machine.name)};
    return node;
}

void print_findings_of_import(CutoverSession const& cutover, importing::Level level) {
    std::set<std::pair<int, std::string>> printed;
    for (importing::Finding const& finding : cutover.imported.findings) {
        // The plan describes the third vote.
        if (finding.level != level || finding.describes_vote) continue;
        // The files of both nodes often have the same line.
        if (!printed.emplace(finding.place.line, finding.message).second) continue;
        std::string const line = finding.place.line > 0 ? fmt::format(", line {}", finding.place.line) : "";
        cutover.session.dialog.say(fmt::format("{} ({}{})", finding.message, finding.place.file, line),
                                   fmt::format("{}: ", level_name(level)),
                                   level == importing::Level::note ? Tone::plain : Tone::warn);
    }
}

// The links and the witness are placeholders. compose_configuration() replaces them.
void translate_old_configuration(CutoverSession& cutover) {
    Session const& session = cutover.session;
    importing::ImportOptions options;
    options.nodes = {{session.plan.nodes[0], {"192.0.2.251"}}, {session.plan.nodes[1], {"192.0.2.252"}}};
    options.gateway = session.answers.gateway;
    if (session.answers.vote() != ThirdVote::none && options.gateway.empty()) options.witness = "https://witness.invalid/pair";
    cutover.imported = cutover.old->translate(options);
    print_findings_of_import(cutover, importing::Level::error);
    if (cutover.imported.worst() == importing::Level::error)
        throw Stop{exit_failed, "the configuration cannot be translated. Correct each 'error' above"};
    cutover.spec = checked_spec(cutover.imported.xml);
    cutover.imported_vote = cutover.spec.tiebreaker.kind == TiebreakerSpec::Kind::fence;
    if (cutover.spec.groups.empty())
        throw Stop{exit_refused, cutover.old->name() + " has no resource that clusterd could take over"};
}

void require_third_vote(CutoverSession& cutover) {
    if (cutover.imported_vote || cutover.session.answers.vote() != ThirdVote::none) return;
    ask_for_vote(cutover.session);
    Answers complete = cutover.session.answers;
    complete.address = "imported";
    if (auto const error = check_complete(complete)) throw Stop{exit_usage, error->message};
    translate_old_configuration(cutover);
}

// Neither a link nor setup's own connection may use an address that moves.
void set_virtual_addresses_aside(CutoverSession& cutover) {
    Session& session = cutover.session;
    std::string const peer = resolve_host(host_without_user(session.answers.peer));
    for (ResourceSpec const& resource : in_start_order(cutover.spec, names_of_groups(cutover.spec)))
        for (std::string const& address : virtual_addresses(resource)) {
            if (address == peer || address == session.answers.gateway)
                throw Stop{exit_usage, address + " is a virtual IP address. Give --peer and --gateway addresses that do not move"};
            for (MachineFacts& machine : session.facts)
                std::erase_if(machine.addresses, [&](OwnAddress const& own) { return own.address == address; });
        }
}

// A resource that the import has renamed or omitted could belong to any group.
bool may_be_running(CutoverSession const& cutover, GroupSpec const& group) {
    GroupNames others = names_of_groups(cutover.spec);
    others.erase(group.name);
    std::vector<ResourceSpec> const elsewhere = in_start_order(cutover.spec, others);
    return std::ranges::any_of(cutover.record.resources, [&](OldResource const& old) {
        return std::ranges::count(elsewhere, old.name, &ResourceSpec::name) == 0;
    });
}

void print_groups_of_cutover(CutoverSession const& cutover) {
    GroupOwners const owners = old_owners(cutover);
    for (GroupSpec const& group : cutover.spec.groups) {
        std::vector<std::string> names;
        for (ResourceSpec const& resource : group.resources)
            names.push_back(resource.type == "ip-address" ? resource.attributes.at("address") : resource.name);
        std::string const place = owners.contains(group.name) ? ", now on " + owners.at(group.name) : "";
        cutover.session.dialog.say(fmt::format("{}{}: {}", group.name, place, fmt::join(names, ", ")), "Group       ");
    }
}

void print_cutover_plan(CutoverSession& cutover) {
    Session const& session = cutover.session;
    Dialog const& dialog = session.dialog;

    dialog.print("\n");
    for (PlanRow const& row : describe_plan(session.plan)) {
        if (row.label == "Group")
            print_groups_of_cutover(cutover);
        else
            dialog.say(row.text, fmt::format("{:<12}", row.label));
    }
    dialog.print("\nSetup will make these changes:\n");
    session.list(changes_of(cutover_procedure(cutover)));
    for (std::string const& warning : session.plan.warnings) dialog.say(warning, "Warning: ", Tone::warn);
    print_findings_of_import(cutover, importing::Level::note);
    print_findings_of_import(cutover, importing::Level::differs);
    if (cutover.imported.worst() < importing::Level::differs) dialog.say("The import found no difference in behaviour.");
    dialog.print("\n");
}

void compose_configuration(CutoverSession& cutover) {
    Session const& session = cutover.session;
    cutover.record.configuration = merged_configuration(configuration_of(session.plan), cutover.imported.xml, cutover.imported_vote,
                                                        session.answers.shares_data == "yes");
    cutover.spec = checked_spec(cutover.record.configuration);
}

}  // namespace

void plan_cutover(CutoverSession& cutover) {
    Session& session = cutover.session;
    Plan& plan = session.plan;
    session.step = "read the configuration of " + cutover.old->name();
    for (auto const& node : session.nodes) cutover.record.nodes.push_back(inspect_old_manager(*cutover.old, *node));
    translate_old_configuration(cutover);
    require_third_vote(cutover);
    cutover.old->locate_resources();
    for (GroupSpec const& group : cutover.spec.groups)
        if (group.start == GroupSpec::Start::manual && may_be_running(cutover, group))
            throw Stop{exit_refused, "clusterd would not start the group " + group.name +
                                         ", because a part of it is disabled or cannot be translated. Enable or remove that part"};
    set_virtual_addresses_aside(cutover);

    plan.cluster = session.answers.name;
    if (plan.cluster.empty())
        plan.cluster = cutover.spec.cluster == "imported" ? proposed_cluster_name(session.facts) : cutover.spec.cluster;
    survey_pair(session);
    if (cutover.imported_vote) {
        plan.vote = ThirdVote::fence;
        plan.vote_target = "Pacemaker's agents";
    }
    session.step = "check the configuration";
    compose_configuration(cutover);
    plan.shares_data = !std::ranges::all_of(cutover.spec.groups, fails_over_on_gateway);
    order_pair(session);
    session.order.configuration = [&cutover] {
        cutover.session.plan.vote_target = cutover.order.place.path;
        compose_configuration(cutover);
        return with_only_groups(cutover.record.configuration, {});
    };
    for (std::size_t node = 0; node < 2; ++node) cutover.record.nodes[node].host = session.order.stored.hosts[node];
    session.step.clear();
    print_cutover_plan(cutover);
}

}  // namespace clusterd::tool::setup

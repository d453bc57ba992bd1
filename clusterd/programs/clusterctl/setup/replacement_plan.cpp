// Checks both machines before a replacement, and shows the plan. See replacement.hpp.
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/setup/plan_output.hpp"
#include "clusterd/programs/clusterctl/setup/replacement.hpp"
#include "clusterd/programs/clusterctl/setup/replacement_rules.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "config/credential_files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

std::vector<std::string> located_on(Machine& machine, std::vector<std::string> const& names) {
    return machine.call({.action = Action::locate, .list = names}).list;
}

// An old machine on which clusterd is stopped sends no heartbeats, but still has its addresses.
void require_sole_holder_of_links(Session& session, NodeSpec const& node) {
    for (LinkSpec const& link : node.links) {
        std::string const address = format_address(value_or_stop(parse_address(link.address)));
        auto const own = std::ranges::find(session.facts[1].addresses, address, &OwnAddress::address);
        std::string const holder =
            session.nodes[1]->call({.action = Action::find_holder, .target = address, .source = own->interface}).text;
        if (!holder.empty())
            throw Stop{exit_refused,
                       fmt::format("another machine ({}) still responds at {}. Shut the old machine down first", holder, address)};
    }
}

void plan_credentials(Session& session, Replacement& plan) {
    for (CredentialFile const& file : credential_files(plan.cluster.spec, plan.cluster.telling)) {
        bool const present = !located_on(*session.nodes[1], {file.path}).at(0).empty();
        if (present && file.may_differ) continue;
        if (located_on(*session.nodes[0], {file.path}).at(0).empty()) {
            if (!present) session.plan.warnings.push_back("The configuration names " + file.path + ", but neither machine has it.");
            continue;
        }
        plan.credentials.push_back(file.path);
    }
}

void plan_software(Session& session, Replacement& plan) {
    Machine& survivor = *session.nodes[0];
    NeededSoftware needed = needed_software(plan.cluster.spec, plan.cluster.peer());
    inspect_nodes(session, {needed.units.begin(), needed.units.end()});
    std::erase_if(session.facts[1].units, [](UnitFacts const& unit) { return !unit.installed; });
    plan.units = units_to_release(session.facts[1]);
    for (std::string const& unit : needed.units)
        for (std::string const& path : survivor.call({.action = Action::find_unit, .target = unit}).list)
            if (!is_on_cluster_mount(plan.cluster.spec, path)) needed.programs.insert(path);

    std::vector<std::string> const names(needed.programs.begin(), needed.programs.end());
    std::vector<std::string> const on_survivor = located_on(survivor, names);
    std::vector<std::string> const on_new = located_on(*session.nodes[1], names);
    std::vector<std::string> missing;
    for (std::size_t index = 0; index < names.size(); ++index)
        if (!on_survivor.at(index).empty() && on_new.at(index).empty()) missing.push_back(on_survivor[index]);
    std::vector<std::string> const packages = survivor.call({.action = Action::find_packages, .list = missing}).list;
    std::set<std::string> distinct(packages.begin(), packages.end());
    distinct.erase("");
    plan.missing_packages.assign(distinct.begin(), distinct.end());
    for (std::size_t index = 0; index < missing.size(); ++index)
        if (packages.at(index).empty()) plan.missing_programs.push_back(missing[index]);
}

void plan_mirror_disk(Session& session, Replacement& plan, std::string const& mirror) {
    plan.has_mirror = true;
    std::string const disk = session.nodes[0]->call({.action = Action::find_peer_disk, .target = mirror}).text;
    plan.mirror_disks.push_back(fmt::format("{} for the mirror {}", disk.empty() ? "an unknown disk" : disk, mirror));
    if (!disk.empty() && located_on(*session.nodes[1], {disk}).at(0).empty())
        session.plan.warnings.push_back(fmt::format(
            "{} has no disk {}. Afterwards, run 'clusterctl mirror restore {} --disk PATH'.", session.facts[1].name, disk, mirror));
}

void warn_about_optional_services(Session& session) {
    inspect_nodes(session, {"clusterd-remote.service", "clusterd-sentinel.service"});
    for (UnitFacts const& unit : session.facts[0].units)
        if (unit.running)
            session.plan.warnings.push_back(fmt::format("{} runs {}, which has its own settings on each node. Set it up on {} too.",
                                                        session.facts[0].name, unit.name, session.facts[1].name));
}

}  // namespace

void require_lost_peer(Session& session, RunningCluster& cluster) {
    Instant const deadline = boot_now() + std::chrono::seconds(3) + 3 * cluster.spec.timing.permit;
    while (true) {
        cluster.status = read_node_status(*session.nodes[0]);
        auto const allowed = check_survivor(cluster.status, cluster.spec);
        if (allowed) return;
        if (cluster.status.permit == PermitSource::joined || boot_now() > deadline) throw Stop{exit_refused, allowed.error()};
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
}

Replacement plan_replacement(Session& session) {
    Replacement plan{read_running_cluster(*session.nodes[0])};
    RunningCluster& cluster = plan.cluster;
    require_lost_peer(session, cluster);
    value_or_stop(check_new_machine(session.facts[1], cluster.peer_spec(), session.facts[0]), exit_refused);
    value_or_stop(compare_machines(session.facts, session.plan.warnings), exit_refused);
    require_sole_holder_of_links(session, cluster.peer_spec());
    plan_credentials(session, plan);
    plan_software(session, plan);
    warn_about_optional_services(session);
    plan.pauses = cluster.status.facts.has_state && !cluster.status.nodes[at(cluster.peer())].paused &&
                  !groups_drawn_to(cluster.spec, cluster.peer()).empty();
    for (GroupSpec const& group : cluster.spec.groups) {
        plan.has_files |= !group.files.empty();
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored) plan_mirror_disk(session, plan, resource.attributes.at("drbd"));
    }
    return plan;
}

void print_missing_software(Session const& session, Replacement const& plan) {
    std::string const& name = session.facts[1].name;
    if (!plan.missing_packages.empty())
        session.dialog.say(fmt::format("{} lacks these packages: {}", name, fmt::join(plan.missing_packages, " ")),
                           "Warning: ", Tone::warn);
    if (!plan.missing_programs.empty())
        session.dialog.say(fmt::format("{} lacks these files, which no package provides: {}. A <files> element can copy them.",
                                       name, fmt::join(plan.missing_programs, ", ")),
                           "Warning: ", Tone::warn);
}

void print_replacement_plan(Session const& session, Replacement const& plan) {
    Dialog const& dialog = session.dialog;
    std::string const& survivor = session.facts[0].name;
    std::string const& name = session.facts[1].name;
    dialog.say(fmt::format("{} runs the cluster {} without {}. These steps bring the new machine into the pair:", survivor,
                           plan.cluster.spec.cluster, name));
    int number = 0;
    auto const step = [&](bool applies, std::string const& text) {
        if (applies) dialog.say(text, fmt::format("  {}. ", ++number));
    };
    step(true, fmt::format("Copy the key and the active configuration to {}.", name));
    step(!plan.credentials.empty(), fmt::format("Copy {}.", fmt::join(plan.credentials, ", ")));
    step(!plan.units.empty(), fmt::format("Stop and disable {} on {}.", fmt::join(plan.units, ", "), name));
    step(true, fmt::format("Enable and start clusterd on {}.", name));
    step(!session.answers.keep_key && !dialog.asks(), "Rotate the key, so that the old machine is locked out.");
    step(plan.has_files, fmt::format("Replace the files of each <files> element on {} with those of {}.", name, survivor));
    step(plan.has_mirror, fmt::format("Overwrite these disks on {}, unless other data is found on them: {}.", name,
                                      fmt::join(plan.mirror_disks, ", ")));
    step(plan.pauses, fmt::format("Keep {} paused until it could take over. After that, the configuration may move {} to it.", name,
                                  fmt::join(groups_drawn_to(plan.cluster.spec, plan.cluster.peer()), ", ")));
    dialog.print("\n");
    for (std::string const& warning : session.plan.warnings) dialog.say(warning, "Warning: ", Tone::warn);
    print_missing_software(session, plan);
    if (!plan.missing_packages.empty()) dialog.say("It is best to install the packages first.");
}

}  // namespace clusterd::tool::setup

// Checks both machines before a replacement, and shows the plan. See replacement.hpp.
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/replacement.hpp"
#include "clusterd/features/setup/command/replacement_rules.hpp"
#include "clusterd/features/standby/command/closed_ports.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/credential_files.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

std::vector<std::string> located_on(Machine& machine, std::vector<std::string> const& names) {
    return machine.perform(LocatePrograms{names});
}

// An old machine on which clusterd is stopped sends no heartbeats, but still has its addresses.
void require_sole_holder_of_links(Session& session, NodeSpec const& node) {
    for (LinkSpec const& link : node.links) {
        std::string const address = format_address(value_or_stop(parse_address(link.address)));
        auto const own = std::ranges::find(session.facts[1].addresses, address, &OwnAddress::address);
        std::string const holder = session.nodes[1]->perform(FindHolder{address, own->interface});
        if (!holder.empty())
            throw Stop{exit_refused,
                       fmt::format("another machine ({}) still responds at {}. Shut the old machine down first", holder, address)};
    }
}

void plan_credentials(Session& session, RunningCluster const& cluster, NodeReplacement& plan) {
    for (CredentialFile const& file : credential_files(cluster.spec, cluster.telling)) {
        bool const present = !located_on(*session.nodes[1], {file.path}).at(0).empty();
        if (present && file.may_differ) continue;
        if (located_on(*session.nodes[0], {file.path}).at(0).empty()) {
            if (!present) session.plan.warnings.push_back("The configuration names " + file.path + ", but neither machine has it.");
            continue;
        }
        plan.credentials.push_back(file.path);
    }
}

bool is_in_file_set(Spec const& spec, std::string const& path) {
    return std::ranges::any_of(spec.groups, [&path](GroupSpec const& group) {
        return std::ranges::any_of(group.files, [&path](FilesSpec const& files) { return lies_within(path, files.path); });
    });
}

void plan_software(Session& session, RunningCluster const& cluster, NodeReplacement& plan) {
    Machine& survivor = *session.nodes[0];
    applications::Names const units = applications::named_software(cluster.spec, cluster.peer()).units;
    inspect_nodes(session, {units.begin(), units.end()});
    std::erase_if(session.facts[1].units,
                  [](UnitFacts const& unit) { return !unit.installed || unit.name.starts_with("clusterd-cron@"); });
    plan.units = units_to_release(session.facts[1]);
    std::vector<std::string> const needed = survivor.perform(FindSoftware{cluster.xml, cluster.peer_spec().name});
    std::vector<std::string> const on_new = located_on(*session.nodes[1], needed);
    std::vector<std::string> missing;
    for (std::size_t index = 0; index < needed.size(); ++index)
        if (on_new.at(index).empty()) missing.push_back(needed[index]);
    std::vector<std::string> const packages = survivor.perform(FindPackages{missing});
    std::set<std::string> distinct(packages.begin(), packages.end());
    distinct.erase("");
    plan.stored.replacement.missing_packages.assign(distinct.begin(), distinct.end());
    for (std::size_t index = 0; index < missing.size(); ++index)
        if (packages.at(index).empty() && !is_in_file_set(cluster.spec, missing[index]))
            plan.stored.replacement.missing_programs.push_back(missing[index]);
    plan.programs = plan.stored.replacement.missing_programs;
}

void plan_mirror_disk(Session& session, NodeReplacement& plan, std::string const& mirror) {
    plan.stored.replacement.has_mirror = true;
    std::string const disk = session.nodes[0]->perform(FindMirrorDisk{mirror});
    // `mirror restore` installs these, unless the mirror is hand-written.
    for (char const* const package : {"drbd-utils", "drbd9x-utils", "e2fsprogs"})
        if (!disk.empty() && std::erase(plan.stored.replacement.missing_packages, package) > 0)
            plan.mirror_packages.emplace_back(package);
    plan.mirror_disks.push_back(fmt::format("{} for the mirror {}", disk.empty() ? "an unknown disk" : disk, mirror));
    if (!disk.empty() && !disk.ends_with("/" + mirror + ".img") && located_on(*session.nodes[1], {disk}).at(0).empty())
        session.plan.warnings.push_back(fmt::format(
            "{} has no disk {}. Afterwards, run 'clusterctl mirror restore {} --disk PATH'.", session.facts[1].name, disk, mirror));
}

// What the survivor stores, it stores already. `mirror restore` checks a mirror's new disk.
void require_same_privacy(Session& session, Spec const& spec) {
    std::string const& survivor = session.nodes[0]->name;
    for (GroupSpec const& group : spec.groups) {
        DataPassages passages = new_passages({}, spec, group);
        for (DataPassage& each : passages) each = {each.from, {}, each.on_second};
        require_encrypted_places(session, survivor, passages);
    }
    session.plan.warnings.append_range(require_closed_ports(session, survivor, new_ports({}, spec)));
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
    auto const obstacle = [&] {
        cluster.status = session.nodes[0]->status();
        auto const allowed = check_survivor(cluster.status, cluster.spec);
        if (!allowed && cluster.status.permit == PermitSource::joined) throw Stop{exit_refused, allowed.error()};
        return allowed ? "" : allowed.error();
    };
    session.await(std::chrono::seconds(3) + 3 * cluster.spec.timing.permit, obstacle, exit_refused);
}

RunningCluster plan_replacement(Session& session) {
    RunningCluster cluster = read_running_cluster(*session.nodes[0]);
    Spec const& spec = cluster.spec;
    Status const& status = cluster.status;
    require_lost_peer(session, cluster);
    value_or_stop(check_new_machine(session.facts[1], cluster.peer_spec(), session.facts[0]), exit_refused);
    value_or_stop(compare_machines(session.facts, session.plan.warnings), exit_refused);
    require_sole_holder_of_links(session, cluster.peer_spec());
    NodeReplacement& plan = session.replacement = {
        .stored = {spec.cluster}, .xml = cluster.xml, .permit = spec.timing.permit, .port = status.facts.port};
    for (NodeIndex const node : {status.self, cluster.peer()}) {
        plan.stored.nodes.push_back(spec.nodes[at(node)].name);
        plan.stored.hosts.push_back(host_like_the_peer(session.answers, spec.nodes[at(node)].links.at(0).address));
    }
    if (spec.quorum_disk && (status.quorum.state == QuorumState::ok || status.quorum.state == QuorumState::slow))
        plan.vote = VotePlace{*spec.quorum_disk, spec.witness};
    require_same_privacy(session, spec);
    plan_credentials(session, cluster, plan);
    plan_software(session, cluster, plan);
    warn_about_optional_services(session);
    plan.drawn_groups = groups_drawn_to(spec, cluster.peer());
    ReplacementChoices& choices = plan.stored.replacement;
    choices.rotates_key = !session.answers.keep_key;
    choices.had_permit = status.permit != PermitSource::none;
    choices.was_paused = status.nodes[at(cluster.peer())].paused;
    choices.pauses = status.facts.has_state && !choices.was_paused && !plan.drawn_groups.empty();
    for (GroupSpec const& group : spec.groups) {
        choices.has_files |= !group.files.empty();
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored) plan_mirror_disk(session, plan, resource.attributes.at("drbd"));
    }
    return cluster;
}

void print_missing_software(Session const& session) {
    ReplacementChoices const& plan = session.replacement.stored.replacement;
    std::string const& name = session.replacement.stored.nodes.at(1);
    if (!plan.missing_packages.empty())
        session.dialog.say(fmt::format("{} lacks these packages: {}", name, fmt::join(plan.missing_packages, " ")),
                           "Warning: ", Tone::warn);
    if (!plan.missing_programs.empty())
        session.dialog.say(fmt::format("{} lacks these files, which no package provides: {}. A <files> element can copy them.",
                                       name, fmt::join(plan.missing_programs, ", ")),
                           "Warning: ", Tone::warn);
}

void print_replacement_plan(Session& session) {
    StoredSetup const& stored = session.replacement.stored;
    session.say(fmt::format("{} runs the cluster {} without {}. These steps bring the new machine into the pair:", stored.nodes[0],
                            stored.cluster, stored.nodes[1]));
    session.list(changes_of(replacement_procedure(session.replacement)));
    for (std::string const& warning : session.plan.warnings) session.warn(warning);
}

}  // namespace clusterd::tool::setup

#include "clusterd/features/protect/command/equip_verb.hpp"

#include "clusterd/features/protect/command/package_supply.hpp"
#include "clusterd/features/protect/command/stages.hpp"
#include "clusterd/features/protect/machine/installation_answers.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

std::string first_service_of(GroupSpec const& group) {
    for (ResourceSpec const& each : group.resources)
        if (std::string unit = Attributes(each.attributes).text("unit"); unit.ends_with(".service") && !is_cron_unit(unit))
            return unit;
    return {};
}

// A package brings settings of its own, which would count as changes on the standby.
void push_files_of(DaemonPair& pair, GroupSpec const& group) {
    for (FilesSpec const& files : group.files) {
        auto const push = [&] { pair.nodes[0]->perform(procedures::PushFiles{files.name, pair.nodes[0]->name}); };
        pair.await(std::chrono::seconds(20), [&] { return pair.obstacle_to(push); }, exit_failed);
    }
}

// The survey of `protect` finds the application's packages, accounts and directories. What it would add to the group is ignored.
void equip_for_application(Site const& site, GroupSpec const& group) {
    DaemonPair& pair = *site.daemons;
    Request request{.requested = {.units = {first_service_of(group)}}};
    request.requested.group = group.name;
    request.requested.yes = request.requested.no_test = true;
    Protection const protection = survey_application(site, request);
    if (protection.installs()) pair.say(fmt::format("Installing the software of {} on {}", group.name, pair.nodes[1]->name));
    provision_peer_for(pair, protection, [&] { push_files_of(pair, group); });
    if (protection.installs()) push_files_of(pair, group);
}

// These are the packages of databases, shares and other resources that are no application's unit.
void install_other_packages(DaemonPair& pair, Spec const& spec, Texts const& names) {
    procedures::PeerRequirements equipment{.copied_settings = Texts()};
    auto const installed = machine::package_manager().installed();
    for (std::string const& name : names)
        if (installed.contains(name)) equipment.packages.push_back({name, installed.at(name).version});
    for (GroupSpec const& group : spec.groups)
        for (FilesSpec const& files : group.files)
            if (files.path.starts_with("/etc/")) equipment.copied_settings->push_back(files.path);
    auto const preview = pair.nodes[1]->perform(procedures::PreviewRequirements{equipment});
    if (preview.installed.empty()) return;
    equipment.upgrades = preview.upgraded;
    if (procedures::StoreAnswers const answers{answers_for_peer({preview.installed.begin(), preview.installed.end()})};
        !answers.answers.empty())
        pair.nodes[1]->perform(answers);
    pair.say(fmt::format("Installing {} on {}", listed(names), pair.nodes[1]->name));
    pair.nodes[1]->perform(procedures::ProvisionPeer{equipment});
    for (GroupSpec const& group : spec.groups)
        if (pair.obstacle_to([&] { require_group_here(pair, group.name); }).empty()) push_files_of(pair, group);
}

int equip_peer(Options const& options, Texts const& packages) {
    std::optional<DaemonPair> pair;
    connect_to_pair(pair, options, true);
    Site const site{*pair, &*pair, parsed_configuration(pair->nodes[0]->configuration())};
    pair->nodes[1]->perform(procedures::ReloadUnitFiles{});
    for (GroupSpec const& group : site.active.spec.groups) {
        if (first_service_of(group).empty()) continue;
        if (auto const failure = pair->attempt([&] { equip_for_application(site, group); }))
            pair->warn(fmt::format("The new machine may lack something that {} needs: {}", group.name, failure->message));
    }
    if (!packages.empty()) install_other_packages(*pair, site.active.spec, packages);
    Daemon daemon(options.socket);
    try_duty(daemon, "state/survey");  // Its findings are from before the installation.
    return exit_done;
}

}  // namespace

void add_equip_peer(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const packages = std::make_shared<Texts>();
    Syntax const verb = app.add_subcommand("equip-peer", "Internal command that replace-node runs: install what the groups need");
    verb.internal().add_option("PACKAGE", *packages, "A package that the other node lacks");
    verb.callback([&options, &chosen, packages] { chosen = [&options, packages] { return equip_peer(options, *packages); }; });
}

}  // namespace clusterd::tool::protect

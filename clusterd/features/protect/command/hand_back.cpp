#include "clusterd/features/protect/command/hand_back.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/databases/command/hand_back.hpp"
#include "clusterd/features/protect/command/request.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/model/hand_back_steps.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/wire/actions/packages.hpp"
#include "clusterd/wire/actions/protection.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/database_type.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

using procedures::Texts;

bool is_database(ResourceSpec const& resource) {
    return !database_type_of(resource.type).empty();
}

bool is_application(DaemonPair const& pair, GroupSpec const& group) {
    std::set<std::string> services;
    for (ResourceSpec const& each : group.resources)
        if (each.type == "service" || each.attributes.contains("former-restart")) services.insert(each.name);
    Status const status = pair.nodes[0]->status();
    auto const running = std::ranges::find(status.groups, group.name, &GroupStatus::name);
    // A unit may be restarting.
    auto const should_run = [&services](ResourceStatus const& each) {
        return services.contains(each.name) && each.report.state != ResourceState::offline;
    };
    return std::ranges::any_of(group.resources, is_data) ||
           (running != status.groups.end() && std::ranges::any_of(running->resources, should_run));
}

bool has_begun_hand_back(DaemonPair& pair, std::string const& group) {
    auto const head = unfinished_procedure(pair);
    if (!head || (head->kind != "hand back data" && head->kind != procedures::joint_hand_back_kind)) return false;
    auto const plan = procedures::unpack<procedures::DataHandBack>(
        head->kind == "hand back data" ? head->plan : procedures::unpack<procedures::HandBackParts>(head->plan).programs);
    return plan.name == group && plan.group == group;
}

class ApplicationHandBack {
public:
    ApplicationHandBack(DaemonPair& pair, CheckedFile before, std::string const& name, editing::Dependents dependents)
        : pair_(pair),
          before_(std::move(before)),
          group_(*find_group(before_.spec, name)),
          has_database_(std::ranges::any_of(group_.resources, is_database)),
          dependents_(dependents) {}

    int run(bool dry_run) {
        editing::Edit const whole =
            procedures::value_or_stop(editing::with_removal(before_.xml, group_.name, dependents_), exit_refused);
        std::set<std::string> const removed = compare(before_.spec, parsed_configuration(whole.xml).spec).dropped;
        std::set<std::string> programs = removed;
        for (ResourceSpec const& each : group_.resources)
            if (is_database(each)) programs.erase(each.name);
        plan_ = plan_data_hand_back(pair_, group_.name, before_.spec, programs);
        std::erase_if(plan_.units, applications::is_cron_unit);
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "service" && applications::is_cron_unit(each.attributes.at("unit")))
                plan_.job_units.push_back(each.attributes.at("unit"));
        procedures::Procedure procedure =
            data_hand_back_procedure(plan_, {before_.xml, whole.xml, {removed.begin(), removed.end()}});
        std::optional<PlannedHandBack> database;
        if (has_database_) {
            database = plan_database_hand_back(pair_, before_, group_.name, dependents_);
            if (database->plan.primary != plan_.owner) throw data_refusal("the group has just moved. Repeat the command");
            procedure = database->procedure = joint_hand_back_procedure(procedure, database->procedure);
            server_ = database->plan.release.server;
        }
        for (std::string const& note : whole.notes) pair_.dialog.say(note, "Note: ");
        if (Texts const addresses = virtual_addresses(before_.spec, group_.name); !addresses.empty())
            pair_.dialog.say(
                fmt::format("No node will have {} any longer. Clients will need an address of {}.", listed(addresses), plan_.owner),
                "Note: ");
        pair_.dialog.print("The steps are:\n");
        pair_.list(changes_of(procedure));
        if (dry_run) return pair_.finish_dry_run(procedure);
        pair_.confirm();
        if (auto const failure = procedures::failure_from(
                [&] { database ? perform_database_hand_back(pair_, *database) : run_procedure(pair_, procedure); })) {
            pair_.ignore_interruptions(true);
            if (auto const second = procedures::failure_from([&] { serve_without_peer(procedure); })) pair_.warn(second->message);
            throw Stop{*failure};
        }
        end_forwarding_of_mail();
        return pair_.finish(summary());
    }

private:
    void end_forwarding_of_mail() const {
        auto const is_queue = [](procedures::HandedData const& each) { return applications::is_mail_queue(each.place.path); };
        if (std::ranges::none_of(plan_.directories, is_queue)) return;
        for (auto const& node : pair_.nodes) pair_.attempt([&node] { node->perform(procedures::ForwardMail{}); });
        pair_.warn(
            fmt::format("The mail server of {} is disabled, so nothing delivers that machine's own mail. Give it settings of "
                        "its own and enable it, or remove it.",
                        peer()));
    }

    std::string const& peer() const { return pair_.nodes[pair_.nodes[0]->name == plan_.owner ? 1 : 0]->name; }

    // The runner needs both journals, but the clients must not wait for a lost standby.
    void serve_without_peer(procedures::Procedure const& procedure) const {
        if (manages_packaged_servers(pair_, peer())) return;
        if (procedure.has_passed_the_point(pair_))
            return start_released_programs(pair_, plan_.owner, plan_.units, plan_.containers);
        if (!has_database_) procedure.way_back.front().run(pair_);
    }

    std::string summary() const {
        Texts units = plan_.units, paths, kept;
        for (procedures::HandedData const& each : plan_.directories) paths.push_back(each.place.path);
        for (FilesSpec const& files : group_.files) kept.push_back(files.path);
        if (server_) {
            units.push_back(server_->unit);
            paths.push_back(server_->data);
            kept.push_back(server_->data);
        }
        pair_.say(fmt::format("{} keeps its packages and accounts{}. It runs none of the units and their jobs.", peer(),
                              kept.empty() ? "" : ", and its copy of " + listed(kept)));
        for (ResourceSpec const& each : group_.resources)
            if (each.traits.mirrored && each.attributes.contains("drbd"))
                pair_.say(fmt::format("Both nodes keep the mirror, until you run 'clusterctl mirror release {}'.",
                                      each.attributes.at("drbd")));
        for (ResourceSpec const& each : group_.resources) {
            if (each.type == "filesystem" && !lies_within(each.attributes.at("mount"), data_directory))
                pair_.say(fmt::format("{} is no longer mounted. Any other files in it stay on {}.", each.attributes.at("mount"),
                                      each.attributes.at("device")));
            if (each.type == "file-share")
                pair_.say(
                    fmt::format("{} is no longer shared. Add it to the server's own configuration.", each.attributes.at("path")));
        }
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "service" && std::ranges::count(plan_.units, each.attributes.at("unit")) == 0 &&
                !applications::is_cron_unit(each.attributes.at("unit")))
                pair_.warn(
                    fmt::format("{0} had been stopped, and stays stopped. To start it, run 'systemctl enable --now {0}' on {1}.",
                                each.attributes.at("unit"), plan_.owner));
        std::string text = paths.empty() ? "" : fmt::format("The newest data is in {} on {}. ", listed(paths), plan_.owner);
        if (!units.empty())
            text += fmt::format("systemd on {} now runs {}. Point the clients to that machine. ", plan_.owner, listed(units));
        if (plan_.containers) text += fmt::format("The containers now run on {}. Point the clients to that machine. ", plan_.owner);
        return text + fmt::format("The group {} has left the cluster.", group_.name);
    }

    DaemonPair& pair_;
    CheckedFile const before_;
    GroupSpec const& group_;
    bool const has_database_;
    editing::Dependents const dependents_;
    procedures::DataHandBack plan_;
    std::optional<PackagedDatabase> server_;
};

}  // namespace

std::optional<int> hand_back_application(Options const& options, std::string const& name, editing::Dependents dependents,
                                         ApplyChoices const& choices, bool dry_run) {
    if (!choices.confirm.empty()) return std::nullopt;
    DaemonPair pair(options, choices.yes);
    auto const finds_application = [&] {
        Spec const spec = parsed_configuration(pair.nodes[0]->configuration()).spec;
        return find_group(spec, name) != nullptr && is_application(pair, *find_group(spec, name));
    };
    if (!has_begun_hand_back(pair, name) && !finds_application()) return std::nullopt;
    settle_addition(pair, dry_run);
    CheckedFile active = parsed_configuration(pair.nodes[0]->configuration());
    if (find_group(active.spec, name) == nullptr) return pair.finish(fmt::format("The group {} has left the cluster.", name));
    if (!finds_application()) return std::nullopt;
    pair.require_revision(choices.revision);
    return ApplicationHandBack(pair, std::move(active), name, dependents).run(dry_run);
}

}  // namespace clusterd::tool::protect

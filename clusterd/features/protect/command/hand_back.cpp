// The units and directories leave first, and then the database. The application works after each of the two procedures.
#include "clusterd/features/protect/command/hand_back.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/databases/command/hand_back.hpp"
#include "clusterd/features/protect/command/request.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/wire/actions/units.hpp"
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
    return std::ranges::any_of(group.resources, is_data) ||
           (running != status.groups.end() && !online_among(*running, services).empty());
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
        CheckedFile const rest = parsed_configuration(has_database_ ? without_programs() : whole.xml);
        std::set<std::string> const removed = compare(before_.spec, rest.spec).dropped;
        plan_ = plan_data_hand_back(pair_, group_.name, before_.spec, removed);
        std::erase_if(plan_.units, applications::is_cron_unit);
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "service" && applications::is_cron_unit(each.attributes.at("unit")))
                plan_.job_units.push_back(each.attributes.at("unit"));
        procedures::Procedure const first =
            data_hand_back_procedure(plan_, {before_.xml, rest.xml, {removed.begin(), removed.end()}});
        procedures::Procedure const outline = with_database(first, rest);
        for (std::string const& note : whole.notes) pair_.dialog.say(note, "Note: ");
        if (Texts const addresses = virtual_addresses(before_.spec, group_.name); !addresses.empty())
            pair_.dialog.say(
                fmt::format("No node will have {} any longer. Clients will need an address of {}.", listed(addresses), plan_.owner),
                "Note: ");
        pair_.dialog.print("The steps are:\n");
        pair_.list(changes_of(outline));
        if (dry_run) return pair_.finish_dry_run(outline);
        pair_.confirm();
        run_procedure(pair_, first);
        if (has_database_) hand_back_database();
        return pair_.finish(summary());
    }

private:
    // The jobs lose their condition, so their files must no longer be copied.
    std::string without_programs() const {
        Texts names;
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "service" || each.type == "container" || is_data(each)) names.push_back(each.name);
        for (FilesSpec const& files : group_.files)
            if (files.path.starts_with("/etc/cron") || files.path.starts_with("/var/spool/cron")) names.push_back(files.name);
        std::string xml = before_.xml;
        for (std::string const& name : names)
            xml = procedures::value_or_stop(editing::with_removal(xml, name, editing::Dependents::keep), exit_refused).xml;
        return xml;
    }

    procedures::Procedure with_database(procedures::Procedure outline, CheckedFile const& active) const {
        if (!has_database_) return outline;
        procedures::Procedure const second = plan_database_hand_back(pair_, active, group_.name, dependents_).procedure;
        for (auto const* const steps : {&second.steps, &second.final_steps})
            std::ranges::copy(*steps, std::back_inserter(outline.final_steps));
        if (!plan_.units.empty())
            outline.final_steps.push_back({"restart the units", fmt::format("Restart {}.", listed(plan_.units)), "", {}});
        return outline;
    }

    // A program may not connect to its database again. The units were not left stopped, because a repeated command would not
    // know them.
    void restart_units() const {
        procedures::Machine& owner = pair_.node(plan_.owner);
        pair_.attempt([&] {
            owner.perform(procedures::ChangeUnits{procedures::UnitChange::stop, {plan_.units.rbegin(), plan_.units.rend()}});
        });
        for (std::string const& unit : plan_.units)
            if (std::string const why = pair_.obstacle_to([&] { owner.perform(procedures::StartReleasedUnit{unit}); });
                !why.empty())
                pair_.warn(why);
    }

    void hand_back_database() {
        auto failure = procedures::failure_from([this] {
            PlannedHandBack const planned =
                plan_database_hand_back(pair_, parsed_configuration(pair_.nodes[0]->configuration()), group_.name, dependents_);
            if (planned.plan.primary != plan_.owner)
                throw Stop{exit_failed,
                           fmt::format("the group has just moved. First run 'clusterctl move {} {}'", group_.name, plan_.owner)};
            perform_database_hand_back(pair_, planned);
            server_ = planned.plan.release.server;
        });
        pair_.ignore_interruptions(true);
        if (auto const second = procedures::failure_from([this] { restart_units(); })) pair_.warn(second->message);
        if (!failure) return;
        failure->message += fmt::format("\nThe units and directories are back on {}. Repeat the command to go on.", plan_.owner);
        throw Stop{*failure};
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
        std::string const& peer = pair_.nodes[pair_.nodes[0]->name == plan_.owner ? 1 : 0]->name;
        pair_.say(fmt::format("{} keeps its packages and accounts{}. It runs none of the units and their jobs.", peer,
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
    auto const head = unfinished_procedure(pair);
    bool const has_begun = head && head->kind == "hand back data" &&
                           procedures::unpack<procedures::DataHandBack>(head->plan).name == name &&
                           procedures::unpack<procedures::DataHandBack>(head->plan).group == name;
    if (!has_begun && !finds_application()) return std::nullopt;
    settle_addition(pair, dry_run);
    CheckedFile active = parsed_configuration(pair.nodes[0]->configuration());
    if (find_group(active.spec, name) == nullptr) return pair.finish(fmt::format("The group {} has left the cluster.", name));
    if (!finds_application()) return std::nullopt;
    pair.require_revision(choices.revision);
    return ApplicationHandBack(pair, std::move(active), name, dependents).run(dry_run);
}

}  // namespace clusterd::tool::protect

// The units and directories leave first, and then each database. The application works after each of these procedures, and a
// repeated command finds those that remain.
#include "clusterd/programs/clusterctl/protect/hand_back.hpp"

#include "clusterd/adapters/applications/jobs.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/operations/procedures/additions/data_steps.hpp"
#include "clusterd/operations/procedures/additions/unfinished.hpp"
#include "clusterd/programs/clusterctl/data/data_commands.hpp"
#include "clusterd/programs/clusterctl/databases/hand_back.hpp"
#include "config/profiles/database_type.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

using procedures::Texts;

Texts databases_in(GroupSpec const& group) {
    Texts names;
    for (ResourceSpec const& each : group.resources)
        if (!database_type_of(each.type).empty()) names.push_back(each.name);
    return names;
}

bool is_application(DaemonPair const& pair, GroupSpec const& group) {
    std::set<std::string> services;
    for (ResourceSpec const& each : group.resources)
        if (each.type == "service" || each.attributes.contains("former-restart")) services.insert(each.name);
    Status const status = pair.nodes[0]->status();
    auto const running = std::ranges::find(status.groups, group.name, &GroupStatus::name);
    return std::ranges::any_of(group.resources, is_data) || databases_in(group).size() > 1 ||
           (running != status.groups.end() && !online_among(*running, services).empty());
}

class ApplicationHandBack {
public:
    ApplicationHandBack(DaemonPair& pair, CheckedFile before, std::string const& name, editing::Dependents dependents)
        : pair_(pair),
          before_(std::move(before)),
          group_(*find_group(before_.spec, name)),
          databases_(databases_in(group_)),
          dependents_(dependents) {}

    int run(bool dry_run) {
        editing::Edit const whole =
            procedures::value_or_stop(editing::with_removal(before_.xml, group_.name, dependents_), exit_refused);
        CheckedFile const rest = parsed_configuration(databases_.empty() ? whole.xml : without_programs());
        std::set<std::string> const removed = compare(before_.spec, rest.spec).dropped;
        plan_ = plan_data_hand_back(pair_, group_.name, before_.spec, removed);
        std::erase_if(plan_.units, applications::is_cron_unit);
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "service" && applications::is_cron_unit(each.attributes.at("unit")))
                plan_.job_units.push_back(each.attributes.at("unit"));
        procedures::Procedure const first =
            data_hand_back_procedure(plan_, {before_.xml, rest.xml, {removed.begin(), removed.end()}});
        procedures::Procedure const outline = with_databases(removed.empty() ? procedures::Procedure() : first, rest);
        for (std::string const& note : whole.notes) pair_.dialog.say(note, "Note: ");
        pair_.dialog.print("The steps are:\n");
        pair_.list(changes_of(outline));
        if (dry_run) return pair_.finish_dry_run(outline);
        pair_.confirm();
        if (!removed.empty()) run_procedure(pair_, first);
        hand_back_databases();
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

    // The group leaves with its last database.
    PlannedHandBack plan_database(CheckedFile const& active, std::string const& name) const {
        return name == databases_.back() ? plan_database_hand_back(pair_, active, group_.name, dependents_)
                                         : plan_database_hand_back(pair_, active, name, editing::Dependents::keep);
    }

    procedures::Procedure with_databases(procedures::Procedure outline, CheckedFile active) const {
        for (std::string const& name : databases_) {
            PlannedHandBack const planned = plan_database(active, name);
            for (auto const* const steps : {&planned.procedure.steps, &planned.procedure.final_steps})
                std::ranges::copy(*steps, std::back_inserter(outline.final_steps));
            active = planned.after;
        }
        return outline;
    }

    void hand_back_databases() {
        if (databases_.empty()) return;
        auto failure = procedures::failure_from([this] {
            for (std::string const& name : databases_) {
                PlannedHandBack const planned = plan_database(parsed_configuration(pair_.nodes[0]->configuration()), name);
                if (planned.plan.primary != plan_.owner)
                    throw Stop{exit_failed, fmt::format("the group has just moved. First run 'clusterctl move {} {}'", group_.name,
                                                        plan_.owner)};
                perform_database_hand_back(pair_, planned);
                servers_.push_back(planned.plan.release.server);
            }
        });
        // A program may have ended while its database was away.
        for (std::string const& unit : plan_.units)
            procedures::failure_from([&] { pair_.node(plan_.owner).perform(procedures::StartReleasedUnit{unit}); });
        if (!failure) return;
        failure->message += fmt::format("\nThe units and directories are back on {}. Repeat the command to go on.", plan_.owner);
        throw Stop{*failure};
    }

    std::string summary() const {
        Texts units = plan_.units, paths, kept;
        for (procedures::HandedData const& each : plan_.directories) paths.push_back(each.place.path);
        for (FilesSpec const& files : group_.files) kept.push_back(files.path);
        for (PackagedDatabase const& server : servers_) {
            units.push_back(server.unit);
            paths.push_back(server.data);
            kept.push_back(server.data);
        }
        std::string const& peer = pair_.nodes[pair_.nodes[0]->name == plan_.owner ? 1 : 0]->name;
        pair_.say(fmt::format("{} keeps its packages and accounts{}. It runs none of the units and their jobs.", peer,
                              kept.empty() ? "" : ", and its copy of " + listed(kept)));
        for (ResourceSpec const& each : group_.resources)
            if (each.traits.mirrored && each.attributes.contains("drbd"))
                pair_.say(fmt::format("Both nodes keep the mirror, until you run 'clusterctl mirror release {}'.",
                                      each.attributes.at("drbd")));
        std::string text = paths.empty() ? "" : fmt::format("The newest data is in {} on {}. ", listed(paths), plan_.owner);
        if (!units.empty())
            text += fmt::format("systemd on {} now runs {}. Point the clients to that machine. ", plan_.owner, listed(units));
        if (plan_.containers) text += fmt::format("The containers now run on {}. Point the clients to that machine. ", plan_.owner);
        return text + fmt::format("The group {} has left the cluster.", group_.name);
    }

    DaemonPair& pair_;
    CheckedFile const before_;
    GroupSpec const& group_;
    Texts const databases_;
    editing::Dependents const dependents_;
    procedures::DataHandBack plan_;
    std::vector<PackagedDatabase> servers_;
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
    pair.require_revision(choices.revision);
    return ApplicationHandBack(pair, std::move(active), name, dependents).run(dry_run);
}

}  // namespace clusterd::tool::protect

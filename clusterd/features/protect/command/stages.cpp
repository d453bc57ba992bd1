#include "clusterd/features/protect/command/stages.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/copy_effort.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/mirrors/group_volume.hpp"
#include "clusterd/features/data/command/surrounding_rights.hpp"
#include "clusterd/features/databases/command/adoption.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/databases/model/first_primary.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/conversion.hpp"
#include "clusterd/features/protect/command/package_supply.hpp"
#include "clusterd/features/protect/command/peer_check.hpp"
#include "clusterd/features/protect/command/services_plan.hpp"
#include "clusterd/features/protect/command/stored_database.hpp"
#include "clusterd/features/protect/machine/account_rights.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/observation.hpp"
#include "clusterd/features/protect/machine/preparation.hpp"
#include "clusterd/features/protect/model/protection_steps.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "config/attributes.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

constexpr char replica_step[] = "Build the database's replica.";

class Stages {
public:
    // Without a pair, the steps can only be listed.
    Stages(DaemonPair* pair, Protection const& protection, std::string active)
        : pair_(pair),
          protection_(protection),
          plan_(protection.plan),
          facts_(protection.facts),
          active_(std::move(active)),
          storage_(protection.storage) {}

    procedures::Procedure procedure() {
        procedures::ProtectionMeans means{.preparation = preparation(), .directories = plan_.data};
        if (storage_.new_mirror_bytes > 0) means.plan_mirror = [this] { return plan_mirror(); };
        if (!plan_.databases.empty()) means.plan_database = [this] { return plan_database(plan_.databases.front()); };
        if (plan_.restarts() || !plan_.databases.empty() || !plan_.settings.empty())
            means.plan_application = [this](std::string const& active) { return plan_application(active); };
        return protection_procedure({command_of(protection_.request)}, means);
    }

    void await_replica() const {
        if (!adoption_) return;
        report_extra_step(replica_step);
        await_first_replica(*pair_, *adoption_);
    }

private:
    procedures::Machine& here() const { return *pair_->nodes[0]; }
    procedures::Machine& peer() const { return *pair_->nodes[1]; }

    // The application runs as before during these steps. Each may throw Stop, and must be safe to repeat.
    procedures::ProcedureSteps preparation() {
        procedures::ProcedureSteps steps;
        auto const add = [&steps](char const* name, std::string const& change, std::function<void()> const& work) {
            steps.push_back({name, change, "", [work](procedures::MachinePair&) { work(); }});
        };
        std::string const& other = protection_.surroundings.peer;
        if (plan_.changes() || protection_.equips())
            add("equip the other node", fmt::format("Give {} the missing accounts, packages and directories.", other),
                [this] { provision_peer(); });
        if (!plan_.settings.empty()) add("change the settings", "Change the server's settings.", [this] { make_settings(); });
        add("copy the files", fmt::format("Give the group its address, and copy its files to {}.", other),
            [this] { add_address_and_files(active_); });
        if (!plan_.containers.empty() || !plan_.renewed.empty())
            add("copy the containers", fmt::format("Give {} the images and the containers.", other),
                [this] { copy_containers(*pair_, facts_, plan_); });
        add("verify the other node", "", [this] { verify_peer(*pair_, protection_); });
        return steps;
    }

    void provision_peer() {
        pair_->say(fmt::format("{} {}", protection_.installs() ? "Installing the application on" : "Preparing", peer().name));
        provision_peer_for(*pair_, protection_, [this] { add_address_and_files(active_); });
    }

    // The other node has the packages that they need by now.
    void make_settings() {
        pair_->say("Changing the server's settings");
        apply_settings(plan_.settings, plan_.group, protection_.address);
    }

    void copy_linked_units() const {
        for (auto const& [copy, original] : plan_.unit_copies) {
            constexpr std::uint32_t nobody = 65534;
            mode_t const mode = ServiceAccount{nobody}.can_read(original) ? 0644 : 0600;  // It may have a password.
            std::string const text = procedures::value_or_stop(os::read_file(original, 1U << 20U));
            procedures::value_or_stop(os::replace_file(copy, text, {.mode = mode}));
        }
        if (!plan_.unit_copies.empty()) here().perform(procedures::ReloadUnitFiles{});
    }

    // An earlier run may have ended before its copy, and the files of a group without services have no other source.
    void add_address_and_files(std::string const& active) {
        copy_linked_units();
        guard_cron_files(plan_.cron_files, plan_.group, std::ranges::any_of(plan_.timers, is_cron_unit));
        procedures::activate(*pair_, protection_.initial_xml, active);
        pair_->await(std::chrono::seconds(60),
                     [this] { return pair_->obstacle_to([this] { require_group_here(*pair_, plan_.group); }); });
        bool const is_first = plan_.services.size() == facts_.units.size();
        std::vector<FilesSpec> sets = find_group(parsed_configuration(protection_.initial_xml).spec, plan_.group)->files;
        std::erase_if(sets, [&](FilesSpec const& files) {
            return std::ranges::count(plan_.files, files.path, &FilesSpec::path) == 0 &&
                   !((is_first || protection_.installs()) && is_own(files.path));
        });
        if (sets.empty()) return;
        pair_->say(fmt::format("Copying the files to {}", peer().name));
        // A configuration's test may need the other sets.
        std::stable_partition(sets.begin(), sets.end(), [](FilesSpec const& files) { return files.validate.empty(); });
        for (FilesSpec const& files : sets) {
            auto const push = [&] { here().perform(procedures::PushFiles{files.name, here().name}); };
            pair_->await(std::chrono::seconds(20), [&] { return pair_->obstacle_to(push); }, exit_failed);
        }
        peer().perform(procedures::ReloadUnitFiles{});
    }

    bool is_own(std::string const& path) const {
        return facts_.paths.contains(path) || std::ranges::any_of(facts_.jobs, [&path](JobFacts const& job) {
                   return job.name == path || std::ranges::count(job.files, path) > 0;
               });
    }

    procedures::Procedure plan_mirror() {
        require_group_here(*pair_, plan_.group);
        VolumePlan const volume = plan_volume(*pair_, {plan_.group, storage_.new_mirror_bytes, 0, storage_.place, storage_.grows});
        storage_.name = volume.filesystem;
        storage_.mount = volume.mount;
        return volume.procedure;
    }

    procedures::PlannedPart plan_database(std::string const& unit) {
        pair_->say("Preparing the replication of " + unit);
        AdoptionOrder order;
        order.addition.group = plan_.group;
        order.addition.address = protection_.address;
        order.addition.attributes.emplace_back("reach", protection_.surroundings.reach);
        order.desired = adoption_options(unit, here().name, "");
        order.desired.root_password = protection_.request.root_password;
        auto const planned = plan_confirmed_adoption(*pair_, order);
        if (!planned) throw Stop{exit_failed, unit + " was not adopted"};
        adoption_ = planned->adoption;
        return {planned->procedure, planned->proposed};
    }

    void stop_application() {
        if (!plan_.restarts()) return;
        Texts units = new_units_of(plan_);
        for (JobFacts const& job : facts_.jobs)
            if (std::ranges::count(plan_.timers, job.name) > 0) units.push_back(job.service);
        // A wrapper takes all its units with it.
        if (plan_.services.size() == facts_.units.size()) std::ranges::copy(protection_.wrappers, std::back_inserter(units));
        if (!units.empty()) {
            units.insert(units.begin(), {"stop", "--"});
            procedures::value_or_stop(systemctl::order(units, pair_->options.timeout));
        }
        seize_containers(*pair_, plan_);
        Names managed;
        for (UnitFacts const& unit : facts_.units)
            if (std::ranges::count(plan_.services, unit.name, &UnitFacts::name) == 0) managed.insert(unit.name);
        pair_->await(std::chrono::seconds(30), [&] { return other_writer_in(plan_.data, managed); }, exit_failed);
    }

    // The programs that the group has already, and that use the new database or need the new settings.
    Names programs_to_restart(GroupSpec const& group) const {
        Names const clients = adoption_ ? with_dependents(group, adoption_->resource) : Names();
        Names names;
        for (ResourceSpec const& each : group.resources) {
            bool const is_client =
                each.type == "container" ? adoption_.has_value() : each.type == "service" && clients.contains(each.name);
            if (is_client || std::ranges::count(plan_.settings, Attributes(each.attributes).text("unit"), &ServerSetting::unit) > 0)
                names.insert(each.name);
        }
        return names;
    }

    ApplicationEdit edit_of(std::string const& active, Status const& status) const {
        std::string const xml =
            adoption_ ? with_database_dependencies(active, parsed_configuration(active).spec, plan_.group) : active;
        if (!plan_.restarts()) return {xml};
        Names marked;
        for (auto const& entry : status.old_copies) marked.insert(entry.first);
        Plan mounted = plan_;
        for (std::string const& path : plan_.data)
            if (std::string const options = mount_options_at(*pair_, here().name, path); !options.empty())
                mounted.mount_options[path] = options;
        ApplicationEdit edit =
            procedures::value_or_stop(with_application(xml, mounted, protection_.address, storage_.name, marked));
        replace_superseded_units(edit, plan_.group, protection_.surroundings.successors);
        return edit;
    }

    procedures::Procedure plan_application(std::string const& active) {
        require_group_here(*pair_, plan_.group);
        Status const status = here().status();
        GroupStatus const running = settled_group(*pair_, status, plan_.group);
        ApplicationEdit const edit = edit_of(active, status);
        procedures::ApplicationAddition addition{.command = command_of(protection_.request),
                                                 .group = plan_.group,
                                                 .source = here().name,
                                                 .units = edit.units,
                                                 .timeout = pair_->options.timeout,
                                                 .wrappers = protection_.wrappers};
        Spec const proposed = parsed_configuration(edit.xml).spec;
        GroupSpec const& group = *find_group(proposed, plan_.group);
        if (!plan_.containers.empty()) addition.containers = handed_containers(plan_, group);
        Texts const remounted = editing::unsynced_filesystems(group, plan_.synced);
        Names restarted = programs_to_restart(group);
        // These would fail without their server.
        for (std::string const& share : shares_of_units(group, new_units_of(plan_))) restarted.insert(share);
        Texts const paused = online_among(running, restarted);
        restarted.insert(remounted.begin(), remounted.end());
        for (auto const& [path, name] : edit.data) {
            addition.directories.push_back({name, {path, data_home_on(storage_.mount, path)}});
            restarted.insert(name);
        }
        addition.serving = online_among(running, with_dependents(group, restarted));
        auto const stop = [this](procedures::MachinePair&) { stop_application(); };
        return application_procedure(addition, {active, editing::with_sync_option(edit.xml, remounted), stop, paused});
    }

    DaemonPair* const pair_;
    Protection const& protection_;
    Plan const& plan_;
    Facts const& facts_;
    std::string const active_;
    StorageChoice storage_;  // A new mirror gets its name when it is planned.
    std::optional<procedures::DatabaseAdoption> adoption_;
};

}  // namespace

void connect_to_pair(std::optional<DaemonPair>& pair, Options const& options, bool yes) {
    pair.emplace(options, yes);
    if (!pair->stores_journals())
        throw data_refusal("this command needs root on a node, and both nodes must be up and run this version of clusterd");
}

void provision_peer_for(DaemonPair& pair, Protection const& protection, std::function<void()> const& copy_settings) {
    Plan const& plan = protection.plan;
    provision_with_packages(pair, protection, copy_settings);
    set_up_mail(pair, protection);
    require_mappable_accounts(pair, protection.storage, plan);
    // An engine makes the parents of its volumes itself.
    procedures::AccessOrder order{procedures::AccessStep::adopt};
    for (std::string const& path : plan.data)
        if (!plan.volumes.contains(path) || plan.volumes.at(path).empty()) order.paths.push_back({.path = path, .is_data = true});
    for (FilesSpec const& files : plan.files) order.paths.push_back({files.path});
    for (std::string const& change : match_parents(pair, pair.nodes[1]->name, order)) pair.say(change);
}

void run_stages(std::optional<DaemonPair>& pair, Protection const& protection, std::string const& active) {
    Stages stages(&pair.value(), protection, active);
    run_procedure(*pair, stages.procedure());
    pair->unlock();
    for (std::string const& path : protection.storage.large) mention_original(*pair, *pair->nodes[0], path);
    stages.await_replica();
}

Texts planned_changes(Protection const& protection) {
    Texts changes = changes_of(Stages(nullptr, protection, "").procedure());
    if (!protection.plan.databases.empty()) changes.emplace_back(replica_step);
    return changes;
}

JsonValue planned_steps(Protection const& protection) {
    return JsonValue::encoded(steps_json(Stages(nullptr, protection, "").procedure()));
}

}  // namespace clusterd::tool::protect

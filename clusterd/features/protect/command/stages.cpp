#include "clusterd/features/protect/command/stages.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/surrounding_rights.hpp"
#include "clusterd/features/databases/command/adoption.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/conversion.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/observation.hpp"
#include "clusterd/features/protect/machine/preparation.hpp"
#include "clusterd/features/protect/model/application_steps.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "config/attributes.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

class Stages {
public:
    Stages(std::optional<DaemonPair>& pair, Protection const& protection)
        : pair_(pair), protection_(protection), plan_(protection.plan), facts_(protection.facts), options_(pair->options) {}

    void run(std::string const& active) {
        in_stage("The application still runs as before.", [&] {
            provision_peer();
            make_settings();
            add_address_and_files(active);
            copy_containers(*pair_, facts_, plan_);
            for (std::string const& unit : plan_.databases) adopt_database_of(unit);
        });
        in_stage("The group keeps its address, its copied files and any database.", [this] {
            adopt_application();
            restart_for_settings();
        });
    }

private:
    procedures::Machine& here() const { return *pair_->nodes[0]; }
    procedures::Machine& peer() const { return *pair_->nodes[1]; }

    void in_stage(char const* state, std::function<void()> const& work) const {
        auto failure = procedures::failure_from(work);
        if (!failure) return;
        failure->message = fmt::format("{}.\n{} To go on, run: clusterctl {}", trim_end(failure->message, ". \n"), state,
                                       command_of(protection_.request));
        throw Stop{*failure};
    }

    void provision_peer() {
        if (!plan_.changes() && !protection_.equips()) return;
        pair_->say(fmt::format("{} {}", protection_.installs() ? "Installing the application on" : "Preparing", peer().name));
        peer().perform(procedures::ProvisionPeer{protection_.equipment});
        require_mappable_accounts(*pair_, protection_.storage, plan_);
        // An engine makes the parents of its volumes itself.
        procedures::AccessOrder order{procedures::AccessStep::adopt};
        for (std::string const& path : plan_.data)
            if (!plan_.volumes.contains(path) || plan_.volumes.at(path).empty())
                order.paths.push_back({.path = path, .is_data = true});
        for (FilesSpec const& files : plan_.files) order.paths.push_back({files.path});
        for (std::string const& change : match_parents(*pair_, peer().name, order)) pair_->say(change);
    }

    // The other node has the packages that they need by now.
    void make_settings() {
        if (plan_.settings.empty()) return;
        pair_->say("Changing the server's settings");
        apply_settings(plan_.settings, plan_.group, protection_.address);
    }

    // New data has restarted every service.
    void restart_for_settings() {
        if (plan_.settings.empty() || !plan_.data.empty()) return;
        Spec const spec = parsed_configuration(here().configuration()).spec;
        GroupSpec const& group = *find_group(spec, plan_.group);
        for (ResourceSpec const& each : group.resources) {
            std::string const unit = Attributes(each.attributes).text("unit");
            if (std::ranges::count(plan_.settings, unit, &ServerSetting::unit) == 0 ||
                std::ranges::count(plan_.services, unit, &UnitFacts::name) > 0)
                continue;
            pair_->say("Restarting " + unit);
            Texts const serving =
                online_among(settled_group(*pair_, here().status(), plan_.group), with_dependents(group, each.name));
            if (!serving.empty()) pair_->give({.verb = Verb::offline, .target = each.name});
            for (std::string const& name : serving) pair_->give({.verb = Verb::online, .target = name});
        }
    }

    // An earlier run may have ended before its copy, and the files of a group without services have no other source.
    void add_address_and_files(std::string const& active) {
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

    void change_units(char const* verb, Texts command) const {
        if (command.empty()) return;
        command.insert(command.begin(), {verb, "--"});
        procedures::value_or_stop(systemctl::order(command, options_.timeout));
    }

    // The adoption takes the lock of procedures itself.
    void adopt_database_of(std::string const& unit) {
        pair_->say("Adopting " + unit);
        AdoptionOrder order;
        order.addition.group = plan_.group;
        order.addition.address = protection_.address;
        order.addition.attributes.emplace_back("manual-stop", "hold");
        if (std::string const& reach = protection_.surroundings.reach; reach != reach_of_all)
            order.addition.attributes.emplace_back("reach", reach);
        order.desired = adoption_options(unit, here().name, "");
        order.desired.root_password = protection_.request.root_password;
        order.is_confirmed = order.choices.yes = true;
        pair_.reset();
        auto const failure = procedures::failure_from([&] {
            if (!adopt_database(options_, order)) throw Stop{exit_failed, unit + " was not adopted"};
        });
        // systemd stops a unit together with a database that it requires.
        auto const second = procedures::failure_from([this] { change_units("start", new_units_of(plan_)); });
        if (failure || second) throw Stop{failure ? *failure : *second};
        connect_to_pair(pair_, options_, true);
        CheckedFile const active = parsed_configuration(here().configuration());
        procedures::activate(*pair_, with_database_dependencies(active.xml, active.spec, plan_.group), active.xml);
    }

    void stop_application(Texts const& shares) {
        for (std::string const& name : shares) pair_->give({.verb = Verb::offline, .target = name});
        Texts units = new_units_of(plan_);
        for (JobFacts const& job : facts_.jobs)
            if (std::ranges::count(plan_.timers, job.name) > 0) units.push_back(job.service);
        // A wrapper takes all its units with it.
        if (plan_.services.size() == facts_.units.size()) std::ranges::copy(protection_.wrappers, std::back_inserter(units));
        change_units("stop", units);
        seize_containers(*pair_, plan_);
        Names managed;
        for (UnitFacts const& unit : facts_.units)
            if (std::ranges::count(plan_.services, unit.name, &UnitFacts::name) == 0) managed.insert(unit.name);
        pair_->await(std::chrono::seconds(30), [&] { return other_writer_in(plan_.data, managed); }, exit_failed);
    }

    void adopt_application() {
        if (!plan_.restarts()) return;
        require_group_here(*pair_, plan_.group);
        StorageChoice storage = protection_.storage;
        create_storage(*pair_, plan_.group, storage);
        Status const status = here().status();
        Names marked;
        for (auto const& entry : status.old_copies) marked.insert(entry.first);
        std::string const active = here().configuration();
        Plan mounted = plan_;
        for (std::string const& path : plan_.data)
            if (std::string const options = mount_options_at(*pair_, here().name, path); !options.empty())
                mounted.mount_options[path] = options;
        ApplicationEdit edit =
            procedures::value_or_stop(with_application(active, mounted, protection_.address, storage.name, marked));
        procedures::ApplicationAddition addition{.command = command_of(protection_.request),
                                                 .group = plan_.group,
                                                 .source = here().name,
                                                 .units = edit.units,
                                                 .timeout = options_.timeout,
                                                 .wrappers = protection_.wrappers};
        Spec const proposed = parsed_configuration(edit.xml).spec;
        if (!plan_.containers.empty()) addition.containers = handed_containers(plan_, *find_group(proposed, plan_.group));
        Texts const remounted = editing::unsynced_filesystems(*find_group(proposed, plan_.group), plan_.synced);
        edit.xml = editing::with_sync_option(edit.xml, remounted);
        Names users = with_dependents(*find_group(proposed, plan_.group), Names(remounted.begin(), remounted.end()));
        for (auto const& [path, name] : edit.data) {
            addition.directories.push_back({name, {path, data_home_on(storage.mount, path)}});
            users.merge(with_dependents(*find_group(proposed, plan_.group), name));
        }
        // These would fail without their server.
        Texts const shares = shares_of_units(*find_group(proposed, plan_.group), new_units_of(plan_));
        users.merge(with_dependents(*find_group(proposed, plan_.group), Names(shares.begin(), shares.end())));
        addition.serving = online_among(settled_group(*pair_, status, plan_.group), users);
        run_procedure(*pair_, application_procedure(
                                  addition, {active, edit.xml, [&](procedures::MachinePair&) { stop_application(shares); }}));
    }

    std::optional<DaemonPair>& pair_;
    Protection const& protection_;
    Plan const& plan_;
    Facts const& facts_;
    Options const options_;
};

}  // namespace

void connect_to_pair(std::optional<DaemonPair>& pair, Options const& options, bool yes) {
    pair.emplace(options, yes);
    if (!pair->stores_journals())
        throw data_refusal("this command needs root on a node, and both nodes must be up and run this version of clusterd");
}

void run_stages(std::optional<DaemonPair>& pair, Protection const& protection, std::string const& active) {
    Stages(pair, protection).run(active);
}

}  // namespace clusterd::tool::protect

// `clusterctl protect`. Each stage leaves a working application, and a second run skips the stages that are done.
#include "clusterd/programs/clusterctl/protect/protect_verb.hpp"

#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/adapters/applications/jobs.hpp"
#include "clusterd/adapters/applications/observation.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/operations/procedures/additions/application_steps.hpp"
#include "clusterd/operations/procedures/additions/configuration_steps.hpp"
#include "clusterd/operations/procedures/additions/unfinished.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/commands/editing_verbs.hpp"
#include "clusterd/programs/clusterctl/compare/compare_verb.hpp"
#include "clusterd/programs/clusterctl/data/data_commands.hpp"
#include "clusterd/programs/clusterctl/databases/adoption.hpp"
#include "clusterd/programs/clusterctl/databases/adoption_survey.hpp"
#include "clusterd/programs/clusterctl/mirrors/group_volume.hpp"
#include "clusterd/programs/clusterctl/protect/plan_output.hpp"
#include "clusterd/programs/clusterctl/protect/storage_choice.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

using procedures::value_or_stop;

constexpr auto settling_time = std::chrono::seconds(60);

class ProtectCommand {
public:
    ProtectCommand(Options const& options, Wishes wishes) : options_(options), wishes_(std::move(wishes)) {}

    int run() {
        connect();
        settle_addition(*pair_, wishes_.dry_run);
        active_ = parsed_configuration(here().configuration());
        choose_group();
        do {
            survey();
            if (!plan_.changes()) return report_nothing_new();
            show_plan();
            if (wishes_.dry_run) return finish("This was a dry run. Nothing was changed.");
        } while (!is_confirmed());
        in_stage("The application still runs as before.", [this] {
            equip_peer();
            lay_foundation();
            adopt_databases();
        });
        in_stage("The group keeps its address, its copied files and any database.", [this] { adopt_application(); });
        pair_->unlock();
        return finish(fmt::format("The group {} runs on {}. {}", group_, here().name, test()));
    }

private:
    procedures::Machine& here() const { return *pair_->nodes[0]; }
    procedures::Machine& peer() const { return *pair_->nodes[1]; }

    void connect() {
        pair_.emplace(options_, wishes_.yes);
        if (!pair_->stores_journals())
            throw data_refusal("this command needs root on a node, and both nodes must be up and run this version of clusterd");
    }

    void in_stage(char const* state, std::function<void()> const& work) {
        auto failure = procedures::failure_from(work);
        if (!failure) return;
        failure->message =
            fmt::format("{}.\n{} Repeat 'clusterctl {}' to go on.", trim_end(failure->message, ". \n"), state, command());
        throw Stop{*failure};
    }

    std::string command() const {
        std::string text = fmt::format("protect {} --address {}", fmt::join(wishes_.units, " "), wishes_.address);
        if (!wishes_.group.empty()) text += " --group " + wishes_.group;
        if (!wishes_.storage.empty()) text += " --storage " + wishes_.storage;
        for (std::string const& each : wishes_.with) text += " --with " + each;
        for (std::string const& each : wishes_.without) text += " --without " + each;
        return text;
    }

    void require_group_here() const {
        Status const status = here().status();
        if (settled_group(*pair_, status, group_).owner != status.self)
            throw data_refusal(fmt::format("the group {0} is on {1}. Run the command there, or first run 'clusterctl move {0} {2}'",
                                           group_, peer().name, here().name));
    }

    // The group's other services are observed too, because a test would move them.
    void choose_group() {
        Texts wrappers;
        address_.kind = editing::Addition::Kind::address;
        address_.subject = wishes_.address;
        address_.local_subnets = subnets_of_this_machine();
        address_.preferred = here().name;
        address_.group = wishes_.group;
        auto const known = editing::with_addition(active_.xml, active_.spec, address_);
        std::string const stem = editing::name_for_directory(wishes_.units[0].substr(0, wishes_.units[0].find_first_of("@.")));
        if (address_.group.empty()) address_.group = known && known->xml == active_.xml ? known->group : stem;
        group_ = address_.group;
        if (auto const edit = editing::with_addition(active_.xml, active_.spec, address_); !edit) throw data_refusal(edit.error());
        Status const status = here().status();
        if (status.confirm_until != 0)
            throw data_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
        if (status.nodes[at(status.self)].paused) throw data_refusal("this node is paused. First run 'clusterctl resume'");
        Texts names = wishes_.units;
        std::erase_if(names, [this](std::string const& name) { return has_replicated(database_type_of(name)); });
        if (GroupSpec const* const group = find_group(active_.spec, group_)) {
            require_group_here();
            for (ResourceSpec const& each : group->resources)
                if (std::string const unit = Attributes(each.attributes).text("unit"); unit.ends_with(".service") && !is_cron_unit(unit))
                    names.push_back(unit);
        }
        units_ = running_units(names, wrappers_);
        for (std::string const& unit : units_)
            if (GroupSpec const* const group = group_of_unit(active_.spec, unit); group != nullptr && group->name != group_)
                throw data_refusal(fmt::format("{} is already in the group {}. Give that group's address", unit, group->name));
    }

    bool has_replicated(std::string const& type) const {
        GroupSpec const* const group = find_group(active_.spec, group_);
        return group != nullptr && std::ranges::count(group->resources, type, &ResourceSpec::type) > 0;
    }

    // Nothing has been changed yet, so a failure is a refusal.
    void survey() {
        pair_->say(fmt::format("Watching {}.", listed(units_)));
        facts_ = observe(units_, wishes_, active_.spec);
        plan_ = make_plan(facts_, wishes_, active_.spec, group_);
        for (std::string const& path : plan_.data) facts_.paths.at(path).obstacle = obstacle_to_directory(*pair_, path);
        plan_ = make_plan(facts_, wishes_, active_.spec, group_);
        surroundings_ = {.peer = peer().name};
        if (!plan_.changes()) return;
        storage_ = choose_storage(*pair_, active_.spec, wishes_.storage, facts_, plan_);
        surroundings_.promise = storage_.promise;
        preview_files();
        survey_databases_of_plan();
        preview_equipment();
        auto const founded = with_foundation(active_.xml, plan_, address_);
        auto const whole = founded ? with_application(*founded, plan_, wishes_.address, copy_storage, {}) : founded.failure();
        if (!whole) throw data_refusal(whole.error());
        Spec const proposed = parsed_configuration(*founded).spec;
        ask_both_nodes(pair_->options, {active_.xml, active_.spec}, {*founded, proposed});
        foundation_ = *founded;
    }

    void preview_files() {
        Daemon daemon(options_.socket);
        for (FilesSpec& files : plan_.files) {
            machine::ProposalOrder const order{.type = "service", .sets = {{.path = files.path, .excluded = files.exclude}}};
            machine::Proposal const own = machine::propose_files(order);
            auto const peers = value_or_stop(
                machine::from_json<machine::Proposal>(ask_duty(daemon, "compare/propose", to_json(order), peer().name)));
            machine::FirstCopy const copy = machine::plan_first_copy(own, peers, {});
            if (!copy.sets.empty()) files.exclude = copy.sets.front().exclude;
            for (Texts const& paths : {copy.replaced, copy.removed})
                std::ranges::copy(paths, std::back_inserter(surroundings_.replaced));
            if (own.sets.empty() || peers.sets.empty()) surroundings_.replaced.push_back("what differs in " + files.path);
            for (machine::ListedFile const& file : own.files)
                if (file.has_own_address)
                    plan_.notes.push_back(
                        fmt::format("{} contains an address of this node. Check that it suits {}.", file.path, peer().name));
        }
    }

    // The other node may lack the server until it is equipped, so only what concerns the data is checked here.
    void survey_databases_of_plan() {
        auto const ask = [this](std::string const& node, DatabaseRequest const& request) {
            return pair_->node(node).perform(procedures::InspectDatabases{request.server.type, request.root_password});
        };
        for (std::string const& unit : plan_.databases) {
            auto const found = survey_databases(adoption_wish(unit, "", ""), {here().name, peer().name}, ask);
            std::string obstacle = found ? found->server.obstacle : "it is not a packaged server";
            if (found && (found->primary != here().name || found->sets_data_aside()))
                obstacle = peer().name + " has data of its own";
            if (!obstacle.empty())
                throw data_refusal(
                    fmt::format("{0} cannot be adopted: {1}. First run 'clusterctl add database {0} --group {2}', or "
                                "add '--without {0}'",
                                unit, obstacle, group_));
            std::ranges::copy(found->server.warnings, std::back_inserter(plan_.notes));
        }
    }

    // In the order of their start.
    Texts new_units() const {
        Texts units;
        for (UnitFacts const& unit : plan_.services) {
            std::ranges::copy(unit.sockets, std::back_inserter(units));
            units.push_back(unit.name);
        }
        std::ranges::copy(plan_.timers, std::back_inserter(units));
        return units;
    }

    void preview_equipment() {
        Texts paths = plan_.data;
        for (FilesSpec const& files : plan_.files) paths.push_back(files.path);
        if (!plan_.cron_files.empty()) plan_.packages.insert("cron");
        equipment_ = equipment_for(facts_, plan_.packages, paths);
        equipment_.units = new_units();
        if (!plan_.services.empty())
            std::ranges::copy_if(wrappers_, std::back_inserter(equipment_.units),
                                 [](std::string const& unit) { return database_type_of(unit).empty(); });
        if (!plan_.cron_files.empty()) equipment_.helpers = {"cron.service"};
        for (std::string const& path : paths) equipment_.directories.push_back(std::filesystem::path(path).parent_path());
        if (auto const failure =
                pair_->attempt([this] { surroundings_.equipment = peer().perform(procedures::PreviewEquipment{equipment_}); }))
            throw data_refusal(failure->message);
        if (Texts const& removed = surroundings_.equipment.removed; !removed.empty())
            throw data_refusal(fmt::format("on {}, apt would remove {}. Install the application's packages there yourself",
                                           peer().name, listed(removed)));
    }

    void show_rows() const {
        pair_->dialog.print("\n");
        for (auto const& [label, text] : plan_rows(plan_, facts_, surroundings_))
            pair_->dialog.say(text, fmt::format("{:<9} ", label));
        pair_->dialog.print("\n");
    }

    void show_plan() {
        show_rows();
        bool const tests = plan_.left.empty() && !wishes_.no_test;
        pair_->say(fmt::format("The group {} will have the address {}. The application will be down for {}.", group_,
                               wishes_.address,
                               tests ? "one restart, and for two test moves" : "one restart. No test move will be made"));
    }

    // False if the user has changed the wishes.
    bool is_confirmed() {
        if (wishes_.yes) return true;
        if (!pair_->dialog.asks()) throw data_refusal("without a terminal, this command needs --yes");
        std::string const answer = pair_->dialog.ask("Continue? Answer yes or no, +PATH to add a path, or -PATH to leave one out",
                                                     "no", [](std::string const&) { return std::optional<Error>(); });
        if (answer == "yes" || answer == "y") return true;
        if (answer.size() < 2 || (answer[0] != '+' && answer[0] != '-')) throw Stop{exit_failed, "the command was cancelled"};
        std::string const name = answer[1] == '/' ? plain_path(answer.substr(1)) : answer.substr(1);
        std::erase(answer[0] == '+' ? wishes_.without : wishes_.with, name);
        (answer[0] == '+' ? wishes_.with : wishes_.without).push_back(name);
        return false;
    }

    void equip_peer() {
        pair_->say(fmt::format("Preparing {}", peer().name));
        peer().perform(procedures::Equip{equipment_});
        require_mappable_accounts(*pair_, storage_, plan_);
    }

    // An earlier run may have ended before its copy, and the files of a group without services have no other source.
    void lay_foundation() {
        guard_cron_files(plan_.cron_files, group_, std::ranges::any_of(plan_.timers, is_cron_unit));
        procedures::activate(*pair_, foundation_, active_.xml);
        pair_->await(settling_time, [this] { return pair_->obstacle_to([this] { require_group_here(); }); });
        bool const is_first = plan_.services.size() == facts_.units.size();
        std::vector<FilesSpec> sets = find_group(parsed_configuration(foundation_).spec, group_)->files;
        std::erase_if(sets, [&](FilesSpec const& files) {
            return std::ranges::count(plan_.files, files.path, &FilesSpec::path) == 0 && !(is_first && is_own(files.path));
        });
        if (!sets.empty()) pair_->say(fmt::format("Copying the files to {}", peer().name));
        // A configuration's test may need the other sets.
        std::stable_partition(sets.begin(), sets.end(), [](FilesSpec const& files) { return files.validate.empty(); });
        for (FilesSpec const& files : sets)
            pair_->await(
                std::chrono::seconds(20),
                [&] { return pair_->obstacle_to([&] {
                          here().perform(procedures::PushFiles{files.name, here().name});
                      }); },
                exit_failed);
        peer().perform(procedures::ReloadUnitFiles{});
    }

    bool is_own(std::string const& path) const {
        return facts_.paths.contains(path) || std::ranges::any_of(facts_.jobs, [&path](JobFacts const& job) {
                   return job.name == path || std::ranges::count(job.files, path) > 0;
               });
    }

    // The adoption takes the lock of procedures itself.
    void adopt_databases() {
        for (std::string const& unit : plan_.databases) {
            pair_->say("Adopting " + unit);
            AdoptionOrder order;
            order.addition.group = group_;
            order.addition.address = wishes_.address;
            order.wish = adoption_wish(unit, "", "");
            order.is_confirmed = order.choices.yes = true;
            Options const quiet = pair_->options;
            pair_.reset();
            if (!adopt_database(quiet, order)) throw Stop{exit_failed, unit + " was not adopted"};
            connect();
        }
    }

    void stop_application() {
        Texts command = new_units();
        for (JobFacts const& job : facts_.jobs)
            if (std::ranges::count(plan_.timers, job.name) > 0) command.push_back(job.service);
        if (!command.empty()) {
            command.insert(command.begin(), {"systemctl", "stop", "--"});
            if (std::string const why = run_program(command, options_.timeout).failure; !why.empty()) throw Stop{exit_failed, why};
        }
        Names managed;
        for (std::string const& unit : units_)
            if (group_of_unit(active_.spec, unit) != nullptr) managed.insert(unit);
        pair_->await(
            std::chrono::seconds(30), [&] { return other_writer_in(plan_.data, managed); }, exit_failed);
    }

    void adopt_application() {
        if (!plan_.restarts()) return;
        require_group_here();
        create_storage(*pair_, group_, storage_);
        Status const status = here().status();
        Names marked;
        for (auto const& entry : status.old_copies) marked.insert(entry.first);
        std::string const active = here().configuration();
        ApplicationEdit const edit = value_or_stop(with_application(active, plan_, wishes_.address, storage_.name, marked));
        procedures::ApplicationAddition addition{command(), group_, here().name, {}, edit.units, {}, options_.timeout};
        Spec const proposed = parsed_configuration(edit.xml).spec;
        Names users;
        for (auto const& [path, name] : edit.data) {
            addition.directories.push_back({name, {path, data_home_on(storage_.mount, path)}});
            users.merge(with_dependents(*find_group(proposed, group_), name));
        }
        addition.serving = online_among(settled_group(*pair_, status, group_), users);
        run_procedure(
            *pair_, application_procedure(addition, {active, edit.xml, [this](procedures::MachinePair&) { stop_application(); }}));
    }

    std::string obstacle_to_test() const {
        Status const status = here().status();
        Spec const spec = parsed_configuration(here().configuration()).spec;
        for (ResourceSpec const& each : find_group(spec, group_)->resources) {
            bool const lacks_copy = is_data(each) && each.traits.copied &&
                                    !peer().perform(procedures::LookAtData{{data_path_of(each), data_home_of(each)}}).has_files;
            if (lacks_copy || status.old_copies.contains(each.name) || status.old_copies.contains(group_))
                return fmt::format("{} is receiving its copy of {}", peer().name, each.name);
        }
        return {};
    }

    // The cluster refuses a move while it knows an obstacle, and notices the end of one only at its next look.
    void move_to(std::string const& node) {
        pair_->say("Testing a move to " + node);
        for (Instant const deadline = pair_->now() + settling_time;; pair_->sleep(std::chrono::seconds(3))) {
            auto const failure = pair_->attempt([&] { pair_->give({.verb = Verb::move, .target = group_, .to = node}); });
            if (!failure) return;
            if (failure->code != exit_refused || pair_->now() > deadline) throw Stop{*failure};
        }
    }

    std::string test() {
        if (!plan_.left.empty()) {
            Texts names;
            for (LeftBehind const& each : plan_.left) names.push_back(each.name);
            return fmt::format("It was not tested, because a move or failover would leave behind: {}.", listed(names));
        }
        if (wishes_.no_test) return "It was not tested.";
        auto failure = procedures::failure_from([this] {
            for (procedures::Machine const* const node : {&peer(), &here()}) {
                pair_->await(options_.timeout, [this] { return obstacle_to_test(); });
                move_to(node->name);
            }
        });
        if (failure)
            throw Stop{
                failure->code,
                fmt::format("the application is in the group {0}, but its test did not pass: {1}.\nSee 'clusterctl why {0}'.",
                            group_, trim_end(failure->message, ". \n"))};
        was_tested_ = true;
        return fmt::format("It has moved to {} and back.", peer().name);
    }

    int report_nothing_new() const {
        if (!plan_.left.empty()) show_rows();
        return finish(fmt::format("Nothing new can be added to the group {}.", group_));
    }

    int finish(std::string const& message) const {
        if (!options_.json) return pair_->finish(message);
        std::string json = outcome_json("", "done", message);
        json.insert(json.rfind('}'), fmt::format(",\"tested\":{},{}", was_tested_, plan_members(plan_, surroundings_)));
        fmt::print("{}\n", json);
        return exit_done;
    }

    Options const& options_;
    Wishes wishes_;
    std::optional<DaemonPair> pair_;
    CheckedFile active_;
    editing::Addition address_;
    std::string group_;
    Texts units_, wrappers_;
    Facts facts_;
    Plan plan_;
    StorageChoice storage_;
    procedures::Equipment equipment_;
    Surroundings surroundings_;
    std::string foundation_;
    bool was_tested_ = false;
};

int protect_application(Options const& options, Wishes wishes) {
    for (Texts* const names : {&wishes.with, &wishes.without})
        for (std::string& name : *names)
            if (name.starts_with('/')) name = plain_path(name);
    for (std::string const& name : wishes.with)
        if (!name.starts_with('/') && !name.ends_with(".timer"))
            throw Stop{exit_usage, fmt::format("--with '{}': expected an absolute path or a timer, such as /srv/uploads", name)};
    if (!is_root_on_a_node(options)) throw data_refusal("this command needs root on the node where the application runs");
    if (machine::program_path("apt-get").empty())
        throw data_refusal("this command needs dpkg and apt. Use 'clusterctl add service' and 'clusterctl add data'");
    return ProtectCommand(options, std::move(wishes)).run();
}

}  // namespace

void add_protect(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const wishes = std::make_shared<Wishes>();
    Syntax const verb = app.add_subcommand("protect", "Make a running application highly available, with its data, files and jobs");
    verb.add_option("UNIT", wishes->units, "The application's running units, such as mosquitto").required();
    verb.add_option("--address", wishes->address, "The virtual IP address that clients use. It is added unless it exists")
        .required()
        .type_name("ADDRESS");
    verb.add_option("--group", wishes->group, "The group (default: that of the address, or the first unit's name)")
        .type_name("NAME");
    verb.add_option("--storage", wishes->storage,
                    "mirror, copy, or a filesystem of the group (default: the group's storage, or else a mirror)")
        .type_name("STORAGE");
    verb.add_option("--with", wishes->with, "Also protect this path, cron file or timer; can be repeated").type_name("PATH");
    verb.add_option("--without", wishes->without, "Leave out this path, job or server of the plan; can be repeated")
        .type_name("PATH");
    verb.add_flag("--yes", wishes->yes, "Do not ask for confirmation");
    verb.add_flag("--dry-run", wishes->dry_run, "Show the plan without changing anything");
    verb.add_flag("--no-test", wishes->no_test, "Do not move the group to the other node and back");
    verb.callback([&options, &chosen, wishes] { chosen = [&options, wishes] { return protect_application(options, *wishes); }; });
}

}  // namespace clusterd::tool::protect

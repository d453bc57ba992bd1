#include "clusterd/features/protect/command/survey.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/features/data/command/backup_plan.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/data/machine/files/model/manifest.hpp"
#include "clusterd/features/databases/command/adoption_audit.hpp"
#include "clusterd/features/protect/command/answer_survey.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/conversion.hpp"
#include "clusterd/features/protect/command/own_command.hpp"
#include "clusterd/features/protect/command/package_supply.hpp"
#include "clusterd/features/protect/command/peer_check.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/protect/command/services_plan.hpp"
#include "clusterd/features/protect/command/stored_database.hpp"
#include "clusterd/features/protect/machine/containers/containers.hpp"
#include "clusterd/features/protect/machine/followers.hpp"
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/observation.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/features/protect/machine/separations.hpp"
#include "clusterd/features/standby/command/closed_ports.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/commands/editing_verbs.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "config/attributes.hpp"
#include "config/credential_files.hpp"
#include "config/edit/finishing.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

using procedures::value_or_stop;

// The units that only start these units. They would do so at every boot.
Texts wrappers_of(std::vector<UnitFacts> const& units) {
    auto const is_idle_or_own = [&units](std::string const& part) {
        return std::ranges::count(units, part, &UnitFacts::name) > 0 || properties_of(part)["ActiveState"] != "active";
    };
    Names wrappers;
    for (UnitFacts const& unit : units)
        for (std::string const& name : machine::words_between(properties_of(unit.name)["PartOf"], " ")) {
            auto wrapper = properties_of(name);
            if (wrapper["Type"] == "oneshot" && std::ranges::count(units, name, &UnitFacts::name) == 0 &&
                std::ranges::all_of(machine::words_between(wrapper["ConsistsOf"], " "), is_idle_or_own))
                wrappers.insert(name);
        }
    return {wrappers.begin(), wrappers.end()};
}

void start_databases_first(std::vector<UnitFacts>& units, Names const& databases) {
    auto const others = std::stable_partition(units.begin(), units.end(),
                                              [&databases](UnitFacts const& unit) { return databases.contains(unit.name); });
    for (auto unit = others; unit != units.end(); ++unit) unit->needs.insert(unit->needs.end(), databases.begin(), databases.end());
}

class Surveyor {
public:
    Surveyor(Site const& site, Request request) : site_(site), spec_(site.active.spec), found_{.request = std::move(request)} {}

    Protection run(Facts const* observed) {
        choose_group();
        for (std::string const& unit : found_.request.requested.without) found_.request.stored.erase(unit);
        found_.request.requested.peers_homes = administrators_homes_on_peer(site_.pair);
        while (true) {
            requested_ = effective_options();
            found_.facts = observed != nullptr ? *std::exchange(observed, nullptr) : observe_application();
            if (!found_.facts.refusals.empty()) throw data_refusal(std::string(trim_end(found_.facts.refusals.front(), ".")));
            if (joins_group_of_its_parts()) continue;
            found_.plan = make_plan(found_.facts, requested_, spec_, group_);
            if (stores_databases()) continue;
            if (keeps_one_database() && (found_.plan.databases.empty() || can_replicate(found_.plan.databases.front()))) break;
        }
        complete_plan();
        refuse_separations();
        refuse_unreachable_files();
        found_.storage =
            choose_storage(site_.pair, site_.daemons, spec_, found_.request.requested.storage, found_.facts, found_.plan);
        plan_syncing();
        found_.surroundings = {.peer = peer().name, .promise = found_.storage.promise, .reach = reach_, .successors = successors_};
        describe_stored_databases();
        preview_containers(site_.pair, found_.facts, found_.plan);
        preview_files();
        preview_backups();
        plan_services(site_, requested_, found_);
        supply_missing_parts(site_, requested_, found_);
        preview_requirements();
        list_differences(site_.pair, found_, false);
        preview_configuration();
        survey_answers(site_, found_);
        return std::move(found_);
    }

private:
    procedures::Machine& here() const { return *site_.pair.nodes[0]; }
    procedures::Machine& peer() const { return *site_.pair.nodes[1]; }

    void preview_backups() {
        Plan const& plan = found_.plan;
        MountedDirectories directories{
            {plan.data.begin(), plan.data.end()}, found_.storage.name == "copy", found_.storage.place, plan.timers};
        std::ranges::copy(plan.cron_files, std::back_inserter(directories.following));
        BackupPlan backups = plan_backups(site_.pair, directories, site_.active.xml);
        found_.surroundings.backups = std::move(backups.advice);
        found_.surroundings.backup_risks = std::move(backups.risks);
    }

    Texts named_units() const {
        Texts names = found_.request.requested.units;
        std::ranges::copy_if(found_.request.requested.with, std::back_inserter(names),
                             [](std::string const& name) { return name.ends_with(".service"); });
        return names;
    }

    // A wrapper's name leads to the group only through the units that it starts.
    GroupSpec const* present_group() const {
        Texts names = named_units();
        for (std::string const& name : named_units())
            if (auto properties = properties_of(editing::unit_name(name)); properties["LoadState"] == "loaded")
                std::ranges::copy(machine::words_between(properties["Id"] + " " + properties["ConsistsOf"], " "),
                                  std::back_inserter(names));
        if (GroupSpec const* const group = group_of_shares(names)) return group;
        // A further server of the same kind may be meant for another group.
        if (!found_.request.requested.address.empty())
            std::erase_if(names, [this](std::string const& name) {
                return group_of_unit(spec_, name) == nullptr && group_of_container(spec_, name) == nullptr;
            });
        return group_of_application(spec_, names);
    }

    // The group with the shares or print queues of a server that still runs on both nodes.
    GroupSpec const* group_of_shares(Texts names) const {
        std::ranges::transform(names, names.begin(), editing::unit_name);
        std::erase_if(names, [this](std::string const& name) { return group_of_unit(spec_, name) != nullptr; });
        Texts groups;
        for (GroupSpec const& group : spec_.groups)
            if (!shares_of_units(group, names).empty() && group.with.empty()) groups.push_back(group.name);
        if (groups.size() > 1)
            throw data_refusal(fmt::format(
                "this server has shares or queues in the groups {0}, but it can be on only one node. With 'clusterctl edit', "
                "first give each further group with=\"{1}\" and after=\"{1}\"",
                listed(groups), groups.front()));
        return groups.empty() ? nullptr : find_group(spec_, groups.front());
    }

    // A group whose data or server the application uses on this node, or that has a client of it. The second text says which.
    std::pair<std::string, std::string> group_of_its_parts() const {
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& each : group.resources)
                for (auto const& [path, found] : found_.facts.paths)
                    if ((each.type == "filesystem" || is_data(each)) && treatment_of(path, found) == Treatment::data &&
                        lies_within(path, each.attributes.at("mount")))
                        return {group.name, "it uses " + path};
        for (ServerFacts const& server : found_.facts.servers)
            if (server.is_used && !found_.facts.units.empty() && is_tied_to(server.group, server.unit))
                return {server.group, "it uses " + server.unit};
        for (ClientFacts const& client : found_.facts.clients)
            if (is_tied_to(client.group, client.unit)) return {client.group, client.unit + " uses it"};
        return {};
    }

    bool is_tied_to(std::string const& group, std::string const& unit) const {
        if (group.empty() || site_.daemons == nullptr || std::ranges::count(requested_.without, unit) > 0) return false;
        return site_.pair.obstacle_to([&] { require_group_here(*site_.daemons, group); }).empty();
    }

    // In a group of its own, it would lose that part in a move.
    bool joins_group_of_its_parts() {
        ProtectOptions& requested = found_.request.requested;
        if (!requested.group.empty() || find_group(spec_, group_) != nullptr) return false;
        auto const [group, reason] = group_of_its_parts();
        if (group.empty()) return false;
        found_.request.notes.push_back(fmt::format("It joins the group {}, because {}.", group, reason));
        requested.group = group;
        choose_group();
        return true;
    }

    // These would fail only halfway through the procedure.
    void refuse_unreachable_files() const {
        for (FilesSpec const& files : found_.plan.files) {
            auto const found = found_.facts.paths.find(files.path);
            if (found == found_.facts.paths.end()) continue;
            if (found->second.has_unnamed_owner)
                throw data_refusal(
                    fmt::format("{} belongs to a user or group that has no name. Give it to one with chown", files.path));
            std::uint64_t const limit =
                found->second.is_directory ? clusterd::files::most_bytes : clusterd::files::most_bytes_of_lone_file;
            if (std::cmp_greater(found->second.apparent_bytes, limit)) {
                report_avoidable(files.path);
                throw data_refusal(fmt::format(
                    "{0} is larger than the {2} MiB that can be kept equal. Move it into a directory of its own in /opt, "
                    "and leave a link. Or copy it to {1} yourself, and add '--without {0}'",
                    files.path, peer().name, limit >> 20U));
            }
        }
    }

    std::string address_for_new_group() {
        ProtectOptions& requested = found_.request.requested;
        Texts const addresses = virtual_addresses(spec_, "");
        if (addresses.size() == 1 && requested.group.empty()) return addresses.front();
        Texts known;
        for (GroupSpec const& group : spec_.groups)
            for (std::string const& address : virtual_addresses(spec_, group.name))
                known.push_back(fmt::format("{} ({})", address, group.name));
        std::string const choices = known.empty() ? "" : ", or one of these to join its group: " + listed(known);
        if (!site_.pair.dialog.asks())
            throw for_lack_of_answer(
                {exit_usage, "--address is missing. Name an unused address for the application's clients" + choices});
        site_.pair.say("The application's clients need a virtual IP address. Name an unused one" + choices + ".");
        return requested.address = site_.pair.dialog.ask("Address", "", [](std::string const& text) {
            auto const address = parse_address(text.substr(0, text.find('/')));
            return address ? std::nullopt : std::optional(address.failure());
        });
    }

    void choose_group() {
        ProtectOptions const& requested = found_.request.requested;
        GroupSpec const* const present = present_group();
        group_ = requested.group.empty() && present != nullptr ? present->name : requested.group;
        found_.address = requested.address;
        if (found_.address.empty() && find_group(spec_, group_) == nullptr) found_.address = address_for_new_group();
        if (!found_.address.empty()) {
            address_ = {.kind = editing::Addition::Kind::address, .subject = found_.address, .group = group_};
            address_.local_subnets = subnets_of_this_machine();
            address_.interface = requested.interface;
            address_.preferred = here().name;
            auto const known = editing::with_addition(site_.active.xml, spec_, address_);
            if (group_.empty())
                group_ = known && known->xml == site_.active.xml ? known->group : proposed_group_of(requested.units);
            address_.group = group_;
            if (auto const edit = editing::with_addition(site_.active.xml, spec_, address_); !edit)
                throw data_refusal(edit.error());
        } else if (Texts const addresses = virtual_addresses(spec_, group_); !addresses.empty()) {
            found_.address = addresses.front();
        }
        if (site_.daemons != nullptr) require_settled_cluster();
        if (GroupSpec const* const group = find_group(spec_, group_))
            for (ResourceSpec const& each : group->resources)
                if (std::string const unit = successor_of_unit(Attributes(each.attributes).text("unit"));
                    !unit.empty() && group_of_unit(spec_, unit) == nullptr)
                    successors_[each.name] = unit;
    }

    void require_settled_cluster() const {
        Status const status = here().status();
        if (status.confirm_until != 0)
            throw data_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
        if (status.nodes[at(status.self)].paused) throw data_refusal("this node is paused. First run 'clusterctl resume'");
        if (find_group(spec_, group_) != nullptr) require_group_here(*site_.daemons, group_);
    }

    Texts managed_units() const {
        Texts units;
        if (GroupSpec const* const group = find_group(spec_, group_))
            for (ResourceSpec const& each : group->resources)
                if (std::string const unit = Attributes(each.attributes).text("unit");
                    unit.ends_with(".service") && !is_cron_unit(unit))
                    units.push_back(successors_.contains(each.name) ? successors_.at(each.name) : unit);
        return units;
    }

    ProtectOptions effective_options() const {
        ProtectOptions requested = found_.request.requested;
        requested.address = found_.address;
        requested.group = group_;
        requested = with_remembered_choices(requested, site_.active.xml);
        if (GroupSpec const* const group = find_group(spec_, group_))
            for (ResourceSpec const& each : group->resources)
                if (each.type == "file-share") requested.shared.push_back(each.attributes.at("path"));
        for (std::string const& unit : managed_units())
            if (!database_type_of(unit).empty()) requested.unreplicated.insert(unit);
        for (auto const& [unit, notes] : found_.request.stored) requested.unreplicated.insert(unit);
        return requested;
    }

    Facts observe_application() const {
        Texts names = named_units();
        Facts containers = observe_containers(names, spec_, group_);
        Facts facts = observe_units(std::move(names));
        exclude_foreign_software(facts, spec_);
        add_containers(facts, std::move(containers));
        // A database alone is no client of the other databases.
        if (facts.units.empty() && facts.containers.empty())
            std::erase_if(facts.servers, [](ServerFacts const& server) { return !server.is_used; });
        return facts;
    }

    // The group's other services are observed too, because a test would move them.
    Facts observe_units(Texts names) const {
        GroupSpec const* const group = find_group(spec_, group_);
        std::erase_if(names, [group](std::string const& name) {
            return group != nullptr && std::ranges::count(group->resources, database_type_of(name), &ResourceSpec::type) > 0 &&
                   properties_of(editing::unit_name(name))["SubState"] != "running";
        });
        std::ranges::copy(managed_units(), std::back_inserter(names));
        std::ranges::copy(requested_.unreplicated, std::back_inserter(names));
        Texts wrappers;
        Texts const units = running_units(names, wrappers);
        for (std::string const& unit : units)
            if (GroupSpec const* const other = group_of_unit(spec_, unit); other != nullptr && other != group)
                throw data_refusal(fmt::format("{} is already in the group {}. Give that group's address", unit, other->name));
        if (units.empty() && requested_.with.empty())
            return {.packages = group == nullptr ? Names() : packages_of_group(look_at_machine(1), spec_, *group)};
        if (!units.empty()) site_.pair.say(fmt::format("Watching {}.", listed(units)));
        Facts facts = observe(units, requested_, spec_);
        start_databases_first(facts.units, requested_.unreplicated);
        return facts;
    }

    bool suits_storage(std::string const& unit) const {
        bool const is_alone = managed_units().empty() && std::ranges::none_of(named_units(), &std::string::empty, database_type_of);
        return !is_alone && database_type_of(unit) != "redis" &&
               gets_filesystem(site_.pair, find_group(spec_, group_), requested_.storage);
    }

    // Keeps the databases with the other data where that is chosen or suitable. True if the options have changed.
    bool stores_databases() {
        Request& request = found_.request;
        std::size_t const before = request.stored.size();
        for (std::string const& unit : found_.plan.databases)
            if (request.replicate == "no" || (request.replicate.empty() && suits_storage(unit)))
                request.stored[unit] = notes_on_stored_database(
                    unit, adoption_options(unit, here().name, request.root_password_file), ask_through(site_.pair));
        return request.stored.size() > before;
    }

    void describe_stored_databases() {
        Plan& plan = found_.plan;
        for (auto const& [unit, notes] : found_.request.stored) {
            found_.surroundings.stored_databases.push_back(unit);
            std::ranges::copy(notes, std::back_inserter(plan.notes));
        }
        for (auto const& [resource, unit] : successors_)
            plan.notes.push_back(fmt::format("{} replaces the stopped resource {}, whose data stays.", unit, resource));
        if (!found_.request.replicate.empty()) return;
        if (!found_.request.stored.empty())
            plan.add_note("To replicate the database instead, ", "add '--replicate yes'.", "go back and choose that.");
    }

    // A group has one replicated resource, and Redis is more often a cache than the others are. False if the options have changed.
    bool keeps_one_database() {
        Texts databases = found_.plan.databases;
        std::stable_partition(databases.begin(), databases.end(),
                              [](std::string const& unit) { return database_type_of(unit) != "redis"; });
        GroupSpec const* const group = find_group(spec_, group_);
        bool const has_one = group != nullptr &&
                             std::ranges::any_of(group->resources, [](ResourceSpec const& each) { return each.traits.replicated; });
        if (!has_one && !databases.empty()) databases.erase(databases.begin());
        for (std::string const& unit : databases) {
            found_.request.requested.unreplicated.insert(unit);
            found_.request.notes.push_back(
                unit +
                " is not replicated, because a group replicates only one database. It keeps what it saves to its directory.");
        }
        return databases.empty();
    }

    // The obstacle may be that a restart loses something, so the user decides.
    bool takes_as_data(AdoptionPlan const& adoption) {
        PackagedDatabase const& server = adoption.server;
        if (server.obstacle.empty()) return false;
        std::string const fact = fmt::format("{} cannot be replicated: {}.", server.unit, trim_end(server.obstacle, ". "));
        if (!site_.pair.dialog.asks())
            throw data_refusal(
                fmt::format("{}\nTo protect it as an ordinary service with data, run:\n  {}\nIt is then restarted once", fact,
                            own_command_with("--with", server.data, false)));
        site_.pair.say(fact);
        if (site_.daemons == nullptr)  // Setup asks only once, for its whole plan.
            found_.request.notes.push_back(fact + " It is restarted once, and protected as an ordinary service with data.");
        else if (!site_.pair.dialog.ask_yes_or_no(
                     fmt::format("Protect it as an ordinary service with the data in {}?", server.data)))
            throw Stop{exit_failed, "the command was cancelled"};
        found_.request.requested.with.push_back(server.data);
        return true;
    }

    // The other node may lack the server until it is equipped, so only what concerns the data is checked here.
    bool can_replicate(std::string const& unit) {
        Request& request = found_.request;
        AskAboutDatabase const ask = ask_through(site_.pair);
        AdoptionOptions desired = adoption_options(unit, here().name, request.root_password_file);
        if (!request.root_password.empty()) desired.root_password = request.root_password;
        // An application's address is not meant for its database.
        bool const is_alone = found_.facts.units.empty() && found_.facts.containers.empty();
        desired.publishes = is_alone && !request.requested.address.empty();
        auto adoption = survey_databases(desired, {here().name, peer().name}, ask);
        if (!adoption || std::ranges::count(request.requested.with, adoption->server.data) > 0 || takes_as_data(*adoption)) {
            request.requested.unreplicated.insert(unit);
            return false;
        }
        auto const& rival = adoption->displaced;
        if (rival && (adoption->sets_data_aside() || (rival->running && rival->content == DatabaseContent::unknown))) {
            if (!is_alone) report_avoidable(unit);
            throw data_refusal(
                fmt::format("{0} on {1} may have data of its own. If the data on {2} is the right one, first run 'clusterctl add "
                            "database {0} --primary {2} --group {3}', which keeps the other data. Or add '--without {0}'",
                            unit, peer().name, here().name, group_));
        }
        adoption->refusal.clear();
        found_.database_port = adoption->server.port;
        require_encryption(site_.pair, spec_, {});
        require_adoptable(*adoption, desired, ask, site_.pair.dialog);
        request.root_password = desired.root_password;
        // The adoption checks the rest when the other node has been equipped.
        auto const may_come = [&rival](MachineNeed const& need) {
            if (need.kind == NeedKind::locale) return false;
            return !rival || !need.package.empty() || need.name.starts_with("/etc/") || need.kind == NeedKind::option ||
                   need.kind == NeedKind::directory;
        };
        audit_adoption(*adoption, desired, ask, {may_come, true, own_command_with("--with", adoption->server.data, false), !rival});
        warnings_ = adoption->warnings;
        reach_ = adoption->reach;
        database_data_ = adoption->server.data;
        return true;
    }

    void complete_plan() {
        Plan& plan = found_.plan;
        for (std::string const& path : plan.data) found_.facts.paths.at(path).obstacle = obstacle_to_directory(site_.pair, path);
        plan = make_plan(found_.facts, requested_, spec_, group_);
        if (plan.adds_accounts) found_.facts.followers = find_followers(found_.facts, plan.account_ids);
        for (Texts const* const notes : {&found_.request.notes, &warnings_})
            std::ranges::copy(*notes, std::back_inserter(plan.notes));
    }

    // Status reports those that exist already.
    void refuse_separations() {
        Texts mounts = places_that_follow(spec_);
        Texts settled = requested_.without;
        for (LeftBehind const& each : separations_among(found_.facts, mounts)) settled.push_back(each.name);
        std::ranges::copy(found_.plan.data, std::back_inserter(mounts));
        for (LeftBehind const& each : separations_among(found_.facts, mounts))
            if (std::ranges::count(settled, each.name) == 0) {
                report_avoidable(each.name);
                throw data_refusal(fmt::format(
                    "each protected directory becomes a mount of its own, but {}. To accept the risk, add '--without {}'",
                    each.reason, each.name));
            }
        add_note_on_neighbours(found_.plan);
    }

    void plan_syncing() {
        Texts paths = paths_to_sync(found_.facts, requested_);
        GroupSpec const* const group = find_group(spec_, group_);
        Texts places = paths;
        if (!paths.empty()) places.push_back(found_.storage.mount);
        if (found_.storage.new_mirror_bytes > 0 || (group != nullptr && !editing::unsynced_filesystems(*group, places).empty()))
            found_.plan.synced = std::move(paths);
    }

    machine::Proposal files_of_peer(machine::ProposalOrder const& order) const {
        if (site_.daemons == nullptr)
            return value_or_stop(machine::from_json<machine::Proposal>(peer().perform(procedures::ProposeFiles{to_json(order)})));
        Daemon daemon(site_.pair.options.socket);
        return value_or_stop(
            machine::from_json<machine::Proposal>(ask_duty(daemon, "compare/propose", to_json(order), peer().name)));
    }

    void preview_files() {
        Texts& replaced = found_.surroundings.replaced;
        for (FilesSpec& files : found_.plan.files) {
            machine::ProposalOrder const order{.type = "service", .sets = {{.path = files.path, .excluded = files.exclude}}};
            machine::Proposal const own = machine::propose_files(order);
            machine::Proposal const peers = files_of_peer(order);
            machine::FirstCopy const copy = machine::plan_first_copy(own, peers, {});
            if (!copy.sets.empty()) files.exclude = copy.sets.front().exclude;
            for (Texts const& paths : {copy.replaced, copy.removed}) std::ranges::copy(paths, std::back_inserter(replaced));
            if (own.sets.empty() || peers.sets.empty()) replaced.push_back("what differs in " + files.path);
            for (machine::ListedFile const& file : own.files)
                if (file.has_own_address)
                    found_.plan.notes.push_back(
                        fmt::format("{} contains an address of this node. Check that it suits {}.", file.path, peer().name));
        }
    }

    // A timer that is not the application's does a machine's housekeeping, if it runs here.
    Texts housekeeping_timers() const {
        Texts timers;
        for (std::string const& link : machine::paths_matching("/etc/systemd/system/*.wants/*.timer"))
            if (std::string const name = std::filesystem::path(link).filename();
                std::ranges::count(found_.facts.jobs, name, &JobFacts::name) == 0)
                timers.push_back(name);
        return timers;
    }

    // A machine that has replaced a node lacks them.
    Texts mount_points() const {
        Texts points;
        if (GroupSpec const* const group = find_group(spec_, group_))
            for (ResourceSpec const& each : group->resources)
                if (each.type == "filesystem" && !is_on_cluster_mount(spec_, each.attributes.at("mount")))
                    points.push_back(each.attributes.at("mount"));
        return points;
    }

    // A replaced node lacks the accounts that own these.
    Texts protected_paths() const {
        Texts paths;
        GroupSpec const* const group = find_group(spec_, group_);
        if (group == nullptr) return paths;
        for (ResourceSpec const& each : group->resources)
            if (is_data(each) && !has_numeric_owners(each)) paths.push_back(data_path_of(each));
        for (FilesSpec const& files : group->files) paths.push_back(files.path);
        return paths;
    }

    // The plan passes over the jobs that the group has already, but a replaced node lacks their packages.
    Names packages_of_protected_jobs() const {
        Names packages;
        GroupSpec const* const group = find_group(spec_, group_);
        if (group == nullptr) return packages;
        for (JobFacts const& job : found_.facts.jobs) {
            if (group_of_unit(spec_, job.name) != group && std::ranges::count(group->files, job.name, &FilesSpec::path) == 0)
                continue;
            if (!job.package.empty()) packages.insert(job.package);
            packages.insert(job.plugins.begin(), job.plugins.end());
        }
        return packages;
    }

    std::optional<Texts> copied_settings() const {
        Texts paths;
        if (GroupSpec const* const group = find_group(spec_, group_))
            for (FilesSpec const& each : group->files)
                if (each.exclude.empty() && (each.path.starts_with("/etc/") || each.path.starts_with("/var/lib/")))
                    paths.push_back(each.path);
        return paths.empty() ? std::nullopt : std::optional(paths);
    }

    void preview_requirements() {
        Plan& plan = found_.plan;
        Texts paths = plan.data;
        std::erase_if(paths, [&plan](std::string const& path) { return plan.volumes.contains(path); });
        for (FilesSpec const& files : plan.files) paths.push_back(files.path);
        for (procedures::NeededLink const& link : plan.links) paths.push_back(link.path);
        bool const needs_cron = !plan.cron_files.empty() || group_of_unit(spec_, cron_unit_of(group_)) != nullptr;
        if (needs_cron) plan.packages.insert(machine::system_names().cron_package);
        for (std::string const& name : packages_of_protected_jobs())
            if (std::ranges::count(requested_.without, std::string(package_prefix) + name) == 0) plan.packages.insert(name);
        procedures::PeerRequirements& equipment = found_.equipment =
            requirements_for(found_.facts, plan.packages, paths, protected_paths());
        if (plan.restarts()) found_.wrappers = wrappers_of(found_.facts.units);
        equipment.units = new_units_of(plan);
        equipment.links = plan.links;
        equipment.copied_settings = copied_settings();
        if (!plan.services.empty()) std::ranges::copy(found_.wrappers, std::back_inserter(equipment.units));
        if (needs_cron) equipment.helpers.emplace_back(machine::system_names().cron_unit);
        for (std::string const& path : paths) equipment.directories.push_back(std::filesystem::path(path).parent_path());
        std::ranges::copy(mount_points(), std::back_inserter(equipment.directories));
        equipment.housekeeping = housekeeping_timers();
        for (JobFacts const& job : found_.facts.jobs)
            if (job.name.starts_with("/etc/cron.") && !job.package.empty()) equipment.cron_files.push_back(job.name);
        preview_installation(site_.pair, found_, requested_.without);
        procedures::PreviewRequirements::Reply const& preview = found_.surroundings.equipment;
        if (!preview.removed.empty())
            throw data_refusal(fmt::format("on {}, {} would remove {}. Remove that there yourself, and repeat the command",
                                           peer().name, machine::package_manager().traits.installer, listed(preview.removed)));
        equipment.upgrades = preview.upgraded;
    }

    // The preview lacks the new database, and has copies in the place of any other new storage.
    FailoverVerdict verdict_of_preview(GroupSpec group) const {
        for (ResourceSpec& each : group.resources)
            if (found_.storage.name != copy_storage && find_by_name(spec_, each.name).resource == nullptr)
                each.replication.max_loss = Duration{0};
        FailoverDesign design = failover_design(third_vote_of(spec_), group);
        for (std::string const& unit : found_.plan.databases) design.add_database(unit);
        if (!found_.plan.left.empty()) design.loss = failover_loss::unprotected_state;
        design.has_open_risks = !std::ranges::all_of(found_.plan.left, &LeftBehind::is_chosen);
        return planned_verdict(design);
    }

    // The preview lacks the new database. The ports of a socket unit or a container belong to other processes.
    void refuse_exposed_ports(Spec const& planned) {
        NewPorts ports = new_ports(spec_, planned);
        auto const add_listeners = [&](std::string const& name, auto const& listeners) {
            for (auto const& [address, port] : listeners)
                if (!address.starts_with("127.") && address != "::1")
                    ports.served.ports.push_back(
                        {group_, name, port, false, !address.contains(':'), address.empty() || address.contains(':')});
        };
        for (UnitFacts const& unit : found_.plan.services) add_listeners(unit.name, unit.listeners);
        for (ContainerFacts const& each : found_.facts.containers)
            if (!each.is_managed) add_listeners(each.definition.container.name, each.listeners);
        if (auto const port = parse_integer(found_.database_port);
            port && !found_.plan.databases.empty() && reach_ != reach_of_nodes)
            ports.served.ports.push_back({group_, found_.plan.databases.front(), static_cast<int>(*port)});
        found_.plan.notes.append_range(require_closed_ports(site_.pair, here().name, ports));
    }

    // The preview has copies in the place of the chosen storage.
    void refuse_plain_places(Spec const& planned) const {
        DataPassages passages = new_passages(spec_, planned, *find_group(planned, found_.plan.group));
        std::erase_if(passages, [](DataPassage const& each) { return each.can_choose_storage; });
        for (std::string const& path : found_.plan.data)
            passages.insert(passages.begin(), passage_of_data(spec_, path, found_.storage.name, found_.storage.place));
        if (!found_.plan.databases.empty()) passages.push_back({database_data_, {}, {database_data_}});
        require_encrypted_places(site_.pair, here().name, passages);
    }

    void preview_configuration() {
        std::string const& active = site_.active.xml;
        std::string const checked = with_present_ports(active, found_.facts, found_.plan);
        auto const extended = with_address_and_files(
            without_finishing(remembering_choices(checked, group_, requested_.without), found_.plan), found_.plan, address_);
        auto const whole =
            extended ? with_application(*extended, found_.plan, found_.address, copy_storage, {}) : extended.failure();
        if (!whole) throw data_refusal(whole.error());
        auto const finishes = [this](std::string const& xml) { return editing::without_finishing(xml, group_) != xml; };
        if (finishes(*extended) && !finishes(whole->xml)) found_.plan.notes.emplace_back(editing::end_of_finishing_note);
        found_.initial_xml = *extended;
        found_.changes_configuration = *extended != active;
        Spec const planned = parsed_configuration(whole->xml).spec;
        refuse_exposed_ports(planned);
        refuse_plain_places(planned);
        found_.surroundings.checks = checks_of(planned, found_.plan);
        found_.surroundings.failover = verdict_sentences(verdict_of_preview(*find_group(planned, found_.plan.group)));
        if (site_.daemons != nullptr && found_.changes_configuration)
            ask_both_nodes(site_.pair.options, {active, spec_}, {*extended, parsed_configuration(*extended).spec});
    }

    Site const& site_;
    Spec const& spec_;
    Protection found_;
    std::string group_;
    editing::Addition address_;  // Without a subject, the group keeps its addresses.
    ProtectOptions requested_;
    Texts warnings_;  // About the database.
    std::string reach_, database_data_;
    std::map<std::string, std::string> successors_;
};

}  // namespace

Protection survey_application(Site const& site, Request request, Facts const* observed) {
    if (!machine::package_manager().can_install())
        throw data_refusal(fmt::format("this command needs {}. Use 'clusterctl add service' and 'clusterctl add data'",
                                       machine::package_manager().traits.installer));
    if (!request.replicate.empty() && request.replicate != "yes" && request.replicate != "no")
        throw Stop{exit_usage, fmt::format("--replicate '{}': expected yes or no", request.replicate)};
    return Surveyor(site, std::move(request)).run(observed);
}

void require_group_here(DaemonPair const& pair, std::string const& group) {
    Status const status = pair.nodes[0]->status();
    if (settled_group(pair, status, group).owner != status.self)
        throw data_refusal(
            fmt::format("the group {0} is on {1}. If the application runs here, first run 'clusterctl move {0} {2}'. If it runs on "
                        "{1}, repeat the command there",
                        group, pair.nodes[1]->name, pair.nodes[0]->name));
}

Texts new_units_of(Plan const& plan) {
    Texts units;
    for (UnitFacts const& unit : plan.services) {
        std::ranges::copy(unit.sockets, std::back_inserter(units));
        units.push_back(unit.name);
    }
    std::ranges::copy(plan.timers, std::back_inserter(units));
    return units;
}

}  // namespace clusterd::tool::protect

#include "clusterd/features/protect/machine/observation.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/machine/bystanders.hpp"
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/features/protect/machine/homes.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/late_settings.hpp"
#include "clusterd/features/protect/machine/logins.hpp"
#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/features/protect/machine/neighbours.hpp"
#include "clusterd/features/protect/machine/packages.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/preparation.hpp"
#include "clusterd/features/protect/machine/remainder.hpp"
#include "clusterd/features/protect/machine/sandboxed_start.hpp"
#include "clusterd/features/protect/machine/seen_writes.hpp"
#include "clusterd/features/protect/machine/siblings.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/features/protect/machine/trust_stores.hpp"
#include "clusterd/platform/machine/apparmor_profiles.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/cron_text.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/database_type.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <grp.h>
#include <pwd.h>
#include <algorithm>
#include <filesystem>
#include <memory>

namespace clusterd::applications {
namespace {

using machine::words_between;
using procedures::Stop;
using Properties = std::map<std::string, std::string>;

std::int64_t start_time_of(ServiceDescription const& service) {
    using namespace std::chrono;
    auto const age = steady_clock::now().time_since_epoch() -
                     microseconds(std::strtoll(service.property("ActiveEnterTimestampMonotonic").c_str(), nullptr, 10));
    return service.property("ActiveState") == "active"
               ? duration_cast<seconds>(system_clock::now().time_since_epoch() - age).count()
               : 0;
}

using CompanionUnits = std::map<std::string, UnitFacts>;

class Observer {
public:
    Observer(MachineInventory const& inventory, ProtectOptions const& requested, Spec const& spec, Texts skipped)
        : inventory_(inventory),
          requested_(requested),
          spec_(spec),
          paths_(facts_, std::move(skipped), places_that_follow(spec)),
          packages_(inventory, paths_) {}

    // `companions` says why a unit is there that the user has not named.
    void begin(Texts const& units, CompanionUnits const& companions) {
        for (std::string const& unit : units)
            if (!is_cron_unit(unit)) (is_replicable(unit) ? named_databases_ : units_).insert(unit);
        facts_.is_stateless = true;
        for (std::string const& unit : units)
            if (units_.contains(unit)) observe_unit(companions.contains(unit) ? companions.at(unit) : UnitFacts{.name = unit});
        pulled_ = units_pulled_in_by(units_);
        for (std::string const& unit : pulled_.passing) observe_step(unit);
        for (std::string const& file : requested_.written) paths_.add_written(file);
        for (std::string const& path : requested_.shared) paths_.add_exactly(path, Clue::written);
        observe_accounts();
        observe_logins();
        packages_.add_programs(own_.programs);
        for (std::string const& path : requested_.with)
            if (path.starts_with('/') && !path.starts_with("/etc/cron") && !path.starts_with("/var/spool/cron/")) add_wanted(path);
        spare_administrators();
        follow_clues(nullptr);
    }

    CompanionUnits companions() const {
        Neighbours const around = neighbours();
        auto const clients = around.clients(named_databases_, requested_);
        CompanionUnits found;
        for (auto const& [unit, reason] : around.companions(facts_, packages_.own(), clients))
            found[unit] = {.name = unit, .reason = reason, .is_client = std::ranges::count(clients, unit, &ClientFacts::unit) > 0};
        for (auto const& [unit, main] : named_units_)
            if (!units_.contains(unit) && group_of_unit(spec_, unit) == nullptr && properties_of(unit)["ActiveState"] == "active")
                found[unit] = {.name = unit, .reason = "it shares the state of " + main};
        for (auto const& [unit, reason] : pulled_.lasting)
            if (group_of_unit(spec_, unit) == nullptr && database_type_of(unit).empty())
                found[unit] = {.name = unit, .reason = reason, .is_pulled_in = !pulled_.parts.contains(unit)};
        for (std::string const& name : requested_.without) found.erase(editing::unit_name(name));
        return found;
    }

    void complete() {
        // Exim reads the aliases only when a mail arrives.
        if (inventory_.mail && units_.contains(inventory_.mail->unit))
            for (std::string const& file : inventory_.mail->files)
                if (file.rfind('/') == std::string_view("/etc").size()) paths_.add_exactly(file, Clue::configured);
        observe_sandboxed_start();
        packages_.add_files(own_.read);
        follow_clues(&ownership_.changed_files);
        observe_late_settings();
        observe_jobs();
        observe_what_jobs_run();
        observe_temporary_places();
        observe_units_of_databases();
        paths_.examine(ownership_);
        note_other_ways(facts_, paths_, places_of_group());
        take_remainder(facts_, paths_);
        spare_administrators();
        paths_.examine(ownership_);
        packages_.add_extras();
    }

    Facts finish() {
        spare_siblings(facts_, paths_, ownership_, {inventory_, packages_.own(), units_, requested_.without});
        facts_.certificates = added_certificates(own_.programs);
        Neighbours const around = neighbours();
        facts_.servers = around.servers(named_databases_);
        facts_.clients = around.clients(named_databases_, requested_);
        facts_.own_packages = packages_.own();
        observe_other_services(around);
        packages_.add_plugins();
        facts_.packages.merge(packages_.all());
        if (GroupSpec const* const group = find_group(spec_, requested_.group))
            facts_.packages.merge(packages_of_group(inventory_, spec_, *group));
        for (auto& [path, found] : facts_.paths) {
            found.other_package = other_package_of(path, found);
            found.other_user = around.writer_in(path);
        }
        note_other_ways(facts_, paths_, places_of_group());
        describe_named(facts_, paths_, inventory_);
        order_units();
        order_by_requirements(facts_.units);
        if (!paths_.mentions_host()) observe_host_names();
        return std::move(facts_);
    }

private:
    Neighbours neighbours() const { return {inventory_, spec_, units_, own_, paths_}; }

    bool is_replicable(std::string const& unit) const {
        return !database_type_of(unit).empty() && group_of_unit(spec_, unit) == nullptr && !requested_.unreplicated.contains(unit);
    }

    void observe_other_services(Neighbours const& around) {
        facts_.mail = inventory_.mail;
        if (facts_.mail) {
            std::string const& unit = facts_.mail->unit;
            facts_.sends_mail = around.uses(unit) || is_set_to_send_mail(own_, paths_, facts_);
            if (!units_.contains(unit)) leave_mail_to_the_machine(facts_.mail->queue);
            // It loads some of them only to send a mail.
            if (units_.contains(unit)) facts_.packages.insert(facts_.mail->packages.begin(), facts_.mail->packages.end());
            // Only one group can have the agent, so a further receiver joins that group.
            GroupSpec const* const group = group_of_unit(spec_, unit);
            if (group != nullptr && !units_.contains(unit) && std::ranges::count(facts_.clients, unit, &ClientFacts::unit) == 0)
                if (std::string reason = around.delivery_of(unit, facts_, packages_.own()); !reason.empty())
                    facts_.clients.push_back({unit, std::move(reason), group->name});
        }
        PulledUnits pulled = pulled_;
        pulled.shared.merge(pulled.lasting);  // Those that the user keeps here.
        facts_.bystanders = find_bystanders(inventory_, spec_, facts_, around.used(), pulled);
    }

    // Exim delivers in the process that has called it, so its files look like the application's.
    void leave_mail_to_the_machine(std::string const& queue) {
        for (auto& [path, found] : facts_.paths)
            if ((path == queue || (path == "/var/mail" && facts_.mail->kind == "exim")) && !found.is_hinted && !found.is_wanted)
                found.is_local = true;
    }

    // A package's step needs only its package.
    void observe_step(std::string const& unit) {
        if (std::ranges::count(requested_.without, unit) > 0) return;
        ServiceDescription const step = described_unit(unit);
        facts_.steps.insert(unit);
        for (std::string const& path : own_unit_files(step)) paths_.add_exactly(path, Clue::configured);
        for (std::string const& path : step.unit_files) paths_.note(path, true);
        if (!package_of(step.property("FragmentPath")).empty() || !unit.ends_with(".service")) return;
        own_steps_.push_back(unit);
        for (std::string const& path : paths_of_commands(step)) add_command_path(path);
        paths_.add_mentions(step.property("Environment") + " " + step.property("ExecStart"));
        if (passwd const* const user = ::getpwnam(step.property("User").c_str()); user != nullptr && user->pw_uid != 0)
            facts_.users.insert(user->pw_uid);
    }

    // A configuration can lead to a package, and that to more configuration.
    void follow_clues(Names* changed_files) {
        for (int round = 0; round < 3; ++round) {
            packages_.examine(changed_files);
            paths_.examine(ownership_);
        }
    }

    Texts places_of_group() const {
        Spec only;
        if (GroupSpec const* const group = find_group(spec_, requested_.group)) only.groups = {*group};
        Texts places = places_that_follow(only);
        for (FileSet const& set : file_sets(only)) places.push_back(set.files.path);
        return places;
    }

    void spare_administrators() {
        Texts homes = administrators_homes();
        homes.insert(homes.end(), requested_.peers_homes.begin(), requested_.peers_homes.end());
        spare_homes(facts_.paths, homes, places_that_follow(spec_));
    }

    void add_wanted(std::string const& path) {
        PathFacts* const found = paths_.add_exactly(path, Clue::used);
        if (found == nullptr || !way_to(path).is_trusted)
            throw Stop{procedures::exit_refused,
                       fmt::format("refused: {} is missing, or leads through a link that is not root's. Name the real path", path)};
        found->is_wanted = true;
    }

    void apply_profile(Profile const& profile, UnitFacts& unit) {
        auto const each_path = [this](Texts const& patterns, Clue clue, bool PathFacts::* mark) {
            for (std::string const& pattern : patterns)
                for (std::string const& path : machine::paths_matching(pattern))
                    if (PathFacts* const found = paths_.add_exactly(path, clue); found != nullptr && mark != nullptr)
                        found->*mark = true;
        };
        each_path(profile.data, Clue::written, &PathFacts::is_hinted);
        each_path(profile.files, Clue::configured, nullptr);
        each_path(profile.local, Clue::used, &PathFacts::is_local);
        each_path(profile.unprotected, Clue::suspected, &PathFacts::is_hinted);
        if (profile.accounts) {
            if (!facts_.followers || profile.accounts->ids == "equal") facts_.followers = Followers{.ids = profile.accounts->ids};
            unused_pam_.insert(profile.accounts->unused_pam);
        }
        if (!profile.pam_listing.empty()) pam_listings_[stem_of_unit(unit.name)] = profile.pam_listing;
        for (std::string const& text : profile.advice)
            if (std::ranges::count(facts_.advice, text) == 0) facts_.advice.push_back(text);
        if (profile.port != 0) unit.port = profile.port;
        facts_.needs_sync = facts_.needs_sync || profile.needs_sync;
        std::string const instance = unit.name.substr(std::min(unit.name.find('@'), unit.name.size()));
        for (std::string const& program : profile.preparers)
            if (preparers_.insert(program + instance).second)
                apply_preparation(plan_preparation(program, unit.name, requested_), profile, unit);
        if (profile.runs_in_kernel) in_kernel_.insert(unit.name);
        unit.has_processes = unit.has_processes || profile.runs_in_kernel;
    }

    void apply_preparation(Preparation const& preparation, Profile const& profile, UnitFacts const& unit) {
        if (!preparation.settings.empty())
            for (std::string const& path : preparation.files) paths_.add_future(path);
        if (profile.has_numeric_owners)
            for (Texts const* const paths : {&preparation.data, &requested_.with, &requested_.shared})
                for (std::error_code error; std::string const& path : *paths)
                    if (path.starts_with('/')) facts_.numbered.insert(std::filesystem::weakly_canonical(path, error));
        for (auto const& [paths, clue] :
             {std::pair(&preparation.data, Clue::written), std::pair(&preparation.files, Clue::configured),
              std::pair(&preparation.unprotected, Clue::suspected)})
            for (std::string const& path : *paths)
                if (PathFacts* const found = paths_.add_exactly(path, clue); found != nullptr && clue != Clue::configured)
                    found->is_hinted = true;
        // One distribution's name may be an alias in another.
        for (std::string const& name : preparation.units) named_units_[properties_of(editing::unit_name(name))["Id"]] = unit.name;
        facts_.packages.insert(preparation.packages.begin(), preparation.packages.end());
        for (RenamePath const& each : preparation.renames)
            if (std::error_code error; std::filesystem::exists(each.from, error))
                facts_.renames.push_back({std::filesystem::canonical(each.from, error), each.to});
        std::ranges::copy(preparation.notes, std::back_inserter(facts_.advice));
        std::ranges::copy(preparation.refusals, std::back_inserter(facts_.refusals));
        std::ranges::copy(preparation.settings, std::back_inserter(facts_.settings));
    }

    void observe_declared_accounts(ServiceDescription const& service, std::set<std::uint32_t>& users) {
        passwd const* const user = ::getpwnam(service.property("User").c_str());
        if (user != nullptr || users.empty()) users.insert(user != nullptr ? user->pw_uid : 0);
        for (std::string const& name :
             words_between(service.property("Group") + " " + service.property("SupplementaryGroups"), " "))
            if (group const* const named = ::getgrnam(name.c_str())) facts_.groups.insert(named->gr_gid);
    }

    void observe_confinement(ServiceDescription const& service) {
        for (std::string const& path : machine::apparmor_files_of(service.processes)) {
            facts_.packages.insert("apparmor");
            if (package_of(path).empty())
                paths_.add_exactly(path, Clue::configured);
            else
                packages_.add_files({path});
        }
    }

    void observe_unit_files(ServiceDescription const& service, UnitFacts& unit) {
        for (std::string const& path : own_unit_files(service)) paths_.add_exactly(path, Clue::configured);
        for (std::string const& path : service.unit_files) paths_.note(path, true);
        for (char const* const folder : {"/etc/systemd/system/", "/usr/local/lib/systemd/system/"})
            if (Way const way = paths_.note(folder + unit.name, true); !way.links.empty() && zone_of(way.end) == Zone::state)
                unit.linked_file = way.end;
        for (std::string const& path : {service.property("FragmentPath"), service.property("SourcePath")}) {
            std::string const package = path.empty() ? "" : package_of(path);
            packages_.add_own(package);
            if (package.empty() && layouts::is_init_script(path)) paths_.add_exactly(path, Clue::configured);
        }
    }

    void observe_declarations(UnitFacts& unit, std::set<std::uint32_t>& users) {
        ServiceDescription const service = described_unit(unit.name);
        if (service.property("Transient") == "yes")
            throw Stop{procedures::exit_refused, "refused: " + unit.name + " has no unit file. Give it one"};
        facts_.started = std::max(facts_.started, start_time_of(service));
        observe_declared_accounts(service, users);
        observe_unit_files(service, unit);
        for (std::string const& path : paths_of_commands(service)) add_command_path(path);
        paths_.add_mentions(service.property("Environment") + " " + service.property("ExecStart"));
        for (std::string const& each : words_between(service.property("StateDirectory"), " "))
            if (PathFacts* const found = paths_.add("/var/lib/" + each.substr(0, each.find(':')), Clue::written))
                found->is_declared = true;
        for (std::string const& each : words_between(service.property("ConfigurationDirectory"), " "))
            paths_.add("/etc/" + each, Clue::configured);
        for (std::string const& trigger : words_between(service.property("TriggeredBy"), " ")) {
            ServiceDescription const socket = described_unit(trigger);
            if (!trigger.ends_with(".socket") || socket.property("ActiveState") != "active") continue;
            unit.sockets.push_back(trigger);
            if (socket.property("PartOf") == unit.name &&
                std::ranges::count(words_between(service.property("Requires"), " "), trigger) > 0)
                unit.bound_sockets.insert(trigger);
            for (std::string const& path : own_unit_files(socket)) paths_.add_exactly(path, Clue::configured);
        }
        paths_.add("/var/lib/" + stem_of_unit(unit.name), Clue::used);
        for (machine::ProposedSet const& set : machine::propose_files({"service", unit.name, machine::mount_points(spec_)}).sets)
            if (PathFacts* const found = paths_.add_exactly(set.path, Clue::configured))
                found->files = {.validate = set.validate, .exclude = set.excluded};
    }

    // A command may name any file in /etc, such as a list of certificates, so its whole directory is not taken.
    void add_command_path(std::string const& path) {
        Way const way = paths_.note(path, true);
        if (zone_of(path) != Zone::settings) {
            paths_.add(path, Clue::used);
            if (zone_of(way.end) == Zone::software && state_of_path(way.end, false) == file_state) own_.programs.insert(way.end);
        } else if (!application_root(path).empty() && !objection_to_path(path) && !machine::comes_from_a_package(path)) {
            paths_.add_exactly(path, Clue::used);
        }
    }

    void observe_processes(ServiceDescription const& service) {
        for (std::string const& path : service.written) paths_.add_written(path);
        // A process can choose its own arguments.
        for (std::string const& path : paths_in_arguments(service))
            if (is_on_network_filesystem(path) || std::ranges::any_of(service.users, [&](std::uint32_t user) {
                    return user == 0 || ServiceAccount{user, facts_.groups}.can_read(path);
                }))
                add_command_path(path);
        for (std::string const& path : service.read) paths_.add(path, zone_of(path) == Zone::state ? Clue::used : Clue::mentioned);
        Names directories;
        for (machine::ProcessDescription const& process : service.looks) directories.insert({process.directory, process.root});
        // A server that works in a directory of /var/cache keeps more than a cache there.
        for (std::string const& path : directories)
            zone_of(path) == Zone::cache && !application_root(path).empty() ? paths_.add_exactly(path, Clue::written)
                                                                            : paths_.add(path, Clue::used);
        own_.programs.insert(service.programs.begin(), service.programs.end());
        std::ranges::copy_if(service.read, std::inserter(own_.read, own_.read.end()),
                             [](std::string const& path) { return zone_of(path) == Zone::software; });
        own_.sockets.insert(service.sockets.begin(), service.sockets.end());
    }

    void observe_unit(UnitFacts unit) {
        ServiceDescription service =
            inventory_.services.contains(unit.name) ? inventory_.services.at(unit.name) : ServiceDescription();
        unit.has_processes = !service.processes.empty();
        std::ranges::copy(inventory_.sockets.udp_ports_of(service), std::back_inserter(unit.udp_ports));
        for (UnitListener const& each : machine::listeners_of(service.processes))
            unit.listeners.emplace_back(each.address, each.port);
        if (unit.name.ends_with(".service")) observe_declarations(unit, service.users);
        observe_processes(service);
        observe_confinement(service);
        bool is_stateless = false;
        for (Profile const& profile : inventory_.profiles) {
            if (!matches_any(profile.units, unit.name)) continue;
            apply_profile(profile, unit);
            is_stateless = is_stateless || profile.is_stateless;
        }
        facts_.is_stateless = facts_.is_stateless && is_stateless;
        ownership_.has_root_unit = ownership_.has_root_unit || (service.users == std::set<std::uint32_t>{0} && !is_stateless);
        ownership_.groups = facts_.groups;
        ownership_.users.merge(service.users);
        facts_.units.push_back(std::move(unit));
    }

    // The packages of all web applications use the web server's account, whether that server runs them or not.
    std::set<std::uint32_t> sole_users() const {
        std::set<std::uint32_t> users = own_users_;
        users.erase(machine::system_names().web_server_id);
        return users;
    }

    // What an account owns is only suspected if another service runs under it too, or if it is a person's.
    void observe_accounts() {
        Neighbours const around = neighbours();
        std::set<std::uint32_t> shared;
        for (std::uint32_t const user : ownership_.users) {
            if (user == 0) continue;
            facts_.users.insert(user);
            (around.shares_account(user) ? shared : own_users_).insert(user);
        }
        shared.erase(65534);  // Nobody's directories are anybody's.
        for (std::string const& path : directories_of_users(shared)) paths_.add(path, Clue::suspected);
        if (std::uint32_t const web = machine::system_names().web_server_id; own_users_.contains(web))
            for (std::string const& path : directories_of_users({web}))
                if (lies_within(path, "/var/www") || package_of(application_root(path)).empty()) paths_.add(path, Clue::used);
        for (std::string const& path : directories_of_users(sole_users())) paths_.add(path, Clue::used);
        for (std::uint32_t const user : facts_.users) {
            passwd const* const entry = ::getpwuid(user);
            if (entry == nullptr) continue;
            std::string const name = entry->pw_name, home = paths_.note(entry->pw_dir, false).end;
            if (home.empty() || !own_users_.contains(user)) continue;
            if (paths_.add(home, lies_within(home, "/home") ? Clue::used : Clue::mentioned) != nullptr &&
                !state_of_path(home + "/.ssh/authorized_keys", false).empty())
                facts_.ssh_homes[home] = name;
        }
    }

    std::string find_login_rules() {
        for (auto const& [name, listing] : pam_listings_)
            if (has_pam_switched_off(listing)) unused_pam_.insert(name);
        if (std::string own = login_rules_of(packages_.own(), units_, unused_pam_); !own.empty()) return own;
        bool const borrows = std::ranges::any_of(units_, [this](std::string const& unit) {
            auto const service = inventory_.services.find(unit);
            return service != inventory_.services.end() && service->second.users.contains(0) &&
                   borrows_login_rules(service->second.programs, inventory_);
        });
        return borrows ? "/etc/pam.d/login" : "";
    }

    // Only root can check a password. No session need be open, so nothing else shows the homes.
    void observe_logins() {
        std::vector<Person> const people = ownership_.users.contains(0) ? people_with_passwords() : std::vector<Person>();
        if (!people.empty()) facts_.login_rules = find_login_rules();
        if (facts_.login_rules.empty()) return;
        if (!facts_.followers) facts_.followers.emplace();
        for (Person const& person : people) {
            facts_.people[person.id] = person.name;
            if (application_root(person.home).empty()) continue;
            bool const are_many = people.size() > 5 && lies_within(person.home, "/home");
            if (PathFacts* const found = paths_.add_exactly(are_many ? "/home" : person.home, Clue::suspected))
                found->is_home = true;
        }
    }

    procedures::SandboxedStart run_sandboxed(Texts const& units) {
        procedures::SandboxedStart start = start_in_sandbox(units, requested_.address, machine::mount_points(spec_));
        for (std::string const& file : start.written) paths_.add_written(file);
        packages_.add_files({start.read.begin(), start.read.end()});
        // Some servers keep their settings among their data, and read them when they start.
        for (std::string const& file : start.read)
            if (lies_within(file, "/var/lib") && zone_of(file) == Zone::state &&
                matches_any({"*/.config/*", "*/conf*/*", "*/etc/*"}, file) && way_to(file).links.empty() &&
                state_of_path(file, false) == file_state)
                if (std::string const text = machine::text_of_file(file); text.find('\0') == std::string::npos)
                    paths_.add_mentions(text, ownership_.authors_of(file));
        return start;
    }

    void observe_sandboxed_start() {
        Texts units;
        for (UnitFacts const& unit : facts_.units) {
            if (in_kernel_.contains(unit.name)) continue;
            units.insert(units.end(), unit.sockets.begin(), unit.sockets.end());
            units.push_back(unit.name);
        }
        if (units.empty()) return;
        procedures::SandboxedStart const start = run_sandboxed(units);
        if (!start.obstacle.empty())
            facts_.advice.push_back(
                fmt::format("Its start could not be watched, so check that the plan has all its files: {}.", start.obstacle));
        for (UnitFacts& unit : facts_.units) unit.has_processes = unit.has_processes || start.has_started;
    }

    void observe_late_settings() {
        Names files = late_settings(paths_.mentioned(), own_.programs, own_users_);
        Names const certain = sole_users() == own_users_ ? files : late_settings(paths_.mentioned(), own_.programs, sole_users());
        std::erase_if(files, [&](std::string const& file) {
            if (std::string const package = certain.contains(file) ? "" : package_of(application_root(file)); !package.empty())
                if (!packages_.all().contains(package)) return true;
            return std::ranges::any_of(facts_.paths, [&file](auto const& known) {
                return lies_within(file, known.first) && treatment_of(known.first, known.second) != Treatment::none;
            });
        });
        packages_.add_files(files);
        paths_.examine(ownership_);
    }

    JobMarks marks_of_jobs() const {
        JobMarks marks{{}, packages_.own(), {}, {}, {requested_.with.begin(), requested_.with.end()}};
        for (std::string const& unit : units_) marks.stems.insert(stem_of_unit(unit));
        for (std::uint32_t const user : own_users_)
            if (passwd const* const entry = ::getpwuid(user)) {
                marks.users.insert(entry->pw_name);
                if (!sole_users().contains(user)) marks.web_user = entry->pw_name;
            }
        for (auto const& [path, found] : facts_.paths) {
            Zone const zone = zone_of(path);
            if (found.is_directory && zone != Zone::log && found.clue != Clue::suspected) marks.paths.insert(path);
            if (path == "/etc/letsencrypt") marks.packages.insert("certbot");  // It may be a snap, or come from pip.
            // A package that renews the copied certificates has a job for that.
            if (zone != Zone::settings || found.clue != Clue::configured || path != application_root(path)) continue;
            if (std::string const package = package_of(path); !package.empty() && found.is_directory)
                marks.packages.insert(package);
        }
        return marks;
    }

    void observe_jobs() {
        NamedPaths named;
        facts_.jobs = find_jobs(marks_of_jobs(), named);
        for (auto const& [path, source] : named) {
            if (zone_of(path) == Zone::settings) continue;
            std::error_code error;
            bool const is_program = std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0;
            auto const authors = ownership_.authors_of(source);
            if (is_program && std::ranges::all_of(authors, [&program = path](auto const& each) { return each.can_read(program); }))
                packages_.add_programs({path});
            else
                paths_.add(path, Clue::mentioned, authors);
        }
    }

    // A package's job needs only its package.
    void observe_what_jobs_run() {
        Texts services = own_steps_;
        for (JobFacts const& job : facts_.jobs) {
            if (!job.package.empty() || !job.obstacle.empty()) continue;
            if (!job.service.empty()) services.push_back(job.service);
            if (job.name.starts_with('/'))
                for (machine::CronJob const& each :
                     machine::cron_jobs_in(machine::text_of_file(job.name), machine::cron_format_of(job.name)))
                    paths_.add_commands("#!/bin/sh\n" + each.command);
        }
        if (!services.empty()) run_sandboxed(services);
    }

    // An administrator's rule may create the application's directory in /run at boot.
    void observe_temporary_places() {
        for (std::string const& file : machine::paths_matching("/etc/tmpfiles.d/*.conf")) {
            Names const named = paths_in(machine::text_of_file(file));
            auto const is_used = [this](std::string const& place) {
                return std::ranges::any_of(paths_.mentioned(),
                                           [&place](std::string const& path) { return lies_within(path, place); }) ||
                       std::ranges::any_of(units_,
                                           [&place](std::string const& unit) { return file_name_of(place) == stem_of_unit(unit); });
            };
            if (std::ranges::none_of(named, is_used)) continue;
            paths_.add_exactly(file, Clue::used);
            std::ranges::copy_if(named, std::inserter(facts_.places, facts_.places.end()),
                                 [](std::string const& path) { return std::filesystem::is_directory(path); });
        }
    }

    // A replicated server has its unit's settings on either node.
    void observe_units_of_databases() {
        for (ServerFacts const& server : neighbours().servers(named_databases_))
            if (server.is_used && !server.database.empty() && server.group.empty() &&
                std::ranges::count(requested_.without, server.unit) == 0)
                for (std::string const& path : own_unit_files(described_unit(server.unit)))
                    paths_.add_exactly(path, Clue::configured);
    }

    void observe_host_names() {
        Names trees;
        for (auto const& [path, found] : facts_.paths)
            if (treatment_of(path, found) == Treatment::data) trees.insert(path);
        for (std::string const& unit : units_)
            if (GroupSpec const* const group = group_of_unit(spec_, unit))
                for (ResourceSpec const& each : group->resources)
                    if (is_data(each)) trees.insert(data_path_of(each));
        // Elsewhere, people name the directories.
        for (std::string const& tree : trees)
            if (lies_within(tree, "/var/lib")) facts_.named_after_host.insert(directory_named_after_host(tree));
        facts_.named_after_host.erase("");
        // Only a start may have shown that these are its settings.
        if (GroupSpec const* const group = find_group(spec_, requested_.group);
            group != nullptr && !facts_.named_after_host.empty())
            if (std::ranges::any_of(group->files, has_host_name_in_settings, &FilesSpec::path)) facts_.named_after_host.clear();
    }

    // Many programs read what another package generates in /var/lib.
    std::string other_package_of(std::string const& path, PathFacts const& found) {
        bool const is_ours = found.is_wanted || found.clue > Clue::used ||
                             std::ranges::any_of(own_users_, [&found](std::uint32_t user) { return found.users.contains(user); });
        if (is_ours || !lies_within(path, "/var/lib")) return {};
        std::string const package = package_of(path);
        return !packages_.own().contains(package) && (found.clue < Clue::used || !found.is_mentioned) ? package : "";
    }

    // The servers that were added because the application uses them start first.
    void order_units() {
        Names const used = inventory_.sockets.servers_of(inventory_.services, own_, paths_.mentioned(), paths_.mentioned_ports());
        auto const is_server = [&used](UnitFacts const& unit) { return !unit.reason.empty() && used.contains(unit.name); };
        std::stable_partition(facts_.units.begin(), facts_.units.end(), is_server);
        for (UnitFacts& unit : facts_.units)
            for (UnitFacts const& server : facts_.units)
                if (unit.reason.empty() && is_server(server)) unit.needs.push_back(server.name);
    }

    MachineInventory const& inventory_;
    ProtectOptions const& requested_;
    Spec const& spec_;
    Facts facts_;
    FoundPaths paths_;
    FoundPackages packages_;
    Ownership ownership_;
    ServiceDescription own_;  // The programs, read software and sockets of all the application's units.
    std::set<std::uint32_t> own_users_;
    Names units_, named_databases_, unused_pam_;
    Names preparers_, in_kernel_;
    PulledUnits pulled_;
    Texts own_steps_;          // Those of Facts::steps that are an administrator's services.
    Properties pam_listings_;  // By the name of the server's file in /etc/pam.d.
    Properties named_units_;   // The units that a preparation names, each with the unit of its profile.
};

// Each further unit changes what the accounts and directories mean, so the observation begins again.
std::unique_ptr<Observer> observer_with_companions(MachineInventory const& inventory, Texts units, ProtectOptions const& requested,
                                                   Spec const& spec, Texts const& skipped) {
    CompanionUnits companions;
    for (int round = 0;; ++round) {
        auto observer = std::make_unique<Observer>(inventory, requested, spec, skipped);
        observer->begin(units, companions);
        CompanionUnits more = round < 3 ? observer->companions() : CompanionUnits();
        if (more.empty()) return observer;
        for (auto const& [unit, facts] : more) units.push_back(unit);
        companions.merge(more);
    }
}

bool waits_on_a_socket(Properties& properties) {
    return std::ranges::any_of(words_between(properties["TriggeredBy"], " "), [](std::string const& trigger) {
        return trigger.ends_with(".socket") && properties_of(trigger)["ActiveState"] == "active";
    });
}

}  // namespace

Texts running_units(Texts const& names, Texts& wrappers) {
    Texts units;
    for (std::string const& name : names) {
        auto properties = properties_of(editing::unit_name(name));
        std::string const unit = properties["Id"];
        if (properties["LoadState"] != "loaded" || !unit.ends_with(".service"))
            throw Stop{procedures::exit_refused, fmt::format("refused: this machine has no service {}. Check the name", unit)};
        Texts parts = words_between(properties["SubState"] == "running" ? "" : properties["ConsistsOf"], " ");
        std::erase_if(parts, [](std::string const& part) {
            return !part.ends_with(".service") || properties_of(part)["ActiveState"] != "active";
        });
        if (parts.empty() && properties["ActiveState"] != "active" && !waits_on_a_socket(properties))
            throw Stop{
                procedures::exit_refused,
                fmt::format("refused: {} is not running here. Run the command where the application runs, or start it", unit)};
        (parts.empty() ? parts : wrappers).push_back(unit);
        for (std::string const& part : parts)
            if (std::ranges::count(units, part) == 0) units.push_back(part);
    }
    return units;
}

Facts observe(Texts const& units, ProtectOptions const& requested, Spec const& spec) {
    refuse_ssh_server(units);
    procedures::value_or_stop(machine::installed_profiles());
    ProtectOptions informed = requested;
    for (procedures::SeenWrite const& write : seen_writes(usual_state_directory))
        if (std::ranges::any_of(units, [&](std::string const& unit) {
                GroupSpec const* const group = group_of_unit(spec, unit);
                return group != nullptr && group->name == write.group;
            }))
            informed.written.push_back(write.path);
    MachineInventory const inventory = look_at_machine(6);
    auto const observer = observer_with_companions(inventory, units, informed, spec, {});
    observer->complete();
    return observer->finish();
}

Facts observe_state(MachineInventory const& inventory, Texts const& units, ProtectOptions const& requested, Spec const& spec) {
    return observer_with_companions(inventory, units, requested, spec, places_that_follow(spec))->finish();
}

std::string other_writer_in(Texts const& directories, Names const& units) {
    machine::ServiceDescriptions services;
    machine::describe_running_services(services, {.open_files = true, .mapped_files = true});
    for (auto const& [unit, service] : services)
        for (std::string const& directory : directories)
            if (std::string const file = file_written_in(service, directory); !file.empty() && !units.contains(unit))
                return fmt::format("{} is writing to {}", unit.empty() ? "a program" : unit, file);
    return {};
}

}  // namespace clusterd::applications

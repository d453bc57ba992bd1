#include "clusterd/adapters/applications/observation.hpp"

#include "clusterd/adapters/applications/jobs.hpp"
#include "clusterd/adapters/applications/named_accounts.hpp"
#include "clusterd/adapters/applications/places.hpp"
#include "clusterd/adapters/applications/plan.hpp"
#include "clusterd/adapters/applications/processes.hpp"
#include "clusterd/adapters/applications/trees.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/listeners.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/database_type.hpp"
#include "config/profiles/profile.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <algorithm>
#include <filesystem>
#include <thread>

namespace clusterd::applications {
namespace {

using machine::words_between;
using procedures::Stop;

constexpr int process_looks = 8;
constexpr auto between_looks = std::chrono::milliseconds(250);
constexpr std::uint32_t nobody_id = 65534;

// Every machine runs its own.
bool is_shared_server(std::string const& unit) {
    return matches_any(
        {"systemd-*", "dbus*", "rsyslog.*", "syslog*", "ssh.*", "sshd.*", "cron.*", "nscd.*", "sssd*", "clusterd*", "user@*"},
        unit);
}

std::string file_name_of(std::string const& path) {
    return path.substr(path.rfind('/') + 1);
}

std::string stem_of_unit(std::string const& unit) {
    return unit.substr(0, std::min(unit.find('@'), unit.rfind('.')));
}

class Observer {
public:
    Observer(Wishes const& wishes, Spec const& spec) : wishes_(wishes), spec_(spec) {}

    Facts run(Texts const& units) {
        for (int look = 0; look < process_looks; ++look) {
            if (look > 0) std::this_thread::sleep_for(between_looks);
            look_at_processes(activities_);
        }
        for (std::string const& unit : units)
            (database_type_of(unit).empty() || wishes_.unreplicated.contains(unit) ? units_ : used_servers_).insert(unit);
        for (std::string const& unit : units)
            if (units_.contains(unit)) observe_unit(unit);
        observe_accounts();
        observe_programs();
        for (std::string const& path : wishes_.with)
            if (path.starts_with('/') && !path.starts_with("/etc/cron") && !path.starts_with("/var/spool/cron/")) add_wanted(path);
        // A configuration can lead to a package, and that to more configuration.
        for (int round = 0; round < 3; ++round) {
            for (std::string const& package : Names(own_packages_)) observe_package(package);
            examine_new_paths();
        }
        observe_jobs();
        examine_new_paths();
        observe_servers();
        for (auto& [path, found] : facts_.paths) found.other_user = other_user_of(path);
        facts_.packages.insert(own_packages_.begin(), own_packages_.end());
        return std::move(facts_);
    }

private:
    // Null if the path is missing.
    PathFacts* add_exactly(std::string const& path, Clue clue) {
        bool is_trusted = true;
        std::string const real = real_path_of(path, is_trusted);
        if (real.empty()) return nullptr;
        if (!is_trusted) clue = Clue::suspected;
        PathFacts& found = facts_.paths.try_emplace(real, PathFacts{.clue = clue}).first->second;
        found.clue = std::max(found.clue, clue);
        return &found;
    }

    // A file that does not exist yet still shows its directory.
    void add(std::string const& path, Clue clue) {
        bool is_trusted = true;
        std::string const real = real_path_of(path, is_trusted);
        std::string const root = application_root(real.empty() ? path : real);
        if (root.empty() || zone_of(root) == Zone::machine) return;
        Zone const zone = zone_of(root);
        if (zone == Zone::software && root.starts_with("/usr/share/")) {
            // A web application is a package that no process shows.
            std::string const package = package_of(root);
            if (!package.starts_with(file_name_of(root))) return;
            own_packages_.insert(package);
            clue = std::max(clue, Clue::used);
        } else if (zone == Zone::software && !std::filesystem::is_regular_file(root)) {
            return;
        }
        if (zone == Zone::cache && clue == Clue::written) clue = Clue::used;
        add_exactly(root, is_trusted ? clue : Clue::suspected);
    }

    void add_wanted(std::string const& path) {
        PathFacts* const found = add_exactly(path, Clue::used);
        if (found == nullptr || found->clue == Clue::suspected)
            throw Stop{procedures::exit_refused,
                       fmt::format("refused: {} is missing, or leads through a link that is not root's. Name the real path", path)};
        found->is_wanted = true;
    }

    void apply_profile(Profile const& profile, UnitFacts& unit) {
        auto const each_path = [this](Texts const& patterns, Clue clue, bool is_local) {
            for (std::string const& pattern : patterns)
                for (std::string const& path : machine::paths_matching(pattern))
                    if (PathFacts* const found = add_exactly(path, clue)) found->is_local = is_local;
        };
        each_path(profile.data, Clue::written, false);
        each_path(profile.files, Clue::configured, false);
        each_path(profile.local, Clue::used, true);
        each_path(profile.unprotected, Clue::suspected, false);
        facts_.advice.insert(facts_.advice.end(), profile.advice.begin(), profile.advice.end());
        if (profile.port != 0) unit.port = profile.port;
    }

    void observe_declarations(std::string const& name, UnitFacts& unit) {
        auto properties = properties_of(name);
        if (properties["Transient"] == "yes")
            throw Stop{procedures::exit_refused, "refused: " + name + " has no unit file. Give it one"};
        for (std::string const& path : own_unit_files(properties)) add_exactly(path, Clue::configured);
        for (std::string const& path : {properties["FragmentPath"], properties["SourcePath"]})
            if (std::string const package = path.empty() ? "" : package_of(path); !package.empty()) own_packages_.insert(package);
        for (std::string const& path : paths_of_commands(properties)) add_command_path(path);
        for (std::string const& each : words_between(properties["StateDirectory"], " ")) add("/var/lib/" + each, Clue::written);
        for (std::string const& each : words_between(properties["ConfigurationDirectory"], " "))
            add("/etc/" + each, Clue::configured);
        for (std::string const& trigger : words_between(properties["TriggeredBy"], " ")) {
            auto socket = properties_of(trigger);
            if (!trigger.ends_with(".socket") || socket["ActiveState"] != "active") continue;
            unit.sockets.push_back(trigger);
            for (std::string const& path : own_unit_files(socket)) add_exactly(path, Clue::configured);
        }
    }

    // A command may name any file in /etc, such as a list of certificates, so its whole directory is not taken.
    void add_command_path(std::string const& path) {
        if (zone_of(path) != Zone::settings) return add(path, Clue::used);
        if (!application_root(path).empty() && !objection_to_path(path) && !machine::comes_from_a_package(path))
            add_exactly(path, Clue::used);
    }

    void observe_unit(std::string const& name) {
        Activity const& activity = activities_[name];
        UnitFacts unit{.name = name, .has_processes = !activity.processes.empty()};
        for (UnitListener const& each : machine::listeners_of(activity.processes))
            unit.listeners.emplace_back(each.address, each.port);
        observe_declarations(name, unit);
        for (std::string const& path : activity.written) add(path, Clue::written);
        for (std::string const& path : activity.arguments) add_command_path(path);
        for (std::string const& path : activity.read) add(path, zone_of(path) == Zone::state ? Clue::used : Clue::mentioned);
        // A server that works in a directory of /var/cache keeps more than a cache there.
        for (std::string const& path : activity.directories)
            zone_of(path) == Zone::cache ? void(add_exactly(path, Clue::written)) : add(path, Clue::used);
        add("/var/lib/" + stem_of_unit(name), Clue::used);
        for (machine::ProposedSet const& set : machine::propose_files({"service", name, machine::mount_points(spec_)}).sets)
            if (PathFacts* const found = add_exactly(set.path, Clue::configured))
                found->files = {.validate = set.validate, .exclude = set.excluded};
        for (Profile const& profile : profiles_)
            if (matches_any(profile.units, name)) apply_profile(profile, unit);
        own_.users.insert(activity.users.begin(), activity.users.end());
        own_.programs.insert(activity.programs.begin(), activity.programs.end());
        own_.sockets.insert(activity.sockets.begin(), activity.sockets.end());
        runs_as_root_ = runs_as_root_ || activity.users == std::set<std::uint32_t>{0};
        facts_.units.push_back(std::move(unit));
    }

    // What an account owns is only suspected if another service runs under it too, or if it is a person's.
    void observe_accounts() {
        std::set<std::uint32_t> shared;
        for (std::uint32_t const user : own_.users) {
            if (user == 0) continue;
            facts_.users.insert(user);
            if (user == nobody_id) continue;
            bool const is_shared = std::ranges::any_of(activities_, [&](auto const& other) {
                return !units_.contains(other.first) && other.first != "cron.service" && other.second.users.contains(user) &&
                       (other.first.empty() || other.first.starts_with("user@") || group_of_unit(spec_, other.first) != nullptr ||
                        !machine::listeners_of(other.second.processes).empty());
            });
            (is_shared ? shared : own_users_).insert(user);
        }
        for (std::string const& path : directories_of_users(shared)) add(path, Clue::suspected);
        for (std::string const& path : directories_of_users(own_users_)) add(path, Clue::used);
        for (std::uint32_t const user : own_users_)
            if (passwd const* const entry = ::getpwuid(user)) add(entry->pw_dir, Clue::mentioned);
    }

    // The package of a library that is loaded as a module may have settings of its own.
    void observe_programs() {
        auto const packages = machine::packages_of_files(own_.programs);
        if (!packages) throw Stop{procedures::exit_failed, "dpkg-query does not respond. Repeat the command"};
        Names modules;
        for (std::string const& path : own_.programs) {
            auto const package = packages->find(path);
            if (package == packages->end()) {
                add(path, Clue::used);
                continue;
            }
            bool const is_plain_library = std::filesystem::path(path).parent_path().string().ends_with("-linux-gnu");
            facts_.packages.insert(package->second);
            if (!is_plain_library) modules.insert(package->second);
        }
        for (std::string const& package : modules)
            for (std::string const& path : machine::configuration_of_package(package))
                if (path == application_root(path) && is_named_after(path, package)) add(path, Clue::used);
    }

    bool is_named_after(std::string const& path, std::string const& package) {
        std::string const name = file_name_of(path);
        std::string const stem = name.substr(0, name.find('.'));
        return stem.size() > 2 && (package + " " + installed_[package].source).find(stem) != std::string::npos;
    }

    // The parts of a server are packages of one source that depend on each other.
    void add_related_packages(std::string const& package) {
        machine::Package const own = installed_[package];
        for (auto const& [name, other] : installed_) {
            bool const is_extension = std::ranges::count(other.depends, package) > 0;
            bool const is_needed = std::ranges::count(own.depends, name) > 0;
            if (other.source != own.source || name.starts_with("lib")) continue;
            if (is_needed) own_packages_.insert(name);
            if (is_extension) facts_.packages.insert(name);
        }
    }

    void observe_package(std::string const& package) {
        if (!observed_packages_.insert(package).second) return;
        add_related_packages(package);
        add("/var/lib/" + package, Clue::used);
        for (std::string const& path : words_between(machine::output_of({"dpkg-query", "-L", "--", package}).value_or(""), "\n")) {
            if (!path.starts_with("/etc/") && !path.starts_with("/var/")) continue;
            if (path == application_root(path) && is_named_after(path, package)) add(path, Clue::used);
        }
        for (std::string const& path : changed_files_of(package)) {
            changed_.insert(path);
            if (!path.starts_with("/etc/cron") && !objection_to_path(path)) add_exactly(path, Clue::configured);
        }
    }

    bool has_local_files(Names const& files) const {
        auto const packages = machine::packages_of_files(files);
        return !packages || std::ranges::any_of(files, [&](std::string const& each) {
            return !packages->contains(each) || changed_.contains(each);
        });
    }

    void read_configuration(Names const& files) {
        for (std::string const& file : files) {
            std::string const text = machine::is_dormant(file) ? "" : machine::text_of_file(file);
            if (text.find('\0') != std::string::npos) continue;
            for (std::string const& path : paths_in(text)) {
                mentioned_.insert(path.starts_with("/var/run/") ? path.substr(4) : path);
                if (zone_of(path) != Zone::settings) add(path, Clue::mentioned);
            }
        }
    }

    void examine(std::string const& path, PathFacts& found) {
        Zone const zone = zone_of(path);
        if (!found.is_wanted && (found.is_local || zone == Zone::log || (zone == Zone::cache && found.clue != Clue::written)))
            return;
        TreeContents const contents = examine_tree(path, facts_.users, found);
        // A root process with unprivileged workers only reads a tree of root's files.
        bool const is_roots_code = found.users == std::set<std::uint32_t>{0} && !contents.files.empty();
        if (runs_as_root_ || (own_.users.contains(0) && !is_roots_code)) found.is_writable = true;
        if (std::string const package = zone == Zone::software ? package_of(path) : ""; !package.empty())
            facts_.packages.insert(package);
        found.has_local_files = has_local_files(contents.files);
        if (found.clue == Clue::suspected) return;
        if (zone == Zone::settings && found.clue >= Clue::used)
            for (Names const* const files : {&contents.files, &contents.aliases}) read_configuration(*files);
        // An application in /opt has its settings beside its code.
        Names settings = contents.files;
        std::erase_if(settings, [](std::string const& file) {
            return !matches_any({"*.conf", "*.ini", "*.env", "*.toml", "*.y*ml"}, file);
        });
        if (zone == Zone::state && found.clue >= Clue::used && !found.is_writable) read_configuration(settings);
        for (std::string const& target : contents.links)
            if (zone_of(target) == Zone::state) add(target, Clue::suspected);
    }

    void examine_new_paths() {
        for (bool has_new = true; has_new;) {
            has_new = false;
            for (auto& [path, found] : facts_.paths) {
                if (!examined_.emplace(path, found.clue).second) continue;
                found.bytes = 0;
                examine(path, found);
                has_new = true;
            }
        }
    }

    void observe_jobs() {
        JobMarks marks{{}, own_packages_, {}, {}, {wishes_.with.begin(), wishes_.with.end()}};
        for (std::string const& unit : units_) marks.stems.insert(stem_of_unit(unit));
        for (std::uint32_t const user : own_users_)
            if (passwd const* const entry = ::getpwuid(user)) marks.users.insert(entry->pw_name);
        for (auto const& [path, found] : facts_.paths) {
            Zone const zone = zone_of(path);
            if (found.is_directory && zone != Zone::log && found.clue != Clue::suspected) marks.paths.insert(path);
            // A package that renews the copied certificates has a job for that.
            if (zone != Zone::settings || found.clue != Clue::configured || path != application_root(path)) continue;
            if (std::string const package = package_of(path); !package.empty() && found.is_directory)
                marks.packages.insert(package);
        }
        Names named;
        facts_.jobs = find_jobs(marks, named);
        for (std::string const& path : named)
            if (zone_of(path) != Zone::settings) add(path, Clue::mentioned);
        for (JobFacts const& job : facts_.jobs) job_services_.insert(job.service);
    }

    bool has_client_of(std::string const& server) const {
        return std::ranges::any_of(profiles_, [&](Profile const& profile) {
            return matches_any(profile.units, server) && std::ranges::any_of(own_.programs, [&](std::string const& path) {
                       return matches_any(profile.clients, file_name_of(path));
                   });
        });
    }

    void observe_servers() {
        used_servers_.merge(servers_of(activities_, own_, mentioned_));
        for (auto const& [unit, activity] : activities_) {
            if (units_.contains(unit) || is_shared_server(unit)) continue;
            ServerFacts server{.unit = unit, .database = database_type_of(unit)};
            server.is_used = used_servers_.contains(unit) || has_client_of(unit);
            if (!server.is_used && server.database.empty()) continue;
            if (GroupSpec const* const group = group_of_unit(spec_, unit)) server.group = group->name;
            Names files = activity.programs;
            files.insert(properties_of(unit)["FragmentPath"]);
            Names packages;
            for (auto const& [path, package] : machine::packages_of_files(files).value_or(std::map<std::string, std::string>()))
                packages.insert(package);
            server.packages.assign(packages.begin(), packages.end());
            facts_.servers.push_back(std::move(server));
        }
        // A replicated server is a process of the cluster, and has no unit.
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& each : group.resources)
                if (each.traits.replicated)
                    facts_.servers.push_back(
                        {each.type + ".service", each.type, has_client_of(each.type + ".service"), group.name});
    }

    std::string other_user_of(std::string const& path) const {
        for (auto const& [unit, activity] : activities_) {
            if (unit.empty() || units_.contains(unit) || job_services_.contains(unit) || is_shared_server(unit)) continue;
            if (std::ranges::any_of(activity.written, [&path](std::string const& file) { return lies_within(file, path); }))
                return unit;
        }
        return {};
    }

    Wishes const& wishes_;
    Spec const& spec_;
    std::vector<Profile> const profiles_ = procedures::value_or_stop(machine::installed_profiles());
    std::map<std::string, machine::Package> installed_ = machine::installed_packages();
    Activities activities_;
    Activity own_;  // Of all the application's units.
    bool runs_as_root_ = false;
    std::set<std::uint32_t> own_users_;
    Names units_, used_servers_, job_services_;
    Names own_packages_, observed_packages_;
    Names changed_, mentioned_;
    std::set<std::pair<std::string, Clue>> examined_;
    Facts facts_;
};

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
        if (parts.empty() && properties["ActiveState"] != "active")
            throw Stop{
                procedures::exit_refused,
                fmt::format("refused: {} is not running here. Run the command where the application runs, or start it", unit)};
        (parts.empty() ? parts : wrappers).push_back(unit);
        for (std::string const& part : parts)
            if (std::ranges::count(units, part) == 0) units.push_back(part);
    }
    return units;
}

Facts observe(Texts const& units, Wishes const& wishes, Spec const& spec) {
    return Observer(wishes, spec).run(units);
}

procedures::Equipment equipment_for(Facts const& facts, Names const& packages, Texts const& paths) {
    procedures::Equipment equipment;
    auto const installed = machine::installed_packages();
    for (std::string const& name : packages)
        if (installed.contains(name)) equipment.packages.push_back({name, installed.at(name).version});
    PathFacts owners{.users = facts.users};
    for (std::string const& path : paths) examine_tree(path, {}, owners);
    equipment.accounts = accounts_of_application(owners, paths, facts.users);
    return equipment;
}

std::string other_writer_in(Texts const& directories, Names const& units) {
    Activities activities;
    look_at_processes(activities);
    for (auto const& [unit, activity] : activities)
        for (std::string const& file : activity.written)
            if (!units.contains(unit) &&
                std::ranges::any_of(directories, [&file](std::string const& each) { return lies_within(file, each); }))
                return fmt::format("{} is writing to {}", unit.empty() ? "a program" : unit, file);
    return {};
}

}  // namespace clusterd::applications

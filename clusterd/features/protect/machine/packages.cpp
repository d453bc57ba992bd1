#include "clusterd/features/protect/machine/packages.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

std::map<std::string, std::string> packages_or_stop(Names const& files) {
    auto packages = machine::package_manager().owners(files);
    if (!packages) throw procedures::Stop{procedures::exit_failed, "the package manager does not respond. Repeat the command"};
    return std::move(*packages);
}

bool has_service(std::string const& package) {
    return std::ranges::any_of(machine::package_manager().files(package),
                               [](std::string const& path) { return path.ends_with(".service") || layouts::is_init_script(path); });
}

bool is_metapackage(std::string const& package) {
    return std::ranges::all_of(machine::package_manager().files(package), [](std::string const& path) {
        return matches_any({"/.", "/usr", "/usr/share", "/usr/share/doc*", "/usr/share/bug*", "/usr/share/lintian*"}, path);
    });
}

bool is_generated(std::string const& file) {
    return zone_of(file) == Zone::software && matches_any({"*cache*", "*/locale/*", "*.jsa", "/usr/share/mime/*"}, file);
}

char const* reason_for_own_copy(std::string const& file, std::map<std::string, std::string> const& packages) {
    return is_generated(file) && !packages.contains(file) ? "each node generates its own" : "";
}

// Python reads a module from its cache, which no package lists.
std::string source_of_file(std::string const& path) {
    std::size_t const cache = path.find("/__pycache__/");
    if (cache == std::string::npos) return path;
    std::string const name = file_name_of(path);
    return path.substr(0, cache + 1) + name.substr(0, name.find('.')) + ".py";
}

}  // namespace

machine::Package FoundPackages::described(std::string const& package) const {
    return installed_.contains(package) ? installed_.at(package) : machine::Package();
}

bool FoundPackages::is_named_after(std::string const& path, std::string const& package) const {
    std::string const name = file_name_of(path);
    std::string const stem = name.substr(0, name.find('.'));
    return path == application_root(path) && stem.size() > 2 &&
           (package + " " + described(package).source).find(stem) != std::string::npos;
}

// The parts of a server are packages of one source that depend on each other.
void FoundPackages::add_own(std::string const& package) {
    if (package.empty() || !own_.insert(package).second) return;
    machine::Package const own = described(package);
    for (std::string const& name : own.depends)
        if (installed_.contains(name) && installed_.at(name).source == own.source && !name.starts_with("lib")) add_own(name);
}

// The package of a library that is loaded as a module may have settings of its own.
void FoundPackages::add_programs(Names const& programs) {
    auto const packages = packages_or_stop(programs);
    Names modules;
    Names module_directories;
    for (std::string const& path : programs) {
        paths_.note(path, true);
        if (std::error_code error; lies_within(path, "/usr/bin")) programs_.insert(std::filesystem::canonical(path, error));
        if (!packages.contains(path)) {
            paths_.add(path, Clue::used);
            continue;
        }
        needed_.insert(packages.at(path));
        std::string const directory = std::filesystem::path(path).parent_path();
        if (layouts::is_library_directory(directory)) continue;
        modules.insert(packages.at(path));
        // The machine's own plug-ins are in these.
        if (path.ends_with(".so") && !matches_any({"*/gconv", "*/security", "*-packages*", "*/lib-dynload", "*/perl*"}, directory))
            module_directories.insert(directory);
    }
    add_modules_in(module_directories);
    for (std::string const& package : modules)
        for (std::string const& path : machine::package_manager().configuration(package))
            if (is_named_after(path, package)) paths_.add(path, Clue::used);
}

// A server loads a further module only at its next start, or when a request needs it.
void FoundPackages::add_modules_in(Names const& directories) {
    Names files;
    for (std::string const& directory : directories)
        for (std::string const& file : machine::paths_matching(directory + "/*.so")) files.insert(file);
    for (auto const& [file, package] : packages_or_stop(files))
        if (!package.ends_with("-dev")) needed_.insert(package);
}

// Of another package's directory, the application needs only the files that it reads.
void FoundPackages::add_loose_settings(Names const& files) {
    std::map<std::string, Texts> by_root;
    for (std::string const& file : files) by_root[application_root(file)].push_back(file);
    for (auto const& [root, members] : by_root) {
        std::string const package = package_of(root);
        if (package.empty() || own_.contains(package) || members.size() > 3)
            paths_.add(members.front(), Clue::configured);
        else
            for (std::string const& file : members) paths_.add_exactly(file, Clue::configured);
    }
}

void FoundPackages::add_files(Names const& files) {
    Names sources, loose_settings, configured;
    std::ranges::transform(files, std::inserter(sources, sources.end()), source_of_file);
    auto const packages = packages_or_stop(sources);
    for (std::string const& file : sources) {
        paths_.note(file, true, reason_for_own_copy(file, packages));
        if (machine::is_snakeoil(file)) needed_.insert("ssl-cert");
        if (file.ends_with("/ca-certificates.crt")) needed_.insert("ca-certificates");
        if (lies_within(file, "/usr/bin")) programs_.insert(file);
        Zone const zone = zone_of(file);
        if (packages.contains(file)) {
            needed_.insert(packages.at(file));
            if (zone == Zone::settings) configured.insert(packages.at(file));
        } else if (zone == Zone::settings) {
            if (!objection_to_path(file)) loose_settings.insert(file);
        } else if (!is_generated(file)) {
            paths_.add(file, Clue::used);
        }
    }
    for (std::string const& package : configured)
        if (!own_.contains(package))
            for (std::string const& file : machine::package_manager().changed_files(package))
                if (sources.contains(file) && zone_of(file) == Zone::settings && !objection_to_path(file))
                    loose_settings.insert(file);
    add_loose_settings(loose_settings);
}

// Its own configuration follows before anybody edits it. What it puts into the directories of other programs is only compared.
void FoundPackages::add_file_of_own(std::string const& path, std::string const& package) {
    if (!path.starts_with("/etc/") && !path.starts_with("/var/")) return;
    bool const is_own = is_named_after(path, package);
    bool const is_setting =
        matches_any({"/etc/default/?*", "/etc/sysconfig/?*", "/etc/pam.d/?*"}, path) || (is_own && !is_mixed_place(path));
    if (is_setting && zone_of(path) == Zone::settings && !objection_to_path(path) && !path.starts_with("/etc/cron"))
        paths_.add(path, Clue::configured);
    else if (is_own)
        paths_.add(path, Clue::used);
    else if (std::error_code error;
             path.starts_with("/etc/") && !path.starts_with("/etc/cron") && !std::filesystem::is_directory(path, error))
        paths_.note(path, false);
}

void FoundPackages::examine(Names* changed_files) {
    for (std::string const& package : paths_.shared_packages()) add_own(package);
    for (std::string const& package : own_) {
        if (examined_.insert(package).second) {
            paths_.add("/var/lib/" + package, Clue::used);
            // It has the answers about the package's database, which each upgrade reads.
            for (std::string const& name : {package, described(package).source})
                paths_.add_exactly("/etc/dbconfig-common/" + name + ".conf", Clue::configured);
            for (std::string const& path : machine::package_manager().files(package)) add_file_of_own(path, package);
        }
        if (changed_files == nullptr || !verified_.insert(package).second) continue;
        for (std::string const& path : machine::package_manager().changed_files(package)) {
            changed_files->insert(path);
            if (path.starts_with("/etc/cron") || objection_to_path(path)) continue;
            // A changed file that its own application writes is state, and not a setting.
            path.starts_with("/var/") ? paths_.add(path, Clue::used) : paths_.add_exactly(path, Clue::configured);
        }
    }
}

void FoundPackages::add_extras() {
    for (std::string const& name : machine::package_manager().recommended_by(own_))
        if (installed_.contains(name) && !has_service(name)) needed_.insert(name);
    add_plugins();
    for (std::string const& command : paths_.commands()) {
        std::error_code error;
        std::string const path = std::filesystem::canonical(machine::program_path(command), error);
        if (!error && zone_of(path) == Zone::software && std::filesystem::is_regular_file(path)) programs_.insert(path);
    }
    add_interpreters();
}

void FoundPackages::add_plugins() {
    for (std::string const& package : own_)
        for (auto const& [name, other] : installed_) {
            bool const is_related = other.source == described(package).source || name.starts_with(package + "-");
            if (is_related && std::ranges::count(other.depends, package) > 0 && !name.ends_with("-dev") &&
                !name.ends_with("-doc") && !needed_.contains(name) && !is_metapackage(name))
                needed_.insert(name);
        }
}

// /usr/bin/python3 is a link from another package than its target, and both packages are only the core of the language.
void FoundPackages::add_interpreters() {
    Names programs = programs_;
    for (auto const& entry : unit_files::entries_of_directory("/usr/bin"))
        if (std::error_code error;
            std::filesystem::is_symlink(entry, error) && programs_.contains(std::filesystem::canonical(entry, error)))
            programs.insert(entry);
    for (auto const& [path, package] : packages_or_stop(programs)) {
        needed_.insert(package);
        for (std::string_view const core : {"-minimal", "-base"})
            if (std::string const whole = package.substr(0, package.rfind('-'));
                package.ends_with(core) && installed_.contains(whole))
                needed_.insert(whole);
    }
}

Names FoundPackages::all() const {
    Names packages = needed_;
    packages.insert(own_.begin(), own_.end());
    return packages;
}

}  // namespace clusterd::applications

#include "clusterd/features/protect/job/packages.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/packages/vendors.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_aliases.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd::procedures {
namespace {

using machine::package_manager;

constexpr char installation_log[] = "/var/log/clusterd-protect.log";
constexpr char installation_unit[] = "clusterd-installation.service";
// While an installation is unfinished, this file lists the units that were enabled before it.
constexpr char installation_record[] = "/var/lib/clusterd/units-before-installation";

// An installation outlasts the job that has started it, so its files are in no temporary folder.
std::string incoming_packages() {
    return fmt::format("{}/incoming-packages", data_directory);
}

struct Installation {
    Texts arguments;
    Texts supplied;  // The names of the missing packages that come from the other node. They are not among the arguments.
    PreviewRequirements::Reply preview;
    bool is_exact = true;  // The missing packages get the wanted versions.
};

// The records of the supplied packages stand for their files.
Result<machine::Transaction> simulate_transaction(Texts arguments, std::vector<NeededPackage> const& supplied,
                                                  std::string const& lists) {
    if (arguments.empty() && supplied.empty()) return machine::Transaction();
    if (!package_manager().can_install()) return Error{package_manager().traits.program + " is not installed"};
    machine::PackageFolder const folder;
    if (!supplied.empty()) {
        std::string index;
        for (NeededPackage const& package : supplied) {
            index += fmt::format("{}\nFilename: ./{}.deb\nSize: 1\n\n", trim(package.record.value_or("")), package.name);
            arguments.push_back(package_manager().with_version(package.name, package.version));
        }
        arguments.insert(arguments.begin(), value_or_stop(folder.path()) + "/Packages");
        value_or_stop(os::replace_file(arguments.front(), index));
    }
    os::ProgramResult const result =
        os::run_program(package_manager().simulation_command(arguments, lists), {.timeout = installation_tool.timeout});
    auto transaction = package_manager().read_simulation(result.code, result.out);
    if (!transaction) return Error{result.failure};
    return std::move(*transaction);
}

Installation simulate_installation(std::vector<NeededPackage> const& packages, std::string const& lists = {}) {
    machine::PackageManager const& manager = package_manager();
    std::map<std::string, std::string> versions;
    for (auto const& [name, package] : manager.installed())
        if (package.is_complete) versions[name] = package.version;
    if (versions.empty()) throw Stop{exit_failed, "the package manager lists no installed packages. Repeat the command"};
    Installation installation;
    Texts names;
    std::vector<NeededPackage> supplied;
    for (NeededPackage const& package : packages) {
        if (versions.contains(package.name)) continue;
        if (package.record) {
            supplied.push_back(package);
            installation.supplied.push_back(package.name);
            continue;
        }
        names.push_back(package.name);
        installation.arguments.push_back(package.version.empty() ? package.name
                                                                 : manager.with_version(package.name, package.version));
    }
    auto transaction = simulate_transaction(installation.arguments, supplied, lists);
    if (!transaction) {
        installation.arguments = names;
        installation.is_exact = false;
        transaction = simulate_transaction(names, supplied, lists);
    }
    if (!transaction)
        throw Stop{exit_failed, fmt::format("{} cannot install {} ({}). Check that '{}' works there with the same sources as here, "
                                            "or install them there from their vendor's files, and repeat the command",
                                            manager.traits.installer, listed(followed_by(names, installation.supplied)),
                                            transaction.error(), manager.traits.refresh)};
    installation.preview = {
        .installed = transaction->installed, .upgraded = transaction->upgraded, .removed = transaction->removed};
    for (auto const& [name, version] : transaction->versions) versions[name] = version;
    // The transaction does not list a package that only has pending triggers.
    for (NeededPackage const& package : packages)
        if (versions.contains(package.name) && versions[package.name] != package.version)
            installation.preview.other_versions.push_back(package.name);
    return installation;
}

// A source that fails leaves the others usable, and the simulation tells whether they suffice.
void update_lists(std::string const& lists) {
    os::run_program(package_manager().refresh_command(lists), installation_tool);
}

// apt downloads under an account of its own.
std::string readable_path_of(machine::PackageFolder const& folder) {
    std::string path = value_or_stop(folder.path());
    std::filesystem::permissions(path, std::filesystem::perms{0755});
    return path;
}

std::string with_fresh_lists(machine::PackageFolder const& folder) {
    std::string lists = readable_path_of(folder);
    update_lists(lists);
    return lists;
}

// The archive is deleted, whether or not that works.
void unpack_incoming_archive(std::string const& folder) {
    auto const unpacked = os::output_of({"tar", "-xf", incoming_archive(), "-C", folder, "--no-same-owner"},
                                        {.timeout = std::chrono::hours(1), .searches_path = false});
    std::filesystem::remove(incoming_archive());
    value_or_stop(unpacked);
}

std::optional<Installation> simulate_with_fresh_lists(std::vector<NeededPackage> const& packages) {
    std::optional<Installation> installation;
    failure_from([&] { installation = simulate_installation(packages, with_fresh_lists(machine::PackageFolder())); });
    return installation;
}

// An installation goes on if the command that has started it ends.
void await_earlier_installation() {
    while (systemctl::is_active(installation_unit, std::chrono::seconds(30))) std::this_thread::sleep_for(std::chrono::seconds(1));
}

// In the middle of another program's installation, packages lack their dependencies. Returns whether there was one.
bool await_other_installer() {
    bool const is_at_work = package_manager().is_at_work();
    for (int second = 0; second < 300 && package_manager().is_at_work(); ++second)
        std::this_thread::sleep_for(std::chrono::seconds(1));
    return is_at_work;
}

// The program gets a unit of its own, so that nothing interrupts it. With SYSTEMD_OFFLINE, the packages' scripts start no unit.
// It sees the hidden directories empty, and what it writes there is discarded.
void run_installer(Texts const& command, Texts const& hidden = {}) {
    Texts runner{"systemd-run",
                 "--quiet",
                 "--wait",
                 "--collect",
                 fmt::format("--unit={}", installation_unit),
                 "--setenv=SYSTEMD_OFFLINE=1",
                 fmt::format("--property=StandardOutput=append:{}", installation_log)};
    for (std::string const& path : hidden) runner.push_back("--property=TemporaryFileSystem=" + path);
    if (os::output_of(followed_by(runner, command), {.timeout = std::chrono::hours(2), .searches_path = false})) return;
    Texts unfinished;
    for (auto const& [name, package] : package_manager().installed())
        if (!package.is_complete && unfinished.size() < 5) unfinished.push_back(name);
    std::string const advice = unfinished.empty() ? "" : ", and repair or remove these unfinished packages: " + listed(unfinished);
    throw Stop{exit_failed, fmt::format("the installation failed. See {} there{}", installation_log, advice)};
}

// A replaced node gets the settings before their packages, whose first installation may fail on them: Apache's enables a module
// that conflicts with PHP's. systemd would interpret some characters of a path.
Texts settings_without_package(PeerRequirements const& equipment) {
    Texts paths = equipment.copied_settings.value_or(Texts());
    auto const owners = package_manager().owners({paths.begin(), paths.end()});
    std::erase_if(paths, [&owners](std::string const& path) {
        return !owners || owners->contains(path) || path.find_first_of(" \t\n:%\\'\"") != std::string::npos ||
               !std::filesystem::is_directory(std::filesystem::symlink_status(path));
    });
    return paths;
}

// Old lists lack a version, or name files that the mirror no longer has.
Installation downloaded_installation(PeerRequirements const& equipment) {
    std::string const& installer = package_manager().traits.installer;
    Installation installation;
    auto const download = [&](bool must_be_exact) {
        installation = simulate_installation(equipment.packages);
        if (installation.arguments.empty() && installation.supplied.empty()) return;
        for (std::string const& name : installation.supplied)
            installation.arguments.push_back(fmt::format("{}/{}.deb", incoming_packages(), name));
        if (must_be_exact && !installation.is_exact) throw Stop{exit_failed, installer + "'s lists lack a version"};
        PreviewRequirements::Reply const& preview = installation.preview;
        if (!preview.removed.empty()) throw Stop{exit_failed, installer + " would remove " + listed(preview.removed)};
        for (std::string const& name : preview.upgraded)
            if (std::ranges::count(equipment.upgrades, name) == 0)
                throw Stop{exit_failed, fmt::format("{} would now upgrade {}, which was not in the plan", installer, name)};
        run_installer(package_manager().download_command(installation.arguments));
    };
    if (!failure_from([&] { download(true); })) return installation;
    await_other_installer();
    update_lists({});
    download(false);
    return installation;
}

std::set<std::string> units_wanted_at_boot() {
    std::set<std::string> units;
    for (std::string const& link : machine::paths_matching("/etc/systemd/system/*.target.wants/*"))
        units.insert(std::filesystem::path(link).filename());
    for (std::string const& link : machine::paths_matching("/etc/rc[2-5].d/S[0-9][0-9]*"))
        units.insert(std::filesystem::path(link).filename().string().substr(3) + ".service");
    return units;
}

void disable_new_units(PeerRequirements const& equipment) {
    Texts const before = machine::words_between(machine::text_of_file(installation_record), "\n");
    value_or_stop(systemctl::order({"daemon-reload"}, installation_tool.timeout));
    for (std::string const& unit : units_wanted_at_boot()) {
        if (std::ranges::count(before, unit) > 0 || std::ranges::count(equipment.housekeeping, unit) > 0) continue;
        if (os::is_kept_unit(unit)) continue;
        // An init script's name may belong to a masked unit, or to none.
        unit_files::keep_aliases(unit);
        auto const disabled = systemctl::order({"disable", "--no-reload", "--", unit}, installation_tool.timeout);
        if (!disabled && !machine::paths_matching("/etc/systemd/system/*.target.wants/" + unit).empty())
            throw Stop{exit_failed, disabled.error()};
    }
    value_or_stop(systemctl::order({"daemon-reload"}, installation_tool.timeout));
}

// A package keeps a configuration file that is already there, so an empty one takes the job's place. Returns the empty files.
Texts forestall_cron_files(Texts const& paths) {
    Texts empty;
    for (std::filesystem::path const path : paths) {
        std::filesystem::create_directories(path.parent_path());
        if (!std::filesystem::exists(std::filesystem::symlink_status(path))) std::ofstream{path};
        if (std::error_code error; std::filesystem::file_size(path, error) == 0) empty.push_back(path);
    }
    return empty;
}

// rpm replaces each file that its package does not mark with noreplace.
void empty_cron_files(Texts const& paths) {
    for (std::string const& path : paths)
        if (std::error_code error; std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error)))
            std::filesystem::resize_file(path, 0);
}

std::filesystem::path blocking_drop_in(std::string const& unit) {
    return fmt::format("/run/systemd/system/{}.d/clusterd-installation.conf", std::filesystem::path(unit).filename().string());
}

// `systemctl enable --now` ignores SYSTEMD_OFFLINE. The condition holds again when the installation ends, even if the file stays.
void block_during_installation(Texts const& units) {
    for (std::string const& unit : units) {
        std::filesystem::create_directories(blocking_drop_in(unit).parent_path());
        std::ofstream(blocking_drop_in(unit))
            << "[Unit]\nConditionPathExists=!/run/systemd/transient/" << installation_unit << "\n";
    }
}

void remove_blocking_drop_ins(Texts const& units) {
    std::error_code ignored;
    for (std::string const& unit : units)
        if (std::filesystem::remove(blocking_drop_in(unit), ignored))
            std::filesystem::remove(blocking_drop_in(unit).parent_path(), ignored);
}

}  // namespace

Texts followed_by(Texts command, Texts const& arguments) {
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
}

PreviewRequirements::Reply preview_packages(std::vector<NeededPackage> const& packages) {
    await_earlier_installation();
    std::optional<Installation> installation;
    auto const simulate = [&] { installation = simulate_installation(packages); };
    auto failure = failure_from(simulate);
    if (failure && await_other_installer()) failure = failure_from(simulate);
    if (failure || !installation->is_exact)
        if (auto fresh = simulate_with_fresh_lists(packages)) installation = std::move(fresh);
    if (!installation) throw Stop{*failure};
    return installation->preview;
}

void install_packages(PeerRequirements const& equipment) {
    await_earlier_installation();
    bool const was_interrupted = std::filesystem::exists(installation_record);
    // A failure here shows again in the installation, which may also cure it.
    if (was_interrupted) failure_from([] { run_installer(package_manager().repair_command()); });
    Texts forestalled;
    auto const failure = failure_from([&] {
        if (std::ranges::any_of(equipment.packages, [](NeededPackage const& each) { return each.record.has_value(); }) &&
            std::filesystem::exists(incoming_archive())) {
            std::filesystem::create_directories(incoming_packages());
            std::filesystem::permissions(incoming_packages(), std::filesystem::perms::owner_all);
            unpack_incoming_archive(incoming_packages());
        }
        Installation const installation = downloaded_installation(equipment);
        if (installation.arguments.empty()) return;
        if (!was_interrupted)
            value_or_stop(os::replace_file(installation_record, fmt::format("{}\n", fmt::join(units_wanted_at_boot(), "\n"))));
        forestalled = forestall_cron_files(equipment.cron_files);
        block_during_installation(equipment.units);
        run_installer(package_manager().installation_command(installation.arguments), settings_without_package(equipment));
    });
    std::filesystem::remove_all(incoming_packages());
    remove_blocking_drop_ins(equipment.units);
    empty_cron_files(forestalled);
    if (std::filesystem::exists(installation_record)) disable_new_units(equipment);
    std::filesystem::remove(installation_record);
    if (failure) throw Stop{*failure};
}

FindOffers::Reply find_offers(FindOffers const& question) {
    FindOffers::Reply reply;
    auto const installed = package_manager().installed();
    Texts missing;
    for (std::string const& name : question.packages)
        (installed.contains(name) && installed.at(name).is_complete ? reply.installed : missing).push_back(name);
    // The machine's own lists still count for a source that cannot be reached at the moment.
    if (machine::PackageFolder const folder; !missing.empty())
        for (std::string const& lists : {std::string(), with_fresh_lists(folder)})
            for (machine::PackageVersion const& each : value_or_stop(machine::offered_versions(missing, lists)))
                reply.offers.push_back({each.name, each.version, each.maintainer});
    Texts const sources = value_or_stop(machine::repository_addresses());
    for (std::string const& each : question.repositories)
        if (std::ranges::count(sources, each) > 0 || (each.starts_with('/') && std::filesystem::exists(each)))
            reply.repositories.push_back(each);
    return reply;
}

void add_repository(AddRepository const& action) {
    machine::PackageFolder const folder;
    std::string const path = readable_path_of(folder);
    unpack_incoming_archive(path);
    os::ProgramResult const result =
        os::run_program(package_manager().script_command({"add-repository", path}, {action.file}), installation_tool);
    if (!result.failure.empty()) throw Stop{exit_failed, result.failure};
}

// debconf's complaints quote the line, which may have a password.
void store_answers(std::string const& answers) {
    await_earlier_installation();
    await_other_installer();
    os::ProgramOptions options = installation_tool;
    options.input = answers;
    if (os::run_program({"debconf-set-selections"}, options).code != 0)
        throw Stop{exit_failed, "debconf did not store the packages' answers. If another program uses it, end that one first"};
}

std::string incoming_archive() {
    return fmt::format("{}/incoming-image.tar", data_directory);
}

}  // namespace clusterd::procedures

#include "clusterd/adapters/actions/applications/packages.hpp"

#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/adapters/actions/socket_aliases.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd::procedures {
namespace {

constexpr char installation_log[] = "/var/log/clusterd-protect.log";
constexpr char installation_unit[] = "clusterd-installation.service";
// While an installation is unfinished, this file lists the units that were enabled before it.
constexpr char installation_record[] = "/var/lib/clusterd/units-before-installation";

struct Installation {
    Texts arguments;
    PreviewEquipment::Reply preview;
    bool is_exact = true;  // The missing packages get the wanted versions.
};

// apt prints "Inst NAME [OLD] (NEW ...)" and "Remv NAME [OLD]".
void read_simulation(std::string const& listing, std::map<std::string, std::string>& versions, PreviewEquipment::Reply& preview) {
    for (std::string_view const line : split_lines(listing)) {
        Texts const words = machine::words_between(line, " ()");
        if (words.size() > 1 && (words[0] == "Remv" || words[0] == "Purg")) preview.removed.push_back(words[1]);
        if (words.size() < 4 || words[0] != "Inst") continue;
        bool const is_upgrade = words[2].starts_with('[');
        (is_upgrade ? preview.upgraded : preview.installed).push_back(words[1]);
        versions[words[1]] = words[is_upgrade ? 3 : 2];
    }
}

Installation simulate_installation(std::vector<NeededPackage> const& packages, Texts const& apt_options = {}) {
    std::map<std::string, std::string> versions;
    for (std::string const& line :
         machine::words_between(output_or_stop({"dpkg-query", "-W", "-f", "${db:Status-Status} ${Package} ${Version}\n"}), "\n"))
        if (Texts const words = machine::words_between(line, " "); words.size() == 3 && words[0] == "installed")
            versions[words[1]] = words[2];
    Installation installation;
    Texts names;
    for (NeededPackage const& package : packages) {
        if (versions.contains(package.name)) continue;
        names.push_back(package.name);
        installation.arguments.push_back(package.name + "=" + package.version);
    }
    Texts const command = followed_by(followed_by({"env", "LC_ALL=C", "apt-get"}, apt_options),
                                      {"--simulate", "--no-install-recommends", "install", "--"});
    std::string listing;
    auto const simulate = [&] { listing = output_or_stop(followed_by(command, installation.arguments)); };
    if (!names.empty() && failure_from(simulate)) {
        installation.arguments = names;
        installation.is_exact = false;
        if (auto const failure = failure_from(simulate))
            throw Stop{exit_failed, fmt::format("apt cannot install {} ({}). Check that 'apt-get update' works there with the same "
                                                "sources as here, or install them yourself",
                                                listed(names), failure->message.substr(failure->message.find(": ") + 2))};
    }
    read_simulation(listing, versions, installation.preview);
    for (NeededPackage const& package : packages)
        if (versions[package.name] != package.version) installation.preview.other_versions.push_back(package.name);
    return installation;
}

// A source that fails leaves the others usable, and the simulation tells whether they suffice.
void update_lists(Texts const& apt_options) {
    failure_from([&] {
        output_or_stop(followed_by({"apt-get", "-oAcquire::Retries=0", "-oAcquire::http::Timeout=20", "update"}, apt_options));
    });
}

std::optional<Installation> simulate_with_fresh_lists(std::vector<NeededPackage> const& packages) {
    std::string folder = "/var/tmp/clusterd-lists-XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr) return std::nullopt;
    std::optional<Installation> installation;
    failure_from([&] {
        // apt downloads under an account of its own.
        std::filesystem::permissions(folder, std::filesystem::perms{0755});
        Texts const options{"-oDir::State::lists=" + folder, "-oDir::Cache::pkgcache=", "-oDir::Cache::srcpkgcache="};
        update_lists(options);
        installation = simulate_installation(packages, options);
    });
    std::filesystem::remove_all(folder);
    return installation;
}

// apt goes on if the command that has started it ends.
void await_earlier_installation() {
    while (tool::run_program({"systemctl", "--quiet", "is-active", installation_unit}, std::chrono::seconds(30)).code == 0)
        std::this_thread::sleep_for(std::chrono::seconds(1));
}

// The program gets a unit of its own, so that nothing interrupts it. With SYSTEMD_OFFLINE, the packages' scripts start no unit.
void run_installer(Texts const& command) {
    Texts const runner{"systemd-run",
                       "--quiet",
                       "--wait",
                       "--collect",
                       fmt::format("--unit={}", installation_unit),
                       "--setenv=DEBIAN_FRONTEND=noninteractive",
                       "--setenv=SYSTEMD_OFFLINE=1",
                       "--setenv=NEEDRESTART_SUSPEND=1",
                       fmt::format("--property=StandardOutput=append:{}", installation_log)};
    if (failure_from([&] { output_or_stop(followed_by(runner, command), std::chrono::hours(2)); }))
        throw Stop{exit_failed, fmt::format("the installation failed. See {} there", installation_log)};
}

void run_apt(char const* mode, Installation const& installation) {
    run_installer(followed_by({"apt-get", "--yes", mode, "--no-remove", "--no-install-recommends", "-oDPkg::Lock::Timeout=300",
                               "-oDPkg::Options::=--force-confold", "install", "--"},
                              installation.arguments));
}

// Old lists lack a version, or name files that the mirror no longer has.
Installation downloaded_installation(Equipment const& equipment) {
    Installation installation;
    auto const download = [&](bool must_be_exact) {
        installation = simulate_installation(equipment.packages);
        if (installation.arguments.empty()) return;
        if (must_be_exact && !installation.is_exact) throw Stop{exit_failed, "apt's lists lack a version"};
        PreviewEquipment::Reply const& preview = installation.preview;
        if (!preview.removed.empty()) throw Stop{exit_failed, "apt would remove " + listed(preview.removed)};
        for (std::string const& name : preview.upgraded)
            if (std::ranges::count(equipment.upgrades, name) == 0)
                throw Stop{exit_failed, fmt::format("apt would now upgrade {}, which was not in the plan", name)};
        run_apt("--download-only", installation);
    };
    if (!failure_from([&] { download(true); })) return installation;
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

void disable_new_units(Equipment const& equipment) {
    Texts const before = machine::words_between(machine::text_of_file(installation_record), "\n");
    output_or_stop({"systemctl", "daemon-reload"});
    for (std::string const& unit : units_wanted_at_boot()) {
        if (std::ranges::count(before, unit) > 0 || std::ranges::count(equipment.housekeeping, unit) > 0) continue;
        // An init script's name may belong to a masked unit, or to none.
        keep_socket_aliases(unit);
        auto const failure = failure_from([&] { output_or_stop({"systemctl", "disable", "--no-reload", "--", unit}); });
        if (failure && !machine::paths_matching("/etc/systemd/system/*.target.wants/" + unit).empty()) throw Stop{*failure};
    }
    output_or_stop({"systemctl", "daemon-reload"});
}

// dpkg keeps a configuration file that is already there, so an empty one takes the job's place.
void forestall_cron_files(Texts const& paths) {
    for (std::filesystem::path const path : paths) {
        std::filesystem::create_directories(path.parent_path());
        if (!std::filesystem::exists(std::filesystem::symlink_status(path))) std::ofstream{path};
    }
}

}  // namespace

std::string output_or_stop(Texts command, Duration timeout) {
    std::string const program = command.front();
    command.front() = machine::program_path(program);
    if (command.front().empty()) throw Stop{exit_failed, program + " is not installed"};
    tool::ProgramResult result = tool::run_program(std::move(command), timeout);
    if (!result.failure.empty()) throw Stop{exit_failed, fmt::format("{} failed: {}", program, result.failure)};
    return std::move(result.out);
}

Texts followed_by(Texts command, Texts const& arguments) {
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
}

PreviewEquipment::Reply preview_packages(std::vector<NeededPackage> const& packages) {
    await_earlier_installation();
    std::optional<Installation> installation;
    auto const failure = failure_from([&] { installation = simulate_installation(packages); });
    if (failure || !installation->is_exact)
        if (auto fresh = simulate_with_fresh_lists(packages)) installation = std::move(fresh);
    if (!installation) throw Stop{*failure};
    return installation->preview;
}

void install_packages(Equipment const& equipment) {
    await_earlier_installation();
    bool const was_interrupted = std::filesystem::exists(installation_record);
    // A failure here shows again in the installation, which may also cure it.
    if (was_interrupted) failure_from([] { run_installer({"dpkg", "--force-confold", "--configure", "--pending"}); });
    auto const failure = failure_from([&] {
        Installation const installation = downloaded_installation(equipment);
        if (installation.arguments.empty()) return;
        if (!was_interrupted)
            value_or_stop(os::replace_file(installation_record, fmt::format("{}\n", fmt::join(units_wanted_at_boot(), "\n"))));
        forestall_cron_files(equipment.cron_files);
        run_apt("--quiet", installation);
    });
    if (std::filesystem::exists(installation_record)) disable_new_units(equipment);
    std::filesystem::remove(installation_record);
    if (failure) throw Stop{*failure};
}

}  // namespace clusterd::procedures

#include "clusterd/adapters/actions/applications/equipment.hpp"

#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/wire/actions/applications.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <pwd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::procedures {
namespace {

constexpr char installation_log[] = "/var/log/clusterd-protect.log";

std::string output_or_stop(Texts command, Duration timeout = std::chrono::minutes(5)) {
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

bool account_exists(NeededAccount const& account) {
    return account.is_group ? ::getgrnam(account.name.c_str()) != nullptr : ::getpwnam(account.name.c_str()) != nullptr;
}

// It gets the same ID if that is free. A user gets no password.
void create_account(NeededAccount const& account) {
    auto const id = static_cast<uid_t>(account.id);
    Texts command{account.is_group ? "groupadd" : "useradd"};
    if (account.id < 1000) command.emplace_back("--system");
    if (account.is_group ? ::getgrgid(id) == nullptr : ::getpwuid(id) == nullptr)
        command.push_back(fmt::format("--{}id={}", account.is_group ? 'g' : 'u', id));
    if (!account.is_group)
        command =
            followed_by(command, {"--no-create-home", "--home-dir=" + account.home, "--shell=" + account.shell,
                                  "--gid=" + account.groups.at(0), fmt::format("--groups={}", fmt::join(account.groups, ","))});
    output_or_stop(followed_by(command, {"--", account.name}));
}

struct Installation {
    Texts arguments;
    PreviewEquipment::Reply preview;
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

Installation simulate_installation(std::vector<NeededPackage> const& packages) {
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
    std::string listing;
    auto const simulate = [&] {
        listing = output_or_stop(followed_by(
            {"env", "LC_ALL=C", "apt-get", "--simulate", "--no-install-recommends", "install", "--"}, installation.arguments));
    };
    if (!names.empty() && failure_from(simulate)) {
        installation.arguments = names;
        if (auto const failure = failure_from(simulate))
            throw Stop{exit_failed, fmt::format("apt cannot install {} ({}). Run 'apt-get update' there, or install them yourself",
                                                listed(names), failure->message.substr(failure->message.find(": ") + 2))};
    }
    read_simulation(listing, versions, installation.preview);
    for (NeededPackage const& package : packages)
        if (versions[package.name] != package.version) installation.preview.other_versions.push_back(package.name);
    return installation;
}

std::string unit_property(std::string const& unit, std::string const& property) {
    return std::string(trim(output_or_stop({"systemctl", "show", "--value", "-p", property, "--", unit})));
}

PreviewEquipment::Reply preview_equipment(PreviewEquipment const& action) {
    PreviewEquipment::Reply preview = simulate_installation(action.equipment.packages).preview;
    for (NeededAccount const& account : action.equipment.accounts)
        if (!account_exists(account) && std::ranges::count(preview.accounts, account.name) == 0)
            preview.accounts.push_back(account.name);
    for (std::string const& unit : action.equipment.units)
        if (unit_property(unit, "ActiveState") == "active") preview.running.push_back(unit);
    return preview;
}

std::set<std::string> units_wanted_at_boot() {
    std::set<std::string> units;
    for (std::string const& link : machine::paths_matching("/etc/systemd/system/*.target.wants/*"))
        units.insert(std::filesystem::path(link).filename());
    return units;
}

// apt gets a unit of its own, so that nothing interrupts it. With SYSTEMD_OFFLINE, the packages' scripts start no unit.
void install_packages(Texts const& arguments, Equipment const& equipment) {
    std::set<std::string> const before = units_wanted_at_boot();
    Texts const command{"systemd-run",
                        "--quiet",
                        "--wait",
                        "--collect",
                        "--setenv=DEBIAN_FRONTEND=noninteractive",
                        "--setenv=SYSTEMD_OFFLINE=1",
                        "--setenv=NEEDRESTART_SUSPEND=1",
                        fmt::format("--property=StandardOutput=append:{}", installation_log),
                        "apt-get",
                        "--yes",
                        "--no-remove",
                        "--no-install-recommends",
                        "-oDPkg::Lock::Timeout=300",
                        "-oDPkg::Options::=--force-confold",
                        "install",
                        "--"};
    auto const failure = failure_from([&] { output_or_stop(followed_by(command, arguments), std::chrono::hours(2)); });
    output_or_stop({"systemctl", "daemon-reload"});
    // A timer that is not the application's does a machine's housekeeping.
    for (std::string const& unit : units_wanted_at_boot())
        if (!before.contains(unit) && (!unit.ends_with(".timer") || std::ranges::count(equipment.units, unit) > 0))
            output_or_stop({"systemctl", "disable", "--no-reload", "--", unit});
    if (failure) throw Stop{exit_failed, fmt::format("the installation failed. See {} there", installation_log)};
}

void equip_node(Equip const& action) {
    // A daemon that a test or the demo has started must leave the machine alone.
    if (machine::text_of_file("/proc/self/cgroup").find("/clusterd.service") == std::string::npos)
        throw Stop{exit_failed, "clusterd does not run as clusterd.service"};
    Equipment const& equipment = action.equipment;
    Installation const installation = simulate_installation(equipment.packages);
    if (!installation.preview.removed.empty()) throw Stop{exit_failed, "apt would remove " + listed(installation.preview.removed)};
    for (NeededAccount const& account : equipment.accounts)
        if (!account_exists(account)) create_account(account);
    if (!installation.arguments.empty()) install_packages(installation.arguments, equipment);
    for (std::string const& directory : equipment.directories) std::filesystem::create_directories(directory);
    for (std::string const& unit : equipment.units) {
        bool const has_init_script = unit_property(unit, "SourcePath").starts_with("/etc/init.d/");
        if (has_init_script || unit_property(unit, "UnitFileState") == "enabled")
            output_or_stop({"systemctl", "disable", "--no-reload", "--", unit});
        if (unit_property(unit, "ActiveState") != "inactive") output_or_stop({"systemctl", "stop", "--", unit});
    }
    for (std::string const& unit : equipment.helpers) output_or_stop({"systemctl", "enable", "--now", "--", unit});
}

}  // namespace

void offer_equipment_actions(Performer& performer) {
    performer.offer<PreviewEquipment>(preview_equipment);
    performer.offer<Equip>(equip_node);
    performer.offer<ReloadUnitFiles>([](ReloadUnitFiles const&) { output_or_stop({"systemctl", "daemon-reload"}); });
}

}  // namespace clusterd::procedures

#include "clusterd/platform/os/kept_units.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_aliases.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <algorithm>
#include <map>
#include <sstream>
#include <thread>

namespace clusterd::os {
namespace {

using BootLinks = std::map<std::filesystem::path, std::filesystem::path>;

bool has_units_of_a_test() {
    return std::getenv("CLUSTERD_SYSTEMD_UNITS") != nullptr;
}

bool has_kept_condition(std::string const& unit) {
    return std::ranges::any_of(unit_files::entries_of_directory(kept_units_directory() / (unit + ".d")),
                               [](auto const& file) { return file.filename().string().starts_with(unit_files::drop_in_prefix); });
}

BootLinks boot_links() {
    BootLinks links;
    std::error_code error;
    for (auto const& folder : unit_files::entries_of_directory(unit_files::unit_directories().front()))
        if (folder.extension() == ".wants" || folder.extension() == ".requires")
            for (auto const& link : unit_files::entries_of_directory(folder))
                links[link] = std::filesystem::read_symlink(link, error);
    return links;
}

void flush_boot_links() {
    std::filesystem::path const root = unit_files::unit_directories().front();
    std::vector<std::filesystem::path> folders = unit_files::entries_of_directory(root);
    std::erase_if(folders, [](auto const& each) { return each.extension() != ".wants" && each.extension() != ".requires"; });
    folders.insert(folders.end(), {root, "/etc/rc2.d", "/etc/rc3.d", "/etc/rc4.d", "/etc/rc5.d"});
    for (auto const& folder : folders) (void)sync_directory_of(folder / "link");
}

// The words of a setting in the unit's section [Install].
std::vector<std::string> install_setting(std::string_view unit_text, std::string_view name) {
    std::vector<std::string> words;
    for (std::string_view const line : split_lines(unit_text)) {
        std::size_t const equals = line.find('=');
        if (equals == std::string_view::npos || trim(line.substr(0, equals)) != name) continue;
        if (trim(line.substr(equals + 1)).empty()) words.clear();
        std::istringstream values{std::string(line.substr(equals + 1))};
        for (std::string word; values >> word;) words.push_back(word);
    }
    return words;
}

// A new alias of a running unit can make systemd 257 and older forget at its next reload that the unit runs, and then crash
// (https://github.com/systemd/systemd/issues/14141). Such a unit therefore gets only the links that start it.
Result<Done> enable_without_new_alias(std::string const& unit, std::string& report) {
    std::string const text = systemctl::run({"cat", "--", unit}).out;
    auto const is_known = [](std::string const& alias) {
        auto const id = systemctl::property(alias, "Id");
        return id && *id != alias;
    };
    if (std::ranges::all_of(install_setting(text, "Alias"), is_known))
        return systemctl::reported_order({"enable", "--no-reload", "--", unit}, report);
    if (install_setting(text, "WantedBy").empty() && install_setting(text, "RequiredBy").empty())
        return Error{"only its alias would enable the unit"};
    for (auto const& [setting, verb] : {std::pair("WantedBy", "add-wants"), std::pair("RequiredBy", "add-requires")})
        for (std::string const& target : install_setting(text, setting))
            if (auto added = systemctl::reported_order({verb, "--no-reload", "--", target, unit}, report); !added) return added;
    return Done{};
}

// systemctl also changes the units in Also=. A link that it has not reported was changed by somebody else meanwhile, such as apt.
void restore_links_of_other_units(std::vector<std::string> const& names, BootLinks const& before, std::string const& report) {
    auto const is_side_effect = [&](std::filesystem::path const& link) {
        return std::ranges::count(names, link.filename().string()) == 0 && report.find(link.string()) != std::string::npos;
    };
    std::error_code error;
    for (auto const& [link, target] : boot_links())
        if (!before.contains(link) && is_side_effect(link)) std::filesystem::remove(link, error);
    for (auto const& [link, target] : before) {
        if (!is_side_effect(link)) continue;
        std::filesystem::create_directory(link.parent_path(), error);
        std::filesystem::create_symlink(target, link, error);
    }
}

Result<Done> change_boot_links(std::vector<std::string> const& names, bool enables) {
    if (has_units_of_a_test()) return Done{};
    BootLinks const before = boot_links();
    std::string report;
    Result<Done> result = Done{};
    for (std::string const& name : names) {
        if (enables) unit_files::keep_link_to_unit_file(name);  // The peer has got it, and status compares the two.
        ProgramResult const asked = systemctl::run({"is-enabled", "--", name});
        // Other links are removed below in any case, also those of a unit that is masked or missing.
        bool const needs_systemctl = enables || ::access(("/etc/init.d" / std::filesystem::path(name).stem()).c_str(), F_OK) == 0;
        if (asked.code < 0 && needs_systemctl) result = Error{"systemctl is-enabled: " + asked.failure};
        if (enables ? trim(asked.out) != "disabled" && trim(asked.out) != "linked" : trim(asked.out) != "enabled") continue;
        if (!enables) unit_files::keep_aliases(name);
        auto const done = enables ? enable_without_new_alias(name, report)
                                  : systemctl::reported_order({"disable", "--no-reload", "--", name}, report);
        if (!done && needs_systemctl) result = done;
    }
    for (auto const& [link, target] : boot_links())
        if (std::error_code error; !enables && std::ranges::count(names, link.filename().string()) > 0)
            std::filesystem::remove(link, error);
    restore_links_of_other_units(names, before, report);
    flush_boot_links();
    return result;
}

}  // namespace

std::filesystem::path kept_units_directory() {
    return unit_files::unit_directories().front().string() + ".attached";
}

std::filesystem::path record_of_kept_unit(std::string const& unit) {
    return kept_units_directory() / (unit + ".d") / "zzz-clusterd-enabled";
}

std::vector<std::string> units_enabled_for(std::string const& unit) {
    std::string const text = unit_files::read_text(record_of_kept_unit(unit));
    auto const lines = split_lines(text);
    return {lines.begin(), lines.end()};
}

bool is_kept_unit(std::string const& unit) {
    return has_kept_condition(unit) ||
           std::ranges::any_of(unit_files::entries_of_directory(kept_units_directory()), [&unit](auto const& folder) {
               return std::ranges::count(units_enabled_for(folder.stem()), unit) > 0;
           });
}

UniqueFd lock_kept_units() {
    if (has_units_of_a_test()) return {};
    UniqueFd file(::open("/run/clusterd/kept-units.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (file) ::flock(file.get(), LOCK_EX);
    return file;
}

Result<Done> enable_kept_unit(std::string const& unit, std::vector<std::string> const& names) {
    UniqueFd const lock = lock_kept_units();
    if (!has_kept_condition(unit)) return Error{"the unit has no lasting start condition"};
    for (auto const& path : {kept_units_directory() / unit, kept_units_directory()})
        if (auto flushed = sync_directory_of(path); !flushed) return flushed;
    if (auto enabled = change_boot_links(names, true); !enabled) return enabled;
    std::string text;
    for (std::string const& name : names) text += name + "\n";
    return replace_file(record_of_kept_unit(unit), text, {.mode = 0644});
}

Result<bool> release_kept_unit(std::string const& unit, std::string const& drop_in) {
    auto const copy = kept_units_directory() / (unit + ".d") / drop_in;
    if (std::error_code error; !std::filesystem::exists(copy, error)) return false;
    UniqueFd const lock = lock_kept_units();
    std::vector<std::string> names = units_enabled_for(unit);
    if (names.empty()) names.push_back(unit);
    for (auto const& folder : unit_files::entries_of_directory(kept_units_directory()))
        if (folder != copy.parent_path())
            for (std::string const& needed : units_enabled_for(folder.stem())) std::erase(names, needed);
    if (auto const disabled = change_boot_links(names, false); !disabled) return disabled.failure();
    unit_files::remove_drop_in(record_of_kept_unit(unit));
    unit_files::remove_drop_in(copy);
    ::rmdir(kept_units_directory().c_str());
    return true;
}

Result<Done> await_release_of_kept_unit(std::string const& unit) {
    if (!has_kept_condition(unit)) return Done{};
    for (int round = 0; round < 600 && has_kept_condition(unit); ++round)
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    if (has_kept_condition(unit))
        return Error{unit + " still has its start condition. Disable it, run 'systemctl reload clusterd', and repeat the command"};
    return systemctl::order({"daemon-reload"});
}

}  // namespace clusterd::os

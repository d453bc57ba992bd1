#include "clusterd/adapters/actions/units.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_aliases.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/actions/units.hpp"

namespace clusterd::procedures {

namespace {

namespace fs = std::filesystem;

std::vector<UnitLink> read_unit_links() {
    std::vector<UnitLink> links;
    for (fs::path const& directory : unit_files::unit_directories())
        for (fs::directory_entry const& entry : fs::recursive_directory_iterator(directory))
            if (entry.is_symlink()) links.push_back({entry.path(), fs::read_symlink(entry.path())});
    return links;
}

// systemctl does not flush its links, so a power cut could bring back a unit that was disabled.
void flush_unit_links() {
    for (fs::path const& directory : unit_files::unit_directories()) {
        value_or_stop(os::sync_directory_of(directory / "link"));
        for (fs::path const& entry : unit_files::entries_of_directory(directory))
            if (entry.extension() == ".wants" || entry.extension() == ".requires")
                value_or_stop(os::sync_directory_of(entry / "link"));
    }
}

UnitStates read_units(ReadUnits const& action) {
    UnitStates found{.links = read_unit_links()};
    for (std::string const& unit : action.units) {
        auto properties = unit_properties(unit, "ActiveState,UnitFileState");
        if (properties["ActiveState"] != "inactive")
            (properties["ActiveState"] == "failed" ? found.failed : found.running).push_back(unit);
        // Only is-enabled knows the links of a SysV init script.
        std::string state = properties["UnitFileState"];
        if (state == "generated") state = tool::run_program({"systemctl", "is-enabled", "--", unit}, std::chrono::seconds(30)).out;
        if (state.starts_with("enabled")) found.enabled.push_back(unit);
    }
    return found;
}

void change_unit(UnitChange change, std::string const& unit) {
    switch (change) {
        case UnitChange::start:
        case UnitChange::stop:
            run_systemctl({change == UnitChange::start ? "start" : "stop", "--", unit});
            return;
        case UnitChange::enable:
            run_systemctl({"enable", "--", unit});
            return flush_unit_links();
        case UnitChange::disable:
            unit_files::keep_aliases(unit);
            run_systemctl({"disable", "--", unit});
            if (unit_properties(unit, "UnitFileState")["UnitFileState"] == "enabled-runtime")
                run_systemctl({"disable", "--runtime", "--", unit});
            return flush_unit_links();
        case UnitChange::reset_failed:
            // A unit that is not loaded has no failure to reset.
            tool::run_program({"systemctl", "reset-failed", "--", unit}, std::chrono::seconds(30));
    }
}

// `systemctl disable` and `enable` also act on the units in Also=, so one is not the exact opposite of the other.
void restore_unit_links(RestoreUnitLinks const& action) {
    auto const names_a_unit = [&](fs::path const& path) { return std::ranges::count(action.units, path.filename().string()) > 0; };
    std::vector<UnitLink> wanted = read_unit_links();
    for (UnitLink const& link : action.links) {
        wanted.push_back(link);
        if (!(names_a_unit(link.path) || names_a_unit(link.target)) || fs::exists(fs::symlink_status(link.path))) continue;
        fs::create_directories(fs::path(link.path).parent_path());
        fs::create_symlink(link.target, link.path);
    }
    // This also restores the links of a SysV init script.
    for (std::string const& unit : action.units) run_systemctl({"enable", "--no-reload", "--", unit});
    for (UnitLink const& link : read_unit_links())
        if (std::ranges::count(wanted, link.path, &UnitLink::path) == 0) fs::remove(link.path);
    flush_unit_links();
    run_systemctl({"daemon-reload"});
}

}  // namespace

void offer_unit_actions(Performer& performer) {
    performer.offer<ReadUnits>(read_units);
    performer.offer<RestartUnits>([&performer](RestartUnits const& action) {
        for (std::string const& unit : action.units)
            if (auto const failure = failure_from([&] { change_unit(UnitChange::start, unit); })) performer.leave(failure->message);
    });
    performer.offer<RestoreUnitLinks>(restore_unit_links);
    performer.offer<ChangeUnits>([](ChangeUnits const& action) {
        for (std::string const& unit : action.units) change_unit(action.change, unit);
    });
}

std::string run_systemctl(Texts arguments) {
    arguments.insert(arguments.begin(), "systemctl");
    tool::ProgramResult result = tool::run_program(arguments, std::chrono::minutes(3));
    if (result.failure.empty()) return std::move(result.out);
    std::string_view errors = result.err;
    std::erase(arguments, "--");
    std::string_view const cause = errors.empty() ? result.failure : pop_line(errors);
    throw Stop{exit_failed, fmt::format("'{}' failed: {}", fmt::join(arguments, " "), trim_end(cause, ". "))};
}

std::map<std::string, std::string> unit_properties(std::string const& unit, std::string const& names) {
    std::string const output = run_systemctl({"show", "--property=" + names, "--", unit});
    std::map<std::string, std::string> properties;
    for (std::string_view const line : split_lines(output))
        if (std::size_t const equals = line.find('='); equals != std::string_view::npos)
            properties.emplace(line.substr(0, equals), line.substr(equals + 1));
    return properties;
}

}  // namespace clusterd::procedures

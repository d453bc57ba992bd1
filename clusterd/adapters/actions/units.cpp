#include "clusterd/adapters/actions/units.hpp"

#include <algorithm>
#include <filesystem>

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/kept_units.hpp"
#include "clusterd/platform/os/systemctl.hpp"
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
        auto properties = value_or_stop(systemctl::properties(unit, "ActiveState,UnitFileState"));
        if (properties["ActiveState"] != "inactive")
            (properties["ActiveState"] == "failed" ? found.failed : found.running).push_back(unit);
        // Only is-enabled knows the links of a SysV init script.
        std::string state = properties["UnitFileState"];
        if (state == "generated") state = systemctl::run({"is-enabled", "--", unit}, std::chrono::seconds(30)).out;
        if (state.starts_with("enabled")) found.enabled.push_back(unit);
    }
    return found;
}

void change_unit(UnitChange change, std::string const& unit) {
    UniqueFd const lock = change == UnitChange::disable ? os::lock_kept_units() : UniqueFd();
    switch (change) {
        case UnitChange::start:
        case UnitChange::stop:
            value_or_stop(systemctl::order({change == UnitChange::start ? "start" : "stop", "--", unit}));
            return;
        case UnitChange::enable:
            value_or_stop(systemctl::order({"enable", "--", unit}));
            return flush_unit_links();
        case UnitChange::disable:
            if (os::is_kept_unit(unit)) return;
            unit_files::keep_aliases(unit);
            value_or_stop(systemctl::order({"disable", "--", unit}));
            if (value_or_stop(systemctl::property(unit, "UnitFileState")) == "enabled-runtime")
                value_or_stop(systemctl::order({"disable", "--runtime", "--", unit}));
            return flush_unit_links();
        case UnitChange::reset_failed:
            // A unit that is not loaded has no failure to reset.
            systemctl::run({"reset-failed", "--", unit}, std::chrono::seconds(30));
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
    for (std::string const& unit : action.units) value_or_stop(systemctl::order({"enable", "--no-reload", "--", unit}));
    for (UnitLink const& link : read_unit_links())
        if (std::ranges::count(wanted, link.path, &UnitLink::path) == 0) fs::remove(link.path);
    flush_unit_links();
    value_or_stop(systemctl::order({"daemon-reload"}));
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

}  // namespace clusterd::procedures

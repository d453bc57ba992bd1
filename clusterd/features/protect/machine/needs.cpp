#include "clusterd/features/protect/machine/needs.hpp"

#include "clusterd/features/protect/machine/followers.hpp"
#include "clusterd/features/protect/machine/named_accounts.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

namespace clusterd::applications {
namespace {

// A program makes a wide tree itself, as for a cache. An administrator makes a few directories, as for the logs of each site.
void add_subdirectories(std::string const& directory, int depth, Names& places) {
    Texts found;
    for (auto const& entry : unit_files::entries_of_directory(directory))
        if (std::error_code error; std::filesystem::is_directory(std::filesystem::symlink_status(entry, error)))
            found.push_back(entry);
    if (depth == 0 || found.size() > (zone_of(directory) == Zone::log ? 100U : 8U)) return;
    for (std::string const& each : found) {
        places.insert(each);
        add_subdirectories(each, depth - 1, places);
    }
}

Names places_for(Facts const& facts, Texts const& paths) {
    Names places = facts.places;
    for (auto const& [path, found] : facts.paths) {
        Zone const zone = zone_of(path);
        // The owner of an administrator's home must not get an account on the other node.
        if (found.clue == Clue::suspected || found.is_home || found.is_data_by_profile() ||
            !(found.is_local || zone == Zone::log || zone == Zone::cache))
            continue;
        // systemd makes these for a unit with DynamicUser=.
        if (path.find("/private/") != std::string::npos || (zone != Zone::log && !std::filesystem::is_directory(path))) continue;
        places.insert(path);
        add_subdirectories(path, zone == Zone::log ? 2 : 1, places);
    }
    Texts children = paths;
    children.insert(children.end(), places.begin(), places.end());
    for (std::filesystem::path each : children)
        while ((each = each.parent_path()).has_relative_path()) places.insert(each);
    return places;
}

}  // namespace

procedures::PeerRequirements requirements_for(Facts const& facts, Names const& packages, Texts const& paths,
                                              Texts const& protected_paths) {
    procedures::PeerRequirements equipment;
    auto const installed = machine::package_manager().installed();
    for (std::string const& name : packages)
        if (installed.contains(name)) equipment.packages.push_back({name, installed.at(name).version});
    PathFacts owners{.users = facts.users, .groups = facts.groups};
    Texts trees = paths;
    trees.insert(trees.end(), protected_paths.begin(), protected_paths.end());
    for (std::string const& path : trees) examine_tree(path, {}, owners);
    for (std::string const& path : places_for(facts, paths)) {
        struct stat status{};
        if (::lstat(path.c_str(), &status) != 0 || !(S_ISDIR(status.st_mode) || S_ISREG(status.st_mode))) continue;
        owners.users.insert(status.st_uid);
        owners.groups.insert(status.st_gid);
        passwd const* const user = ::getpwuid(status.st_uid);
        group const* const named = ::getgrgid(status.st_gid);
        equipment.places.push_back({path, user != nullptr ? user->pw_name : "", named != nullptr ? named->gr_name : "",
                                    status.st_mode & 07777U, S_ISREG(status.st_mode)});
    }
    equipment.accounts = accounts_of_application(owners, trees, facts.users, facts.followers.has_value());
    if (facts.followers) add_followers(equipment.accounts, *facts.followers);
    return equipment;
}

}  // namespace clusterd::applications

#include "resources/replication/postgres/layout.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <sstream>

namespace clusterd::postgres {
namespace {

namespace fs = std::filesystem;

constexpr char const* new_part = "/clusterd.new";
constexpr char const* old_part = "/clusterd.old";
constexpr char const* directories_file = "directories";

std::string link_target(DataDirectory const& data, std::string const& name) {
    ActingAs const acting(data.owner());
    fs::path const link = data.path() + "/" + name;
    std::error_code error;
    std::string target = (link.parent_path() / fs::read_symlink(link, error)).lexically_normal();
    if (target.ends_with('/')) target.pop_back();
    return error ? std::string() : target;
}

std::map<std::string, std::string> tablespaces_of(DataDirectory const& data) {
    std::map<std::string, std::string> locations;
    for (std::string const& oid : data.list("pg_tblspc"))
        if (std::string const target = link_target(data, "pg_tblspc/" + oid); !target.empty()) locations[oid] = target;
    return locations;
}

std::string separate_wal(DataDirectory const& data) {
    ActingAs const acting(data.owner());
    std::string const path = data.path() + "/pg_wal";
    struct statx status{};
    bool const mounted =
        statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0 && (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    return mounted ? path : wal_link_target(data);
}

std::set<std::string> noted_directories(Installation const& installation) {
    std::istringstream lines(installation.work.read(directories_file));
    std::set<std::string> directories;
    for (std::string line; std::getline(lines, line);) directories.insert(line);
    return directories;
}

bool is_wal_entry(std::string const& name) {
    return (name.size() >= 16 && number_in(name.substr(0, 8), 16) != 0) || name == "archive_status" || name == "summaries" ||
           name.starts_with("xlogtemp.") || name.starts_with("RECOVERY");
}

// The entries that belong to a copy. An empty prefix stands for the WAL.
Arguments parts_in(std::string const& directory, Account const& owner, std::string const& prefix) {
    Arguments names = DataDirectory(directory, owner).list();
    std::erase_if(names,
                  [&](std::string const& name) { return !(prefix.empty() ? is_wal_entry(name) : name.starts_with(prefix)); });
    return names;
}

std::string tablespace_prefix(std::uint64_t version) {
    return fmt::format("PG_{}_", version);
}

bool provide_directory(std::string const& path, Account const& owner) {
    ActingAs const acting(owner);
    mkdir(path.c_str(), 0700);
    return faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0;
}

Result<Done> check_location(Installation const& installation, std::string const& path, std::string const& prefix) {
    Account const& owner = installation.data.owner();
    if (path.starts_with(installation.data.path() + "/") && path != installation.data.path() + "/pg_wal")
        return Error{path + " is inside the data directory, where a rebuild cannot keep it apart. Move it elsewhere"};
    if (!provide_directory(path, owner))
        return Error{fmt::format("the copy needs the directory {0}. Mount its disk, or create it: install -d -o {1} -m 700 {0}",
                                 path, owner.name)};
    if (noted_directories(installation).contains(path) || parts_in(path, owner, prefix).empty()) return Done{};
    return Error{fmt::format("the copy needs the directory {}, which has files of another copy or database. Move them away", path)};
}

std::string mapping_side(std::string const& path) {
    std::string escaped;
    for (char const letter : path) escaped += letter == '=' ? std::string("\\=") : std::string(1, letter);
    return escaped;
}

// These two throw filesystem_error.
void move_entries(Arguments const& names, fs::path const& from, fs::path const& to) {
    mkdir(to.c_str(), 0700);
    for (std::string const& name : names) fs::rename(from / name, to / name);
}

void relink(std::string const& link, std::string const& target) {
    fs::remove(link);
    fs::create_directory_symlink(target, link);
}

}  // namespace

std::string wal_link_target(DataDirectory const& data) {
    return link_target(data, "pg_wal");
}

std::set<std::string> outside_directories(DataDirectory const& data) {
    std::set<std::string> directories{separate_wal(data)};
    for (auto const& [oid, location] : tablespaces_of(data)) directories.insert(location);
    directories.erase("");
    return directories;
}

Result<Done> note_outside_directories(Installation const& installation, std::set<std::string> directories) {
    if (directories.empty()) return Done{};
    directories.merge(noted_directories(installation));
    std::string text;
    for (std::string const& directory : directories) text += directory + "\n";
    return installation.work.write(directories_file, text);
}

Arguments rebuild_leftovers(Installation const& installation) {
    Arguments paths{installation.work.path() + "/new", installation.work.path() + "/old"};
    for (std::string const& directory : noted_directories(installation))
        append(paths, {directory + new_part, directory + old_part});
    std::erase_if(paths, [&](std::string const& path) { return !DataDirectory(path, installation.data.owner()).contains("."); });
    return paths;
}

Arguments table_directories(Installation const& installation) {
    Arguments paths{installation.data.path() + "/base"};
    for (auto const& [oid, location] : tablespaces_of(installation.data))
        for (std::string const& name : parts_in(location, installation.data.owner(), tablespace_prefix(installation.version())))
            paths.push_back(fs::path(location) / name);
    return paths;
}

Result<Done> check_no_other_files(Installation const& installation) {
    for (std::string const& directory : outside_directories(installation.data))
        for (std::string const& name : DataDirectory(directory, installation.data.owner()).list())
            if (!is_wal_entry(name) && !name.starts_with(tablespace_prefix(installation.version())) && name != "lost+found")
                return Error{fmt::format("pg_rewind would delete {}/{}", directory, name)};
    return Done{};
}

// A copy keeps its own places. A first copy gets the primary's.
Result<Layout> Layout::plan(Installation const& installation, ControlData primary, bool same_system) {
    DataDirectory const& data = installation.data;
    if (auto const noted = note_outside_directories(installation, outside_directories(data)); !noted) return noted.failure();
    Layout layout;
    layout.data_ = data;
    layout.was_incomplete_ = data.is_incomplete();
    layout.version_prefix_ = tablespace_prefix(number_in(primary["version"]));
    layout.old_tablespaces_ = tablespaces_of(data);
    layout.wal_ = separate_wal(data);
    bool const has_own_wal = !layout.wal_.empty() || (same_system && data.contains("pg_wal"));
    if (!has_own_wal && provide_directory(primary["wal"], data.owner())) layout.wal_ = primary["wal"];
    std::set<std::string> used;
    if (!layout.wal_.empty()) {
        if (auto const usable = check_location(installation, layout.wal_, ""); !usable) return usable.failure();
        layout.options_.push_back("--waldir=" + layout.wal_ + new_part);
        used.insert(layout.wal_);
    }
    for (auto const& [oid, remote] : primary) {
        if (number_in(oid) == 0 || !remote.starts_with('/')) continue;
        std::string const location = same_system && layout.old_tablespaces_.contains(oid) ? layout.old_tablespaces_[oid] : remote;
        if (auto const usable = check_location(installation, location, layout.version_prefix_); !usable) return usable.failure();
        layout.options_.push_back(
            fmt::format("--tablespace-mapping={}={}", mapping_side(remote), mapping_side(location + new_part)));
        used.insert(location);
    }
    if (auto const noted = note_outside_directories(installation, std::move(used)); !noted) return noted.failure();
    return layout;
}

// Files that are kept go beside the tablespace if possible, where they do not hinder a rewind.
void Layout::retire_tablespace(std::string const& location, bool keep_old) const {
    Arguments const names = parts_in(location, data_.owner(), version_prefix_);
    if (names.empty()) return;
    auto const link = std::ranges::find_if(old_tablespaces_, [&](auto const& entry) { return entry.second == location; });
    if (!keep_old && (link != old_tablespaces_.end() || was_incomplete_)) return move_entries(names, location, location + old_part);
    std::string const name = fmt::format("replaced-{}", std::time(nullptr));
    move_entries(names, location, location + "/" + name);
    std::error_code error;
    fs::rename(location + "/" + name, location + "." + name, error);
    if (link != old_tablespaces_.end()) relink(data_.path() + "/pg_tblspc/" + link->first, location + (error ? "/" : ".") + name);
}

// A tablespace that was created during the backup is in its final place already.
void Layout::move_tablespaces(DataDirectory const& new_copy, bool keep_old) const {
    for (auto const& [oid, target] : tablespaces_of(new_copy)) {
        if (!target.ends_with(new_part)) continue;
        std::string const location = fs::path(target).parent_path();
        retire_tablespace(location, keep_old);
        move_entries(DataDirectory(target, data_.owner()).list(), target, location);
        relink(new_copy.path() + "/pg_tblspc/" + oid, location);
    }
    std::set<std::string> const used = outside_directories(new_copy);
    for (auto const& entry : old_tablespaces_) {
        std::error_code error;
        auto const is_same = [&](std::string const& other) { return fs::equivalent(other, entry.second, error); };
        if (!keep_old && std::ranges::none_of(used, is_same)) retire_tablespace(entry.second, false);
    }
}

Result<Done> Layout::move_in(DataDirectory const& new_copy, std::string const& old_path, bool keep_old) const {
    ActingAs const acting(data_.owner());
    auto const movable = [wal_stays = !separate_wal(data_).empty()](Arguments names) {
        std::erase(names, "PG_VERSION");
        if (wal_stays) std::erase(names, "pg_wal");
        return names;
    };
    try {
        move_tablespaces(new_copy, keep_old);
        if (!wal_.empty()) {
            move_entries(parts_in(wal_, data_.owner(), ""), wal_, old_wal());
            move_entries(DataDirectory(wal_ + new_part, data_.owner()).list(), wal_ + new_part, wal_);
            relink(new_copy.path() + "/pg_wal", wal_);
        }
        move_entries(movable(data_.list()), data_.path(), old_path);
        move_entries(movable(new_copy.list()), new_copy.path(), data_.path());
    } catch (fs::filesystem_error const& error) {
        return Error{fmt::format("cannot move {}: {}", error.path1().string(), error.code().message())};
    }
    return Done{};
}

std::string Layout::old_wal() const {
    return wal_.empty() ? wal_ : wal_ + old_part;
}

}  // namespace clusterd::postgres

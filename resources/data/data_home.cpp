#include "resources/data/data_home.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/id_mapping.hpp"
#include "resources/data/local_copy.hpp"
#include "resources/data/seal.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <filesystem>
#include <thread>

namespace clusterd {
namespace {

using procedures::DataContents;

constexpr char prepared_mark[] = "prepared", covered_mark[] = "covered";
constexpr char staging_folder[] = "adopting";
constexpr char accounts_file[] = "accounts.json";              // The ids that the files on a filesystem have.
constexpr char other_accounts_file[] = "other-accounts.json";  // The ids that later files get.

// Only a missing entry counts as absent. An I/O error must not look like a home without files.
bool entry_exists(std::string const& path) {
    struct stat status{};
    if (::lstat(path.c_str(), &status) == 0) return true;
    require_call(errno == ENOENT || errno == ENOTDIR, "examine", path);
    return false;
}

procedures::DataAccounts accounts_in(std::string const& path) {
    if (!entry_exists(path)) return {};
    auto const text = os::read_file(path, procedures::longest_action_line);
    if (!text) throw std::runtime_error(text.error());
    try {
        return procedures::unpack<procedures::DataAccounts>(*text);
    } catch (procedures::Stop const& stop) {
        throw std::runtime_error(fmt::format("{} is damaged: {}. Correct the file", path, stop.message));
    }
}

void flush_entry(std::string const& path) {
    if (auto const flushed = os::sync_directory_of(path); !flushed) throw std::runtime_error(flushed.error());
}

void make_private_directory(std::string const& path) {
    if (entry_exists(path)) return;
    require_call(::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST, "create", path);
    flush_entry(path);
}

void make_folder_of_node(std::string const& folder) {
    make_private_directory(std::string(data_directory));
    make_private_directory(folder);
}

// A directory in a place where others may write could have been put there by them.
UniqueFd open_private_directory(int parent, std::string const& name, std::string const& shown) {
    require_call(::mkdirat(parent, name.c_str(), 0700) == 0 || errno == EEXIST, "create", shown);
    UniqueFd directory = os::open_in(parent, name, O_RDONLY | O_DIRECTORY);
    struct stat status{};
    require_call(directory && ::fstat(directory.get(), &status) == 0, "open", shown);
    if (status.st_uid != ::geteuid() || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        throw std::runtime_error(shown + " must belong to root, and nobody else may write to it. Correct that, or remove it");
    return directory;
}

std::string unused_dated_name(std::string const& stem) {
    std::string const dated = fmt::format("{}-{:%Y%m%d-%H%M%S}", stem, fmt::localtime(std::time(nullptr)));
    std::string name = dated;
    for (int number = 2; entry_exists(name); ++number) name = fmt::format("{}-{}", dated, number);
    return name;
}

std::string copy_back_folder(std::filesystem::path const& path) {
    return "." + path.filename().string() + ".clusterd-hand-back";
}

std::string served_elsewhere(std::string const& path, std::string const& home) {
    return fmt::format(
        "{} was last served from {}, which has its newest data. Bring that storage back, or remove the group and "
        "start again with 'clusterctl add data'",
        path, home);
}

}  // namespace

DataHome::DataHome(procedures::DataPlace place) : place_(std::move(place)) {
    if (auto const objection = objection_to_data_path(place_.path)) throw std::runtime_error(*objection);
    if (!is_copy() && !(place_.home.starts_with('/') && place_.home.ends_with("/clusterd-data/" + data_home_name(place_.path))))
        throw std::runtime_error(place_.home + " is not a home of " + place_.path);
}

bool DataHome::is_copy() const {
    return place_.home == data_home_on("", place_.path);
}

std::string DataHome::files() const {
    return fmt::format("{}/{}", place_.home, data_files_folder);
}

bool DataHome::has_files() const {
    return entry_exists(files());
}

procedures::DataFacts DataHome::facts() const {
    DataContents contents = DataContents::missing;
    if (Seal(place_.path).top() != Seal::Top::seal && std::filesystem::is_directory(place_.path))
        contents = std::filesystem::is_empty(place_.path) ? DataContents::empty : DataContents::filled;
    return {contents, has_files(), marked_home(prepared_mark) == place_.home, marked_home(covered_mark)};
}

// A filesystem may have got another mount point, but a copy never becomes a filesystem.
std::string DataHome::objection_to_files() const {
    std::string const last = marked_home(covered_mark);
    bool const was_copy = last == data_home_on("", place_.path);
    return last.empty() || was_copy == is_copy() ? "" : served_elsewhere(place_.path, last);
}

UniqueFd DataHome::mapped_files() const {
    if (is_copy()) return {};
    return mapped_mount(files(), accounts_in(place_.home + "/" + accounts_file),
                        accounts_in(place_.home + "/" + other_accounts_file));
}

DataHome& DataHome::lock(Instant deadline) {
    std::string const path = mark_path("locks");
    make_folder_of_node(std::filesystem::path(path).parent_path());
    lock_.reset(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    require_call(static_cast<bool>(lock_), "open", path);
    for (; ::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0; std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
        require_call(errno == EWOULDBLOCK, "lock", path);
        if (boot_now() > deadline) throw std::runtime_error("another command is still copying " + place_.path);
    }
    return *this;
}

std::string DataHome::mark_path(char const* kind) const {
    return fmt::format("{}/{}/{}", data_directory, kind, data_home_name(place_.path));
}

std::string DataHome::marked_home(char const* kind) const {
    return entry_exists(mark_path(kind)) ? std::filesystem::read_symlink(mark_path(kind)).string() : "";
}

void DataHome::set_mark(char const* kind) const {
    if (marked_home(kind) == place_.home) return;
    std::filesystem::path const path = mark_path(kind);
    make_folder_of_node(path.parent_path());
    std::string const temporary = mark_path("locks") + " new";  // No home's name has a space.
    ::unlink(temporary.c_str());
    require_call(::symlink(place_.home.c_str(), temporary.c_str()) == 0 && ::rename(temporary.c_str(), path.c_str()) == 0, "create",
                 path);
    flush_entry(path);
}

void DataHome::clear_mark(char const* kind) const {
    if (std::filesystem::remove(mark_path(kind))) flush_entry(mark_path(kind));
}

// A home must not be created below a mount point on which nothing is mounted.
UniqueFd DataHome::open_home() const {
    std::filesystem::path const home = place_.home;
    std::filesystem::path const homes = home.parent_path();
    std::filesystem::path const base = homes.parent_path();
    if (is_copy())
        make_private_directory(base);
    else if (!is_mount_root(open_real_directory(base.parent_path()).get(), base.filename()))
        throw std::runtime_error("the filesystem at " + base.string() + " is not mounted on this node");
    UniqueFd const top(::open(base.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return open_private_directory(open_private_directory(top.get(), homes.filename(), homes).get(), home.filename(), home);
}

std::int64_t DataHome::prepare() {
    if (has_files()) throw std::runtime_error(files() + " exists already");
    set_mark(prepared_mark);
    return update_local_copy({open_real_directory(place_.path).get(), place_.path, open_home().get(), staging_folder}).written;
}

// The mark comes first, so that the peer does not adopt its own directory if this attempt fails.
void DataHome::adopt(Instant deadline) {
    set_mark(prepared_mark);
    if (std::string const writer = writer_below(place_.path); !writer.empty())
        throw std::runtime_error(
            fmt::format("{} writes to {}, but is not part of the group. Stop it, or add it to the group", writer, place_.path));
    UniqueFd const home = open_home();
    TreeSummary const tree =
        update_local_copy({open_real_directory(place_.path).get(), place_.path, home.get(), staging_folder, deadline});
    auto const store = [&](char const* name, procedures::DataAccounts const& accounts) {
        if (auto const stored = os::replace_file_in(home.get(), place_.home, name, procedures::pack(accounts)); !stored)
            throw std::runtime_error(stored.error());
    };
    if (!is_copy()) {
        store(accounts_file, accounts_of(tree));
        store(other_accounts_file, accounts_of_machine());
    }
    require_call(::renameat(home.get(), staging_folder, home.get(), std::string(data_files_folder).c_str()) == 0, "create",
                 files());
    ::unlinkat(home.get(), fmt::format("{}.known", staging_folder).c_str(), 0);
    require_call(::fsync(home.get()) == 0, "flush", place_.home);
}

void DataHome::cover() const {
    set_mark(covered_mark);
    clear_mark(prepared_mark);
}

bool DataHome::own_directory_is_old() const {
    return marked_home(prepared_mark) != place_.home && (!marked_home(covered_mark).empty() || (is_copy() && has_files()));
}

void DataHome::uncover() const {
    Seal(place_.path).lift();
    clear_mark(prepared_mark);
    clear_mark(covered_mark);
}

procedures::Texts DataHome::retire() const {
    procedures::Texts kept;
    for (std::string const& home : std::set{place_.home, data_home_on("", place_.path)}) {
        if (!entry_exists(home)) continue;
        std::filesystem::remove_all(home + "/" + staging_folder);
        std::filesystem::remove(fmt::format("{}/{}.known", home, staging_folder));
        if (::rmdir(home.c_str()) == 0) continue;
        kept.push_back(unused_dated_name(home + ".old"));
        require_call(::rename(home.c_str(), kept.back().c_str()) == 0, "rename", home);
        flush_entry(home);
    }
    uncover();
    return kept;
}

std::string DataHome::copy_back(bool is_last) const {
    std::filesystem::path const path = place_.path;
    UniqueFd const parent = open_real_directory(path.parent_path());
    if (is_last && Seal(place_.path).top() == Seal::Top::other) throw std::runtime_error(place_.path + " is still mounted");
    UniqueFd const mapped = mapped_files();
    UniqueFd const source(
        ::openat(mapped ? mapped.get() : AT_FDCWD, mapped ? "." : files().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    require_call(static_cast<bool>(source), "open", files());
    std::string const folder = copy_back_folder(path);
    UniqueFd const staging = open_private_directory(parent.get(), folder, path.parent_path() / folder);
    update_local_copy({source.get(), place_.path, staging.get(), "files"});
    if (!is_last) return {};
    std::string aside = replace_own_directory(staging.get(), "files");
    discard_copy_back();
    return aside;
}

std::string DataHome::move_back() const {
    struct stat home{}, parent{};
    UniqueFd const target = open_real_directory(std::filesystem::path(place_.path).parent_path(), true);
    UniqueFd const source = open_real_directory(place_.home);
    bool const is_near =
        is_copy() && ::fstat(source.get(), &home) == 0 && ::fstat(target.get(), &parent) == 0 && home.st_dev == parent.st_dev;
    if (Seal(place_.path).top() == Seal::Top::other) throw std::runtime_error(place_.path + " is still mounted");
    return is_near ? replace_own_directory(source.get(), std::string(data_files_folder).c_str()) : copy_back(true);
}

// Until the marks change, the next start covers the path again, also if it is missing.
std::string DataHome::replace_own_directory(int folder, char const* files_name) const {
    std::filesystem::path const path = place_.path;
    std::string const name = path.filename();
    UniqueFd const parent = open_real_directory(path.parent_path());
    Seal(place_.path).lift();
    std::filesystem::path const aside = entry_exists(path) ? unused_dated_name(place_.path + ".before-clusterd") : "";
    if (!aside.empty())
        require_call(::renameat(parent.get(), name.c_str(), parent.get(), aside.filename().c_str()) == 0, "rename", path);
    require_call(::renameat(folder, files_name, parent.get(), name.c_str()) == 0 && ::fsync(parent.get()) == 0, "create", path);
    set_mark(prepared_mark);
    clear_mark(covered_mark);
    return aside;
}

void DataHome::discard_copy_back() const {
    std::filesystem::path const path = place_.path;
    std::string const folder = copy_back_folder(path);
    if (!entry_exists(path.parent_path() / folder)) return;
    UniqueFd const parent = open_real_directory(path.parent_path());
    UniqueFd const staging = open_private_directory(parent.get(), folder, path.parent_path() / folder);
    for (auto const& entry : std::filesystem::directory_iterator(os::path_of_descriptor(staging.get())))
        std::filesystem::remove_all(entry);
    ::unlinkat(parent.get(), folder.c_str(), AT_REMOVEDIR);
}

std::string objection_to_adoption(procedures::DataPlace const& place, procedures::DataFacts const& own,
                                  Result<procedures::DataPeer> const& peer) {
    auto const is_elsewhere = [&place](std::string const& home) { return served_elsewhere(place.path, home); };
    std::string not_received = peer ? fmt::format("the contents of {} have not arrived from {} yet", place.path, peer->node) : "";
    if (peer && peer->facts.has_files) return not_received;
    if (!own.covered_by.empty()) return is_elsewhere(own.covered_by);
    if (!peer)
        return fmt::format("this node has no copy of {}, and cannot ask the other node for it: {}", place.path, peer.error());
    if (!peer->facts.covered_by.empty()) return is_elsewhere(peer->facts.covered_by);
    // Of two equally plausible directories, the owner's counts.
    bool const is_peers = peer->facts.contents == own.contents ? peer->owns_group : peer->facts.contents > own.contents;
    if (own.contents == DataContents::missing && peer->facts.contents == DataContents::missing)
        return fmt::format("the directory {} does not exist. Create it on the group's owner", place.path);
    return peer->facts.prepared || is_peers ? not_received : "";
}

}  // namespace clusterd

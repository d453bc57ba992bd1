#include "resources/data/data_home.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/id_mapping.hpp"
#include "resources/data/local_copy.hpp"
#include "resources/data/own_disk.hpp"
#include "resources/data/seal.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd {
namespace {

using procedures::DataContents;

constexpr char prepared_mark[] = "prepared", covered_mark[] = "covered", transferred_mark[] = "transferred";
constexpr char replaced_folder[] = ".clusterd-replaced";  // On an own disk, during a hand-back.
constexpr std::uintmax_t nearly_no_room = 16U << 20U;
constexpr char staging_folder[] = "adopting";
constexpr char accounts_file[] = "accounts.json";              // The ids that the files on a filesystem have.
constexpr char other_accounts_file[] = "other-accounts.json";  // The ids that later files get.

// Only a missing entry counts as absent, or one below a seal (ESRCH). An I/O error must not look like a home without files.
bool entry_exists(std::string const& path) {
    struct stat status{};
    if (::lstat(path.c_str(), &status) == 0) return true;
    require_call(errno == ENOENT || errno == ENOTDIR || errno == ESRCH, "examine", path);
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

void delete_staging(std::string const& home) {
    std::filesystem::remove(staging_folder_in(home) + ".known");
    std::filesystem::remove_all(staging_folder_in(home));
}

// Returns the new name, unless the home had nothing to keep.
std::string set_home_aside(std::string const& home) {
    if (!entry_exists(home)) return {};
    delete_staging(home);
    if (::rmdir(home.c_str()) == 0) return {};
    std::string kept = unused_dated_name(home + ".old");
    require_call(::rename(home.c_str(), kept.c_str()) == 0, "rename", home);
    flush_entry(home);
    return kept;
}

// Returns whether `is_expected` holds for each name in the directory.
template <class Test>
bool holds_only(std::string const& directory, Test is_expected) {
    return std::all_of(std::filesystem::directory_iterator(directory), {},
                       [&](auto const& entry) { return is_expected(entry.path().filename().string()); });
}

}  // namespace

std::string staging_folder_in(std::string const& home) {
    return home + "/" + staging_folder;
}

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
        contents = holds_only(place_.path, [](std::string const& name) { return name == "lost+found" || name == Seal::note_name; })
                       ? DataContents::empty
                       : DataContents::filled;
    return {contents, has_files(), marked_home(prepared_mark) == place_.home, marked_home(covered_mark), details()};
}

procedures::DataDetails DataHome::details() const {
    OwnDisk const disk(place_.path);
    procedures::DataDetails found{.disk = disk.device(), .transferred_to = marked_home(transferred_mark)};
    std::error_code absent;
    found.original =
        disk.is_parked() ? disk.parking() : std::filesystem::canonical(Seal(place_.path).folder() + "/original", absent).string();
    if (entry_exists(staging_folder_in(place_.home))) found.partial = staging_folder_in(place_.home);
    std::ifstream(mark_path("locks")) >> found.copied_entries >> found.copied_bytes;
    return found;
}

// A filesystem may have got another mount point, but only a transfer turns a copy into a filesystem.
std::string DataHome::objection_to_files() const {
    if (marked_home(transferred_mark) == place_.home) return {};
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

void DataHome::require_unmounted() const {
    if (Seal(place_.path).top() == Seal::Top::other) throw std::runtime_error(place_.path + " is still mounted");
}

// The empty mount point must not be taken for the data.
UniqueFd DataHome::open_own_directory() const {
    if (OwnDisk const disk(place_.path); disk.may_yield() && !disk.is_on_path())
        throw std::runtime_error(fmt::format("the disk that has the data of {} is not mounted there. Mount it", place_.path));
    return open_real_directory(place_.path);
}

// The lock's file has the progress.
TreeSummary DataHome::copy_with_progress(LocalCopy order) const {
    order.progress = [this](std::int64_t entries, std::int64_t bytes) {
        if (::lseek(lock_.get(), 0, SEEK_SET) == 0) (void)os::write_all(lock_.get(), fmt::format("{:20} {:20}\n", entries, bytes));
    };
    return update_local_copy(order);
}

// An unfinished copy must not keep a filesystem full.
TreeSummary DataHome::stage(UniqueFd const& source, Instant deadline) const {
    UniqueFd const home = open_home();
    try {
        return copy_with_progress({source.get(), place_.path, home.get(), staging_folder, deadline});
    } catch (std::runtime_error const&) {
        if (std::error_code error; std::filesystem::space(place_.home, error).available < nearly_no_room)
            delete_staging(place_.home);
        throw;
    }
}

void DataHome::yield_disk() const {
    OwnDisk(place_.path).allow_yielding();
}

std::int64_t DataHome::prepare() {
    if (has_files()) throw std::runtime_error(files() + " exists already");
    set_mark(prepared_mark);
    return stage(open_own_directory()).written;
}

// The mark comes first, so that the peer does not adopt its own directory if this attempt fails.
void DataHome::adopt(Instant deadline) {
    set_mark(prepared_mark);
    if (std::string const writer = writer_below(place_.path); !writer.empty())
        throw std::runtime_error(
            fmt::format("{} writes to {}, but is not part of the group. Stop it, or add it to the group", writer, place_.path));
    complete(stage(open_own_directory(), deadline));
}

void DataHome::complete(TreeSummary const& tree) const {
    UniqueFd const home = open_home();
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

procedures::TransferData::Reply DataHome::transfer(procedures::TransferStage step) const {
    using enum procedures::TransferStage;
    if (is_copy()) throw std::runtime_error("the new home must be on a filesystem");
    std::string const copy = data_home_on("", place_.path);
    auto const pass = [&] { return stage(open_real_directory(std::filesystem::canonical(copy) / data_files_folder)); };
    bool const is_marked = marked_home(transferred_mark) == place_.home;
    switch (step) {
        case early: {
            clear_mark(transferred_mark);
            std::string const kept = has_files() ? set_home_aside(place_.home) : "";
            return {pass().written, kept};
        }
        case consent:
        case last:
            require_unmounted();
            if (step == last) complete(pass());
            set_mark(transferred_mark);
            break;
        case cancel:
            clear_mark(transferred_mark);
            if (is_marked && has_files()) std::filesystem::rename(files(), staging_folder_in(place_.home));
            break;
        case finish:
            if (is_marked) cover();
            return {.kept = set_home_aside(copy)};
    }
    return {};
}

void DataHome::cover() const {
    set_mark(covered_mark);
    clear_mark(transferred_mark);
    clear_mark(prepared_mark);
}

bool DataHome::own_directory_is_old() const {
    return marked_home(prepared_mark) != place_.home && (!marked_home(covered_mark).empty() || (is_copy() && has_files()));
}

void DataHome::uncover() const {
    Seal(place_.path).lift();
    OwnDisk(place_.path).bring_back();
    clear_mark(transferred_mark);
    clear_mark(prepared_mark);
    clear_mark(covered_mark);
}

procedures::Texts DataHome::retire(bool keeps_partial) const {
    procedures::Texts kept;
    for (std::string const& home : std::set{place_.home, data_home_on("", place_.path)}) {
        if (keeps_partial && home == place_.home && entry_exists(staging_folder_in(home)) &&
            holds_only(home, [](std::string const& name) { return name.starts_with(staging_folder); }))
            continue;
        if (std::string aside = set_home_aside(home); !aside.empty()) kept.push_back(std::move(aside));
    }
    uncover();
    OwnDisk(place_.path).forget();
    return kept;
}

std::string DataHome::copy_back(bool is_last) const {
    std::filesystem::path const path = place_.path;
    UniqueFd const parent = open_real_directory(path.parent_path());
    OwnDisk const disk(place_.path);
    disk.park();
    if (is_last) require_unmounted();
    UniqueFd const mapped = mapped_files();
    UniqueFd const source(
        ::openat(mapped ? mapped.get() : AT_FDCWD, mapped ? "." : files().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    require_call(static_cast<bool>(source), "open", files());
    if (disk.is_parked()) return copy_back_to_disk(source, is_last);
    std::string const folder = copy_back_folder(path);
    UniqueFd const staging = open_private_directory(parent.get(), folder, path.parent_path() / folder);
    copy_with_progress({source.get(), place_.path, staging.get(), "files"});
    if (!is_last) return {};
    std::string aside = replace_own_directory(staging.get(), "files");
    discard_copy_back();
    return aside;
}

// The disk may have no room for a second copy, so only the entries that differ are set aside. Until the marks change, the next
// start parks the disk again.
std::string DataHome::copy_back_to_disk(UniqueFd const& source, bool is_last) const {
    OwnDisk const disk(place_.path);
    std::filesystem::path const root = disk.parking(), replaced = root / replaced_folder;
    if (entry_exists(files() + "/" + replaced_folder))
        throw std::runtime_error(
            fmt::format("the hand-back needs the name {}/{}. Rename that entry", place_.path, replaced_folder));
    open_private_directory(open_real_directory(root).get(), replaced_folder, replaced);
    copy_with_progress({.source = source.get(),
                        .shown = place_.path,
                        .parent = open_real_directory(root.parent_path()).get(),
                        .name = root.filename(),
                        .keeping = replaced_folder});
    if (!is_last) return {};
    std::filesystem::path const aside = ::rmdir(replaced.c_str()) == 0 ? "" : unused_dated_name(root / ".before-clusterd");
    if (!aside.empty()) std::filesystem::rename(replaced, aside);
    flush_entry(replaced);
    Seal(place_.path).lift();
    disk.bring_back();
    set_mark(prepared_mark);
    clear_mark(covered_mark);
    return aside.empty() ? aside : place_.path / aside.filename();
}

std::string DataHome::move_back() const {
    if (OwnDisk(place_.path).may_yield()) return copy_back(true);
    struct stat home{}, parent{};
    UniqueFd const target = open_real_directory(std::filesystem::path(place_.path).parent_path(), true);
    UniqueFd const source = open_real_directory(place_.home);
    bool const is_near =
        is_copy() && ::fstat(source.get(), &home) == 0 && ::fstat(target.get(), &parent) == 0 && home.st_dev == parent.st_dev;
    require_unmounted();
    return is_near ? replace_own_directory(source.get(), std::string(data_files_folder).c_str()) : copy_back(true);
}

// Until the marks change, the next start covers the path again, also if it is missing.
std::string DataHome::replace_own_directory(int folder, char const* files_name) const {
    std::filesystem::path const path = place_.path;
    std::string const name = path.filename();
    UniqueFd const parent = open_real_directory(path.parent_path());
    OwnDisk(place_.path).forget();  // It must never return to cover these files.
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

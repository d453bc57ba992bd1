#include "resources/replication/redis/data_directory.hpp"

#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/replication/redis/preflight.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstring>
#include <ctime>

namespace clusterd::redis {
namespace {

constexpr char const* old_data_draft = "clusterd-old.tmp";

Error file_failure(std::string const& action, std::string const& path) {
    return {fmt::format("cannot {} {}: {}", action, path, std::strerror(errno))};
}

UniqueFd open_subdirectory(UniqueFd const& parent, std::string const& name) {
    return os::open_in(parent.get(), name, O_RDONLY | O_DIRECTORY);
}

bool is_plain_name(std::string const& name) {
    return !name.empty() && !name.starts_with('.') && name.find('/') == std::string::npos;
}

std::vector<std::string> names_in(UniqueFd const& directory) {
    return os::list_directory(directory.get()).names;
}

// The directory has only files.
void remove_subdirectory(UniqueFd const& parent, std::string const& subdirectory) {
    UniqueFd const directory = open_subdirectory(parent, subdirectory);
    if (!directory) return;
    for (std::string const& name : names_in(directory)) unlinkat(directory.get(), name.c_str(), 0);
    unlinkat(parent.get(), subdirectory.c_str(), AT_REMOVEDIR);
}

bool rename_within(UniqueFd const& directory, std::string const& from, std::string const& to) {
    return renameat(directory.get(), from.c_str(), directory.get(), to.c_str()) == 0;
}

// The names differ only in a counter, as in appendonly.aof.10.incr.aof.
std::string newest_increment(UniqueFd const& directory) {
    std::string newest;
    for (std::string const& name : names_in(directory))
        if (name.ends_with(".incr.aof") && !name.starts_with("temp-") &&
            std::pair(name.size(), name) > std::pair(newest.size(), newest))
            newest = name;
    return newest;
}

off_t size_without_final_zeros(UniqueFd const& file, off_t size) {
    constexpr off_t block_size = 65536;
    while (size > 0) {
        off_t const begin = std::max(off_t{0}, size - block_size);
        std::string block(static_cast<std::size_t>(size - begin), '\0');
        if (pread(file.get(), block.data(), block.size(), begin) != size - begin) break;
        if (std::size_t const last = block.find_last_not_of('\0'); last != std::string::npos)
            return begin + static_cast<off_t>(last) + 1;
        size = begin;
    }
    return size;
}

}  // namespace

// The server's user may be able to replace the directory with a link to any other one.
Result<UniqueFd> DataDirectory::open() const {
    std::optional<Account> const account = server_account(settings_);
    if (!account) return Error{"there is no user " + settings_.user};
    UniqueFd directory(::open(settings_.data.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat status{};
    if (!directory || fstat(directory.get(), &status) != 0 || status.st_uid != account->user)
        return Error{settings_.data + " is not a directory that belongs to " + settings_.user};
    return directory;
}

UniqueFd DataDirectory::open_file(std::string const& name, int flags) const {
    auto const directory = open();
    if (!directory) return {};
    return UniqueFd(openat(directory->get(), name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0640));
}

Result<Done> DataDirectory::begin_log_with_snapshot(std::string const& snapshot, std::string const& log_name) const {
    if (!is_plain_name(snapshot) || !is_plain_name(log_name))
        return Error{"the settings dbfilename and appendfilename must be plain file names"};
    auto const directory = open();
    if (!directory) return directory.failure();
    if (linkat(directory->get(), snapshot.c_str(), directory->get(), log_name.c_str(), 0) == 0) return Done{};
    return file_failure("make a hard link to", path(snapshot));
}

void DataDirectory::trim_unwritten_end(std::string const& aof_directory) const {
    UniqueFd const directory = open_file(aof_directory, O_RDONLY | O_DIRECTORY);
    UniqueFd const file(openat(directory.get(), newest_increment(directory).c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    std::optional<Account> const account = server_account(settings_);
    struct stat status{};
    if (!file || !account || fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_uid != account->user) return;
    off_t const size = size_without_final_zeros(file, status.st_size);
    if (size < status.st_size && ftruncate(file.get(), size) == 0) fsync(file.get());
}

std::string DataDirectory::read(std::string const& name, std::size_t limit) const {
    UniqueFd const file = open_file(name, O_RDONLY);
    if (!file) return {};
    auto const content = os::read_up_to(file.get(), limit + 1);
    return content && content->size() <= limit ? *content : std::string();
}

Result<Done> DataDirectory::write_for_server(std::string const& name, std::string const& content) const {
    std::optional<Account> const account = server_account(settings_);
    if (!account) return Error{"there is no user " + settings_.user};
    if (read(name, content.size()) == content) return Done{};
    auto const hand_over = [&](int file) { return fchown(file, account->user, account->group) == 0 ? fsync(file) : -1; };
    auto const directory = open();
    if (!directory) return directory.failure();
    return os::replace_file_in(directory->get(), settings_.data, name, content, {.sync = hand_over});
}

Result<Done> DataDirectory::write_with(std::string const& name, std::function<int(int)> const& fill) const {
    auto const directory = open();
    if (!directory) return directory.failure();
    return os::replace_file_in(directory->get(), settings_.data, name, "", {.mode = 0644, .sync = fill});
}

void DataDirectory::write_unsynced(std::string const& name, std::string const& content) const {
    if (auto const directory = open()) unlinkat(directory->get(), name.c_str(), 0);
    (void)os::write_all(open_file(name, O_WRONLY | O_CREAT | O_EXCL).get(), content);
}

bool DataDirectory::has_data_files() const {
    std::error_code error;
    if (std::filesystem::is_empty(settings_.data, error) || error) return static_cast<bool>(error);
    auto const may_have_data = [](std::filesystem::path const& entry) {
        std::string const name = entry.filename();
        return name == old_data_directory || name == own_log_directory || (!name.starts_with("clusterd") && name != "lost+found");
    };
    auto const entries = unit_files::entries_of_directory(settings_.data);
    return std::any_of(entries.begin(), entries.end(), may_have_data);
}

std::string DataDirectory::stamp_of(std::string const& name) const {
    struct stat file{};
    if (stat(path(name).c_str(), &file) != 0) return {};
    return fmt::format("{} {}.{:09}", file.st_size, file.st_mtim.tv_sec, file.st_mtim.tv_nsec);
}

std::optional<CleanStop> DataDirectory::clean_stop() const {
    std::optional<CleanStop> stop = decode_clean_stop(read(clean_stop_file, longest_record));
    if (!stop || stop->stamp.empty() || stop->stamp != stamp_of(stop->snapshot)) return std::nullopt;
    return stop;
}

Result<Done> DataDirectory::record_clean_stop(CleanStop stop) const {
    auto const directory = open();
    if (!directory) return directory.failure();
    stop.stamp = stamp_of(stop.snapshot);
    return os::replace_file_in(directory->get(), settings_.data, clean_stop_file, encode(stop));
}

Result<Done> DataDirectory::forget_clean_stop() const {
    return remove(clean_stop_file);
}

Result<Done> DataDirectory::remove(std::string const& name) const {
    auto const directory = open();
    if (!directory) return directory.failure();
    if (unlinkat(directory->get(), name.c_str(), 0) != 0 && errno != ENOENT) return file_failure("remove", path(name));
    if (fsync(directory->get()) != 0) return file_failure("sync the directory", settings_.data);
    return Done{};
}

Result<Done> DataDirectory::keep_old_data(std::string const& snapshot, std::string const& aof_directory) const {
    if (!is_plain_name(snapshot) || !is_plain_name(aof_directory))
        return Error{"the settings dbfilename and appenddirname must be plain file names"};
    if (has_old_data()) return Done{};
    auto const directory = open();
    if (!directory) return directory.failure();
    remove_subdirectory(*directory, old_data_draft);
    if (mkdirat(directory->get(), old_data_draft, 0700) != 0) return file_failure("create", path(old_data_draft));
    UniqueFd const target = open_subdirectory(*directory, old_data_draft);
    if (!target) return file_failure("open", path(old_data_draft));
    if (linkat(directory->get(), snapshot.c_str(), target.get(), snapshot.c_str(), 0) != 0 && errno != ENOENT)
        return file_failure("make a hard link to", path(snapshot));
    UniqueFd const source = open_subdirectory(*directory, aof_directory);
    if (!source && errno != ENOENT) return file_failure("open", path(aof_directory));
    for (std::string const& name : names_in(source)) {
        if (linkat(source.get(), name.c_str(), target.get(), name.c_str(), 0) != 0 && errno != ENOENT)
            return file_failure("make a hard link to", path(aof_directory + "/" + name));
    }
    if (names_in(target).empty()) {
        remove_subdirectory(*directory, old_data_draft);
        return Done{};
    }
    if (fsync(target.get()) != 0 || !rename_within(*directory, old_data_draft, old_data_directory) || fsync(directory->get()) != 0)
        return file_failure("create", path(old_data_directory));
    return Done{};
}

Result<Done> DataDirectory::set_data_aside(std::string const& snapshot, std::string const& aof_directory) const {
    if (auto const kept = keep_old_data(snapshot, aof_directory); !kept) return kept.failure();
    if (auto const forgotten = forget_clean_stop(); !forgotten) return forgotten.failure();
    auto const directory = open();
    if (!directory) return directory.failure();
    if (unlinkat(directory->get(), snapshot.c_str(), 0) != 0 && errno != ENOENT) return file_failure("remove", path(snapshot));
    remove_subdirectory(*directory, aof_directory);
    return Done{};
}

bool DataDirectory::has_old_data() const {
    auto const directory = open();
    return directory && open_subdirectory(*directory, old_data_directory);
}

// The rename makes sure that an incomplete set of files is never taken for the old data.
void DataDirectory::discard(char const* name) const {
    if (access(path(name).c_str(), F_OK) != 0) return;
    auto const directory = open();
    if (!directory) return;
    remove_subdirectory(*directory, old_data_draft);
    if (rename_within(*directory, name, old_data_draft)) remove_subdirectory(*directory, old_data_draft);
}

bool DataDirectory::archive(char const* name, char const* suffix) const {
    auto const directory = open();
    if (!directory) return false;
    for (std::time_t time = std::time(nullptr);
         !rename_within(*directory, name, fmt::format("{}-{}{}", old_data_directory, time, suffix)); ++time)
        if (errno != ENOTEMPTY && errno != EEXIST) return false;
    return true;
}

void DataDirectory::replace_subdirectory(std::string const& name, char const* replacement) const {
    auto const directory = open();
    if (!directory || !is_plain_name(name)) return;
    archive(name.c_str());
    rename_within(*directory, replacement, name);
}

Result<Done> DataDirectory::archive_files(std::string const& snapshot, std::string const& aof_directory) const {
    archive(old_data_directory);
    if (has_old_data()) return Error{"cannot rename " + path(old_data_directory) + "; move it elsewhere"};
    Result<Done> kept = keep_old_data(snapshot, aof_directory);
    archive(old_data_directory);
    return kept;
}

}  // namespace clusterd::redis

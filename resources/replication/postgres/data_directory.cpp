#include "resources/replication/postgres/data_directory.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/server_process.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <cstring>
#include <filesystem>

namespace clusterd::postgres {

Result<Done> write_as(Account const& owner, std::string const& path, std::string const& content) {
    ActingAs const acting(owner);
    if (auto const present = os::read_file(path, largest_text); present && *present == content) return Done{};
    struct stat status{};
    return os::replace_file(path, content, {.mode = stat(path.c_str(), &status) == 0 ? status.st_mode & 0777U : 0600U});
}

Result<std::string> read_as(Account const& owner, std::string const& path) {
    ActingAs const acting(owner);
    return os::read_file(path, largest_text);
}

bool DataDirectory::is_empty() const {
    ActingAs const acting(owner_);
    std::error_code error;
    if (contains("PG_VERSION")) return false;
    if (std::filesystem::is_empty(path_, error) && !error) return true;
    std::vector<std::string> wal = list("pg_wal");
    for (char const* name : {"lost+found", "clusterd.new", "clusterd.old"}) std::erase(wal, name);
    return wal.empty() && list() == std::vector<std::string>{"pg_wal"};
}

bool DataDirectory::contains(std::string const& name) const {
    ActingAs const acting(owner_);
    struct stat status{};
    return lstat((path_ + "/" + name).c_str(), &status) == 0;
}

std::vector<std::string> DataDirectory::list(std::string const& name) const {
    ActingAs const acting(owner_);
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(path_ + "/" + name, error), end; !error && entry != end; entry.increment(error))
        names.push_back(entry->path().filename());
    return names;
}

std::string DataDirectory::read(std::string const& name) const {
    auto const text = read_as(owner_, path_ + "/" + name);
    return text ? *text : std::string();
}

Result<Done> DataDirectory::write(std::string const& name, std::string const& content) const {
    return write_as(owner_, path_ + "/" + name, content);
}

Result<Done> DataDirectory::remove(std::string const& name) const {
    ActingAs const acting(owner_);
    std::string const file = path_ + "/" + name;
    if (unlink(file.c_str()) == 0) return os::sync_directory_of(file);
    if (errno == ENOENT) return Done{};
    return Error{fmt::format("cannot remove {}: {}", file, std::strerror(errno))};
}

Result<Done> DataDirectory::write_settings(std::map<std::string, std::string> const& settings) const {
    constexpr char const* file = "postgresql.auto.conf";
    auto const text = contains(file) ? read_as(owner_, path_ + "/" + file) : Result<std::string>(std::string());
    if (!text) return text.failure();
    return write(file, with_settings(*text, settings));
}

CopyId DataDirectory::id(std::string const& node) const {
    std::string const text = read(id_file);
    std::string const ending = " " + node + "\n";
    return text.ends_with(ending) ? number_in(text.substr(0, text.size() - ending.size())) : 0;
}

Result<Done> DataDirectory::draw_id(std::string const& node) const {
    return write(id_file, fmt::format("{} {}\n", draw_copy_id(), node));
}

Result<Done> DataDirectory::drop_id() const {
    return remove(id_file);
}

Timeline DataDirectory::newest_timeline(Timeline timeline) const {
    while (contains(fmt::format("pg_wal/{:08X}.history", timeline + 1))) ++timeline;
    return timeline;
}

// After a reboot, the number in the lock file may belong to any process. A server works in its data directory.
int DataDirectory::running_server() const {
    int const pid = lock_file().pid;
    ActingAs const acting(owner_);
    std::error_code error;
    return pid != 0 && std::filesystem::equivalent(fmt::format("/proc/{}/cwd", pid), path_, error) ? pid : 0;
}

UniqueFd DataDirectory::open_parent() const {
    UniqueFd parent(open(path_.substr(0, path_.rfind('/') + 1).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat status{};
    if (!parent || fstatat(parent.get(), name().c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) return {};
    if (S_ISDIR(status.st_mode) && status.st_uid == owner_.uid) return parent;
    errno = EPERM;
    return {};
}

Result<Done> DataDirectory::set_condition(Condition condition, std::uint64_t major) const {
    return write("PG_VERSION", fmt::format("{}{}\n{}", condition == Condition::unusable ? "incomplete\n" : "", major,
                                           condition == Condition::recovering ? "incomplete\n" : ""));
}

bool DataDirectory::is_incomplete() const {
    return read("PG_VERSION").find("incomplete") != std::string::npos;
}

std::uint64_t DataDirectory::version() const {
    std::string text = read("PG_VERSION");
    text.erase(0, text.find_first_of("0123456789"));
    return number_in(text.substr(0, text.find_first_of(".\n")));
}

}  // namespace clusterd::postgres

#include "resources/replication/mariadb/data_directory.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/settings.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstring>
#include <ctime>
#include <sstream>

namespace clusterd::mariadb {
namespace {

namespace fs = std::filesystem;

// The name is not hidden, so that "rm -r *" removes the id together with the data.
constexpr char const* identity_file = "clusterd-copy.id";
constexpr char const* foreign_data_file = "clusterd-foreign";
constexpr std::size_t identity_size = 64;
constexpr std::size_t searched_log_bytes = 256U << 10;

// The calling thread accesses files as the given user while this object exists.
class FileAccessAs {
public:
    explicit FileAccessAs(std::string const& user) {
        passwd entry{};
        passwd* found = nullptr;
        std::array<char, 4096> buffer{};
        getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
        if (found == nullptr) throw std::runtime_error("the user " + user + " does not exist; install the package mariadb-server");
        uid = entry.pw_uid;
        previous_group_ = static_cast<gid_t>(setfsgid(entry.pw_gid));
        previous_user_ = static_cast<uid_t>(setfsuid(uid));
    }
    FileAccessAs(FileAccessAs const&) = delete;
    FileAccessAs& operator=(FileAccessAs const&) = delete;
    ~FileAccessAs() {
        setfsuid(previous_user_);
        setfsgid(previous_group_);
    }

    uid_t uid = 0;

private:
    uid_t previous_user_ = 0;
    gid_t previous_group_ = 0;
};

// Runs `action` as the user, and turns the exceptions of std::filesystem into errors.
template <class Action>
auto as_user(std::string const& user, Action const& action) -> Result<decltype(action())> {
    try {
        FileAccessAs const access(user);
        return action();
    } catch (fs::filesystem_error const& error) {
        return Error{"cannot access " + error.path1().string() + ": " + error.code().message()};
    } catch (std::runtime_error const& error) {
        return Error{error.what()};
    }
}

[[noreturn]] void throw_errno(fs::path const& path) {
    throw fs::filesystem_error("", path, std::error_code(errno, std::generic_category()));
}

void flush_directory(fs::path const& path, int (*flush)(int) = fsync) {
    UniqueFd const directory(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory || flush(directory.get()) != 0) throw_errno(path);
}

void rename_durably(fs::path const& from, fs::path const& to) {
    fs::rename(from, to);
    flush_directory(to.parent_path());
}

// Debian's package moves the whole directory away at its next upgrade if the flag file is missing.
bool stays_in_place(std::string const& name) {
    return name == work_directory_name || name == "lost+found" || (name.starts_with("debian-") && name.ends_with(".flag"));
}

std::vector<fs::path> data_entries(fs::path const& directory) {
    std::vector<fs::path> entries;
    for (fs::directory_entry const& entry : fs::directory_iterator(directory))
        if (!stays_in_place(entry.path().filename())) entries.push_back(entry.path());
    return entries;
}

void move_entries(fs::path const& from, fs::path const& to) {
    for (fs::path const& entry : data_entries(from)) fs::rename(entry, to / entry.filename());
    flush_directory(to);
    flush_directory(from);
}

bool is_user_database(fs::path const& entry) {
    std::string const name = entry.filename();
    if (name == "mysql" || name == "sys" || name == "performance_schema" || name.starts_with('.')) return false;
    if (!fs::is_directory(entry)) return false;
    auto const is_table = [](fs::directory_entry const& file) { return file.path().filename() != "db.opt"; };
    return name != "test" || std::any_of(fs::directory_iterator(entry), fs::directory_iterator(), is_table);
}

}  // namespace

DataDirectory::DataDirectory(fs::path path, std::string user)
    : path_(std::move(path)), work_(path_ / work_directory_name), user_(std::move(user)) {}

Result<Done> DataDirectory::check() const {
    std::string const path = path_;
    struct stat status{};
    if (stat(path.c_str(), &status) != 0 || !S_ISDIR(status.st_mode))
        return Error{fmt::format("the data directory {0} does not exist; mount it, or run: install -d -o {1} {0}", path, user_)};
    auto const uid = as_user(user_, [&] { return FileAccessAs(user_).uid; });
    if (!uid) return uid.failure();
    if (status.st_uid != *uid)
        return Error{fmt::format("the data directory {0} does not belong to {1}; run: chown -R {1}: {0}", path, user_)};
    auto const empty = as_user(user_, [&] { return data_entries(path_).empty(); });
    if (!empty) return empty.failure();
    auto const replacing = as_user(user_, [&] { return fs::exists(work_ / "complete") || fs::exists(work_ / "incoming"); });
    if (!replacing) return replacing.failure();
    if (*empty || *replacing || is_initialized()) return Done{};
    return Error{path + " is not empty, but has no MariaDB system database; correct the attribute 'data', or empty the directory"};
}

bool DataDirectory::is_initialized() const {
    auto const found = as_user(user_, [&] { return fs::is_directory(path_ / "mysql"); });
    return found && *found;
}

bool DataDirectory::has_user_databases() const {
    auto const found = as_user(user_, [&] {
        if (!fs::exists(path_)) return false;
        std::vector<fs::path> const entries = data_entries(path_);
        bool const replacing_data = fs::exists(work_ / "old") && !fs::is_empty(work_ / "old");
        return replacing_data || std::any_of(entries.begin(), entries.end(), is_user_database);
    });
    return !found || *found;
}

bool DataDirectory::is_nearly_full() const {
    constexpr std::uintmax_t room_for_a_start = 32U << 20;
    std::error_code ignored;
    return fs::space(path_, ignored).available < room_for_a_start;
}

CopyIdentity DataDirectory::identity() const {
    auto const text = as_user(user_, [&] {
        auto const content = os::read_file(path_ / identity_file, identity_size);
        return content && is_initialized() ? *content : "";
    });
    CopyIdentity identity;
    std::string lifetime;
    std::istringstream(text ? *text : "") >> identity.id >> lifetime;
    identity.ends_with_process = lifetime == "process";
    return identity.ends_with_process || lifetime == "durable" ? identity : CopyIdentity{};
}

// The record has a fixed size within one sector, so overwriting it is atomic.
Result<Done> DataDirectory::store(CopyIdentity identity) const {
    std::string record = fmt::format("{} {}", identity.id, identity.ends_with_process ? "process" : "durable");
    record.resize(identity_size - 1, ' ');
    record += '\n';
    return as_user(user_, [&] {
        fs::path const path = path_ / identity_file;
        bool const is_new = !fs::exists(path);
        UniqueFd const file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
        if (!file || !os::write_all(file.get(), record) || fdatasync(file.get()) != 0) throw_errno(path);
        if (is_new) flush_directory(path_);
        return Done{};
    });
}

Result<Done> DataDirectory::note_foreign_data() const {
    if (!has_user_databases()) return Done{};
    return as_user(user_, [&] {
        if (!fs::exists(path_ / identity_file) && !os::replace_file(path_ / foreign_data_file, "")) throw_errno(path_);
        return Done{};
    });
}

std::uint64_t DataDirectory::dump_size() const {
    return log_size(dump_path());
}

bool DataDirectory::has_unfinished_work() const {
    auto const found = as_user(user_, [&] {
        std::array const names{"new", "complete", "incoming", "old", "dump.sql"};
        return std::any_of(names.begin(), names.end(), [&](char const* name) { return fs::exists(work_ / name); });
    });
    return found && *found;
}

Result<Done> DataDirectory::begin_staging() const {
    return as_user(user_, [&] {
        fs::create_directory(work_);
        fs::permissions(work_, fs::perms::owner_all);
        fs::create_directory(staging_path());
        return Done{};
    });
}

Result<Done> DataDirectory::commit_staging() const {
    auto const committed = as_user(user_, [&] {
        fs::remove(dump_path());
        fs::create_directory(work_ / "old");
        flush_directory(work_, syncfs);
        rename_durably(staging_path(), work_ / "complete");
        return Done{};
    });
    return committed ? recover() : committed;
}

Result<Done> DataDirectory::recover() const {
    return as_user(user_, [&] {
        fs::remove(dump_path());
        fs::remove_all(staging_path());
        finish_replacement();
        return Done{};
    });
}

void DataDirectory::finish_replacement() const {
    fs::path const old = work_ / "old";
    if (fs::exists(work_ / "complete")) {
        move_entries(path_, old);
        rename_durably(work_ / "complete", work_ / "incoming");
    }
    if (fs::exists(work_ / "incoming")) {
        move_entries(work_ / "incoming", path_);
        fs::remove_all(work_ / "incoming");
        flush_directory(work_);
    }
    if (!fs::exists(old)) return;
    if (fs::exists(old / foreign_data_file)) return rename_durably(old, work_ / fmt::format("replaced-{}", std::time(nullptr)));
    // The old binary logs are the only record of transactions that the peer never received.
    fs::path const saved = work_ / "replaced-binlogs";
    if (fs::exists(old / "mysql")) {
        fs::remove_all(saved);
        fs::remove_all(old / "mysql");
    }
    for (fs::path const& entry : data_entries(old)) {
        if (!entry.filename().string().starts_with(binary_log_name)) continue;
        fs::create_directory(saved);
        fs::rename(entry, saved / entry.filename());
    }
    fs::remove_all(old);
}

std::uint64_t DataDirectory::log_size(std::string const& log) const {
    auto const size = as_user(user_, [&] { return fs::file_size(log); });
    return size ? *size : 0;
}

std::string DataDirectory::first_error(std::string const& log, std::uint64_t offset) const {
    auto const text = as_user(user_, [&] {
        UniqueFd const file(open(log.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
        if (!file || lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0) throw_errno(log);
        auto const content = os::read_up_to(file.get(), searched_log_bytes);
        return content ? *content : "";
    });
    constexpr std::string_view tag = "[ERROR] ";
    constexpr std::size_t longest_error = 300;
    std::size_t const found = text ? text->find(tag) : std::string::npos;
    if (found == std::string::npos) return {};
    std::string const rest = text->substr(found + tag.size(), longest_error);
    return rest.substr(0, rest.find('\n'));
}

}  // namespace clusterd::mariadb

#include "resources/replication/mariadb/data_directory.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/differing_copy.hpp"
#include "resources/replication/mariadb/file_access.hpp"
#include "resources/replication/mariadb/provenance.hpp"
#include "resources/replication/mariadb/settings.hpp"
#include "resources/storage/absent_mount.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <cstring>
#include <ctime>

namespace clusterd::mariadb {
namespace {

constexpr std::size_t searched_log_bytes = 256U << 10;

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

// clusterd may write these two files while somebody is emptying the directory.
bool holds_nothing(fs::path const& directory) {
    return std::ranges::all_of(data_entries(directory), [](fs::path const& entry) {
        return entry.filename() == identity_file || entry.filename() == adopted_marker;
    });
}

void move_entries(fs::path const& from, fs::path const& to) {
    for (fs::path const& entry : data_entries(from)) fs::rename(entry, to / entry.filename());
    flush_directory(to);
    flush_directory(from);
}

}  // namespace

DataDirectory::DataDirectory(fs::path path, std::string user)
    : path_(std::move(path)), work_(path_ / work_directory_name), user_(std::move(user)) {}

Result<Done> DataDirectory::check() const {
    std::string const path = path_;
    struct stat status{};
    bool const is_missing = stat(path.c_str(), &status) != 0 || !S_ISDIR(status.st_mode);
    if (std::string const point = is_missing || status.st_uid == 0 ? absent_mount_for(path) : ""; !point.empty())
        return Error{fmt::format("the disk of the data directory {} is not mounted; run: mount {}", path, point)};
    if (is_missing)
        return Error{fmt::format("the data directory {0} does not exist; mount it, or run: install -d -o {1} {0}", path, user_)};
    auto const uid = as_user(user_, [&] { return FileAccessAs(user_).uid; });
    if (!uid) return uid.failure();
    if (status.st_uid != *uid)
        return Error{fmt::format("the data directory {0} does not belong to {1}; run: chown -R {1}: {0}", path, user_)};
    auto const empty = as_user(user_, [&] { return holds_nothing(path_); });
    if (!empty) return empty.failure();
    if (*empty || is_being_replaced() || is_initialized()) return Done{};
    return Error{path +
                 " is not empty, but has no MariaDB system database; correct the attribute 'data', or move its contents elsewhere"};
}

bool DataDirectory::is_initialized() const {
    auto const found = as_user(user_, [&] { return fs::is_directory(path_ / "mysql"); });
    return found && *found;
}

bool DataDirectory::is_empty() const {
    auto const empty = as_user(user_, [&] { return holds_nothing(path_); });
    return empty && *empty && !is_being_replaced();
}

bool DataDirectory::is_being_replaced() const {
    auto const found = as_user(user_, [&] { return fs::exists(work_ / "complete") || fs::exists(work_ / "incoming"); });
    return found && *found;
}

std::vector<std::string> DataDirectory::other_directories() const {
    std::vector<std::string> names;
    (void)as_user(user_, [&] {
        for (fs::directory_entry const& entry : fs::directory_iterator(path_)) {
            std::string const name = entry.path().filename();
            bool const hidden = name.starts_with('.') && name != work_directory_name;
            if ((hidden || name == "lost+found") && entry.is_directory()) names.push_back(name);
        }
        return Done{};
    });
    return names;
}

bool DataDirectory::is_nearly_full() const {
    constexpr std::uintmax_t room_for_a_start = 32U << 20;
    std::error_code ignored;
    return fs::space(path_, ignored).available < room_for_a_start;
}

bool DataDirectory::has_file(char const* name) const {
    auto const found = as_user(user_, [&] { return fs::exists(path_ / name); });
    return found && *found;
}

Result<Done> DataDirectory::set_marker(char const* name, bool present) const {
    if (has_file(name) == present) return Done{};
    return as_user(user_, [&] {
        if (present && !os::replace_file(path_ / name, "")) throw_errno(path_);
        if (!present) fs::remove(path_ / name);
        flush_directory(path_);
        return Done{};
    });
}

std::string DataDirectory::read_note(char const* name) const {
    auto const text = as_user(user_, [&] { return os::read_file(path_ / name, max_answer); });
    return text && *text ? **text : "";
}

Result<Done> DataDirectory::write_note(char const* name, std::string const& text) const {
    if (read_note(name) == text) return Done{};
    return as_user(user_, [&] {
        if (fs::create_directory(work_)) fs::permissions(work_, fs::perms::owner_all);
        if (!os::replace_file(path_ / name, text)) throw_errno(path_ / name);
        return Done{};
    });
}

Result<Done> DataDirectory::flush() const {
    return as_user(user_, [&] {
        flush_directory(path_, syncfs);
        return Done{};
    });
}

Result<Done> DataDirectory::save_binary_logs() const {
    return as_user(user_, [&] {
        fs::path const saved = work_ / "replaced-binlogs";
        fs::remove_all(saved);
        fs::create_directories(saved);
        for (fs::path const& entry : data_entries(path_))
            if (entry.filename().string().starts_with(binary_log_name)) fs::create_hard_link(entry, saved / entry.filename());
        return Done{};
    });
}

Result<BinlogPlace> DataDirectory::backup_position() const {
    auto const text = as_user(user_, [&] {
        auto content = os::read_file(staging_path() + "/mariadb_backup_binlog_info", max_answer);
        return content ? content : os::read_file(staging_path() + "/xtrabackup_binlog_info", max_answer);  // Before MariaDB 11.1.
    });
    if (!text) return text.failure();
    return *text ? parse_binlog_info(**text) : text->failure();
}

Result<Done> DataDirectory::remove_staged_links() const {
    return as_user(user_, [&] {
        for (fs::directory_entry const& entry : fs::recursive_directory_iterator(staging_path()))
            if (entry.path().extension() == ".isl") fs::remove(entry);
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
        for (fs::path const& entry : data_entries(work_ / "incoming"))
            if (fs::exists(path_ / entry.filename()))
                throw std::runtime_error("files were put into " + path_.string() +
                                         " during an interrupted rebuild; to use them, move " + work_.string() + " elsewhere");
        move_entries(work_ / "incoming", path_);
        fs::remove_all(work_ / "incoming");
        flush_directory(work_);
    }
    if (!fs::exists(old)) return;
    // A rebuild drops the id first, so anything else was put here while the replacement was interrupted.
    auto const identity = Provenance(old, user_, "").identity();
    bool const given_up = identity && identity->id == 0 && identity->origin != Origin::foreign;
    bool const differs = fs::exists(old / differing_marker);
    if (!given_up || differs || fs::exists(old / adopted_marker))
        return rename_durably(old, work_ / fmt::format("replaced-{}{}", std::time(nullptr), differs ? differing_suffix : ""));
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

std::string DataDirectory::read_log(std::string const& log, std::uint64_t offset) const {
    auto const text = as_user(user_, [&] {
        UniqueFd const file(open(log.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
        if (!file || lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0) throw_errno(log);
        auto const content = os::read_up_to(file.get(), searched_log_bytes);
        return content ? *content : "";
    });
    return text ? *text : "";
}

std::string DataDirectory::read_new_lines(std::string const& log, std::uint64_t& offset) const {
    std::uint64_t const size = log_size(log);
    if (size < offset) offset = 0;
    std::string text = size == offset ? "" : read_log(log, offset);
    if (std::size_t const last_line_end = text.rfind('\n'); last_line_end != std::string::npos) text.resize(last_line_end + 1);
    offset += text.size();
    return text;
}

std::string DataDirectory::first_error(std::string const& log, std::uint64_t offset) const {
    constexpr std::string_view tag = "[ERROR] ";
    constexpr std::size_t longest_error = 300;
    std::string const text = read_log(log, offset);
    std::size_t const found = text.find(tag);
    if (found == std::string::npos) return {};
    std::string const rest = text.substr(found + tag.size(), longest_error);
    return rest.substr(0, rest.find('\n'));
}

}  // namespace clusterd::mariadb

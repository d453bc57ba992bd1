// Finds the files that a service's users could reach in an earlier round, and no longer can. See service_condition.hpp.
#include "agents/text.hpp"
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/service_logs.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <algorithm>
#include <map>
#include <optional>
#include <set>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_examined_entries = 64, most_access_troubles = 16;
constexpr unsigned may_read = 4, may_write = 2, may_enter = 1;

// What a path is to the service. Only some losses are sure to matter: a master process, for one, reads its key as root.
enum class PathRole : std::uint8_t { setting, log_directory, state_directory, state_entry };

class AccessExaminer {
public:
    explicit AccessExaminer(Condition& condition)
        : condition_(condition), before_(condition.abilities.begin(), condition.abilities.end()) {
        condition_.abilities.clear();
    }

    void examine(std::string const& path, PathRole role) {
        if (trial::is_within_any(path, remote_) || !examined_.insert(path).second) return;
        auto const& status = status_of(path);
        if (has_lost(path, status.has_value()))
            report(path, path + " no longer exists", role == PathRole::log_directory || role == PathRole::state_directory);
        if (!status) return;
        for (ServiceUser const& user : condition_.users)
            if (user.id != "0") examine_rights(path, role, user);
        if (role == PathRole::setting || role == PathRole::state_entry) return;
        examine_filesystem(path);
        if (role == PathRole::log_directory) return;
        std::error_code error;
        std::size_t count = 0;
        for (std::filesystem::directory_iterator it(path, error), end; !error && it != end && ++count <= most_examined_entries;
             it.increment(error))
            if (!it->is_symlink(error)) examine(it->path(), PathRole::state_entry);
    }

private:
    std::optional<struct stat> const& status_of(std::string const& path) {
        auto const [entry, is_new] = statuses_.try_emplace(path);
        if (struct stat status{}; is_new && ::stat(path.c_str(), &status) == 0) entry->second = status;
        return entry->second;
    }

    bool has_lost(std::string const& ability, bool is_present) {
        auto const stamp = static_cast<std::uint32_t>(std::hash<std::string>()(ability));
        if (is_present || before_.contains(stamp)) condition_.abilities.push_back(stamp);
        return !is_present && before_.contains(stamp);
    }

    void report(std::string const& path, std::string const& text, bool is_certain, char const* next = "Restore it.") {
        if (is_certain || condition_.troubles.size() < most_access_troubles)
            condition_.troubles.push_back({one_line(path), one_line(text), next, is_certain});
    }

    // An access control list may grant anything.
    bool permits(std::string const& path, ServiceUser const& user, unsigned right) {
        auto const& status = status_of(path);
        if (!status) return true;
        unsigned const shift = user.id == std::to_string(status->st_uid)                             ? 6
                               : std::ranges::count(user.groups, std::to_string(status->st_gid)) > 0 ? 3
                                                                                                     : 0;
        return (status->st_mode >> shift & right) != 0 || ::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0;
    }

    // The path itself or a directory above it, or nothing if the user has the right.
    std::string obstacle(std::string const& path, ServiceUser const& user, unsigned right) {
        for (std::size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1))
            if (!permits(path.substr(0, slash), user, may_enter)) return path.substr(0, slash);
        bool const is_closed = S_ISDIR(status_of(path)->st_mode) && !permits(path, user, may_enter);
        return is_closed || !permits(path, user, right) ? path : "";
    }

    static std::string name_of_user(std::string const& id) {
        std::string const accounts = machine::text_of_file("/etc/passwd");
        for (std::string_view const line : split_lines(accounts))
            if (line.substr(std::min(line.find(':'), line.size())).starts_with(":x:" + id + ":"))
                return std::string(line.substr(0, line.find(':')));
        return id;
    }

    void examine_rights(std::string const& path, PathRole role, ServiceUser const& user) {
        std::string const account = fmt::format("{} {} {}", path, user.id, user.groups.front());
        std::string const unreadable = obstacle(path, user, may_read);
        std::string const unwritable = obstacle(path, user, may_write);
        bool const lost_reading = has_lost("r" + account, unreadable.empty());
        bool const lost_writing = has_lost("w" + account, unwritable.empty());
        if (!lost_reading && !lost_writing) return;
        std::string const& culprit = lost_reading ? unreadable : unwritable;
        struct stat const status = status_of(culprit).value_or(*status_of(path));
        // A program may protect a file that it has finished.
        bool const is_taken_away = S_ISDIR(status.st_mode) || user.id != std::to_string(status.st_uid) || lost_reading;
        report(culprit,
               fmt::format("its user {} can no longer {} {}, which has the owner {} and the mode {:04o}", name_of_user(user.id),
                           lost_reading ? "read" : "write to", culprit, name_of_user(std::to_string(status.st_uid)),
                           status.st_mode & 07777U),
               lost_writing && is_taken_away && role >= PathRole::state_directory, "Restore its owner and its mode.");
    }

    void examine_filesystem(std::string const& path) {
        struct statvfs space{};
        if (::statvfs(path.c_str(), &space) != 0) return;
        if (has_lost("rw" + path, (space.f_flag & ST_RDONLY) == 0))
            report("read-only", "the filesystem of " + path + " has become read-only", true, "See dmesg, and mount it again.");
        else if (trial::is_full(space))
            report("full", "the filesystem of " + path + " is full", true, "Free some space; see 'df -h' and 'df -i'.");
    }

    Condition& condition_;
    std::set<std::uint32_t> const before_;
    std::vector<std::string> const remote_ = remote_mount_points();
    std::set<std::string> examined_;
    std::map<std::string, std::optional<struct stat>> statuses_;
};

}  // namespace

std::vector<std::string> remote_mount_points() {
    std::vector<std::string> points;
    std::string const table = machine::text_of_file("/proc/self/mounts");
    for (std::string_view line : split_lines(table)) {
        line.remove_prefix(line.find(' ') + 1);
        std::string_view const type = line.substr(line.find(' ') + 1);
        for (char const* const remote : {"nfs", "cifs", "smb", "fuse", "ceph", "autofs", "9p"})
            if (type.starts_with(remote) && !line.starts_with("/ ")) points.emplace_back(line.substr(0, line.find(' ')));
    }
    return points;
}

// The data is not mounted while the service is down.
void examine_access(Service& service) {
    if (service.condition.users.empty()) return;
    AccessExaminer examiner(service.condition);
    for (std::string const& path : service.data) examiner.examine(path, PathRole::state_directory);
    if (std::string const stem = os::service_stem(service.unit); !stem.empty()) {
        for (char const* const parent : {"/var/lib/", "/var/spool/"}) examiner.examine(parent + stem, PathRole::state_directory);
        examiner.examine("/var/log/" + stem, PathRole::log_directory);
    }
    for (auto const* const paths : {&service.reading.named, &service.reading.files})
        for (std::string const& path : *paths) examiner.examine(path, PathRole::setting);
}

}  // namespace clusterd::clients

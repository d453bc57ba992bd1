// Finds and reads the logs of each type of resource.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/databases/redis_configuration.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/edit/edits.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::console_job {
namespace {

constexpr std::size_t most_log_lines = 200;
constexpr std::size_t most_log_files = 4;
constexpr std::size_t most_log_bytes = 64U << 10U;

LogExcerpt excerpt(std::string source, Result<std::string> const& log) {
    std::string_view text = log ? *log : log.error();
    if (text.size() >= most_log_bytes) {
        text.remove_prefix(text.size() - most_log_bytes);
        pop_line(text);
    }
    auto const lines = split_lines(text);
    LogExcerpt end{std::move(source)};
    // After ">>>", Redis repeats an invalid line of its configuration, which may contain a password.
    for (std::size_t index = lines.size() - std::min(lines.size(), most_log_lines); index < lines.size(); ++index)
        if (!lines[index].starts_with(">>> '")) end.text.append(lines[index]).push_back('\n');
    return end;
}

LogExcerpt journal(std::string source, std::vector<std::string> matches) {
    matches.insert(matches.begin(), {"journalctl", "--quiet", "--utc", "--no-hostname", "--output=short-iso",
                                     "--lines=" + std::to_string(most_log_lines)});
    return excerpt(std::move(source), os::output_of(matches, console_tool));
}

class LogFinder {
public:
    explicit LogFinder(ResourceSpec const& resource) : resource_(resource) {}

    std::vector<LogExcerpt> find() {
        std::string const& type = resource_.type;
        if (type == "service") add_service(editing::unit_name(value("unit")));
        if (type == "process" || type == "script" || type == "ocf") add_output();
        if (type == "postgres") add_postgres();
        if (type == "mariadb") add_mariadb();
        if (type == "redis") add_redis();
        if (type == "container") add_container(value("container", "clusterd-" + resource_.name));
        if (type == "vm") add_file("/var/log/libvirt/qemu/" + value("domain") + ".log");
        return std::move(logs_);
    }

private:
    std::string value(std::string const& name, std::string const& fallback = {}) const {
        return resource_.attributes.contains(name) ? resource_.attributes.at(name) : fallback;
    }

    // A server may write to its log's directory, so a link there must not make root show another file.
    void add_file(std::string const& path, std::optional<uid_t> owner = {}) {
        UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW | O_NOCTTY));
        struct stat status{};
        if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink != 1) return;
        if (owner && status.st_uid != *owner) return;
        ::lseek(file.get(), -static_cast<off_t>(most_log_bytes), SEEK_END);  // A shorter file stays at its start.
        logs_.push_back(excerpt(path, os::read_up_to(file.get(), most_log_bytes)));
    }

    void add_service(std::string const& unit) {
        logs_.push_back(log_of_unit(unit));
        auto paths = machine::expand_paths(machine::unit_profile(unit).logs);
        paths.resize(std::min(paths.size(), most_log_files));
        for (std::string const& path : paths) add_file(path);
    }

    // The journal does not learn the cgroup of a process that exits at once, so the shared output is shown too.
    void add_output() {
        std::vector<std::string> matches;
        if (auto const cgroups = os::output_of({"journalctl", "--field=_SYSTEMD_CGROUP"}, console_tool))
            for (std::string_view const cgroup : split_lines(*cgroups))
                if (cgroup.ends_with("/res-" + resource_.name)) matches.push_back("_SYSTEMD_CGROUP=" + std::string(cgroup));
        if (!matches.empty()) logs_.push_back(journal("Output of " + resource_.name, matches));
        logs_.push_back(
            journal("Output of all programs that clusterd started", {"SYSLOG_IDENTIFIER=clusterd", "_TRANSPORT=stdout"}));
    }

    void add_postgres() {
        std::string cluster = value("cluster");
        std::ranges::replace(cluster, '/', '-');
        add_file(cluster.empty() ? std::string(trim_end(value("data"), "/")) + ".clusterd/server.log"
                                 : "/var/log/postgresql/postgresql-" + cluster + ".log");
    }

    void add_mariadb() {
        add_file(value("data") + "/mariadbd.err");
        add_file("/var/log/mysql/error.log");
        add_file("/var/log/mariadb/mariadb.log");
    }

    // The server may rewrite its configuration, so the file that is named there must be the server's own.
    void add_redis() {
        auto configurations = installed_redis_configurations();
        std::erase_if(configurations, [this](RedisConfiguration const& each) { return each.value("dir") != value("data"); });
        if (auto const given = read_redis_configuration(value("config")); given && !given->path.empty()) configurations = {*given};
        struct stat data{};
        if (!configurations.empty() && ::stat(value("data").c_str(), &data) == 0 && data.st_uid != 0)
            add_file(configurations.front().value("logfile"), data.st_uid);
        add_file(value("data") + "/clusterd-server.log");
    }

    void add_container(std::string const& name) {
        logs_.push_back(excerpt(
            "Output of the container " + name,
            os::output_of({value("engine"), "logs", "--tail=" + std::to_string(most_log_lines), "--", name}, console_tool)));
    }

    ResourceSpec const& resource_;
    std::vector<LogExcerpt> logs_;
};

}  // namespace

LogExcerpt log_of_unit(std::string const& unit) {
    return journal("Journal of " + unit, {"--unit=" + unit});
}

std::vector<LogExcerpt> logs_of(ResourceSpec const& resource) {
    return LogFinder(resource).find();
}

}  // namespace clusterd::console_job

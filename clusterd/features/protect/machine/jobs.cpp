#include "clusterd/features/protect/machine/jobs.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/backup_tools.hpp"
#include "clusterd/platform/machine/cron_text.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/unit_script.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

using machine::CronFormat;
using machine::CronJob;

std::string user_cron_table(std::string const& user) {
    return machine::system_names().cron_tables + ("/" + user);
}

void rewrite_cron_file(std::string const& path, std::string const& text) {
    using namespace procedures;
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) throw Stop{exit_failed, path + " has just changed. Repeat the command"};
    auto const keep_owner = [&status](int file) { return ::fchown(file, status.st_uid, status.st_gid) == 0 ? ::fsync(file) : -1; };
    value_or_stop(os::replace_file(path, text, {.mode = status.st_mode & 0777U, .sync = keep_owner}));
}

// The paths, and those in the administrator's scripts among them.
NamedPaths with_paths_of_scripts(Names const& paths, std::string const& source) {
    NamedPaths named;
    for (std::string const& path : paths) {
        named.emplace(path, source);
        if (zone_of(path) != Zone::state || ::access(path.c_str(), X_OK) != 0) continue;
        if (std::string const text = machine::text_of_file(path); text.starts_with("#!"))
            for (std::string const& inner : paths_in(text)) named.emplace(inner, path);
    }
    return named;
}

bool names_marked_path(JobMarks const& marks, NamedPaths const& paths) {
    return std::ranges::any_of(paths, [&marks](auto const& each) {
        return std::ranges::any_of(marks.paths, [&each](std::string const& tree) { return lies_within(each.first, tree); });
    });
}

// A backup that saves a directory above the application's is the machine's own, even if it names the application's too.
bool is_unwanted_backup(JobMarks const& marks, std::string const& command) {
    auto const read = [](std::string const& path) {
        std::error_code error;
        bool const is_text = std::filesystem::file_size(path, error) <= backups::longest_script;
        return std::map<std::string, std::string>{{path, is_text ? machine::text_of_file(path) : ""}};
    };
    for (backups::BackupRun const& run : backups::backups_in("", command, read))
        for (std::string const& root : run.roots)
            for (std::string const& path : marks.paths)
                if (root == "/" || path.starts_with(root + "/") || (marks.omits_backups && lies_within(root, path))) return true;
    return false;
}

// Most programs have the name of their package, such as certbot.
bool runs_marked_package(JobMarks const& marks, std::string const& command) {
    return std::ranges::any_of(machine::words_between(command, ";&|(\n"), [&marks](std::string const& part) {
        Texts const words = machine::words_between(part, " \t");
        return !words.empty() && marks.packages.contains(std::filesystem::path(words.front()).filename());
    });
}

// Such as python3-certbot-nginx for certbot.
Names plugins_of_package(std::string const& package) {
    Names plugins;
    for (auto const& [name, other] : machine::package_manager().installed())
        if (name.find(package + "-") != std::string::npos && std::ranges::count(other.depends, package) > 0) plugins.insert(name);
    return plugins;
}

// Another package's job belongs to that package, whatever it is called and whatever it reads.
bool is_marked_whole(JobMarks const& marks, JobFacts const& job) {
    std::string const name = std::filesystem::path(job.name).stem();
    auto const is_stem = [&name](std::string const& stem) { return name == stem || name.starts_with(stem + "-"); };
    return marks.wanted.contains(job.name) || marks.packages.contains(job.package) ||
           (job.package.empty() && std::ranges::any_of(marks.stems, is_stem));
}

bool has_marked_user(JobMarks const& marks, JobFacts const& job, std::string const& user) {
    return marks.users.contains(user) && (job.package.empty() || user != marks.web_user);
}

void find_timer(JobMarks const& marks, std::string const& unit, std::vector<JobFacts>& jobs, NamedPaths& named) {
    ServiceDescription const timer = described_unit(unit);
    ServiceDescription const service = described_unit(timer.property("Unit"));
    JobFacts job{.name = unit, .service = timer.property("Unit"), .package = package_of(timer.property("FragmentPath"))};
    if (Texts const words = machine::words_between(unit, "."); unit.starts_with("snap.") && marks.packages.contains(words[1])) {
        job.obstacle = fmt::format(
            "this job of a snap runs only on this node, and its changes are not copied while the node is the standby. Remove the "
            "snap, install the package {}, and repeat the command",
            words[1]);
        return jobs.push_back(std::move(job));
    }
    NamedPaths paths = with_paths_of_scripts(paths_of_commands(service), "");
    if (!is_marked_whole(marks, job) && !has_marked_user(marks, job, service.property("User")) &&
        !(job.package.empty() && names_marked_path(marks, paths) && !is_unwanted_backup(marks, script_of_unit(service))))
        return;
    if (timer.property("Transient") == "yes") job.obstacle = "this timer has no file, so it runs only on this node";
    if (!job.package.empty()) job.plugins = plugins_of_package(job.package);
    job.files = own_unit_files(timer);
    std::ranges::copy(own_unit_files(service), std::back_inserter(job.files));
    for (std::string const& name : machine::words_between(service.property("StateDirectory"), " "))
        paths.emplace("/var/lib/" + name, "");
    if (job.package.empty()) named.merge(paths);
    jobs.push_back(std::move(job));
}

void find_cron_file(JobMarks const& marks, std::string const& path, std::vector<JobFacts>& jobs, NamedPaths& named) {
    std::string const text = machine::text_of_file(path);
    std::string const name = std::filesystem::path(path).filename();
    CronFormat const format = machine::cron_format_of(path);
    JobFacts job{.name = path, .package = path == "/etc/crontab" ? "" : package_of(path)};
    // A package's job that asks for systemd leaves the work to a timer.
    bool const is_idle = (format != CronFormat::user_table && layouts::cron_ignores(machine::distribution_family(), name)) ||
                         (!job.package.empty() && text.find("/run/systemd/system") != std::string::npos);
    if (is_idle) return;
    bool const is_whole = is_marked_whole(marks, job) || (format == CronFormat::user_table && marks.users.contains(name));
    std::vector<CronJob> const all = machine::cron_jobs_in(text, format);
    std::size_t own = 0;
    NamedPaths paths;
    for (CronJob const& each : all) {
        NamedPaths its = with_paths_of_scripts(paths_in(each.command), path);
        bool const is_named = job.package.empty() && (names_marked_path(marks, its) || runs_marked_package(marks, each.command)) &&
                              !is_unwanted_backup(marks, each.command);
        if (!is_whole && !has_marked_user(marks, job, each.user) && !is_named) continue;
        ++own;
        paths.merge(its);
    }
    if (own == 0) return;
    if (!machine::group_of_cron_guard(text, format).empty()) own = all.size();
    job.lacks_guard = machine::has_unguarded_cron_job(text, format);
    if (std::filesystem::is_symlink(path))
        job.obstacle = "this job is a link, so it runs only on this node. Replace the link with a copy of its file";
    if (!machine::with_cron_guard(text, format, "")) job.obstacle = "this job is not a shell script, so it runs only on this node";
    if (std::ranges::any_of(all, &CronJob::is_at_boot))
        job.obstacle = "it has a job for @reboot, which cannot follow a group. Make that job a unit";
    if (own < all.size() || path == "/etc/crontab" || path == user_cron_table("root"))
        job.obstacle = "it has a job of the application, which runs only on this node. Give that job its own file in /etc/cron.d";
    if (job.package.empty() && job.obstacle.empty()) named.merge(paths);
    jobs.push_back(std::move(job));
}

}  // namespace

Texts own_unit_files(ServiceDescription const& service) {
    Texts files = service.unit_files;
    std::erase_if(files, [](std::string const& path) {
        return path.starts_with("/run/") || path.find("/service.d/") != std::string::npos || !package_of(path).empty();
    });
    return files;
}

Names paths_of_commands(ServiceDescription const& service) {
    Names paths;
    for (auto const& [name, value] : service.properties)
        if (name.starts_with("Exec") || name.starts_with("Environment") || name == "WorkingDirectory" || name == "ReadWritePaths")
            paths.merge(paths_in(value));
    return paths;
}

std::vector<JobFacts> find_jobs(JobMarks const& marks, NamedPaths& named) {
    std::vector<JobFacts> jobs;
    auto const timers = systemctl::list({"list-units", "--type=timer", "--state=active"}, systemctl::query_timeout);
    if (!timers) throw procedures::Stop{procedures::exit_failed, "systemd does not list its timers"};
    for (systemctl::ListedUnit const& timer : *timers) find_timer(marks, timer.name, jobs, named);
    if (machine::program_path(machine::system_names().cron_program).empty()) return jobs;
    for (std::string const& path : machine::cron_files()) find_cron_file(marks, path, jobs, named);
    return jobs;
}

void guard_cron_files(Texts const& paths, std::string const& group, bool starts_unit) {
    using namespace procedures;
    if (starts_unit && !systemctl::order({"enable", "--now", "--", cron_unit_of(group)}, systemctl::query_timeout))
        throw Stop{exit_failed, cron_unit_of(group) + " does not start. See 'systemctl status " + cron_unit_of(group) + "'"};
    for (std::string const& path : paths) {
        std::string const text = value_or_stop(os::read_file(path, machine::longest_text));
        auto const guarded = machine::with_cron_guard(text, machine::cron_format_of(path), group);
        if (!guarded) throw Stop{exit_failed, path + " has just changed. Repeat the command"};
        if (*guarded != text) rewrite_cron_file(path, *guarded);
    }
}

namespace {

void release_cron_jobs_if(std::function<bool(std::string const& unit)> const& is_released) {
    for (std::string const& pattern : Texts{"/etc/crontab", "/etc/cron.*/*", user_cron_table("*")})
        for (std::string const& path : machine::paths_matching(pattern)) {
            std::string const text = std::filesystem::is_symlink(path) ? "" : machine::text_of_file(path);
            CronFormat const format = machine::cron_format_of(path);
            std::string const group = machine::group_of_cron_guard(text, format);
            if (!group.empty() && is_released(cron_unit_of(group)))
                rewrite_cron_file(path, machine::without_cron_guard(text, format));
        }
}

}  // namespace

void release_cron_jobs(std::string const& unit) {
    release_cron_jobs_if([&unit](std::string const& each) { return each == unit; });
}

void release_cron_jobs_except(Names const& units) {
    release_cron_jobs_if([&units](std::string const& each) { return !units.contains(each); });
}

}  // namespace clusterd::applications

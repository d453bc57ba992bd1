// Finds this machine's backup jobs in cron and in timers, and what each would save. Nothing is run or changed.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/model/messages/backups.hpp"
#include "clusterd/platform/machine/backup_tools.hpp"
#include "clusterd/platform/machine/cron_text.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/unit_script.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fnmatch.h>
#include <algorithm>
#include <filesystem>
#include <set>

namespace clusterd::backups {
namespace {

using procedures::FindBackups;

enum class Reach : std::uint8_t { elsewhere, skips, saves };

bool is_at_or_below(std::string const& path, std::string const& pattern) {
    return pattern == "/" || ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

class BackupSearch {
public:
    explicit BackupSearch(FindBackups const& asked) : asked_(asked), mounts_(procedures::value_or_stop(os::read_mount_table())) {}

    FindBackups::Reply run() {
        for (char const* const pattern :
             {"/etc/cron.*", machine::system_names().cron_tables, "/etc/systemd/system", "/etc/systemd/system/timers.target.wants"})
            for (std::string const& path : machine::paths_matching(pattern)) watch(path);
        for (std::string const& path : machine::cron_files()) read_cron_file(path);
        watch(bacula_settings);
        judge(bacula_settings, bacula_settings, "bacula-dir");
        judge("/etc/bareos/bareos-dir.d", "/etc/bareos/bareos-dir.d", "bareos-dir");
        if (systemctl::is_available())
            for (auto& timer : procedures::value_or_stop(
                     systemctl::properties_of_all("*.timer", "Id,Unit,ActiveState", systemctl::query_timeout)))
                if (timer["ActiveState"] == "active") read_timer(timer["Id"], timer["Unit"]);
        return std::move(reply_);
    }

private:
    void watch(std::string const& path) {
        if (std::ranges::count(reply_.watched, path) > 0) return;
        reply_.watched.push_back(path);
        reply_.stamp += machine::stamp_of(path);
    }

    // The table answers without touching a filesystem, which may hang or be sealed.
    os::MountEntry mount_of(std::string const& path) const {
        os::MountEntry nearest;
        for (os::MountEntry const& each : mounts_)
            if (is_at_or_below(path, each.mount_point) && each.mount_point.size() >= nearest.mount_point.size()) nearest = each;
        return nearest;
    }

    // A script names all kinds of paths. Logs and the like are read in vain, but must not be watched.
    std::map<std::string, std::string> read_files(std::string const& pattern) {
        std::map<std::string, std::string> texts;
        static std::set<std::string> const local{"ext3", "ext4", "xfs", "btrfs", "zfs", "overlay"};
        if (os::MountEntry const mount = mount_of(pattern); mount.mount_point != "/" && !local.contains(mount.type)) return texts;
        if (pattern.starts_with("/var/") && pattern.find('*') != std::string::npos) return texts;
        for (std::string const& path : machine::paths_matching(pattern)) {
            std::error_code error;
            if (texts.size() == 20 || std::filesystem::file_size(path, error) > longest_script) continue;
            std::string const& text = texts[path] = machine::text_of_file(path);
            if (!path.starts_with("/var/") || text.starts_with("#!")) watch(path);
        }
        return texts;
    }

    void read_cron_file(std::string const& path) {
        machine::CronFormat const format = machine::cron_format_of(path);
        if (format != machine::CronFormat::user_table &&
            layouts::cron_ignores(machine::distribution_family(), std::filesystem::path(path).filename().string()))
            return;
        watch(path);
        std::string const text = machine::text_of_file(path);
        if (format == machine::CronFormat::script) return judge(path, path, text);
        std::string script;
        for (std::string_view const line : split_lines(text)) {
            auto const jobs = machine::cron_jobs_in(line, format);
            script += (jobs.empty() ? std::string(line) : jobs.front().command) + "\n";
        }
        judge(path, path, script);
    }

    void read_timer(std::string const& timer, std::string const& unit) {
        machine::ServiceDescription const service = machine::describe_service({.unit = unit}, {.command = true});
        for (auto const* const files : {&service.unit_files, &service.environment_files})
            for (std::string const& path : *files) watch(path);
        judge(timer, unit, script_of_unit(service));
    }

    // A copy is a bind mount, which the tools do not notice if it comes from the same filesystem.
    Reach reach_of(BackupRun const& run, std::string const& path, bool is_copy) const {
        Reach reach = Reach::elsewhere;
        if (std::ranges::any_of(run.excluded, [&path](std::string const& each) { return is_at_or_below(path, each); }))
            return reach;
        std::string const parent = std::filesystem::path(path).parent_path();
        for (std::string const& root : run.roots) {
            if (!is_at_or_below(path, root) && !root.starts_with(path + "/")) continue;
            if (!run.stays_on_filesystem || !is_at_or_below(parent, root)) return Reach::saves;
            dev_t const device = mount_of(root).device;
            if (device != mount_of(parent).device) continue;
            if (is_copy && device == mount_of(std::string(data_copies_directory)).device) return Reach::saves;
            reach = Reach::skips;
        }
        return reach;
    }

    void judge(std::string const& job, std::string const& file, std::string const& script) {
        std::vector<BackupRun> const runs = backups_in(file, script, [this](std::string const& each) { return read_files(each); });
        for (auto const* const paths : {&asked_.mounts, &asked_.copies})
            for (std::string const& path : *paths) {
                std::map<std::string, procedures::BackupJob> by_tool;
                for (BackupRun const& run : runs)
                    if (Reach const reach = reach_of(run, path, paths == &asked_.copies);
                        reach == Reach::saves || (reach == Reach::skips && !by_tool.contains(run.tool)))
                        by_tool[run.tool] = {job, run.file, run.tool, path, reach == Reach::skips};
                for (auto const& each : by_tool) reply_.jobs.push_back(each.second);
            }
    }

    FindBackups const& asked_;
    std::vector<os::MountEntry> const mounts_;
    FindBackups::Reply reply_;
};

}  // namespace

void run_backups_job(JobChannel& channel) {
    procedures::failure_from(
        [&channel] { channel.send(pack(BackupSearch(procedures::unpack<FindBackups>(channel.receive())).run())); });
}

void offer_backup_search(procedures::Performer& performer) {
    performer.offer<FindBackups>([](FindBackups const& asked) { return BackupSearch(asked).run(); });
}

}  // namespace clusterd::backups

#include "resources/replication/redis/start_checks.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace clusterd::redis {
namespace {

// `clusterctl add database redis` falls back to the packages' directory if it cannot read the server's configuration.
Result<Done> check_data_is_not_elsewhere(Settings const& settings) {
    if (settings.data != "/var/lib/redis") return Done{};
    for (RedisConfiguration const& installed : installed_redis_configurations()) {
        if (installed.value("port", "6379") != std::to_string(settings.port)) continue;
        if (!settings.config.empty() && settings.config != installed.path) continue;
        Settings other = settings;
        other.data = installed.value("dir");
        if (!other.data.starts_with('/') || settings.has_directory_of(installed) ||
            data_files(DataDirectory(other), DataLayout(installed)).empty())
            break;
        return Error{
            fmt::format("Redis would not load the data in {}, which is the 'dir' in {}; set the attribute 'data' to that "
                        "directory, or correct that file",
                        other.data, installed.path)};
    }
    return Done{};
}

// Somebody has replaced the snapshot, but the server would load its unchanged append-only files.
Result<Done> protect_ignored_snapshot(DataDirectory const& directory, DataLayout const& layout) {
    std::optional<SnapshotHeader> const header = snapshot_header(directory, layout.snapshot);
    FileStamp const stamp = file_stamp(directory, layout.snapshot).value_or(FileStamp{});
    // A server that has loaded the append-only files saves the same data, without a replication id.
    if (header && header->history.empty() && !is_copied_snapshot(*header, stamp))
        return directory.archive_files(layout.snapshot, layout.log_directory);
    return Error{
        fmt::format("Redis would not load the data in {}, which was replaced, because 'appendonly' is yes. To use it, move "
                    "{} elsewhere. If the snapshot is obsolete, move it elsewhere",
                    directory.path(layout.snapshot), directory.path(layout.log_directory))};
}

}  // namespace

Result<Done> examine_data(Settings const& settings, DataDirectory const& directory, DataLayout const& layout) {
    Provenance const provenance(directory);
    if (!provenance.is_readable()) return Error{"cannot read clusterd's records in " + settings.data + "; check the disk"};
    std::set<std::string> const foreign = provenance.foreign_files(layout);
    if (!foreign.empty()) {
        if (auto const marked = provenance.mark(); !marked) return marked.failure();
        directory.archive(own_log_directory);
    }
    if (!directory.clean_stop() && file_stamp(directory, fmt::format("{}/{}.manifest", own_log_directory, layout.log_name)))
        return Done{};
    // 'appendonly' has just been turned on, or a snapshot has been restored. Redis alone would start empty.
    FileStamps const files = data_files(directory, layout);
    bool const begins_log = layout.loads_log && files.size() == 1 && snapshot_header(directory, layout.snapshot);
    // If append-only files have vanished since a crash, the snapshot may be much older than they were.
    if (begins_log && (provenance.is_marked() || directory.clean_stop() || !provenance.had_log(layout))) {
        DataLayout only_snapshot = layout;
        only_snapshot.loads_log = false;
        // Append-only files under another name may be newer.
        auto const newest = check_all_data_is_loaded(directory, only_snapshot, !directory.clean_stop());
        return newest ? directory.begin_log_with_snapshot(layout.snapshot, layout.log_name) : newest;
    }
    // The number of keys is compared once they are loaded.
    if (directory.clean_stop()) return Done{};
    if (!file_stamp(directory, configuration_file)) {
        if (auto const here = check_data_is_not_elsewhere(settings); !here) return here.failure();
    }
    if (auto const loaded = check_all_data_is_loaded(directory, layout, provenance.is_marked()); !loaded) return loaded.failure();
    if (layout.loads_log && foreign == std::set{layout.snapshot}) return protect_ignored_snapshot(directory, layout);
    return Done{};
}

}  // namespace clusterd::redis

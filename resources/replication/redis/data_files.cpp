#include "resources/replication/redis/data_files.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::redis {
namespace {

// The second up to which a file has the data, or 0 if it is no data file. A snapshot keeps that time when it is copied.
std::int64_t data_time_s(DataDirectory const& directory, std::string const& name) {
    std::optional<FileStamp> const stamp = file_stamp(directory, name);
    if (!stamp || stamp->size == 0) return 0;
    std::int64_t const modified_s = std::max(std::int64_t{1}, stamp->modified_ns / ns_per_second);
    if (name.ends_with(".aof") || file_part(directory, name, 0, 14) == "*2\r\n$6\r\nSELECT") return modified_s;
    std::optional<SnapshotHeader> const header = snapshot_header(directory, name);
    if (!header) return 0;
    return header->begun_s != 0 ? header->begun_s : modified_s;
}

// The files in the directory, and the append-only files in its subdirectories. Other subdirectories may belong to other servers.
std::vector<std::string> possible_data_files(DataDirectory const& directory) {
    std::vector<std::string> names;
    for (auto const& entry : unit_files::entries_of_directory(directory.path(""))) {
        std::string const name = entry.filename();
        if (name.starts_with("clusterd") || name.starts_with("temp-")) continue;
        names.push_back(name);
        for (auto const& inner : unit_files::entries_of_directory(entry)) {
            std::string const part = inner.stem().extension();
            if ((part == ".base" || part == ".incr") && !inner.filename().string().starts_with("temp-"))
                names.push_back(entry.filename() / inner.filename());
        }
    }
    return names;
}

Error passed_over(DataDirectory const& directory, DataLayout const& layout, std::string const& name, bool has_usual_name) {
    std::string cause = "its configuration does not name that file; correct 'dbfilename', 'appendfilename' or 'appenddirname'";
    if (has_usual_name && !layout.loads_log)
        cause = "'appendonly' is no; set it to yes";
    else if (name == layout.snapshot)
        cause = "'appendonly' is yes; set it to no for this start, and then run CONFIG SET appendonly yes";
    else if (has_usual_name)
        cause = "the manifest of the append-only files is missing; restore it";
    return {fmt::format("Redis would not load the data in {}, because {}. If that data is obsolete, move it elsewhere",
                        directory.path(name), cause)};
}

}  // namespace

DataLayout::DataLayout(RedisConfiguration const& configuration)
    : snapshot(configuration.value("dbfilename", "dump.rdb")),
      log_name(configuration.value("appendfilename", "appendonly.aof")),
      log_directory(configuration.value("appenddirname", "appendonlydir")),
      loads_log(configuration.is_on("appendonly")) {}

std::optional<FileStamp> file_stamp(int descriptor) {
    struct statx file{};
    if (statx(descriptor, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &file) != 0 || !S_ISREG(file.stx_mode))
        return std::nullopt;
    auto const in_ns = [](statx_timestamp const& time) -> std::int64_t {
        return std::clamp<std::int64_t>(time.tv_sec, 0, INT64_MAX / ns_per_second - 1) * ns_per_second + time.tv_nsec;
    };
    return FileStamp{.inode = file.stx_ino,
                     .created_ns = (file.stx_mask & STATX_BTIME) != 0 ? in_ns(file.stx_btime) : 0,
                     .modified_ns = in_ns(file.stx_mtime),
                     .size = file.stx_size};
}

// Redis follows a symbolic link to a backup, so this does too. O_PATH gives no access to the content.
std::optional<FileStamp> file_stamp(DataDirectory const& directory, std::string const& name) {
    return file_stamp(UniqueFd(open(directory.path(name).c_str(), O_PATH | O_CLOEXEC)).get());
}

std::string file_part(DataDirectory const& directory, std::string const& name, std::uint64_t offset, std::size_t length) {
    UniqueFd const file = directory.open_file(name, O_RDONLY);
    if (!file || lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0) return {};
    auto const part = os::read_up_to(file.get(), length);
    return part ? *part : std::string();
}

std::optional<SnapshotHeader> snapshot_header(DataDirectory const& directory, std::string const& name) {
    return read_snapshot_header(file_part(directory, name, 0, longest_snapshot_header));
}

FileStamps data_files(DataDirectory const& directory, DataLayout const& layout) {
    std::vector<std::string> names{layout.snapshot, layout.log_name};
    for (auto const& entry : unit_files::entries_of_directory(directory.path(layout.log_directory))) {
        std::string const name = entry.filename();
        bool const is_part = name.ends_with(".aof") || name.ends_with(".rdb") || name.ends_with(".manifest");
        if (name == layout.log_name || (name.starts_with(layout.log_name + ".") && is_part))
            names.push_back(layout.log_directory + "/" + name);
    }
    FileStamps files;
    for (std::string const& name : names)
        if (std::optional<FileStamp> const stamp = file_stamp(directory, name)) files[name] = *stamp;
    return files;
}

Result<Done> check_all_data_is_loaded(DataDirectory const& directory, DataLayout const& layout, bool foreign) {
    FileStamps const usual = data_files(directory, layout);
    bool const has_manifest = usual.contains(layout.log_directory + "/" + layout.log_name + ".manifest");
    auto const is_loaded = [&](std::string const& name) {
        if (!layout.loads_log || name == layout.snapshot) return !layout.loads_log && name == layout.snapshot;
        return usual.contains(name) && has_manifest != (name == layout.log_name);
    };
    std::int64_t loaded_s = 0;
    for (auto const& [name, stamp] : usual)
        if (is_loaded(name)) loaded_s = std::max({loaded_s, std::int64_t{1}, data_time_s(directory, name)});
    for (std::string const& name : possible_data_files(directory)) {
        // A server with an append-only file also saves snapshots of the same data.
        bool const is_spare = usual.contains(name) ? name == layout.snapshot : !foreign;
        // A server whose first start is interrupted leaves append-only files without a manifest.
        bool const is_unfinished =
            !foreign && layout.loads_log && name == layout.log_directory + "/" + layout.log_name + ".1.base.rdb";
        if (is_loaded(name) || is_unfinished || (is_spare && loaded_s != 0)) continue;
        std::int64_t const covered_s = loaded_s != 0 ? std::max(loaded_s, data_time_s(directory, layout.snapshot)) : 0;
        if (data_time_s(directory, name) > covered_s) return passed_over(directory, layout, name, usual.contains(name));
    }
    return Done{};
}

}  // namespace clusterd::redis

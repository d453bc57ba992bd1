// The records that clusterd keeps about a Redis copy, and their text. Pure.
#pragma once

#include "clusterd/core/model/copies.hpp"

#include <map>
#include <optional>
#include <string>

namespace clusterd::redis {

inline constexpr std::size_t longest_record = 4096;
inline constexpr std::size_t longest_files_record = 1U << 20;

// Written to the data directory after the server has saved everything and exited.
struct CleanStop {
    CopyId id = 0;
    std::uint64_t keys = 0;
    bool has_data = false;
    LogPosition position;
    std::string snapshot;  // The name of the RDB file.
    std::string stamp;     // That file's size and modification time.
    bool operator==(CleanStop const&) const = default;
};
std::string encode(CleanStop const& stop);
std::optional<CleanStop> decode_clean_stop(std::string const& text);

// Kept in the run directory while the server runs, for the next agent host.
struct RunRecord {
    enum class Phase : std::uint8_t { starting, steady, rebuilding };
    Phase phase = Phase::starting;
    CopyId id = 0;
    bool operator==(RunRecord const&) const = default;
};
std::string encode(RunRecord const& record);
std::optional<RunRecord> decode_run_record(std::string const& text);

// A reboot, chown and a new hard link change none of this.
struct FileStamp {
    std::uint64_t inode = 0;
    std::int64_t created_ns = 0;  // It is 0 if the filesystem does not store it.
    std::int64_t modified_ns = 0;
    std::uint64_t size = 0;
    [[nodiscard]] bool is_same_file(FileStamp const& other) const { return inode == other.inode && created_ns == other.created_ns; }
    bool operator==(FileStamp const&) const = default;
};
using FileStamps = std::map<std::string, FileStamp>;

// The data files as they were when the server entered a phase.
struct FilesRecord {
    // While `receiving`, the server may store a snapshot that the primary has made.
    enum class Phase : std::uint8_t { running, receiving, crashed, stopped };
    Phase phase = Phase::running;
    std::string boot;
    FileStamp itself;  // The record's own file. It differs if the record comes from a backup.
    FileStamps files;
    bool operator==(FilesRecord const&) const = default;
};
std::string encode(FilesRecord const& record);
std::optional<FilesRecord> decode_files_record(std::string const& text);

}  // namespace clusterd::redis

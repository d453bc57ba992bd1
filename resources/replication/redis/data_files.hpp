// The RDB file and the append-only files of a server, and whether the server would load them.
#pragma once

#include "resources/replication/redis/data_directory.hpp"
#include "resources/replication/redis/file_formats.hpp"

namespace clusterd::redis {

inline constexpr std::int64_t ns_per_second = 1'000'000'000;

struct DataLayout {
    explicit DataLayout(RedisConfiguration const& configuration);

    std::string snapshot;
    std::string log_name;  // The names of all append-only files begin with it.
    std::string log_directory;
    bool loads_log = false;
};

// It is absent unless the descriptor refers to a regular file.
std::optional<FileStamp> file_stamp(int descriptor);
std::optional<FileStamp> file_stamp(DataDirectory const& directory, std::string const& name);
std::string file_part(DataDirectory const& directory, std::string const& name, std::uint64_t offset, std::size_t length);
std::optional<SnapshotHeader> snapshot_header(DataDirectory const& directory, std::string const& name);

// The files that have the layout's names, whether or not the server would load them.
FileStamps data_files(DataDirectory const& directory, DataLayout const& layout);

// Fails if the server would pass over a file that may have the newest data. Files with other names than the layout's count only
// if the copy is foreign or the server would load nothing, because they may be backups.
Result<Done> check_all_data_is_loaded(DataDirectory const& directory, DataLayout const& layout, bool foreign);

}  // namespace clusterd::redis

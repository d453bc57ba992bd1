// The files that clusterd keeps in a Redis server's data directory.
//
// The directory belongs to the server's user, and clusterd runs as root. So no symbolic link in the directory is followed, and
// nothing is changed unless the directory still belongs to that user.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/redis/records.hpp"
#include "resources/replication/redis/settings.hpp"

#include <functional>

namespace clusterd::redis {

inline constexpr char const* clean_stop_file = "clusterd.stopped";
inline constexpr char const* output_file = "clusterd-server.log";
inline constexpr char const* old_data_directory = "clusterd-old";
inline constexpr char const* own_log_directory = "clusterd-log";

class DataDirectory {
public:
    explicit DataDirectory(Settings const& settings) : settings_(settings) {}

    [[nodiscard]] std::string const& resource() const { return settings_.name; }
    [[nodiscard]] std::string path(std::string const& name) const { return settings_.data + "/" + name; }
    // The descriptor is empty if that fails.
    [[nodiscard]] UniqueFd open_file(std::string const& name, int flags) const;
    // Only the server's user can read the file. If the content is unchanged, this also succeeds on a full disk.
    Result<Done> write_for_server(std::string const& name, std::string const& content) const;
    // Replaces a file atomically. `fill` writes and syncs the new file, and returns 0 if it succeeds.
    Result<Done> write_with(std::string const& name, std::function<int(int)> const& fill) const;
    // After a failure or a power cut, the file may be missing or empty.
    void write_unsynced(std::string const& name, std::string const& content) const;
    Result<Done> remove(std::string const& name) const;
    // A file that cannot be read, or is longer than `limit`, counts as empty.
    [[nodiscard]] std::string read(std::string const& name, std::size_t limit) const;
    // Whether there is anything but clusterd's own records, or the directory cannot be read.
    [[nodiscard]] bool has_data_files() const;

    // Redis turns a single file with the name of its append-only file into the base of a new one, even if it is a snapshot.
    Result<Done> begin_log_with_snapshot(std::string const& snapshot, std::string const& log_name) const;
    // After a power cut, the newest append-only file can end in zeros that were never written. Redis repairs a file that is cut
    // short, but refuses one with such an end. So the zeros are removed.
    void trim_unwritten_end(std::string const& aof_directory) const;

    // It is absent if the RDB file has been changed since, for example by the restore of a backup.
    [[nodiscard]] std::optional<CleanStop> clean_stop() const;
    Result<Done> record_clean_stop(CleanStop stop) const;
    Result<Done> forget_clean_stop() const;

    // Makes hard links to the RDB file and the append-only files, which Redis replaces by renaming. The links of an earlier rebuild
    // that did not finish stay as they are.
    Result<Done> keep_old_data(std::string const& snapshot, std::string const& aof_directory) const;
    // The same, but the server's own links are removed, so that it starts empty.
    Result<Done> set_data_aside(std::string const& snapshot, std::string const& aof_directory) const;
    [[nodiscard]] bool has_old_data() const;
    // These take a subdirectory.
    void discard(char const* name) const;
    // Gives it a name with the time, so that it is not taken for the backup of a later rebuild. Returns whether it existed.
    bool archive(char const* name, char const* suffix = "") const;
    void replace_subdirectory(std::string const& name, char const* replacement) const;
    // Keeps the present files under such a name.
    Result<Done> archive_files(std::string const& snapshot, std::string const& aof_directory) const;

private:
    Result<UniqueFd> open() const;
    [[nodiscard]] std::string stamp_of(std::string const& name) const;

    Settings const& settings_;
};

}  // namespace clusterd::redis

// A MariaDB data directory, and the replacement of its data in steps that survive a power cut.
//
// The directory may be a mount point, so new data is built inside it, in .clusterd/new. The name of that subdirectory records
// the progress: "new" is incomplete, "complete" waits for the old data to move to "old", and "incoming" is being moved into place.
#pragma once

#include "resources/replication/mariadb/answers.hpp"

#include <filesystem>
#include <vector>

namespace clusterd::mariadb {

// The database existed before clusterd managed it, so a rebuild sets it aside instead of deleting it.
inline constexpr char const* adopted_marker = "clusterd-foreign";
// A comparison has found this copy different, so a rebuild sets it aside too.
inline constexpr char const* differing_marker = "clusterd-differs";
// The copies may differ. Version 0.2.0 leaves a log of this name in every copy that it loads from a dump.
inline constexpr char const* unverified_marker = "clusterd-setup.err";

class DataDirectory {
public:
    DataDirectory(std::filesystem::path path, std::string user);

    // Checks that the directory belongs to the user, and that it is empty or holds a database.
    Result<Done> check() const;
    bool is_initialized() const;
    // A directory that is missing or cannot be read is not empty.
    bool is_empty() const;
    bool is_being_replaced() const;
    bool is_nearly_full() const;
    // Subdirectories that the server and mariadb-backup would mistake for databases.
    std::vector<std::string> other_directories() const;

    bool has_file(char const* name) const;
    Result<Done> set_marker(char const* name, bool present) const;
    // A note is a small file. One that cannot be read is empty.
    std::string read_note(char const* name) const;
    Result<Done> write_note(char const* name, std::string const& text) const;
    // Puts everything that has been written on the disk.
    Result<Done> flush() const;
    // Links the binary logs into .clusterd/replaced-binlogs.
    Result<Done> save_binary_logs() const;

    std::string work_path() const { return work_; }
    std::string staging_path() const { return work_ / "new"; }
    std::string dump_path() const { return work_ / "dump.sql"; }
    std::uint64_t dump_size() const;
    bool has_unfinished_work() const;
    // Creates an empty staging directory.
    Result<Done> begin_staging() const;
    // Where the primary's binary log ended for the backup in the staging directory.
    Result<BinlogPlace> backup_position() const;
    // A backup contains the tables with a DATA DIRECTORY, but also links to their paths, where this node has its old files.
    Result<Done> remove_staged_links() const;
    // Replaces the data with the content of the staging directory. No server may run on either.
    Result<Done> commit_staging() const;
    // Completes a replacement that was committed, and removes what is left of one that was not.
    Result<Done> recover() const;

    // These access the server's error log. The last returns the first error after `offset`, or an empty string.
    std::uint64_t log_size(std::string const& log) const;
    std::string read_log(std::string const& log, std::uint64_t offset) const;         // At most 256 KiB.
    std::string read_new_lines(std::string const& log, std::uint64_t& offset) const;  // It advances the offset.
    std::string first_error(std::string const& log, std::uint64_t offset) const;

private:
    void finish_replacement() const;

    std::filesystem::path path_;
    std::filesystem::path work_;
    std::string user_;
};

}  // namespace clusterd::mariadb

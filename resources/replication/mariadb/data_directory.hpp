// A MariaDB data directory: the copy's id, and the replacement of the data in steps that survive a power cut.
//
// The directory may be a mount point, so new data is built inside it, in .clusterd/new. The name of that subdirectory records
// the progress: "new" is incomplete, "complete" waits for the old data to move to "old", and "incoming" is being moved into place.
// All files are accessed with the rights of the server's user, because that user can put symbolic links anywhere in the directory.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/result.hpp"

#include <filesystem>

namespace clusterd::mariadb {

struct CopyIdentity {
    CopyId id = 0;
    bool ends_with_process = false;  // The server may have acknowledged transactions that are only in its relay log.
};

class DataDirectory {
public:
    DataDirectory(std::filesystem::path path, std::string user);

    // Checks that the directory belongs to the user, and that it is empty or holds a database.
    Result<Done> check() const;
    bool is_initialized() const;
    // Whether there is a database other than those of a new installation. A directory that cannot be read may have one.
    bool has_user_databases() const;
    bool is_nearly_full() const;

    CopyIdentity identity() const;
    // This needs no free space once the file exists.
    Result<Done> store(CopyIdentity identity) const;
    // A database that clusterd meets for the first time may be the only copy of its data, so a rebuild never deletes it.
    Result<Done> note_foreign_data() const;

    std::string staging_path() const { return work_ / "new"; }
    std::string dump_path() const { return work_ / "dump.sql"; }
    std::uint64_t dump_size() const;
    bool has_unfinished_work() const;
    // Creates an empty staging directory.
    Result<Done> begin_staging() const;
    // Replaces the data with the content of the staging directory. No server may run on either.
    Result<Done> commit_staging() const;
    // Completes a replacement that was committed, and removes what is left of one that was not.
    Result<Done> recover() const;

    // These access the server's error log. The second returns the first error after `offset`, or an empty string.
    std::uint64_t log_size(std::string const& log) const;
    std::string first_error(std::string const& log, std::uint64_t offset) const;

private:
    void finish_replacement() const;

    std::filesystem::path path_;
    std::filesystem::path work_;
    std::string user_;
};

}  // namespace clusterd::mariadb

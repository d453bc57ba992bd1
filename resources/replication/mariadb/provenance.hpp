// The id of a MariaDB copy, and the evidence that only clusterd's server has written to the copy.
//
// The evidence is a seal in the file ibtmp1. Every server replaces that file with its temporary tablespace before it accepts a
// client, except clusterd's server, which is given another name. So a foreign start breaks the seal, and a crash never does.
// The seal's content reveals a restore:
//
// * The inodes and birth times of the seal and of ibdata1 change when the files are created anew.
// * A serial number, which is also kept in clusterd's state directory, goes back with a snapshot or a restore in place.
// * After a clean stop, a digest of the sizes and modification times of the tables' files changes with a partial restore.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/result.hpp"

#include <filesystem>

namespace clusterd::mariadb {

// The name is not hidden, so that "rm -r *" removes the id together with the data.
inline constexpr char const* identity_file = "clusterd-copy.id";

enum class Origin : std::uint8_t {
    own,
    foreign,
    // The copy may be promoted or replaced, but its GTIDs do not describe its data. It never follows, and its promotion begins
    // a log that the other copy cannot follow.
    claimed,
};

struct CopyIdentity {
    CopyId id = 0;
    bool ends_with_process = false;  // The server may have acknowledged transactions that are only in its relay log.
    Origin origin = Origin::own;
    bool sealed = false;  // Version 0.2.0 makes no seal.

    // The identity from the beginning of a rewind until its server answers, or until the copy has been replaced.
    static CopyIdentity half_rewound(bool is_sealed) { return {0, true, Origin::claimed, is_sealed}; }
    bool is_half_rewound() const { return id == 0 && ends_with_process && origin == Origin::claimed; }
};

class Provenance {
public:
    // `serial_file` is outside the data directory. If it is empty, no serial number is kept.
    Provenance(std::filesystem::path data, std::string user, std::string serial_file);

    // What is stored. A database without a valid record is foreign.
    Result<CopyIdentity> identity() const;
    // This needs no free space once the file exists.
    Result<Done> store(CopyIdentity identity) const;

    // Checks the evidence while clusterd's server is stopped. A copy that has changed is stored as foreign, with a new id.
    Result<CopyIdentity> examine(bool foreign_server_runs) const;
    Result<bool> seal_is_intact() const;

    enum class Moment : std::uint8_t {
        staging,  // The data has not replaced the copy yet, so the serial number stays.
        in_use,
        stopped,
    };
    // Vouches for the data as it is, and stores the identity as sealed. No server may run on the data.
    Result<Done> seal(CopyIdentity identity, Moment moment) const;

private:
    std::filesystem::path data_;
    std::string user_;
    std::string serial_file_;
};

}  // namespace clusterd::mariadb

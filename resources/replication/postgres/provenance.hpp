// Finds out from the files whether only clusterd's server has written to a copy.
//
// The file clusterd.seal is replaced whenever the server starts or stops. It names its own inode and birth time and those of
// pg_control, which a restore cannot reproduce and chown does not change. It also has the time of postmaster.opts, which every
// start rewrites, and the last checkpoint, which also reveals single-user mode.
#pragma once

#include "resources/replication/postgres/installation.hpp"

namespace clusterd::postgres {

class Provenance {
public:
    struct Verdict {
        CopyId id = 0;
        bool foreign = false;
    };

    explicit Provenance(Installation const& installation) : installation_(installation) {}

    // It changes nothing, because a restore may be in progress. A copy that has lost its id gets another at the next start.
    // A copy that cannot be read has no id, but is not foreign: a failed disk must not hold up the failover with a question.
    Verdict inspect(bool own_server_runs) const;
    // It fails unless the stopped copy is readable and not foreign.
    Result<Done> check_replaceable() const;

    // Stores the verdict, and gives the copy an id. Returns a setting for the command line that identifies this start.
    Result<std::string> before_start() const;
    // Records the progress of clusterd's own server, unless somebody else has touched the copy.
    void note(Seal::Phase phase) const;
    Result<Done> claim(bool own_server_runs) const;

    // These drop the id of a stopped copy. After the second, the copy can neither follow the peer nor be rewound.
    Result<Done> before_rewind() const;
    Result<Done> before_replacement() const;
    void distrust() const;
    // Gives an id to a complete copy that is about to become the data directory.
    Result<Done> adopt(DataDirectory const& new_copy) const;

private:
    enum class Change : std::uint8_t { none, started_by_hand, unknown };

    Result<Done> check_readable() const;
    std::optional<Seal> stored_seal() const;
    Change change_since(std::optional<Seal> const& seal, bool own_server_runs) const;
    Change change_without_seal() const;
    bool primary_log_continues() const;
    Result<Done> leave_history(bool foreign) const;

    std::uint64_t last_serial() const;
    std::uint64_t next_serial() const;
    Result<Done> write_seal(DataDirectory const& directory, Verdict verdict, Seal::Phase phase) const;
    Result<Done> store(Verdict verdict, Seal::Phase phase) const;

    Installation const& installation_;
};

}  // namespace clusterd::postgres

// Keeps the WAL archive complete when the primary changes. With archive_mode=on, PostgreSQL assumes that the old primary has
// archived every segment that it sent.
//
// The primary publishes the position up to which its log is archived. On both nodes, a slot keeps the log after that position. A
// new primary waits until the old one has stopped archiving, and then queues those segments for its own archiver.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// It has the form of a promotion's slot, but no promotion gets this name.
inline constexpr char const* archive_slot = "clusterd_ffffffffffffffff";

class ArchiveHandover {
public:
    ArchiveHandover(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    // For a server that answers. `peer` has the attributes of the other copy.
    void look(ServerView const& view, CopyProperties const& peer, Instant deadline);
    // For a demoted primary, whose log ends at `end`.
    void note_progress(Lsn end);
    // The peer is the primary, and has every segment that is not archived yet.
    bool peer_can_continue(CopyProperties const& peer) const;
    void publish(bool archiver_runs, CopyState& state) const;
    void forget_server() { mode_is_known_ = false; }

private:
    struct Progress {
        Lsn archived = 0;       // The first segment that may be missing from the archive, or 0 if that is not known.
        Timeline history = 0;   // The first history file that is missing, or 0.
        Timeline timeline = 0;  // This node has archived on this timeline, so its status files are true. It is 0 on a replica.
        bool operator==(Progress const&) const = default;
    };

    void read_mode(Instant deadline);
    void store(Progress const& progress);
    void follow(CopyProperties const& peer);
    void inherit(Timeline timeline, CopyProperties const& peer);
    void record_gap();
    void hold_log(Lsn from, Instant deadline);
    void pass_refused_files(Instant deadline);
    void postpone(std::string const& name);
    void set_status(std::string const& name, std::string const& from, std::string const& to) const;
    void wake_archiver() const;

    Installation const& installation_;
    LocalServer& server_;
    bool mode_is_known_ = false;
    std::uint64_t segment_size_ = 0;  // It is 0 unless archive_mode is on.
    Progress progress_;
    Timeline former_timeline_ = 0;  // A replica's progress is still from there, and the new primary may not have read it.
    std::string unrecorded_gap_;    // The first missing segment.
    Lsn held_ = 0;
    Instant next_look_ = long_ago;
    Instant unreported_since_ = forever;
    Instant next_slot_check_ = long_ago;

    std::map<std::string, std::string> inherited_;  // The status of each file of an earlier timeline that is not archived yet.
    std::map<std::string, int> refusals_;           // How often a postponed file was queued again after another had succeeded.
    std::uint64_t archived_count_ = 0;
    std::uint64_t failed_count_ = 0;
    Instant next_retry_ = long_ago;
};

}  // namespace clusterd::postgres

// After an unclean stop, a copy's fragile tables may differ from its binary log. The copy is then in doubt, until its fragile
// tables have been found equal to the peer's, or it has been replaced. The doubt is stored with the data.
//
// * While either copy is in doubt, the replica reports no id, so it does not become current. The replica makes the comparison.
// * A copy in doubt that has fragile tables of users leaves the promotion to a current peer that did not crash, and is rebuilt.
//   Replaying the log on such tables could carry their damage into other tables.
// * A primary in doubt does not overwrite a copy that may have what the crash has lost. That copy is preserved.
#pragma once

#include "resources/replication/mariadb/background.hpp"
#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/fragile_tables.hpp"

namespace clusterd::mariadb {

class CrashDoubt {
public:
    // What the engine must do with a replica. At most one text is set, and it gives the reason.
    struct Verdict {
        std::string rebuild = {};
        std::string preserve = {};
    };

    explicit CrashDoubt(Settings settings);

    // Call these before each start of the server, and after its process has been seen to end.
    Result<Done> note_start();
    void note_end() const;
    // A transaction that the replica could not finish may have changed fragile tables, and is applied again after the next start.
    void note_failed_replay() const;

    // Whether the copy is rebuilt instead of following the peer.
    bool needs_rebuild(CopyView const& cluster, bool server_runs) const;
    // Why the copy must be preserved instead of being rebuilt, or an empty string.
    std::string objection_to_rebuild(CopyView const& cluster) const;
    // A copy that was made from a primary in doubt needs no comparison. Call the second after the new copy's start.
    void note_rebuild_began(CopyView const& cluster);
    void note_rebuilt() { compared_ = copied_; }
    // Call this just before the replica begins to follow.
    void note_following(CopyView const& cluster, Instant deadline);

    void look_at_stopped(CopyView const& cluster, CopyState& state);
    Verdict look(ServerStatus const& status, CopyView const& cluster, CopyState& state);

private:
    bool has_crashed() const;
    bool leaves_promotion_to_peer(CopyView const& cluster) const;
    bool awaits_comparison(CopyView const& cluster) const;
    Verdict advance_comparison(CopyView const& cluster);
    void end_doubt();

    Settings const settings_;
    DataDirectory const directory_;
    std::string doubt_;     // A name for the running server's doubt. It is empty if there is none.
    std::string compared_;  // The peer's doubt at the last comparison that found no difference.
    std::string comparing_;
    std::string copied_;
    FragileTables before_following_;
    std::string failure_;
    Instant next_attempt_ = long_ago;
    Background<Result<FragileTables>> comparison_;
};

}  // namespace clusterd::mariadb

// Notices that the primary's binary log was reset. The server then uses its GTIDs a second time, so they prove nothing any more.
//
// Each reset begins a generation with a random name, which is stored with the data. Only a rebuild gives a copy the generation
// of the primary, and a copy of another generation neither follows nor confirms anything.
#pragma once

#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"

namespace clusterd::mariadb {

class LogResets {
public:
    explicit LogResets(Settings const& settings) : directory_(settings.data, settings.user) {}

    // Call this when a server answers for the first time.
    void load();
    // `received` is the replica's position from before the status was read. Returns true once for each reset.
    bool look_at_primary(ServerStatus const& status, std::optional<LogPosition> const& received);
    bool replica_is_ahead() const { return replica_was_ahead_; }
    // The server is about to be promoted.
    void forget_log() { state_.clear(); }

    // A peer of an older version shows no generation, and never differs.
    bool differs_from_peer(CopyView const& cluster) const;
    void describe(CopyState& state);

    void note_rebuild_began(CopyView const& cluster);
    void note_rebuilt() { enter(copied_); }

private:
    void enter(std::string const& generation);

    DataDirectory const directory_;
    GtidList state_;
    bool replica_was_ahead_ = false;
    std::string copied_;
    std::string generation_;
    bool is_stored_ = true;  // A log is often reset because the disk is full.
};

}  // namespace clusterd::mariadb

// An append-only file that clusterd turns on for a primary with only snapshots, so that an emergency stop loses no write.
//
// Only the start after a crash or a kill loads it. A clean stop deletes it, and a snapshot that somebody has replaced overrules it.
// Backups, restores and a hand-back therefore see the files that the server's own settings describe.
#pragma once

#include "resources/replication/redis/data_files.hpp"
#include "resources/replication/redis/live_settings.hpp"

namespace clusterd::redis {

class OwnLog {
public:
    OwnLog(DataDirectory const& directory, Client& server, LiveSettings& live)
        : directory_(directory), server_(server), live_(live) {}

    // Returns lines for the server's configuration.
    std::string before_start(RedisConfiguration const& own);
    // Turns the log on, or off if it fails or would fill the disk. Returns a warning.
    std::string look(Info const& info, DataLayout const& layout, Instant deadline);
    bool is_only_ours() const;
    void before_stop(Info const& info, Instant deadline);
    void after_stop(DataLayout const& layout) const;
    // The next start loads the snapshot. Returns whether there was a log.
    bool set_aside() const;

private:
    bool was_configured() const;
    bool can_be_replayed() const;
    bool is_older_than(std::string const& snapshot) const;

    DataDirectory const& directory_;
    Client& server_;
    LiveSettings& live_;
    std::optional<bool> applies_;  // To the running server.
    bool becomes_users_ = false;   // Its files have asked for a log since its start.
    Instant next_attempt_ = long_ago;
};

}  // namespace clusterd::redis

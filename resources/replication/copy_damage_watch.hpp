// Follows the clues in a server's log, and reports damage that two searches have found (core/model/copy_faults.hpp).
// A replica also reads the part that is damaged on the primary.
#pragma once

#include "resources/replication/engine.hpp"

#include <future>

namespace clusterd {

class CopyDamageWatch {
public:
    // Call this after each look at the server. It never waits for a search.
    void complete(Instant now, Engine& engine, CopyView const& cluster, CopyState& state);

private:
    void take(Instant now, DamageFinding found);
    void collect_clues(Instant now, Engine& engine);
    void begin_search(Instant now, Engine const& engine, std::string const& question);
    void describe(CopyState& state) const;

    CopyRole role_ = CopyRole::unknown;
    Instant next_reading_ = long_ago, next_search_ = long_ago, began_ = long_ago;
    Clues pending_, searched_;
    std::map<std::string, Instant> harmless_until_;
    std::future<DamageFinding> search_;

    Clues part_;  // The last search has found it damaged.
    std::string damage_;
    bool is_fresh_ = false;  // The server has had its present role since that search.
    std::string question_, answer_;
};

}  // namespace clusterd

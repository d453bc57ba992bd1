// Works out a copy's obstacle and hindrance (core/model/copy_trouble.hpp) from the driver's calls and the engine's states.
#pragma once

#include "clusterd/core/model/copies.hpp"

#include <functional>
#include <string>
#include <utility>

namespace clusterd {

class TroubleWatch {
public:
    // `find_obstacle` returns what the server's installation lacks. It is called only after a refused start.
    explicit TroubleWatch(std::function<std::string()> find_obstacle) : find_obstacle_(std::move(find_obstacle)) {}

    void start_refused() { next_search_ = long_ago; }
    // The result of a call to follow the primary or to rebuild. It is empty after a success.
    void join_ended(std::string error) { join_failure_ = std::move(error); }
    // Adds the attributes. Returns true if the obstacle has just disappeared.
    bool complete(Instant now, CopyState& state);

private:
    std::string hindrance(CopyState const& state) const;
    void remember_failed_start(Instant now, CopyState& state);

    std::function<std::string()> find_obstacle_;
    std::string obstacle_, join_failure_, rebuild_failure_, failed_start_;
    Instant start_failed_at_ = long_ago;
    Instant next_search_ = forever;
    Instant hindered_since_ = forever;
    CopyRole role_ = CopyRole::unknown;
};

}  // namespace clusterd

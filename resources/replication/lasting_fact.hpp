// Tells a condition that lasts from one that passes.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <string>
#include <utility>

namespace clusterd {

// A shorter wait for a lock is part of ordinary work.
inline constexpr Duration notable_lock_wait = std::chrono::seconds(9);

class LastingFact {
public:
    // Whether each call of the last `limit` has had this name. The empty name means that there is no such condition.
    bool has_lasted(Instant now, std::string const& name, Duration limit) {
        if (std::exchange(name_, name) != name) since_ = now;
        return !name.empty() && now - since_ >= limit;
    }

private:
    std::string name_;
    Instant since_ = long_ago;
};

}  // namespace clusterd

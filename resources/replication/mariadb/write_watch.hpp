// Notices a primary that answers, but takes no writes because of a setting or a lock.
#pragma once

#include "resources/replication/lasting_fact.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

class WriteWatch {
public:
    // Call this at each look at a primary. It asks the server every five seconds.
    void look(Session& server, CopyState& state, Instant deadline);

private:
    Instant due_ = long_ago;
    LastingFact queue_;
    std::string setting_, lock_wait_;
};

}  // namespace clusterd::mariadb

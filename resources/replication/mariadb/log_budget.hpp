// Limits binary logs that exist only for clusterd to half of the space that is still free. The oldest files go first.
#pragma once

#include "resources/replication/mariadb/background.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

class LogBudget {
public:
    explicit LogBudget(Settings settings) : settings_(std::move(settings)) {}

    // It works in a thread, because a commit that waits for the replica can hold the log's lock.
    void look(int server);

private:
    Settings const settings_;
    Instant due_ = long_ago;
    Background<Result<Done>> work_;
};

}  // namespace clusterd::mariadb

// Makes the scheduled events run on whichever server is the primary.
//
// A replica gives every event that it receives the status SLAVESIDE_DISABLED, even one that the primary has disabled. So the true
// statuses travel with the shared settings, and are stored without logging. The replica's scheduler is off.
#pragma once

#include "resources/replication/engine.hpp"
#include "resources/replication/mariadb/session.hpp"

namespace clusterd::mariadb {

class ScheduledEvents {
public:
    // `configured` says whether the configuration files turn the scheduler on.
    static Result<SharedSettings> of_primary(Session& server, bool configured, Instant deadline);

    void take(SharedSettings primary) { primary_ = std::move(primary); }
    [[nodiscard]] bool primary_has_events() const { return primary_.size() > 1; }
    [[nodiscard]] bool scheduler_is_wanted(bool configured) const;

    Result<Done> store_statuses(Session& server, Instant deadline) const;
    // Also puts the events into the scheduler's queue. The relay log must have been applied.
    Result<Done> activate(Session& server, Instant deadline) const;

private:
    [[nodiscard]] std::string wanted_status(Row& event) const;

    SharedSettings primary_;
};

}  // namespace clusterd::mariadb

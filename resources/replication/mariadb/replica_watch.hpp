// Asks the peer's replica how much it has received. A MariaDB primary does not show what its replica has acknowledged.
//
// The queries run in a thread, so that an unreachable peer does not delay the engine.
#pragma once

#include "resources/replication/mariadb/settings.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>

namespace clusterd::mariadb {

class ReplicaWatch {
public:
    explicit ReplicaWatch(Settings settings);
    ReplicaWatch(ReplicaWatch const&) = delete;
    ReplicaWatch& operator=(ReplicaWatch const&) = delete;
    ~ReplicaWatch();

    // The watch starts inactive. Deactivating it forgets the position, and does not wait for a query.
    void set_active(bool active);
    // The replica is asked less often once it has had this end of the primary's log for a while.
    void expect(LogPosition const& end);
    // It is absent if the replica is not connected to a primary, or if it cannot be asked.
    std::optional<LogPosition> received() const;
    // Why the peer refuses the login, or an empty string.
    std::string problem() const;

private:
    void watch();
    Result<std::optional<LogPosition>> ask(Session& session) const;

    Settings const settings_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    bool active_ = false;
    std::optional<LogPosition> received_;
    LogPosition expected_;
    Instant idle_from_ = long_ago;
    std::string problem_;
    std::atomic<bool> ending_ = false;
    std::thread thread_;
};

}  // namespace clusterd::mariadb

// Watches the daemon for all pages of one role, so that the load on the daemon does not grow with the number of pages.
// Its thread is idle while no page is open. Thread-safe.
#pragma once

#include "clusterd/programs/console/api/event_stream.hpp"
#include "clusterd/programs/console/api/status_changes.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

#include <condition_variable>
#include <thread>
#include <vector>

namespace clusterd::console {

class LiveFeed {
public:
    static constexpr std::size_t most_streams = 48;

    explicit LiveFeed(Cluster& cluster) : cluster_(cluster) {}
    ~LiveFeed();
    LiveFeed(LiveFeed const&) = delete;
    LiveFeed& operator=(LiveFeed const&) = delete;

    // Returns false if there are too many streams. A stream is dropped when its connection has released it.
    bool add(std::shared_ptr<EventStream> const& stream);
    void broadcast(std::string_view event, std::string_view json);

private:
    struct Subscriber {
        std::weak_ptr<EventStream> stream;
        bool has_status = false;
    };

    void run();
    std::optional<Identity> wait_for_subscriber();
    bool forward_events(Identity const& identity, Clock::duration wait);
    bool forward_status(Identity const& identity);
    bool report_failure(Answer const& answer);

    Cluster& cluster_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<Subscriber> subscribers_;
    bool stopping_ = false;
    std::thread thread_;

    // Only the thread uses these.
    StatusChanges changes_;
    std::optional<std::string> last_event_;
};

}  // namespace clusterd::console

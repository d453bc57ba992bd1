// Makes sure that clients learn at once when their TCP connections to a virtual IP address are gone.
//
// The node that has the address keeps its peer's list of the connections up to date. The node that gets the address sends a tickle
// to each of them. All methods are called on the loop's thread and return at once: the lists and all work on them belong to a
// thread of ordinary priority.
#pragma once

#include "clusterd/adapters/connections/ledger.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace clusterd {

class ConnectionKeeper {
public:
    struct Callbacks {
        std::function<void(std::string const& update)> send;
        std::function<void(std::size_t connections)> received_changed;
        std::function<void(std::string const& why)> failed;  // It is called only for the first failure.
    };
    ConnectionKeeper(Loop& loop, Callbacks callbacks);
    ~ConnectionKeeper();
    ConnectionKeeper(ConnectionKeeper const&) = delete;
    ConnectionKeeper& operator=(ConnectionKeeper const&) = delete;

    void configure(std::map<std::string, IpAddress> addresses_by_resource);
    void online(std::string const& resource, bool here);
    void nothing_online();
    // `watcher` is called when an address that is not spared is stopped. Its result later gets the number of open connections.
    using Watcher = std::function<std::function<void(std::size_t)>(std::string const& resource)>;
    void watch_departures(Watcher watcher) { watcher_ = std::move(watcher); }
    // While an address is spared, this node's sockets on it stay open although the peer has the address.
    void spare(IpAddress const& address, bool spared);

    // Lists are sent only between these two calls, because an older peer does not know them.
    void peer_wants_lists();
    void peer_lost();
    void take(std::string_view update);
    // No tickles are sent while the connections finish on the peer. The responses would go there too, and each tickle would stay in
    // this node's connection tracking and block the client's port.
    void postpone_tickles(IpAddress const& address) { postponed_.insert(address); }
    void resume_tickles(IpAddress const& address, bool all_finished);
    // Resets the connections of an update from the peer, if their address is online here.
    void reset(std::string update);

private:
    class WaitingJobs {
    public:
        void add(int count);
        bool any_within(Duration time);

    private:
        std::mutex mutex_;
        std::condition_variable changed_;
        int count_ = 0;
    };
    struct Lists {
        connections::SentLists sent;
        connections::ReceivedLists received;
        std::string counters_when_complete;
        bool found_none = false;   // The last look found no connection.
        WaitingJobs waiting_jobs;  // Only this member is also used by the loop's thread.
    };
    using Completion = std::function<void()>;
    using Alarms = std::shared_ptr<std::vector<UniqueFd> const>;

    // Runs `job` on the thread, and then its result, if there is one, on the loop.
    void with_lists(std::function<Completion(Lists&)> job);
    void at_time(Loop::HandlePtr& timer, Duration delay, Completion work);
    void address_came(IpAddress const& address);
    void address_left(IpAddress const& address, std::function<void(std::size_t)> counted = {});
    void look_after(Duration delay);
    void look();
    Completion look_when_changed(Lists& lists, std::set<IpAddress> const& addresses);
    void look_after_packet(Alarms alarms, Duration pause);
    void send(std::vector<std::string> const& updates) const;
    void schedule_tickles(IpAddress const& address, std::size_t round);
    void tickle(IpAddress const& address, std::size_t round);
    bool is_configured(IpAddress const& address) const;
    void report(std::string const& why);

    Loop& loop_;
    Callbacks const callbacks_;
    Watcher watcher_;
    std::map<std::string, IpAddress> addresses_;
    std::map<IpAddress, Loop::HandlePtr> served_;  // The addresses that are online here, each with the timer of its next tickles.
    std::set<IpAddress> spared_, postponed_;
    bool peer_wants_lists_ = false;
    bool looking_ = false;       // A look is scheduled or running.
    bool look_is_owed_ = false;  // The running look may have missed an address or a request of the peer.
    bool reported_ = false;
    Loop::HandlePtr look_timer_;
    Alarms alarms_;
    std::vector<Loop::HandlePtr> alarm_watches_;
    std::shared_ptr<Lists> const lists_ = std::make_shared<Lists>();
    std::optional<IoThread> thread_;  // It starts with the first job.
};

}  // namespace clusterd

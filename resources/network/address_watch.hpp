// One thread that keeps an eye on all of a host's cluster addresses, repeats their announcements and renews their lifetimes.
//
// Called by the ip-address driver. It sleeps until the kernel tells of a change (netlink) or an announcement is due: an address
// removed by hand, an interface that is down, gone or without carrier is known within the millisecond. Thread-safe.
//
// It is this thread that renews lifetimes, not the worker: renewing adds an address that was taken off, so it must exclude the driver's
// stop() (forget() below) and end with the host at an emergency stop; and it may wait for a lock of the kernel's, as the worker must not.
#pragma once

#include "resources/network/lifetime.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/netlink_monitor.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

namespace clusterd::net {

// Why an interface in this state cannot carry traffic, with the next step. Empty if it can.
std::string link_obstacle(std::string const& interface, bool exists, bool up, bool carrier);

class AddressWatch {
public:
    // Of the network namespace of the thread that first asked for it; ends with its last user.
    static Result<std::shared_ptr<AddressWatch>> shared();

    struct Watched {
        IpAddress address;
        int prefix = 0;
        Link link;
        // Called once, on the watch's thread: what happened, and whether starting it here again can help. It must not call the
        // watch.
        std::function<void(std::string message, bool restart_here)> lost;
        // Announcements: how many (at 0, 50, 250 ms, 1 s, 2 s, then every 200 ms), and whether one may leave at this moment.
        int announcements = 0;
        std::function<bool()> may_announce;
        Lifetime lifetime = {};
        // Called like `lost` when the interface goes down or loses its carrier while the address stays on it, and with an empty
        // text when the interface works again.
        std::function<void(std::string const& obstacle)> blocked = {};
        bool deprecated = false;  // An IPv6 address that is not is deprecated as soon as the node has one of its own beside it.
        AddressOptions options = {};
        std::string parent = {};  // The parent's name if `link` is the macvlan of a virtual MAC address.
    };
    std::uint64_t watch(Watched watched);
    void forget(std::uint64_t id);  // after it returned, `lost` isn't running and won't be called, and nothing is renewed
    bool watches(std::uint64_t id);         // false: it was lost since, or forgotten
    void announce_again(std::uint64_t id, int times);  // beginning now; never waits

    explicit AddressWatch(NetlinkMonitor monitor, UniqueFd wake_fd);
    ~AddressWatch();

private:
    struct Entry {
        Watched watched;
        Instant begun;
        Instant next;  // announcement; `forever` when none is left
        Instant renewal;  // `forever` where it has no lifetime
        int announced = 0, to_announce = 0;
        bool lost = false;
        bool fresh = true;           // The interface may have changed between the driver's look at it and the watch's start.
        bool review_source = true;  // Another IPv6 address may have appeared on the interface.
        Instant yielded_at = long_ago;  // yield_to()
    };
    void run();
    void read_events();
    void on_message(int type, void const* body, std::size_t size);
    void verify(Entry& entry);
    void link_changed(Entry& entry, bool up, bool carrier);
    static void moved(Entry& entry, Mac const& mac);
    void lose(Entry& entry, std::string message, bool restart_here);
    void lose_interface(Entry& entry, bool exists);
    void take_requests();
    void review_entries();
    static void deprecate_if_possible(Entry& entry);
    Instant yield_due();
    static void yield_to(Entry& entry, AddressOnLink const& secondary);
    bool is_watched(IpAddress const& address) const;
    Instant announce_due();
    Instant renew_due();
    Instant restore_settings_due();
    Duration renew(Entry& entry);
    void wake();

    NetlinkMonitor monitor_;
    UniqueFd const wake_fd_;
    std::mutex mutex_;  // held while `lost` is called: that is what makes forget() a promise
    std::map<std::uint64_t, Entry> entries_;
    std::uint64_t last_ = 0;
    bool ending_ = false;
    Instant yield_at_ = forever;  // a secondary IPv4 address has appeared
    Instant settings_due_ = forever;
    std::mutex request_mutex_;
    std::map<std::uint64_t, int> requests_;  // announcements asked for
    std::thread thread_;
};

}  // namespace clusterd::net

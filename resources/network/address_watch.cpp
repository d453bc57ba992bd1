// Watches cluster addresses by netlink events and repeats their announcements. See address_watch.hpp.
#include "resources/network/address_watch.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/net/macvlan.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <set>
#include <utility>

namespace clusterd::net {
namespace {

using std::chrono::milliseconds;

constexpr unsigned lower_up = 0x10000;             // IFF_LOWER_UP
constexpr Duration retry_pace = milliseconds(20);  // of an announcement that may not leave yet
constexpr Duration retry_for = std::chrono::seconds(30);
constexpr Duration renew_again = milliseconds(20);  // where the permit known is too old for a lifetime: a newer one is on its way
constexpr Duration slow_renewal = milliseconds(5);
constexpr Duration before_yielding = milliseconds(250);        // by then, a floating address that was just added is watched
constexpr Duration between_yields = std::chrono::seconds(10);  // addresses in two agent hosts must not yield to each other for ever
constexpr Duration macvlan_settings_pace = std::chrono::seconds(1);
constexpr Duration other_settings_pace = std::chrono::seconds(10);
constexpr Duration after_settings_event = milliseconds(10);  // One look covers a whole run of sysctl.

// Every renewal of a lifetime is told to all listeners. Nothing here is to be learned from a new primary IPv4 address: it needn't wake us.
void ignore_new_primary_addresses(int netlink_fd) {
    sock_filter code[] = {
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, offsetof(nlmsghdr, nlmsg_type)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 5, htons(RTM_NEWADDR)},  // BPF reads big-endian, netlink writes as the machine does
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, NLMSG_HDRLEN + offsetof(ifaddrmsg, ifa_family)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, AF_INET},
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, NLMSG_HDRLEN + offsetof(ifaddrmsg, ifa_flags)},
        {BPF_JMP | BPF_JSET | BPF_K, 1, 0, IFA_F_SECONDARY},
        {BPF_RET | BPF_K, 0, 0, 0},
        {BPF_RET | BPF_K, 0, 0, 0xffffffff},
    };
    sock_fprog const program{8, code};
    setsockopt(netlink_fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

constexpr int after_a_move = 3;  // announcements

std::optional<Mac> mac_of(ifinfomsg const& link, std::size_t size) {
    auto left = static_cast<int>(size - NLMSG_ALIGN(sizeof link));
    for (rtattr const* a = IFLA_RTA(&link); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
        Mac mac;
        if (a->rta_type != IFLA_ADDRESS || RTA_PAYLOAD(a) != mac.size()) continue;
        std::memcpy(mac.data(), RTA_DATA(a), mac.size());
        return mac;
    }
    return std::nullopt;
}

IpAddress ipv4_address_of(ifaddrmsg const& message, std::size_t size) {
    IpAddress address;
    auto left = static_cast<int>(size - NLMSG_ALIGN(sizeof message));
    for (rtattr const* a = IFA_RTA(&message); RTA_OK(a, left); a = RTA_NEXT(a, left))
        if (a->rta_type == IFA_LOCAL && RTA_PAYLOAD(a) == 4) std::memcpy(address.bytes.data(), RTA_DATA(a), 4);
    return address;
}

Duration since_begin(int announcement) {
    static constexpr std::array<milliseconds, 5> first{milliseconds(0), milliseconds(50), milliseconds(250), milliseconds(1000),
                                                       milliseconds(2000)};
    auto const i = static_cast<std::size_t>(announcement);
    return i < first.size() ? first[i] : first.back() + milliseconds(200) * (announcement - static_cast<int>(first.size()) + 1);
}

}  // namespace

std::string link_obstacle(std::string const& interface, bool exists, bool up, bool carrier) {
    if (!exists) return fmt::format("interface {} does not exist on this node", interface);
    if (!up) return fmt::format("interface {0} is down; run 'ip link set {0} up'", interface);
    if (!carrier) return fmt::format("interface {} has no carrier; check the cable and the switch", interface);
    return {};
}

Result<std::shared_ptr<AddressWatch>> AddressWatch::shared() {
    static std::mutex mutex;
    static std::weak_ptr<AddressWatch> current;
    std::lock_guard lock(mutex);
    if (auto watch = current.lock()) return watch;
    auto monitor = NetlinkMonitor::open({RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV4_NETCONF});
    UniqueFd wake(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!monitor || !wake) return Error{"can't listen to the kernel's netlink events: " + (monitor ? errno_text() : monitor.error())};
    ignore_new_primary_addresses(monitor->fd());
    auto watch = std::make_shared<AddressWatch>(std::move(*monitor), std::move(wake));
    current = watch;
    return watch;
}

AddressWatch::AddressWatch(NetlinkMonitor monitor, UniqueFd wake_fd) : monitor_(std::move(monitor)), wake_fd_(std::move(wake_fd)) {
    thread_ = std::thread([this] {
        pthread_setname_np(pthread_self(), "addresses");
        run();
    });
}

AddressWatch::~AddressWatch() {
    {
        std::lock_guard lock(mutex_);
        ending_ = true;
    }
    wake();
    thread_.join();
}

void AddressWatch::wake() {
    std::uint64_t const one = 1;
    [[maybe_unused]] ssize_t const n = write(wake_fd_.get(), &one, sizeof one);  // fails only where a wake-up is pending already
}

std::uint64_t AddressWatch::watch(Watched watched) {
    std::uint64_t id = 0;
    {
        std::lock_guard lock(mutex_);
        Instant const now = boot_now();
        id = ++last_;
        settings_due_ = std::min(settings_due_, now + after_settings_event);
        // A driver that is replaced because the timing has changed ends in the background. It must not renew the lifetime meanwhile.
        for (auto& [former_id, former] : entries_)
            if (former.watched.address == watched.address && former.watched.link.index == watched.link.index) former.renewal = forever;
        int const announcements = watched.announcements;
        Instant const next = announcements > 0 ? now : forever, renewal = watched.lifetime.renew_every.count() > 0 ? now : forever;
        entries_.emplace(id, Entry{std::move(watched), now, next, renewal, 0, announcements});
    }
    wake();
    return id;
}

bool AddressWatch::watches(std::uint64_t id) {
    std::lock_guard const lock(mutex_);
    auto const it = entries_.find(id);
    return it != entries_.end() && !it->second.lost;
}

void AddressWatch::forget(std::uint64_t id) {
    std::lock_guard lock(mutex_);
    entries_.erase(id);
}

void AddressWatch::announce_again(std::uint64_t id, int times) {
    {
        std::lock_guard lock(request_mutex_);
        requests_[id] = times;
    }
    wake();
}

void AddressWatch::take_requests() {
    std::lock_guard lock(request_mutex_);
    Instant const now = boot_now();
    for (auto const& [id, times] : requests_) {
        auto const it = entries_.find(id);
        if (it == entries_.end() || times <= 0) continue;
        Entry& e = it->second;
        if (e.next != forever && e.to_announce - e.announced > times) continue;  // more than that is on its way
        e.begun = e.next = now;
        e.announced = 0;
        e.to_announce = times;
    }
    requests_.clear();
}

void AddressWatch::review_entries() {
    for (auto& [id, e] : entries_) {
        if (std::exchange(e.fresh, false))
            if (auto const now = find_link(e.watched.link.name); now && *now) link_changed(e, (*now)->up, (*now)->carrier);
        if (std::exchange(e.review_source, false)) deprecate_if_possible(e);
    }
}

// The node's own address may come later than the floating one: after a reload of the network, or by autoconfiguration.
void AddressWatch::deprecate_if_possible(Entry& entry) {
    Watched& w = entry.watched;
    if (entry.lost || w.deprecated || !w.address.v6) return;
    auto const local = list_addresses();
    if (!local || !should_be_deprecated(*local, w.address, w.link.index)) return;
    // The change would add an address that has just been removed.
    if (std::none_of(local->begin(), local->end(), [&](AddressOnLink const& a) { return a.address == w.address && a.link == w.link.index; })) return;
    if (entry.renewal != forever) entry.renewal = boot_now();
    else if (!set_lifetime(w.address, w.prefix, w.link.index, 0, true, w.options)) return;
    w.deprecated = true;
}

bool AddressWatch::is_watched(IpAddress const& address) const {
    return std::any_of(entries_.begin(), entries_.end(), [&](auto const& each) { return each.second.watched.address == address; });
}

// IPv4 takes the first address of a subnet as the source. If the node's own address was added after a floating one, as in a reload of
// the network, the floating one is removed and added again. Its connections survive that.
Instant AddressWatch::yield_due() {
    if (yield_at_ > boot_now()) return yield_at_;
    yield_at_ = forever;
    auto const local = list_addresses();
    if (!local) return forever;
    for (AddressOnLink const& own : *local) {
        if (own.address.v6 || !own.deprecated || is_watched(own.address)) continue;
        for (AddressOnLink const& earlier : *local) {  // in the kernel's order, in which they would be promoted
            if (earlier.link != own.link || earlier.prefix != own.prefix || !in_subnet(earlier.address, {own.address, own.prefix})) continue;
            auto const entry = std::find_if(entries_.begin(), entries_.end(), [&](auto const& each) { return each.second.watched.address == earlier.address; });
            if (entry == entries_.end()) break;
            yield_to(entry->second, own);
        }
    }
    return forever;
}

void AddressWatch::yield_to(Entry& entry, AddressOnLink const& secondary) {
    Watched const& w = entry.watched;
    if (entry.lost || w.link.index != secondary.link || boot_now() - entry.yielded_at < between_yields) return;
    bool const expires = entry.renewal != forever;
    std::uint32_t const seconds = expires ? lifetime_for(w.lifetime.permit_end() - boot_now(), w.lifetime.alone) : 0;
    if (expires && seconds == 0) return;
    entry.yielded_at = boot_now();
    // If adding fails, the event of the removal reports the address as lost.
    if (remove_address(w.address, w.prefix, w.link.index)) (void)add_address(w.address, w.prefix, w.link.index, seconds, false, w.options);
}

void AddressWatch::run() {
    for (;;) {
        Instant next;
        {
            std::lock_guard lock(mutex_);
            if (ending_) return;
            take_requests();
            review_entries();
            next = std::min({announce_due(), renew_due(), yield_due(), restore_settings_due()});
        }
        pollfd fds[] = {{monitor_.fd(), POLLIN, 0}, {wake_fd_.get(), POLLIN, 0}};
        poll(fds, 2, next == forever ? -1 : ms_left(next));
        std::uint64_t drained = 0;
        [[maybe_unused]] ssize_t const n = read(wake_fd_.get(), &drained, sizeof drained);
        std::lock_guard lock(mutex_);
        read_events();
    }
}

// Sends what is due; returns when the next one is.
Instant AddressWatch::announce_due() {
    Instant const now = boot_now();
    Instant next = forever;
    for (auto& [id, e] : entries_) {
        if (e.lost || e.next == forever) continue;
        if (e.next <= now) {
            bool const sent = e.watched.may_announce && e.watched.may_announce() && announce(e.watched.address, e.watched.link);
            if (sent) {
                if (e.announced++ == 0) e.begun = now;  // the others keep their distance from the first that left
                e.next = e.announced < e.to_announce ? e.begun + since_begin(e.announced) : forever;
            } else {
                e.next = now - e.begun < retry_for ? now + retry_pace : forever;
            }
        }
        next = std::min(next, e.next);
    }
    return next;
}

// udev applies the machine's settings to each new interface, and `sysctl --system` applies them to all. The kernel reports a change of
// rp_filter, but not of the other settings.
Instant AddressWatch::restore_settings_due() {
    Instant const now = boot_now();
    if (settings_due_ > now) return settings_due_;
    settings_due_ = forever;
    std::set<std::pair<int, bool>> seen;
    for (auto& [id, e] : entries_) {
        Watched const& w = e.watched;
        if (e.lost || !seen.emplace(w.link.index, w.address.v6).second) continue;
        settings_due_ = std::min(settings_due_, now + (w.parent.empty() ? other_settings_pace : macvlan_settings_pace));
        if (!w.address.v6) keep_secondaries(w.link.index);
        if (w.parent.empty()) continue;
        auto const parent = find_link(w.parent);
        if (!parent || !*parent) continue;
        auto const restored = restore_macvlan_settings(w.link.name, **parent);
        if (!restored)
            lose(e, restored.error(), true);
        else if (!restored->empty())
            fmt::print(stderr, "cluster-agent: another program changed kernel settings that {} needs; clusterd has set {}\n", w.link.name, fmt::join(*restored, " "));
    }
    return settings_due_;
}

Instant AddressWatch::renew_due() {
    Instant next = forever;
    for (auto& [id, e] : entries_) {
        if (e.lost || e.renewal == forever) continue;
        if (e.renewal <= boot_now()) e.renewal = boot_now() + renew(e);
        next = std::min(next, e.renewal);
    }
    return next;
}

// The kernel counts from when it gets to it, which may be late: then it is told again, with what is left by now. Returns the time until
// the next renewal. If little is left of the permit, the lifetime can be shorter than the usual interval.
Duration AddressWatch::renew(Entry& entry) {
    Watched const& w = entry.watched;
    std::uint32_t seconds = 0;
    for (int attempt = 0; attempt < 3; ++attempt) {
        Instant const before = boot_now();
        seconds = lifetime_for(w.lifetime.permit_end() - before, w.lifetime.alone);
        if (seconds == 0) return renew_again;
        if (!set_lifetime(w.address, w.prefix, w.link.index, seconds, w.deprecated, w.options)) return renew_again;  // the interface is gone: an event tells
        if (boot_now() - before < slow_renewal) break;
    }
    return std::min(w.lifetime.renew_every, Duration{std::chrono::seconds(seconds)} / 3);
}

void AddressWatch::read_events() {
    auto const handle = [this](nlmsghdr const& m) { on_message(m.nlmsg_type, NLMSG_DATA(&m), m.nlmsg_len - NLMSG_HDRLEN); };
    for (;;) {
        auto const received = monitor_.receive(handle);
        if (received == NetlinkMonitor::Received::all || received == NetlinkMonitor::Received::failed) return;
        if (received == NetlinkMonitor::Received::overrun)  // events were lost: look at everything
            for (auto& [id, e] : entries_) verify(e);
    }
}

void AddressWatch::on_message(int type, void const* body, std::size_t size) {
    if (type == RTM_NEWNETCONF) settings_due_ = std::min(settings_due_, boot_now() + after_settings_event);
    if (type == RTM_NEWADDR && size >= sizeof(ifaddrmsg)) {
        auto const* a = static_cast<ifaddrmsg const*>(body);
        for (auto& [id, e] : entries_)
            if (a->ifa_family == AF_INET6 && static_cast<int>(a->ifa_index) == e.watched.link.index) e.review_source = true;
        if (a->ifa_family == AF_INET && !is_watched(ipv4_address_of(*a, size))) yield_at_ = std::min(yield_at_, boot_now() + before_yielding);
    }
    if (type == RTM_DELADDR && size >= sizeof(ifaddrmsg)) {
        auto const* a = static_cast<ifaddrmsg const*>(body);
        for (auto& [id, e] : entries_)
            if (static_cast<int>(a->ifa_index) == e.watched.link.index) verify(e);  // perhaps ours, perhaps its neighbour
    }
    if ((type == RTM_NEWLINK || type == RTM_DELLINK) && size >= sizeof(ifinfomsg)) {
        auto const* l = static_cast<ifinfomsg const*>(body);
        if (l->ifi_family != AF_UNSPEC) return;  // a bridge's word about a port
        for (auto& [id, e] : entries_) {
            Link const& link = e.watched.link;
            if (l->ifi_index != link.index) continue;
            if (type == RTM_DELLINK) {
                lose_interface(e, false);
                continue;
            }
            link_changed(e, (l->ifi_flags & IFF_UP) != 0, (l->ifi_flags & lower_up) != 0);
            if (auto const mac = mac_of(*l, size); mac && *mac != link.mac && link.resolves) moved(e, *mac);
        }
    }
}

// The address stays while the carrier is away, so nothing that depends on it has to stop. A restarted switch has forgotten where the
// address is, so it is announced again.
void AddressWatch::link_changed(Entry& entry, bool up, bool carrier) {
    Link& link = entry.watched.link;
    if (entry.lost || (link.up == up && link.carrier == carrier)) return;
    if (!up && !entry.watched.parent.empty()) return lose_interface(entry, true);
    link.up = up;
    link.carrier = carrier;
    if (entry.watched.blocked) entry.watched.blocked(link_obstacle(entry.watched.parent.empty() ? link.name : entry.watched.parent, true, up, carrier));
    if (up && carrier && link.resolves) moved(entry, link.mac);
}

// A bond's other port, or a bridge's new one: neighbours know the address by a MAC that nobody has any more.
void AddressWatch::moved(Entry& entry, Mac const& mac) {
    entry.watched.link.mac = mac;
    entry.begun = entry.next = boot_now();
    entry.announced = 0;
    entry.to_announce = std::max(entry.to_announce, after_a_move);
}

void AddressWatch::verify(Entry& entry) {
    Link const& link = entry.watched.link;
    auto const stands = find_address(entry.watched.address);
    if (!stands) return;  // can't be found out now; the next event or probe tells
    bool const there = std::any_of(stands->begin(), stands->end(), [&](AddressOnLink const& a) { return a.link == link.index; });
    auto const now = find_link(link.name);
    if (there && now && *now) link_changed(entry, (*now)->up, (*now)->carrier);
    if (there) return;
    if (now && (!*now || !(*now)->up))
        lose_interface(entry, now->has_value());
    else
        lose(entry,
             fmt::format("{} was removed from {} outside the cluster{}", format_address(entry.watched.address), link.name,
                         entry.renewal != forever ? ", or the address's lifetime expired because the permit to run resources wasn't renewed in time" : ""),
             true);
}

// The driver can set up its own macvlan again. If the parent has gone too, the driver's next start reports that obstacle.
void AddressWatch::lose_interface(Entry& entry, bool exists) {
    std::string const& name = entry.watched.link.name;
    if (entry.watched.parent.empty()) return lose(entry, link_obstacle(name, exists, false, false), false);
    lose(entry, fmt::format("the macvlan interface {} was {} outside the cluster", name, exists ? "set down" : "removed"), true);
}

void AddressWatch::lose(Entry& entry, std::string message, bool restart_here) {
    if (entry.lost) return;
    entry.lost = true;
    entry.watched.lost(std::move(message), restart_here);
}

}  // namespace clusterd::net

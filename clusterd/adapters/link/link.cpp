// See link.hpp.
#include "clusterd/adapters/link/link.hpp"

#include "clusterd/adapters/link/address.hpp"
#include "clusterd/adapters/link/replay.hpp"
#include "clusterd/core/membership/cue.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/heartbeat.hpp"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace clusterd {
namespace {

using namespace std::chrono_literals;
constexpr Duration bind_retry = 250ms;
constexpr Duration note_pause = 60s;  // between two notes of the same link on bad packets
constexpr Duration shown_for = 60s;   // what was dropped stands in status for so long
constexpr std::uint64_t odd_repeats = 20;  // in a minute: fewer copies of a packet are any network's doing
constexpr std::size_t packets_at_once = 16;  // then other work gets its turn
constexpr Duration flood_pause = 1ms;        // and the link this pause: 16,000 packets a second are far more than the peer sends

void set_option(int fd, int level, int name, int value) {
    (void)::setsockopt(fd, level, name, &value, sizeof value);
}

// Errors here cost priority or bound a queue less well; never the link.
void tune(int fd, int family) {
    if (family == AF_INET) {
        set_option(fd, IPPROTO_IP, IP_TOS, IPTOS_CLASS_CS6);
    } else {
        set_option(fd, IPPROTO_IPV6, IPV6_TCLASS, IPTOS_CLASS_CS6);
        set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    }
    set_option(fd, SOL_SOCKET, SO_PRIORITY, 6);  // after IP_TOS, which sets it too
    // As small as the kernel lets it be, about 6 heartbeats: with the cable cut, packets wait for the neighbour's hardware address,
    // and a burst of old ones must not go out when it is plugged in again.
    set_option(fd, SOL_SOCKET, SO_SNDBUF, 1);
}

// A socket bound to `own`, or the errno why not.
int open_bound(SocketAddress const& own, UniqueFd& out) {
    UniqueFd fd(::socket(own.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!fd) return errno;
    tune(fd.get(), own.family());
    if (::bind(fd.get(), own.get(), own.length) != 0) return errno;
    out = std::move(fd);
    return 0;
}

// What a link drops says something about the network, the other node or somebody else's machine.
enum class Drop : std::uint8_t { bad_from_peer, stranger, foreign, own_name, replay };
struct Drops {
    std::uint64_t count = 0;
    Instant last = long_ago;
    std::uint64_t lately = 0, before = 0;  // within the minute under way, and the one before it
    Instant minute = long_ago;
    std::string why;  // of the last one: from where, what it was, what to do
};

// While only the peer's address changes, the old and the new link have the same socket.
struct LinkSocket {
    SocketAddress own;
    UniqueFd fd;
    Loop::HandlePtr watch, retry;
    int told_errno = 0;
};

struct Link {
    LinkEnds ends;
    SocketAddress own, peer;
    std::shared_ptr<LinkSocket> socket;  // Null if the addresses are unusable.
    Instant noted = long_ago;
    Instant gap_ended = long_ago;
    ReplayGuard replay;
    LinkInfo info;
    std::array<Drops, 5> drops;  // by Drop
};

void count_drop(Drops& drops, Instant now, std::string why) {
    if (now - drops.minute > shown_for) {
        drops.before = now - drops.minute > 2 * shown_for ? 0 : drops.lately;
        drops.lately = 0;
        drops.minute = now;
    }
    ++drops.count;
    ++drops.lately;
    drops.last = now;
    drops.why = std::move(why);
}

std::string packets(std::uint64_t n) {
    return std::to_string(n) + (n == 1 ? " packet was" : " packets were");
}

}  // namespace

struct Links::Impl {
    Loop& loop;
    NodeIndex self;
    KeyRing keys;
    Instant other_key_heard = long_ago;
    ClusterTag cluster;
    Duration silence, gap, interval;
    Instant rest_began = long_ago;  // When the latest heartbeat on any link arrived, if it announced a rest.
    Callbacks callbacks;
    std::uint64_t counter = 0;
    Incarnation peer_incarnation = 0;  // that the core counts as its peer
    std::vector<std::unique_ptr<Link>> links;
    bool changing = false;
    std::vector<SocketAddress> former_peers;  // Of the links that the last change removed. The peer stops using them a moment later.

    Impl(Loop& l, Spec const& spec, NodeIndex me, Key const& cluster_key, Callbacks c)
        : loop(l),
          self(me),
          keys(subkeys({cluster_key, KeyStage::one, {}}, Purpose::heartbeat)),
          cluster(cluster_tag(spec.cluster)),
          callbacks(std::move(c)) {
        // Higher than anything an earlier worker of the same incarnation sent: it can't have sent a packet a nanosecond since boot.
        counter = static_cast<std::uint64_t>(std::max<std::int64_t>(loop.now().mono.ns, 0));
        use_timing(spec.timing);
        use_links({links_of(spec)});
    }

    void use_timing(Timing const& timing) {
        interval = timing.heartbeat;
        silence = std::max(timing.suspect, 3 * timing.heartbeat);
        gap = std::max<Duration>(200ms, 3 * timing.heartbeat);  // TCP's first retransmission repairs a shorter one.
    }

    Instant last_gap(Link const& link, Instant now) const {
        return link.info.last_heard != long_ago && now - link.info.last_heard > gap ? now : link.gap_ended;
    }

    void use_links(LinkSet const& set) {
        changing = set.changing;
        auto before = std::exchange(links, {});
        for (LinkEnds const& ends : set.links) {
            auto const kept = std::find_if(before.begin(), before.end(), [&](auto const& link) { return link && link->ends == ends; });
            links.push_back(kept != before.end() ? std::move(*kept) : make_link(ends, before));
            links.back()->drops[static_cast<std::size_t>(Drop::stranger)] = {};  // The peer may have begun to use a new link first.
        }
        former_peers.clear();
        for (auto const& removed : before)
            if (removed) former_peers.push_back(removed->peer);
    }

    void note(Severity severity, Reason const& reason) {
        if (callbacks.note) callbacks.note(severity, reason);
    }

    std::unique_ptr<Link> make_link(LinkEnds const& ends, std::vector<std::unique_ptr<Link>> const& before) {
        LinkSpec const &mine = ends[at(self)], &theirs = ends[at(other(self))];
        auto const own = socket_address(mine.address, mine.port);
        auto const peer = socket_address(theirs.address, theirs.port);
        auto link = std::make_unique<Link>();
        link->ends = ends;
        link->info.address = mine.address;
        link->info.peer_address = theirs.address;
        link->info.port = mine.port;
        if (!own || !peer || own->family() != peer->family()) {
            note(Severity::error, reasons::link_family_mismatch(mine.address, theirs.address));
            return link;
        }
        link->own = *own;
        link->peer = *peer;
        for (auto const* known : {&std::as_const(links), &before})
            for (auto const& sibling : *known)
                if (sibling && sibling->socket && sibling->ends[at(self)] == mine) link->socket = sibling->socket;
        if (link->socket) return link;
        link->socket = std::make_shared<LinkSocket>();
        link->socket->own = *own;
        bind(*link->socket);
        return link;
    }

    void bind(LinkSocket& socket) {
        socket.retry.reset();
        int const error = open_bound(socket.own, socket.fd);
        if (error != 0) {
            if (socket.told_errno != error) note(Severity::warning, why_not_bound(socket, error));
            socket.told_errno = error;
            socket.retry = loop.at(loop.now().mono + bind_retry, [this, &socket] { bind(socket); });
            return;
        }
        if (socket.told_errno != 0) note(Severity::info, reasons::link_usable(to_text(socket.own)));
        socket.told_errno = 0;
        listen(socket);
    }

    static Reason why_not_bound(LinkSocket const& socket, int error) {
        if (error == EADDRNOTAVAIL) return reasons::link_address_missing(to_text(socket.own));
        if (error == EADDRINUSE) return reasons::link_port_in_use(to_text(socket.own));
        return reasons::link_bind_failed(to_text(socket.own), std::strerror(error));
    }

    void rebind_later(LinkSocket& socket) {
        socket.watch.reset();
        socket.fd.reset();
        socket.retry = loop.at(loop.now().mono + bind_retry, [this, &socket] { bind(socket); });
    }

    // Of the links with this socket: the one whose peer has this address and port, else this address, else the first.
    int link_for(LinkSocket const& socket, SocketAddress const& source) const {
        int best = 0, best_match = -1;
        for (std::size_t i = 0; i < links.size(); ++i) {
            Link const& link = *links[i];
            if (link.socket.get() != &socket) continue;
            int const match = !same_host(source, link.peer) ? 0 : port_of(source) != port_of(link.peer) ? 1 : 2;
            if (match > best_match) best = static_cast<int>(i), best_match = match;
        }
        return best;
    }

    void send(Heartbeat const& heartbeat) {
        if (heartbeat.echo.incarnation != 0) peer_incarnation = heartbeat.echo.incarnation;
        for (std::size_t i = 0; i < links.size(); ++i) {
            Link& link = *links[i];
            if (!link.socket || !link.socket->fd) {
                ++link.info.counters.send_errors;
                continue;
            }
            std::string const packet = seal_heartbeat(heartbeat, cluster, static_cast<int>(i), ++counter, keys.key);
            ssize_t const n = ::sendto(link.socket->fd.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL, link.peer.get(),
                                       link.peer.length);
            bool const gone = n < 0 && (errno == EINVAL || errno == EADDRNOTAVAIL);  // the node's own address: said when it is bound again
            ++(n == static_cast<ssize_t>(packet.size()) ? link.info.counters.sent : link.info.counters.send_errors);
            if (gone) rebind_later(*link.socket);
        }
    }

    // All that waits by one call: it costs more than the packet's way through the core.
    void receive(LinkSocket& socket) {
        std::array<std::array<char, 512>, packets_at_once> packets;
        std::array<SocketAddress, packets_at_once> sources;
        std::array<iovec, packets_at_once> places;
        std::array<mmsghdr, packets_at_once> messages{};
        for (std::size_t i = 0; i < packets_at_once; ++i) {
            places[i] = {packets[i].data(), packets[i].size()};
            messages[i].msg_hdr.msg_name = sources[i].get();
            messages[i].msg_hdr.msg_namelen = sizeof sources[i].storage;
            messages[i].msg_hdr.msg_iov = &places[i];
            messages[i].msg_hdr.msg_iovlen = 1;
        }
        int const count = ::recvmmsg(socket.fd.get(), messages.data(), packets_at_once, MSG_DONTWAIT, nullptr);
        if (count < 0) {
            bool const passes = errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR || errno == ECONNREFUSED;
            return passes ? void() : rebind_later(socket);  // or it would be called again for ever
        }
        for (std::size_t i = 0; i < static_cast<std::size_t>(count) && socket.fd; ++i) {
            sources[i].length = messages[i].msg_hdr.msg_namelen;
            int const index = link_for(socket, sources[i]);
            Link& link = *links[static_cast<std::size_t>(index)];
            if (messages[i].msg_hdr.msg_flags & MSG_TRUNC) drop_bad(link, sources[i], "the packet is too long for a heartbeat");
            else take(link, index, {packets[i].data(), messages[i].msg_len}, sources[i]);
        }
        if (static_cast<std::size_t>(count) == packets_at_once && socket.fd) pause(socket);
    }

    // A flood must neither hold up the other link and the disk, nor keep the loop from sleeping: a real-time thread that never does is killed (RLIMIT_RTTIME).
    void pause(LinkSocket& socket) {
        socket.watch.reset();
        socket.retry = loop.at(loop.now().mono + flood_pause, [this, &socket] { listen(socket); });
    }

    void listen(LinkSocket& socket) {
        socket.retry.reset();
        socket.watch = loop.on_readable(socket.fd.get(), [this, &socket] { receive(socket); });
    }

    void take(Link& link, int index, std::string_view packet, SocketAddress const& source) {
        LinkCounters& count = link.info.counters;
        if (same_host(source, link.peer)) link.info.last_packet = loop.now().mono;
        auto const header = read_heartbeat_header(packet);
        if (!header) return drop_bad(link, source, header.error());
        if (header->cluster != cluster) {
            ++count.dropped_foreign;
            return drop(link, Drop::foreign, reasons::heartbeat_of_other_cluster(to_text(source), to_text(link.own)));
        }
        if (header->from == self) {
            ++count.dropped_own;
            return drop(link, Drop::own_name, reasons::heartbeat_with_own_name(to_text(source), to_text(link.own)));
        }
        if (!same_host(source, link.peer) || (header->link != index && !changing))
            return drop_bad(link, source, "the heartbeat belongs to another link");
        bool by_other = false;
        auto const heartbeat = with_either(keys, [&](Key const& key) {
            by_other = &key == &keys.other;
            return open_heartbeat(packet, key);
        });
        if (!heartbeat) return drop_bad(link, source, heartbeat.error());
        if (!link.replay.accept(header->incarnation, header->counter, peer_incarnation)) {
            ++count.dropped_replay;
            Drops& drops = link.drops[static_cast<std::size_t>(Drop::replay)];
            return count_drop(drops, loop.now().mono, text_of(reasons::heartbeat_repeated(to_text(source), to_text(link.own))));
        }
        ++count.received;
        link.gap_ended = last_gap(link, link.info.last_packet);
        link.info.last_heard = loop.now().mono;
        rest_began = cue_of(*heartbeat).announces_rest() ? link.info.last_heard : long_ago;
        if (by_other) other_key_heard = link.info.last_heard;
        callbacks.heartbeat(*heartbeat, index);
    }

    void drop_bad(Link& link, SocketAddress const& source, std::string const& why) {
        ++link.info.counters.dropped_bad;
        if (same_host(source, link.peer))
            return drop(link, Drop::bad_from_peer, reasons::heartbeat_invalid(to_text(source), to_text(link.own), why));
        if (std::any_of(former_peers.begin(), former_peers.end(), [&](auto const& peer) { return same_host(source, peer); })) return;
        Drops& drops = link.drops[static_cast<std::size_t>(Drop::stranger)];
        count_drop(drops, loop.now().mono,
                   text_of(reasons::heartbeat_from_unknown_host(to_text(source), to_text(link.own), to_text(link.peer), link.info.port)));
    }

    void drop(Link& link, Drop kind, Reason const& reason) {
        count_drop(link.drops[static_cast<std::size_t>(kind)], loop.now().mono, text_of(reason));
        rarely(link, reason);
    }

    std::vector<std::string> warnings() const {
        std::vector<std::string> all;
        Instant const now = loop.now().mono;
        for (auto const& link : links)
            for (std::size_t kind = 0; kind < link->drops.size(); ++kind) {
                Drops const& d = link->drops[kind];
                if (d.count == 0 || now - d.last > shown_for) continue;
                if (kind == static_cast<std::size_t>(Drop::replay) && std::max(d.lately, d.before) < odd_repeats) continue;
                all.push_back(packets(d.count) + " dropped: " + d.why);
            }
        return all;
    }

    void rarely(Link& link, Reason const& reason) {
        Instant const now = loop.now().mono;
        if (now - link.noted < note_pause) return;
        link.noted = now;
        note(Severity::warning, reason);
    }

    // The heartbeat that the peer skips in a rest is not missing, unless another link has delivered a later exchange.
    bool up(Link const& link) const {
        bool const rests = rest_began != long_ago && link.info.last_heard > rest_began - interval;
        return link.info.last_heard != long_ago && loop.now().mono - link.info.last_heard <= (rests ? silence + interval : silence);
    }
};

Links::Links(Loop& loop, Spec const& spec, NodeIndex self, Key const& cluster_key, Callbacks callbacks)
    : impl_(std::make_unique<Impl>(loop, spec, self, cluster_key, std::move(callbacks))) {}
Links::~Links() = default;
Links::Links(Links&&) noexcept = default;
Links& Links::operator=(Links&&) noexcept = default;

void Links::use_links(LinkSet const& set) {
    impl_->use_links(set);
}
void Links::use_timing(Timing const& timing) {
    impl_->use_timing(timing);
}
void Links::use_keys(KeyRing const& cluster_keys) {
    impl_->keys = subkeys(cluster_keys, Purpose::heartbeat);
}
Instant Links::other_key_heard() const {
    return impl_->other_key_heard;
}

void Links::send(Heartbeat const& heartbeat) {
    impl_->send(heartbeat);
}

bool Links::up(int link) const {
    auto const i = static_cast<std::size_t>(link);
    return i < impl_->links.size() && impl_->up(*impl_->links[i]);
}

Instant Links::last_gap(int link) const {
    auto const i = static_cast<std::size_t>(link);
    return i < impl_->links.size() ? impl_->last_gap(*impl_->links[i], impl_->loop.now().mono) : long_ago;
}

std::vector<std::string> Links::warnings() const {
    return impl_->warnings();
}

std::vector<LinkInfo> Links::info() const {
    std::vector<LinkInfo> all;
    for (auto const& link : impl_->links) {
        all.push_back(link->info);
        all.back().bound = link->socket && link->socket->fd;
        all.back().up = impl_->up(*link);
    }
    return all;
}

}  // namespace clusterd

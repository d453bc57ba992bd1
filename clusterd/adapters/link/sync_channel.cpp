// See sync_channel.hpp.
#include "clusterd/adapters/link/sync_channel.hpp"

#include "clusterd/adapters/link/session.hpp"
#include "clusterd/core/model/catalogue.hpp"

#include <netinet/in.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <vector>

namespace clusterd {
namespace {

using namespace std::chrono_literals;
constexpr Duration listen_retry = 250ms;
constexpr Duration first_pause = 100ms, longest_pause = 1s;  // between attempts to connect
constexpr std::size_t max_pending = 8;                       // connections that haven't said who they are
constexpr int accepts_at_once = 16;
constexpr Duration quiet_retries = 2s;  // A peer that is just starting or stopping refuses connections; that is no warning.
constexpr Duration link_test_timeout = 1s;
constexpr int stalls_that_tell = 2;     // One early end of a session can have many causes.

struct End {  // a link, as the channel sees it
    LinkEnds link;
    int number = -1;  // The link's position among those in use, or -1 if the link was removed.
    SocketAddress own, peer;
    UniqueFd listener;
    Loop::HandlePtr watch, retry;
    int told_errno = 0;
    int mtu = 0;
    struct Test {  // of whether a connection can be made
        UniqueFd fd;
        Loop::HandlePtr watch;
        Instant began = long_ago;
        bool passed = false;
    } test;

    bool usable() const { return number >= 0 && own.length != 0; }
};

UniqueFd tcp_socket(int family) {
    UniqueFd fd(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    int const one = 1;
    if (fd) (void)::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    if (fd && family == AF_INET6) (void)::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
    return fd;
}

// The MTU of the route that a connected socket uses; 0 if it is unknown.
int route_mtu(int fd, int family) {
    int mtu = 0;
    socklen_t size = sizeof mtu;
    bool const v6 = family == AF_INET6;
    return ::getsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_MTU : IP_MTU, &mtu, &size) == 0 ? mtu : 0;
}

}  // namespace

struct SyncChannel::Impl : Session::Owner {
    Loop& loop;
    Callbacks callbacks;
    SessionIdentity identity;
    Duration dead;
    std::vector<End> ends;  // A removed link keeps its place, because sessions and timers refer to places.
    bool changing = false;
    std::shared_ptr<Session> current;
    std::vector<std::shared_ptr<Session>> pending;
    Loop::HandlePtr connect_timer;
    Duration pause = first_pause;
    std::size_t next_link = 0;
    unsigned attempts = 0;
    std::set<std::string> told;  // since the last session: each reason once
    SyncInfo info;
    Instant failing_since = forever;  // Connecting has failed since then, although heartbeats arrive.
    Instant large_frame_sent = forever;  // The first one of the current session.
    Instant peer_heard = long_ago, heard_steadily_since = forever;  // On any link.
    bool link_had_heartbeats = false;                               // During the current session.
    struct Stalls {                   // Consecutive sessions with the same peer that ended early while their link carried heartbeats.
        int count = 0;
        int link = 0;
        Incarnation peer = 0;
        Instant last = long_ago;
    } stalls;

    Impl(Loop& l, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& cluster_key, Callbacks c)
        : loop(l),
          callbacks(std::move(c)),
          identity{cluster_tag(spec.cluster), self, incarnation, subkeys({cluster_key, KeyStage::one, {}}, Purpose::sync)} {
        use_timing(spec.timing);
        use_links({links_of(spec)});
        if (!listens()) connect_timer = loop.at(loop.now().mono, [this] { connect(); });
    }

    void use_timing(Timing const& timing) { dead = std::max<Duration>(2 * timing.suspect, 1s); }

    End& end_of(LinkEnds const& link) {
        auto const known = std::find_if(ends.begin(), ends.end(), [&](End const& end) { return end.link == link; });
        if (known != ends.end()) return *known;
        End& end = ends.emplace_back();
        end.link = link;
        LinkSpec const &mine = link[at(identity.self)], &theirs = link[at(other(identity.self))];
        auto const own = socket_address(mine.address, mine.port);
        auto const peer = socket_address(theirs.address, theirs.port);
        if (own && peer && own->family() == peer->family()) end.own = *own, end.peer = *peer;
        return end;
    }

    void use_links(LinkSet const& set) {
        changing = set.changing;
        for (End& end : ends) end.number = -1;
        for (std::size_t i = 0; i < set.links.size(); ++i) end_of(set.links[i]).number = static_cast<int>(i);
        for (End& end : ends) {
            if (end.number < 0 || !changing) end.test.watch.reset(), end.test = {};
            if (end.number < 0) end.watch.reset(), end.retry.reset(), end.listener.reset();
        }
        // Links with the same own address have one listener.
        for (std::size_t i = 0; i < ends.size() && listens(); ++i) {
            auto const listens_for_it = [&](End const& end) { return shares_listener(end, ends[i]) && (end.listener || end.retry); };
            if (ends[i].usable() && std::none_of(ends.begin(), ends.end(), listens_for_it)) listen(i);
        }
        auto sessions = pending;
        if (current) sessions.push_back(current);
        for (auto const& session : sessions)
            if (ends[static_cast<std::size_t>(session->link())].number < 0) session->close("the link was removed from the configuration");
    }

    bool shares_listener(End const& one, End const& another) const { return one.usable() && one.link[0] == another.link[0]; }

    ~Impl() override {
        if (current) current->abandon();
        for (auto const& s : pending) s->abandon();
    }

    void note(Severity severity, Reason const& reason) {
        if (callbacks.note) callbacks.note(severity, reason);
    }
    void note_once(Reason const& reason) {
        if (told.size() < 64 && told.insert(text_of(reason)).second) note(Severity::warning, reason);
    }
    bool heartbeats_on(int link) const {
        int const number = ends[static_cast<std::size_t>(link)].number;
        return number >= 0 && (!callbacks.link_up || callbacks.link_up(number));
    }
    void note_connect_failure(int link, Reason const& reason) {
        Instant const now = loop.now().mono;
        bool heard = false;
        for (std::size_t i = 0; i < ends.size(); ++i) heard = heard || heartbeats_on(static_cast<int>(i));
        failing_since = heard ? std::min(failing_since, now) : forever;
        if (heartbeats_on(link) && now - failing_since >= quiet_retries) note_once(reason);
    }

    // A stalled session ends after `dead` on the side that sends, and after at most 2.5 times that on the other side.
    Duration short_session() const { return 4 * dead; }
    // A session that only sends small frames lasts in spite of the fault. So the suspicion stays until a large frame has passed, or
    // until no session has stalled for a while.
    bool stalling() const {
        Instant const now = loop.now().mono;
        if (stalls.count < stalls_that_tell || now - stalls.last > 8 * short_session()) return false;
        if (!current) return true;
        bool const large_frame_passed = large_frame_sent != forever && now - large_frame_sent > short_session();
        return !large_frame_passed && current->link() == stalls.link && current->peer() == stalls.peer;
    }
    bool is_large(std::string_view frame) const {
        int const mtu = ends[static_cast<std::size_t>(current->link())].mtu;
        return mtu > 0 && frame.size() >= static_cast<std::size_t>(mtu);
    }
    void count_stall(Session const& ended) {
        Instant const now = loop.now().mono;
        Duration const lasted = now - ended.opened();
        if (lasted < dead / 2) return;  // It was closed on purpose, not by a timeout.
        bool const again = stalls.count > 0 && stalls.peer == ended.peer() && now - stalls.last <= 8 * short_session();
        if (!heartbeats_on(ended.link()) || (lasted > short_session() && !(again && stalls.count >= stalls_that_tell))) {
            stalls = {};
            return;
        }
        // If small packets were lost too, the stall says nothing about the MTU.
        bool const interrupted = callbacks.last_gap && callbacks.last_gap(ends[static_cast<std::size_t>(ended.link())].number) > ended.opened();
        if (interrupted && !(again && stalls.count >= stalls_that_tell)) return;
        stalls = {again ? std::min(stalls.count, stalls_that_tell) + 1 : 1, ended.link(), ended.peer(), now};
        if (stalls.count != stalls_that_tell) return;
        note(Severity::warning, reasons::sync_stalls(to_text(ends[static_cast<std::size_t>(ended.link())].peer)));
    }
    bool listens() const { return identity.self == NodeIndex::a; }

    // ---- the first node: listen and accept

    void listen(std::size_t i) {
        End& end = ends[i];
        end.retry.reset();
        if (end.own.length == 0) return;  // Links has said why
        UniqueFd fd = tcp_socket(end.own.family());
        bool const good = fd && ::bind(fd.get(), end.own.get(), end.own.length) == 0 && ::listen(fd.get(), 8) == 0;
        if (!good) {
            if (end.told_errno != errno && errno != EADDRNOTAVAIL)
                note(Severity::warning, reasons::sync_listen_failed(to_text(end.own), std::strerror(errno)));
            end.told_errno = errno;
            end.retry = loop.at(loop.now().mono + listen_retry, [this, i] { listen(i); });
            return;
        }
        end.told_errno = 0;
        end.listener = std::move(fd);
        watch(i);
    }

    void watch(std::size_t i) {
        ends[i].retry.reset();
        ends[i].watch = loop.on_readable(ends[i].listener.get(), [this, i] { accept(i); });
    }

    void accept(std::size_t i) {
        End& end = ends[i];
        for (int n = 0; n < accepts_at_once; ++n) {
            SocketAddress source;
            source.length = sizeof source.storage;
            UniqueFd fd(::accept4(end.listener.get(), source.get(), &source.length, SOCK_NONBLOCK | SOCK_CLOEXEC));
            if (!fd) {
                if (errno == EAGAIN || errno == EWOULDBLOCK) return;
                if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
                    note_once(reasons::sync_accept_failed(std::strerror(errno)));
                    // It stays readable: look again in a while instead of at once and for ever.
                    end.watch.reset();
                    end.retry = loop.at(loop.now().mono + listen_retry, [this, i] { watch(i); });
                    return;
                }
                continue;  // a connection that was gone again
            }
            auto const from = std::find_if(ends.begin(), ends.end(), [&](End const& each) { return shares_listener(each, end) && same_host(source, each.peer); });
            if (from == ends.end()) {
                ++info.refused;
                note_once(reasons::sync_from_unknown_host(to_text(source), to_text(end.peer)));
                continue;
            }
            begin(std::move(fd), static_cast<int>(from - ends.begin()), false);
        }
    }

    void begin(UniqueFd fd, int link, bool connecting) {
        // The newest is the likeliest: a peer that starts anew leaves its old attempts behind.
        if (pending.size() >= max_pending) {
            ++info.refused;
            auto const oldest = pending.front();
            pending.erase(pending.begin());
            oldest->abandon();
        }
        End& end = ends[static_cast<std::size_t>(link)];
        end.mtu = route_mtu(fd.get(), end.own.family());
        auto const session = std::make_shared<Session>(loop, std::move(fd), link, connecting, identity, dead, *this);
        pending.push_back(session);
        session->start();
    }

    // ---- the second node: connect

    void connect_later() {
        if (listens() || connect_timer || !pending.empty()) return;
        connect_timer = loop.at(loop.now().mono + pause, [this] { connect(); });
        pause = std::min(2 * pause, longest_pause);
    }

    // The next link that works by its heartbeats; every fourth time, or where none does, simply the next.
    std::size_t choose_link() {
        bool const by_turn = ++attempts % 4 == 0 || !callbacks.link_up;
        for (std::size_t n = 0; n < ends.size() && !by_turn; ++n) {
            std::size_t const i = (next_link + n) % ends.size();
            if (heartbeats_on(static_cast<int>(i))) return i;
        }
        for (std::size_t n = 0; n < ends.size() && ends[next_link].number < 0; ++n) next_link = (next_link + 1) % ends.size();
        return next_link;
    }

    void connect() {
        connect_timer.reset();
        if (current || !pending.empty() || ends.empty()) return;
        std::size_t const i = choose_link();
        next_link = (i + 1) % ends.size();
        End const& end = ends[i];
        if (!end.usable()) return connect_later();
        UniqueFd fd;
        if (!begin_connecting(end, fd)) {
            note_connect_failure(static_cast<int>(i), reasons::sync_connect_failed(to_text(end.peer), std::strerror(errno)));
            return connect_later();
        }
        begin(std::move(fd), static_cast<int>(i), true);
    }

    // After a pause of either node, the links recover one after the other, so one heartbeat proves nothing.
    void leave_silent_link() {
        Instant const now = loop.now().mono;
        if (std::exchange(peer_heard, now) < now - dead / 4) heard_steadily_since = now;
        auto const session = current;
        if (listens() || !session) return;
        if (heartbeats_on(session->link())) link_had_heartbeats = true;
        else if (link_had_heartbeats && heard_steadily_since <= now - dead / 4) session->close("its link has lost the heartbeats");
    }

    // False: errno says why.
    static bool begin_connecting(End const& end, UniqueFd& fd) {
        fd = tcp_socket(end.own.family());
        SocketAddress from = end.own;  // any port of the link's own address: the peer knows the link by it
        reinterpret_cast<sockaddr_in&>(from.storage).sin_port = 0;
        bool const bound = fd && ::bind(fd.get(), from.get(), from.length) == 0;
        return bound && (::connect(fd.get(), end.peer.get(), end.peer.length) == 0 || errno == EINPROGRESS);
    }

    bool test_link(int number) {
        if (listens()) return true;
        auto const end = std::find_if(ends.begin(), ends.end(), [&](End const& each) { return each.number == number; });
        if (end == ends.end() || !end->usable()) return false;
        auto const i = static_cast<std::size_t>(end - ends.begin());
        End::Test& test = end->test;
        if (current && current->link() == static_cast<int>(i)) test.passed = true;
        if (test.passed || loop.now().mono < test.began + link_test_timeout) return test.passed;
        test.watch.reset();
        test.began = loop.now().mono;
        if (begin_connecting(*end, test.fd)) test.watch = loop.on_writable(test.fd.get(), [this, i] { end_test(ends[i].test); });
        return false;
    }

    static void end_test(End::Test& test) {
        int error = 0;
        socklen_t size = sizeof error;
        test.passed = ::getsockopt(test.fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
        test.watch.reset();
        test.fd.reset();
    }

    // ---- sessions

    std::shared_ptr<Session> take_pending(Session& session) {
        auto const found = std::find_if(pending.begin(), pending.end(), [&](auto const& s) { return s.get() == &session; });
        if (found == pending.end()) return nullptr;
        auto const taken = *found;
        pending.erase(found);
        return taken;
    }

    void session_open(Session& session) override {
        auto const taken = take_pending(session);
        if (!taken) return;
        if (current) {
            auto const old = std::move(current);
            current.reset();
            old->abandon();
            count_stall(*old);
            callbacks.down("the other node opened a new connection");
        }
        current = taken;
        link_had_heartbeats = false;
        told.clear();
        failing_since = large_frame_sent = forever;
        info.problem.clear();
        ++info.sessions;
        callbacks.up(session.peer());
    }

    void session_frame(Session& session, std::string_view payload) override {
        if (current.get() != &session) return;
        ++info.frames_received;
        if (is_large(payload)) stalls = {};
        callbacks.message(payload);
    }

    void session_closed(Session& session, std::string const& reason) override {
        std::string const where = to_text(ends[static_cast<std::size_t>(session.link())].peer);
        if (current.get() == &session) {
            // One that broke at once must not be tried at full speed again.
            if (loop.now().mono - session.opened() > longest_pause) pause = first_pause;
            count_stall(session);
            current.reset();
            connect_later();
            info.problem = "the TCP connection with " + where + " was closed: " + reason;
            callbacks.down(info.problem);
            return;
        }
        if (!take_pending(session)) return;
        if (listens() && changing && current) return;  // The peer has tested the link.
        ++info.refused;
        Reason const failure = reasons::sync_connect_failed(where, reason);
        info.problem = text_of(failure);
        if (listens()) note_once(failure);
        else note_connect_failure(session.link(), failure);
        connect_later();
    }
};

SyncChannel::SyncChannel(Loop& loop, Spec const& spec, NodeIndex self, Incarnation incarnation, Key const& cluster_key,
                         Callbacks callbacks)
    : impl_(std::make_unique<Impl>(loop, spec, self, incarnation, cluster_key, std::move(callbacks))) {}
SyncChannel::~SyncChannel() = default;
SyncChannel::SyncChannel(SyncChannel&&) noexcept = default;
SyncChannel& SyncChannel::operator=(SyncChannel&&) noexcept = default;

bool SyncChannel::send(std::string_view frame) {
    auto const session = impl_->current;
    if (session && impl_->large_frame_sent == forever && impl_->is_large(frame)) impl_->large_frame_sent = impl_->loop.now().mono;
    if (!session || !session->send(frame)) return false;
    ++impl_->info.frames_sent;
    return true;
}

void SyncChannel::use_links(LinkSet const& set) {
    impl_->use_links(set);
}
void SyncChannel::use_timing(Timing const& timing) {
    impl_->use_timing(timing);
}
void SyncChannel::heard_peer() {
    impl_->leave_silent_link();
}
bool SyncChannel::test_link(int link) {
    return impl_->test_link(link);
}

bool SyncChannel::up() const {
    return impl_->current != nullptr;
}

// A session goes on with the keys that it began with; one that began under a key that isn't accepted any more is begun anew.
void SyncChannel::use_keys(KeyRing const& cluster_keys) {
    impl_->identity.keys = subkeys(cluster_keys, Purpose::sync);
    auto const session = impl_->current;
    if (session && !cluster_keys.two() && !session->under(impl_->identity.keys.key)) session->close("the cluster's key was changed");
}

SyncInfo SyncChannel::info() const {
    SyncInfo info = impl_->info;
    info.up = up();
    if (impl_->stalling())
        if (End const& end = impl_->ends[static_cast<std::size_t>(impl_->stalls.link)]; end.number >= 0) info.stall = {end.number, end.mtu};
    if (!info.up) return info;
    info.link = impl_->ends[static_cast<std::size_t>(impl_->current->link())].number;
    info.peer = impl_->current->peer();
    info.since = impl_->current->opened();
    return info;
}

}  // namespace clusterd

// See networks.hpp.
#include "clusterd/adapters/link/networks.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/adapters/link/neighbour_probe.hpp"
#include "clusterd/adapters/link/pinger.hpp"
#include "config/text/interfaces.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// Probes reach only the next hop. If the fault is behind it, a node whose pings failed looks healthy as soon as it gives up the
// address, and the group would move back and forth. So its last result is kept for this many rounds.
constexpr int rounds_to_keep_failed_pings = 300;

struct Network {
    NetworkSpec spec;
    Networks::NextHops next_hops;
    std::optional<Interface> interface;
    std::unique_ptr<Pinger> pinger;  // null: carrier only
    bool pinging = true;             // false: this node has nothing to ping from
    std::unique_ptr<NeighbourProbe> probe;  // only while it isn't pinging
    int keep_failed_for = 0;                // rounds
    bool carrier = false;
    bool told_unable = false;
    std::optional<bool> told;
};

// The source address that the routing table gives a packet to `target`. Nothing is sent.
std::optional<SocketAddress> source_for(std::string const& target) {
    auto const to = socket_address(target, 9);
    if (!to) return {};
    UniqueFd const fd(::socket(to->family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
    SocketAddress source;
    source.length = sizeof source.storage;
    if (!fd || ::connect(fd.get(), to->get(), to->length) != 0 || ::getsockname(fd.get(), source.get(), &source.length) != 0) return {};
    return source;
}

}  // namespace

struct Networks::Impl {
    Loop& loop;
    Callbacks callbacks;
    Duration every;
    int misses;
    std::vector<std::unique_ptr<Network>> networks;
    std::unique_ptr<Interfaces> interfaces;
    Loop::HandlePtr timer;
    bool interfaces_seen = false;

    Impl(Loop& l, std::vector<NetworkSpec> const& specs, Callbacks c, Duration e, int m, std::vector<NextHops> const& next_hops)
        : loop(l), callbacks(std::move(c)), every(e), misses(m) {
        for (std::size_t i = 0; i < specs.size(); ++i) {
            auto& network = *networks.emplace_back(std::make_unique<Network>());
            network.spec = specs[i];
            if (i < next_hops.size()) network.next_hops = next_hops[i];
            make_pinger(i);
        }
        if (networks.empty()) return;
        interfaces = std::make_unique<Interfaces>(
            loop, [this] { interfaces_changed(); },
            [this](std::string const& why) { note(reasons::interfaces_not_monitored(why)); });
        if (std::ranges::any_of(networks, [](auto const& n) { return n->pinger != nullptr; })) ping_later();
    }

    void note(Reason const& reason) {
        if (callbacks.note) callbacks.note(Severity::warning, reason);
    }

    static std::string interface_name(Network const& n) { return n.spec.interface.empty() && n.interface ? n.interface->name : n.spec.interface; }

    // Without an interface, the routing table decides where the pings go.
    void make_pinger(std::size_t i) {
        Network& n = *networks[i];
        if (n.spec.ping.empty()) return;
        bool const answered = !n.pinger || n.pinger->any_answers();
        n.pinger = std::make_unique<Pinger>(loop, interface_name(n), n.spec.ping, misses, [this, i] { judge(i); });
        n.pinger->assume(answered);
    }

    void ping_later() {
        timer = loop.at(loop.now().mono + every, [this] {
            for (std::size_t i = 0; i < networks.size() && interfaces_seen; ++i) {
                networks[i]->keep_failed_for = std::max(networks[i]->keep_failed_for - 1, 0);
                choose_test(i);
                ping(*networks[i]);
                judge(i);
            }
            ping_later();
        });
    }

    bool can_ping(Network const& n, std::string const& literal) const {
        auto const target = parse_address(literal);
        if (!target || !n.interface) return true;
        auto const any_address = [&](auto const& matches) {
            return std::any_of(interfaces->addresses().begin(), interfaces->addresses().end(),
                               [&](net::AddressOnLink const& a) { return a.link == n.interface->index && matches(a); });
        };
        if (any_address([&](auto const& a) { return in_subnet(*target, {a.address, a.prefix}); })) return true;
        auto const hop = n.next_hops.find(literal);
        if (hop == n.next_hops.end()) return any_address([&](auto const& a) { return a.address.v6 == target->v6 && !is_link_local(a.address); });
        auto const source = hop->second == literal ? std::nullopt : source_for(literal);
        return source && any_address([&](auto const& a) { return same_host(*source, *socket_address(format_address(a.address), 0)); });
    }

    // True: it is another test than before.
    bool choose_test(std::size_t i) {
        Network& n = *networks[i];
        if (!n.pinger) return false;
        bool const pinging = std::any_of(n.spec.ping.begin(), n.spec.ping.end(), [&](auto const& target) { return can_ping(n, target); });
        bool const other_test = pinging != n.pinging;
        if (other_test) {
            bool const silent = !silence(n).empty();
            n.keep_failed_for = !pinging && silent && n.carrier ? rounds_to_keep_failed_pings : 0;
            n.pinger->restart();
            n.pinger->assume(!silent);
            n.pinging = pinging;
        }
        if (pinging || !n.interface->resolves || n.next_hops.empty()) {
            n.probe.reset();
        } else if (!n.probe) {
            std::set<IpAddress> neighbours;
            for (auto const& [target, hop] : n.next_hops)
                if (auto const address = parse_gateway(hop)) neighbours.insert(*address);
            n.probe = std::make_unique<NeighbourProbe>(loop, *n.interface, neighbours, misses, [this, i] { judge(i); });
        }
        return other_test;
    }

    void ping(Network& n) {
        if (n.probe) n.probe->ask();
        if (n.probe && n.probe->missed() > 0 && n.keep_failed_for > 0) {  // the probes see the fault, so they will see its end
            n.keep_failed_for = 0;
            n.probe->assume_silent();
        }
        if (!n.pinger || !n.pinging) return;
        n.pinger->ping();
        if (n.pinger->able() || n.told_unable) return;
        n.told_unable = true;
        note(reasons::ping_not_permitted(n.spec.name, n.pinger->why_unable(), n.interface ? n.interface->name : "its interface"));
    }

    // An interface that was found by subnet is kept when it loses its addresses.
    std::optional<Interface> find_interface(Network const& n) const {
        if (!n.spec.interface.empty()) return interfaces->find(n.spec.interface);
        for (std::string const& literal : n.spec.ping)
            if (auto const target = parse_address(literal))
                if (auto found = interfaces->find(net::link_by_subnet(interfaces->addresses(), *target))) return found;
        return n.interface ? interfaces->find(n.interface->index) : std::nullopt;
    }

    void interfaces_changed() {
        bool const first = !std::exchange(interfaces_seen, true);
        for (std::size_t i = 0; i < networks.size(); ++i) {
            Network& n = *networks[i];
            auto const before = std::exchange(n.interface, find_interface(n));
            auto const identity = [](std::optional<Interface> const& of) { return of ? std::pair(of->index, of->mac) : std::pair(0, net::Mac{}); };
            if (identity(before) != identity(n.interface)) {
                make_pinger(i);
                n.probe.reset();
            }
            bool const carrier = n.interface && n.interface->enabled && n.interface->carrier;
            bool const back = carrier && !n.carrier;
            n.carrier = carrier;
            if (!carrier) n.keep_failed_for = 0;
            if (choose_test(i) || back || first) ping(n);  // without waiting for the next round
            judge(i);
        }
    }

    // Empty if the test in use succeeds, or if there is none.
    static std::string silence(Network const& n) {
        std::string const on = interface_name(n).empty() ? "" : " on " + interface_name(n);
        if (n.keep_failed_for > 0) return "no ping target responded" + on + " (" + n.pinger->target_list() + ") when this node last had an address in that network";
        if (n.probe && !n.probe->any_answers()) return "no next hop responds to ARP or neighbour probes" + on + " (" + n.probe->neighbour_list() + ")";
        if (n.pinger && n.pinging && n.pinger->able() && !n.pinger->any_answers()) return "no ping target responds" + on + " (" + n.pinger->target_list() + ")";
        return {};
    }

    static std::string trouble(Network const& n) {
        std::string const name = interface_name(n);
        if (name.empty()) return silence(n);
        if (!n.interface) return "interface " + name + " doesn't exist";
        if (!n.interface->enabled) return "interface " + name + " is administratively down (run: ip link set " + name + " up)";
        if (!n.interface->carrier) return "interface " + name + " has no carrier: check the cable and the switch";
        return silence(n);
    }

    static bool awaits_first_answer(Network const& n) {
        if (n.probe) return !n.probe->any_has_answered();
        return n.pinger && n.pinging && n.pinger->able() && !n.pinger->any_has_answered();
    }

    void judge(std::size_t i) {
        Network& n = *networks[i];
        std::string const why = trouble(n);
        bool const well = why.empty();
        if (n.told == well) return;
        if (well && !n.told && awaits_first_answer(n)) return;  // soon known
        n.told = well;
        callbacks.changed(static_cast<int>(i), well, "network " + n.spec.name + (well ? " is healthy" : ": " + why));
    }
};

Networks::Networks(Loop& loop, std::vector<NetworkSpec> const& networks, Callbacks callbacks, Duration every, int misses,
                   std::vector<NextHops> const& next_hops)
    : impl_(std::make_unique<Impl>(loop, networks, std::move(callbacks), every, misses, next_hops)) {}
Networks::~Networks() = default;
Networks::Networks(Networks&&) noexcept = default;
Networks& Networks::operator=(Networks&&) noexcept = default;

}  // namespace clusterd

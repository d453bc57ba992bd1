// Changes only what differs from the order, because each change of the network makes other duties inspect the machine.
#include "clusterd/features/tunnel/job/jobs.hpp"
#include "clusterd/features/tunnel/job/wireguard.hpp"
#include "clusterd/features/tunnel/model/tunnel_rules.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"

#include <fmt/format.h>

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <algorithm>
#include <functional>
#include <future>

namespace clusterd::tunnel {
namespace {

using procedures::TunnelLink;
using procedures::TunnelOrder;
using procedures::TunnelReport;

constexpr int tunnel_rule_priority = 100;  // It precedes the rules of VPNs.
constexpr int wireguard_overhead = 80;

// systemd-networkd deletes the rules and routes of other programs, but not those that name the kernel as their origin.
std::string const in_tunnel_table = fmt::format("table {} protocol kernel", tunnel_port);

os::ProgramResult run_with_input(std::vector<std::string> command, std::string_view input) {
    os::ProgramOptions options = os::system_query;
    options.input = input;
    return os::run_program(std::move(command), options);
}

// It goes on after a command that fails.
os::ProgramResult run_ip(bool v6, std::string const& commands) {
    return run_with_input({"ip", v6 ? "-6" : "-4", "-force", "-batch", "-"}, commands);
}

void require(os::ProgramResult const& result, std::string_view task) {
    if (result.code != 0) throw std::runtime_error(fmt::format("{} has failed: {}", task, result.failure));
}

int tunnel_index() {
    return static_cast<int>(::if_nametoindex(tunnel_interface));
}

// The other interfaces that have this node's end of the link.
std::vector<net::AddressOnLink> holders_of(TunnelLink const& link) {
    return value_or_throw(net::find_address(value_or_throw(parse_address(link.own))));
}

int mtu_of(int index) {
    ifreq request{};
    UniqueFd const socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    return ::if_indextoname(static_cast<unsigned>(index), request.ifr_name) != nullptr &&
                   ::ioctl(socket.get(), SIOCGIFMTU, &request) == 0
               ? request.ifr_mtu
               : 1500;
}

// Any link may have to carry the tunnel.
int tunnel_mtu(TunnelOrder const& order) {
    int smallest = 9000;
    for (TunnelLink const& link : order.links)
        for (net::AddressOnLink const& holder : holders_of(link)) smallest = std::min(smallest, mtu_of(holder.link));
    return std::max(smallest - wireguard_overhead, 1280);
}

void create_interface() {
    auto const made = run_ip(false, fmt::format("link add {} type wireguard\n", tunnel_interface));
    if (made.err.contains("Unknown device type")) throw std::runtime_error("its kernel has no WireGuard");
    require(made, "creating a WireGuard interface");
}

// The trial interface ends with the network namespace of its thread.
TunnelReport inspect_tunnel(procedures::InspectTunnel const& /*action*/) {
    if (has_userspace_wireguard()) return {procedures::TunnelDevice::userspace};
    auto const try_interface = [] {
        if (::unshare(CLONE_NEWNET) == 0) create_interface();
    };
    auto const failure = procedures::failure_from([&] { std::async(std::launch::async, try_interface).get(); });
    return failure ? TunnelReport{.error = failure->message} : TunnelReport{procedures::TunnelDevice::kernel};
}

procedures::TunnelDevice set_up_interface(TunnelOrder const& order) {
    if (tunnel_index() == 0) create_interface();
    procedures::TunnelDevice const device = configure_wireguard(order);
    int const mtu = tunnel_mtu(order);
    if (mtu != mtu_of(tunnel_index()) || !value_or_throw(net::find_link(tunnel_interface)).value().up)
        require(run_ip(false, fmt::format("link set {} mtu {} up\n", tunnel_interface, mtu)), "starting the tunnel's interface");
    return device;
}

// A network manager removes the address of a link whose cable is out, but the connections that continue in the tunnel need it.
void borrow_addresses(TunnelOrder const& order) {
    int const index = tunnel_index();
    std::set<IpAddress> lacking;
    for (TunnelLink const& link : order.links)
        if (link.is_silent) lacking.insert(value_or_throw(parse_address(link.own)));
    for (net::AddressOnLink const& each : value_or_throw(net::list_tunnel_addresses()))
        if (each.prefix == (each.address.v6 ? 128 : 32) && lacking.erase(each.address) == 0)
            value_or_throw(net::remove_address(each.address, each.prefix, index));
    for (IpAddress const& address : lacking) value_or_throw(net::add_address(address, address.v6 ? 128 : 32, index));
}

// Without the interface, the default route refuses the packets, so they never reach the main table.
void set_routes(TunnelOrder const& order, bool v6) {
    std::string commands = fmt::format("route replace unreachable default metric 65535 {}\n", in_tunnel_table);
    for (TunnelLink const& link : order.links) {
        if (is_v6(link) != v6) continue;
        std::string const route = route_over(link, link.is_silent || !holders_of(link).empty());
        if (tunnel_index() != 0 || !route.contains(tunnel_interface))
            commands += fmt::format("route replace {} {}\n", route, in_tunnel_table);
    }
    require(run_ip(v6, commands), "setting the tunnel's routes");
}

// A second priority holds the rules while the first is emptied, so that no packet meets none.
void set_rules(TunnelOrder const& order, bool v6) {
    std::set<std::string> const selectors = rule_selectors(order, v6);
    auto const additions = [&selectors](int priority) {
        std::string commands;
        for (std::string const& selector : selectors)
            commands += fmt::format("rule add priority {} {} {}\n", priority, selector, in_tunnel_table);
        return commands;
    };
    auto const flush = [v6](int priority) {
        (void)run_ip(v6, fmt::format("rule flush priority {} table {}\n", priority, tunnel_port));
    };
    auto const is_exact = [&] {
        auto const listed = run_ip(v6, additions(tunnel_rule_priority) + fmt::format("rule show table {}\n", tunnel_port));
        return std::ranges::count(listed.out, '\n') == std::ssize(selectors);
    };
    if (is_exact()) return;
    (void)run_ip(v6, additions(tunnel_rule_priority + 1));
    flush(tunnel_rule_priority);
    (void)run_ip(v6, additions(tunnel_rule_priority));
    flush(tunnel_rule_priority + 1);
    if (!is_exact()) throw std::runtime_error("the kernel has not accepted the tunnel's routing rules");
}

void set_guard(TunnelOrder const& order) {
    std::string const table = fmt::format("table inet clusterd_{}_tunnel", order.node), chains = guard_chains(order);
    std::string const version = fmt::format("version_{:x}", std::hash<std::string>{}(chains));
    auto const nft = [](std::string const& commands) { return run_with_input({"nft", "-f", "-"}, commands); };
    if (order.guarded.empty()) return void(nft("delete " + table + "\n"));
    if (nft("list " + table + "\n").out.contains(version)) return;
    require(nft(fmt::format("add {0}\ndelete {0}\n{0} {{\n{1}chain {2} {{ }}\n}}\n", table, chains, version)),
            "installing the tunnel's firewall table");
}

void remove_tunnel(TunnelOrder const& order) {
    set_guard(order);
    for (bool const v6 : {false, true}) {
        (void)run_ip(v6, fmt::format("rule flush table {}\n", tunnel_port));
        (void)run_ip(v6, fmt::format("route flush table {}\n", tunnel_port));
    }
    if (tunnel_index() != 0 && !has_userspace_wireguard()) (void)run_ip(false, fmt::format("link delete {}\n", tunnel_interface));
}

}  // namespace

void offer_tunnel_inspection(procedures::Performer& performer) {
    performer.offer<procedures::InspectTunnel>(inspect_tunnel);
}

// Each step is made even if an earlier one has failed, because the rules and the guard each keep the ports out of clear text.
void run_tunnel_job(JobChannel& channel) {
    auto const order = procedures::unpack<TunnelOrder>(channel.receive());
    TunnelReport report;
    auto const attempt = [&report](auto const& step) {
        try {
            step();
        } catch (std::exception const& failure) {
            if (report.error.empty()) report.error = failure.what();
        }
    };
    if (order.links.empty()) {
        remove_tunnel(order);
        return channel.send(procedures::pack(report));
    }
    attempt([&] {
        report.device = set_up_interface(order);
        borrow_addresses(order);
    });
    if (report.error.empty() || !order.routed.empty()) {
        for (bool const v6 : {false, true}) {
            if (!std::ranges::contains(order.links, v6, is_v6)) continue;
            attempt([&] { set_routes(order, v6); });
            attempt([&] { set_rules(order, v6); });
        }
        attempt([&] { set_guard(order); });
    }
    if (!report.error.empty()) report.device = procedures::TunnelDevice::missing;
    channel.send(procedures::pack(report));
}

}  // namespace clusterd::tunnel

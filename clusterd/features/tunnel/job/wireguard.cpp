#include "clusterd/features/tunnel/job/wireguard.hpp"

#include "clusterd/features/tunnel/model/tunnel_rules.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/netlink_request.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"
#include "clusterd/wire/key.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/genetlink.h>
#include <linux/wireguard.h>
#include <netlink/attr.h>
#include <sodium.h>

#include <poll.h>
#include <sys/un.h>
#include <unistd.h>
#include <system_error>

namespace clusterd::tunnel {
namespace {

using procedures::TunnelLink;
using procedures::TunnelOrder;

// Both ends send from the same port this often, so each passes a firewall that admits only the responses to its own packets.
constexpr std::uint16_t keepalive_seconds = 10;

struct WireguardKeys {
    Key own_private, peers_public;
};

WireguardKeys keys_for(TunnelOrder const& order) {
    Key const cluster_key = parse_key_file(order.key).value().key;
    auto const private_of = [&](bool is_first) { return subkey(cluster_key, is_first ? Purpose::tunnel_a : Purpose::tunnel_b); };
    WireguardKeys keys{.own_private = private_of(order.node == 0), .peers_public = {}};
    crypto_scalarmult_base(keys.peers_public.bytes.data(), private_of(order.node != 0).bytes.data());
    return keys;
}

net::NetlinkMessage generic_request(int family, genlmsghdr header) {
    net::NetlinkMessage request(nlmsg_alloc_simple(family, 0));
    if (!request || nlmsg_append(request.get(), &header, sizeof header, NLMSG_ALIGNTO) < 0) throw std::bad_alloc();
    return request;
}

void send_generic(net::NetlinkMessage const& request, std::function<void(nlmsghdr*)> each = {}) {
    if (int const error = value_or_throw(net::send_request(NETLINK_GENERIC, request.get(), std::move(each))); error != 0)
        throw std::system_error(error, std::generic_category(), fmt::format("WireGuard cannot use {}", tunnel_interface));
}

int wireguard_family() {
    auto const request = generic_request(GENL_ID_CTRL, {.cmd = CTRL_CMD_GETFAMILY, .version = 1, .reserved = 0});
    nla_put_string(request.get(), CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
    int family = 0;
    send_generic(request, [&family](nlmsghdr* response) {
        if (nlattr const* const id = nlmsg_find_attr(response, GENL_HDRLEN, CTRL_ATTR_FAMILY_ID)) family = nla_get_u16(id);
    });
    return family;
}

// The message has room for a page, which is more than the most links need.
void configure_kernel(TunnelOrder const& order, WireguardKeys const& keys) {
    auto const request = generic_request(wireguard_family(), {.cmd = WG_CMD_SET_DEVICE, .version = WG_GENL_VERSION, .reserved = 0});
    nl_msg* const out = request.get();
    auto const nest = [out](int type, auto const& fill) {
        nlattr* const start = nla_nest_start(out, type | NLA_F_NESTED);
        fill();
        nla_nest_end(out, start);
    };
    auto const put_address = [out](TunnelLink const& link) {
        IpAddress const address = value_or_throw(parse_address(link.peer));
        nla_put_u16(out, WGALLOWEDIP_A_FAMILY, address.v6 ? AF_INET6 : AF_INET);
        nla_put(out, WGALLOWEDIP_A_IPADDR, address.v6 ? 16 : 4, address.bytes.data());
        nla_put_u8(out, WGALLOWEDIP_A_CIDR_MASK, address.v6 ? 128 : 32);
    };
    auto const put_peer = [&] {
        Endpoint const to = endpoint(order.links.at(order.carrier).peer, tunnel_port);
        nla_put(out, WGPEER_A_PUBLIC_KEY, WG_KEY_LEN, keys.peers_public.bytes.data());
        nla_put(out, WGPEER_A_ENDPOINT, static_cast<int>(to.size), &to.address);
        nla_put_u16(out, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, keepalive_seconds);
        nest(WGPEER_A_ALLOWEDIPS, [&] {
            for (TunnelLink const& link : order.links) nest(0, [&] { put_address(link); });
        });
    };
    nla_put_string(out, WGDEVICE_A_IFNAME, tunnel_interface);
    nla_put(out, WGDEVICE_A_PRIVATE_KEY, WG_KEY_LEN, keys.own_private.bytes.data());
    nla_put_u16(out, WGDEVICE_A_LISTEN_PORT, tunnel_port);
    if (order.has_new_key) nla_put_u32(out, WGDEVICE_A_FLAGS, WGDEVICE_F_REPLACE_PEERS);
    nest(WGDEVICE_A_PEERS, [&] { nest(0, put_peer); });
    send_generic(request);
}

UniqueFd connect_to_userspace() {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    fmt::format_to(address.sun_path, "/run/wireguard/{}.sock", tunnel_interface);
    UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    return ::connect(socket.get(), reinterpret_cast<sockaddr const*>(&address), sizeof address) == 0 ? std::move(socket)
                                                                                                     : UniqueFd();
}

void configure_userspace(int socket, TunnelOrder const& order, WireguardKeys const& keys) {
    TunnelLink const& carrier = order.links.at(order.carrier);
    std::string request = fmt::format(
        "set=1\nprivate_key={:02x}\nlisten_port={}\n{}public_key={:02x}\nendpoint={}:{}\npersistent_keepalive_interval={}\n",
        fmt::join(keys.own_private.bytes, ""), tunnel_port, order.has_new_key ? "replace_peers=true\n" : "",
        fmt::join(keys.peers_public.bytes, ""), is_v6(carrier) ? "[" + carrier.peer + "]" : carrier.peer, tunnel_port,
        keepalive_seconds);
    for (TunnelLink const& link : order.links) request += fmt::format("allowed_ip={}/{}\n", link.peer, is_v6(link) ? 128 : 32);
    request += '\n';
    std::array<char, 32> response{};
    bool const has_answered = ::send(socket, request.data(), request.size(), MSG_NOSIGNAL) == std::ssize(request) &&
                              wait_for(socket, POLLIN, boot_now() + std::chrono::seconds(5)) &&
                              ::read(socket, response.data(), response.size() - 1) > 0;
    if (!has_answered || !std::string_view(response.data()).starts_with("errno=0\n"))
        throw std::runtime_error(fmt::format("wireguard-go has not accepted the settings of {}", tunnel_interface));
}

}  // namespace

bool has_userspace_wireguard() {
    return static_cast<bool>(connect_to_userspace());
}

procedures::TunnelDevice configure_wireguard(TunnelOrder const& order) {
    UniqueFd const socket = connect_to_userspace();
    socket ? configure_userspace(socket.get(), order, keys_for(order)) : configure_kernel(order, keys_for(order));
    return socket ? procedures::TunnelDevice::userspace : procedures::TunnelDevice::kernel;
}

}  // namespace clusterd::tunnel

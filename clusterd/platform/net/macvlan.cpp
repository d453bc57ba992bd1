// See macvlan.hpp.
#include "clusterd/platform/net/macvlan.hpp"

#include "clusterd/platform/net/netlink_request.hpp"

#include <fmt/format.h>

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

namespace clusterd::net {
namespace {

NetlinkMessage link_request(int type, int flags, ifinfomsg header) {
    NetlinkMessage message(nlmsg_alloc_simple(type, flags));
    if (message && nlmsg_append(message.get(), &header, sizeof header, NLMSG_ALIGNTO) < 0) message.reset();
    return message;
}

Result<Done> change_link(NetlinkMessage const& message, std::string const& doing, int harmless_error = 0) {
    if (!message) return Error{"not enough memory for a netlink message"};
    auto const error = send_request(NETLINK_ROUTE, message.get());
    if (!error) return error.failure();
    if (*error == 0 || *error == harmless_error) return Done{};
    std::string const advice = *error == EOPNOTSUPP   ? "; check that the kernel has the module macvlan"
                               : *error == EBUSY      ? "; the parent is a port of a bridge or bond, so use the bridge or bond"
                               : *error == EADDRINUSE ? "; another interface has this MAC address (see 'ip link')"
                                                      : "";
    return Error{fmt::format("cannot {}: {}{}", doing, std::strerror(*error), advice)};
}

// The attributes are far smaller than a message, so adding them cannot fail.
Result<Done> create_macvlan(std::string const& name, Link const& parent, Mac const& mac) {
    NetlinkMessage const message = link_request(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, {});
    if (message) {
        nla_put_string(message.get(), IFLA_IFNAME, name.c_str());
        nla_put_u32(message.get(), IFLA_LINK, static_cast<std::uint32_t>(parent.index));
        nla_put(message.get(), IFLA_ADDRESS, static_cast<int>(mac.size()), mac.data());
        nlattr* const info = nla_nest_start(message.get(), IFLA_LINKINFO);
        nla_put_string(message.get(), IFLA_INFO_KIND, "macvlan");
        nlattr* const data = nla_nest_start(message.get(), IFLA_INFO_DATA);
        nla_put_u32(message.get(), IFLA_MACVLAN_MODE, MACVLAN_MODE_PRIVATE);
        nla_nest_end(message.get(), data);
        nla_nest_end(message.get(), info);
    }
    return change_link(message, fmt::format("create the macvlan interface {} on {}", name, parent.name));
}

struct InterfaceSetting {
    std::string path;  // Below /proc/sys/net.
    int value = 0;
    std::vector<int> also_good = {};
};

// There is no value if the kernel has no IPv6, or if the interface is gone.
std::optional<int> read_setting(std::string const& path) {
    int value = 0;
    return std::ifstream("/proc/sys/net/" + path) >> value ? std::optional(value) : std::nullopt;
}

Result<std::vector<std::string>> apply_settings(std::vector<InterfaceSetting> const& settings) {
    std::vector<std::string> changes;
    for (auto const& [path, value, also_good] : settings) {
        int const current = read_setting(path).value_or(value);
        if (current == value || std::ranges::count(also_good, current) != 0) continue;
        if (std::ofstream("/proc/sys/net/" + path) << value << std::flush)
            changes.push_back(fmt::format("net/{}={}", path, value));
        else if (read_setting(path))
            return Error{fmt::format("cannot write {} to /proc/sys/net/{}, which a virtual MAC address needs", value, path)};
    }
    return changes;
}

// An interface cannot opt out of all/arp_filter. The setting is moved to each other interface, whose behaviour stays the same.
void move_global_arp_filter(std::vector<InterfaceSetting>& settings) {
    std::string const global = "ipv4/conf/all/arp_filter";
    if (read_setting(global).value_or(0) == 0) return;
    std::error_code error;
    for (std::filesystem::directory_iterator it("/proc/sys/net/ipv4/conf", error), end; !error && it != end; it.increment(error)) {
        std::string const name = it->path().filename();
        if (name != "all" && !name.starts_with("vmac")) settings.push_back({"ipv4/conf/" + name + "/arp_filter", 1});
    }
    if (!error) settings.push_back({global, 0});
}

// By default, Linux responds to ARP for any local address on any interface, and names any local address in its own requests.
// Clients would then learn the parent's MAC address for the virtual IP address, or the reverse. Replies leave through the parent,
// so the reverse path filter must be loose, and the ARP filter must be off.
std::vector<InterfaceSetting> macvlan_settings(std::string const& name, Link const& parent) {
    std::string const own4 = "ipv4/conf/" + name;
    std::string const own6 = "ipv6/conf/" + name;
    std::string const parent4 = "ipv4/conf/" + link_name(parent.index);
    std::vector<InterfaceSetting> settings{{parent4 + "/arp_ignore", 1, {2, 8}},
                                           {parent4 + "/arp_announce", 2},
                                           {own4 + "/arp_ignore", 1},
                                           {own4 + "/arp_announce", 2},
                                           {own4 + "/rp_filter", 2},
                                           {own6 + "/accept_ra", 0},
                                           {own6 + "/accept_dad", 0},
                                           {own6 + "/addr_gen_mode", 0}};
    move_global_arp_filter(settings);
    settings.push_back({own4 + "/arp_filter", 0});  // It comes last, because a change of the default may reach the macvlan.
    return settings;
}

// The address that the kernel derives from the MAC address (EUI-64). Neighbour discovery needs it.
IpAddress automatic_link_local(Mac const& mac) {
    auto const first = static_cast<std::uint8_t>(mac[0] ^ 2U);
    return {.v6 = true, .bytes = {0xfe, 0x80, 0, 0, 0, 0, 0, 0, first, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5]}};
}

}  // namespace

std::string macvlan_name(Link const& parent, Mac const& mac) {
    return fmt::format("vmac{:02x}{:02x}.{}", mac[4], mac[5], parent.index);
}

Result<Link> ensure_macvlan(Link const& parent, Mac const& mac, bool with_ipv6) {
    std::string const name = macvlan_name(parent, mac);
    auto link = find_link(name);
    if (!link) return link.failure();
    if (*link && (*link)->mac != mac)
        return Error{fmt::format("interface {0} already exists with another MAC address; run 'ip link delete {0}'", name)};
    auto settings = macvlan_settings(name, parent);
    if (!*link || with_ipv6) settings.push_back({"ipv6/conf/" + name + "/disable_ipv6", with_ipv6 ? 0 : 1});
    if (auto const created = *link ? Done{} : create_macvlan(name, parent, mac); !created) return created.failure();
    if (auto const applied = apply_settings(settings); !applied) return applied.failure();
    ifinfomsg up{};
    up.ifi_index = static_cast<int>(if_nametoindex(name.c_str()));
    up.ifi_flags = up.ifi_change = IFF_UP;
    if (auto const enabled = change_link(link_request(RTM_NEWLINK, 0, up), "enable interface " + name); !enabled)
        return enabled.failure();
    link = find_link(name);
    if (!link) return link.failure();
    if (!*link) return Error{"interface " + name + " disappeared right after it was created"};
    return **link;
}

Result<std::vector<std::string>> restore_macvlan_settings(std::string const& name, Link const& parent) {
    return apply_settings(macvlan_settings(name, parent));
}

Result<Done> remove_macvlan_if_unused(Link const& parent, Mac const& mac) {
    auto const link = find_link(macvlan_name(parent, mac));
    if (!link) return link.failure();
    if (!*link || (*link)->mac != mac) return Done{};
    auto const addresses = list_addresses();
    if (!addresses) return addresses.failure();
    auto const uses_link = [&](AddressOnLink const& present) {
        return present.link == (*link)->index && present.address != automatic_link_local(mac);
    };
    if (std::ranges::any_of(*addresses, uses_link)) return Done{};
    ifinfomsg header{};
    header.ifi_index = (*link)->index;
    return change_link(link_request(RTM_DELLINK, 0, header), "remove interface " + (*link)->name, ENODEV);
}

}  // namespace clusterd::net

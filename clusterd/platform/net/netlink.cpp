// rtnetlink through libnl-route-3. See netlink.hpp.
#include "clusterd/platform/net/netlink.hpp"

#include "clusterd/wire/tunnel_names.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <unistd.h>
#include <charconv>
#include <cstring>
#include <memory>

namespace clusterd::net {
namespace {

constexpr unsigned lower_up = 0x10000;  // IFF_LOWER_UP of <linux/if.h>, which can't be included beside <net/if.h>

struct Deleter {
    void operator()(nl_sock* s) const { nl_socket_free(s); }
    void operator()(nl_cache* c) const { nl_cache_free(c); }
    void operator()(rtnl_link* l) const { rtnl_link_put(l); }
    void operator()(rtnl_addr* a) const { rtnl_addr_put(a); }
    void operator()(nl_addr* a) const { nl_addr_put(a); }
};
template <class T>
using Owned = std::unique_ptr<T, Deleter>;

Error failed(char const* doing, int error) {
    return Error{fmt::format("{}: {}", doing, nl_geterror(error))};
}

Result<Owned<nl_sock>> connect() {
    Owned<nl_sock> socket(nl_socket_alloc());
    if (!socket) return Error{"not enough memory for a netlink socket"};
    if (int const e = nl_connect(socket.get(), NETLINK_ROUTE); e < 0) return failed("can't connect to the kernel through netlink", e);
    return socket;
}

// A dump that was interrupted by a change is begun again.
template <class Dump>
Result<Owned<nl_cache>> dump(char const* what, Dump fill) {
    auto socket = connect();
    if (!socket) return Error{socket.error()};
    int e = 0;
    for (int attempt = 0; attempt < 5; ++attempt) {
        nl_cache* cache = nullptr;
        e = fill(socket->get(), &cache);
        if (e >= 0) return Owned<nl_cache>(cache);
        if (e != -NLE_DUMP_INTR && e != -NLE_AGAIN) break;
    }
    return failed(what, e);
}

Owned<nl_addr> nl_address(IpAddress const& address) {
    return Owned<nl_addr>(nl_addr_build(address.v6 ? AF_INET6 : AF_INET, address.bytes.data(), address.v6 ? 16 : 4));
}

std::optional<IpAddress> ip_address_of(nl_addr* a) {
    if (!a) return {};
    IpAddress address{.v6 = nl_addr_get_family(a) == AF_INET6};
    std::size_t const size = address.v6 ? 16 : 4;
    if ((!address.v6 && nl_addr_get_family(a) != AF_INET) || nl_addr_get_len(a) != size) return {};
    std::memcpy(address.bytes.data(), nl_addr_get_binary_addr(a), size);
    return address;
}

Mac mac_of(rtnl_link* link, bool& has) {
    Mac mac{};
    nl_addr* const a = rtnl_link_get_addr(link);
    has = a && nl_addr_get_len(a) == mac.size();
    if (has) std::memcpy(mac.data(), nl_addr_get_binary_addr(a), mac.size());
    return mac;
}

Result<Owned<rtnl_addr>> object(IpAddress const& address, int prefix, int link) {
    Owned<rtnl_addr> a(rtnl_addr_alloc());
    Owned<nl_addr> local = nl_address(address);
    if (!a || !local) return Error{"not enough memory for a netlink message"};
    nl_addr_set_prefixlen(local.get(), prefix);
    rtnl_addr_set_ifindex(a.get(), link);
    rtnl_addr_set_family(a.get(), address.v6 ? AF_INET6 : AF_INET);
    if (int const e = rtnl_addr_set_local(a.get(), local.get()); e < 0) return failed("can't put the address into a netlink message", e);
    rtnl_addr_set_prefixlen(a.get(), prefix);
    return a;
}

}  // namespace

std::string format_mac(Mac const& m) {
    return fmt::format("{:02x}:{:02x}:{:02x}:{:02x}:{:02x}:{:02x}", m[0], m[1], m[2], m[3], m[4], m[5]);
}

std::optional<Mac> parse_mac(std::string_view text) {
    Mac mac{};
    if (text.size() != 17) return {};
    for (std::size_t i = 0; i < mac.size(); ++i) {
        char const* const at = text.data() + 3 * i;
        auto const [end, error] = std::from_chars(at, at + 2, mac[i], 16);
        if (error != std::errc() || end != at + 2 || (i < 5 && *end != ':')) return {};
    }
    return mac;
}

Result<std::optional<Link>> find_link(std::string const& name) {
    auto socket = connect();
    if (!socket) return Error{socket.error()};
    rtnl_link* raw = nullptr;
    int const e = rtnl_link_get_kernel(socket->get(), 0, name.c_str(), &raw);
    if (e == -NLE_NODEV || e == -NLE_OBJ_NOTFOUND) return std::optional<Link>{};
    if (e < 0) return failed(("can't get the state of interface " + name).c_str(), e);
    Owned<rtnl_link> const owned(raw);
    unsigned const flags = rtnl_link_get_flags(raw);
    Link link;
    link.index = rtnl_link_get_ifindex(raw);
    link.name = name;
    link.up = (flags & IFF_UP) != 0;
    link.carrier = (flags & lower_up) != 0;
    bool has_mac = false;
    link.mac = mac_of(raw, has_mac);
    link.resolves = has_mac && (flags & (IFF_LOOPBACK | IFF_NOARP)) == 0;
    return std::optional<Link>{link};
}

Result<std::optional<Link>> find_link(int index) {
    char name[IF_NAMESIZE] = {};
    if (index <= 0 || !if_indextoname(static_cast<unsigned>(index), name)) return std::optional<Link>{};
    return find_link(std::string(name));
}

Result<std::vector<Mac>> local_macs() {
    auto links = dump("can't list the interfaces", [](nl_sock* s, nl_cache** c) { return rtnl_link_alloc_cache(s, AF_UNSPEC, c); });
    if (!links) return Error{links.error()};
    std::vector<Mac> macs;
    for (nl_object* o = nl_cache_get_first(links->get()); o; o = nl_cache_get_next(o)) {
        bool has = false;
        Mac const mac = mac_of(reinterpret_cast<rtnl_link*>(o), has);
        if (has) macs.push_back(mac);
    }
    return macs;
}

std::string link_name(int index) {
    char name[IF_NAMESIZE] = {};
    return if_indextoname(static_cast<unsigned>(index), name) ? std::string(name) : "interface " + std::to_string(index);
}

static Result<std::vector<AddressOnLink>> addresses_by_tunnel(bool on_tunnel) {
    auto const tunnel = static_cast<int>(if_nametoindex(tunnel_interface));
    auto all = dump("can't list the addresses", [](nl_sock* s, nl_cache** c) { return rtnl_addr_alloc_cache(s, c); });
    if (!all) return Error{all.error()};
    std::vector<AddressOnLink> found;
    for (nl_object* o = nl_cache_get_first(all->get()); o; o = nl_cache_get_next(o)) {
        auto* a = reinterpret_cast<rtnl_addr*>(o);
        if ((rtnl_addr_get_ifindex(a) == tunnel) != on_tunnel) continue;
        unsigned const flags = rtnl_addr_get_flags(a);
        if (auto const address = ip_address_of(rtnl_addr_get_local(a)))
            found.push_back({rtnl_addr_get_ifindex(a), rtnl_addr_get_prefixlen(a), (flags & IFA_F_PERMANENT) != 0,
                             (flags & (address->v6 ? IFA_F_DEPRECATED : IFA_F_SECONDARY)) != 0, *address});
    }
    return found;
}

Result<std::vector<AddressOnLink>> list_addresses() { return addresses_by_tunnel(false); }
Result<std::vector<AddressOnLink>> list_tunnel_addresses() { return addresses_by_tunnel(true); }

Result<std::vector<AddressOnLink>> find_address(IpAddress const& address) {
    auto found = list_addresses();
    if (found) std::erase_if(*found, [&](AddressOnLink const& a) { return a.address != address; });
    return found;
}

void keep_secondaries(int link) {
    int const fd = open(("/proc/sys/net/ipv4/conf/" + link_name(link) + "/promote_secondaries").c_str(), O_WRONLY | O_CLOEXEC);
    if (fd < 0) return;
    [[maybe_unused]] ssize_t const n = write(fd, "1", 1);  // a read-only /proc (a container): as it was
    close(fd);
}

namespace {

Result<int> put(IpAddress const& address, int prefix, int link, std::uint32_t lifetime, bool deprecated, AddressOptions const& options, int how) {
    auto a = object(address, prefix, link);
    if (!a) return Error{a.error()};
    unsigned flags = address.v6 ? IFA_F_NODAD : 0;
    if (prefix == (address.v6 ? 128 : 32)) flags |= IFA_F_NOPREFIXROUTE;  // there is no network to route to
    rtnl_addr_set_flags(a->get(), flags);
    deprecated = deprecated && address.v6;
    if (lifetime > 0 || deprecated) {
        rtnl_addr_set_valid_lifetime(a->get(), lifetime > 0 ? lifetime : UINT32_MAX);
        rtnl_addr_set_preferred_lifetime(a->get(), deprecated ? 0 : lifetime);
    }
    auto socket = connect();
    if (!socket) return Error{socket.error()};
    if (!options.label.empty() && rtnl_addr_set_label(a->get(), options.label.c_str()) < 0)
        return Error{"the label " + options.label + " has more than 15 characters; use a shorter label"};
    nl_msg* request = nullptr;
    if (int const e = rtnl_addr_build_add_request(a->get(), how, &request); e < 0) return e;
    if (options.route_metric != 0) nla_put_u32(request, IFA_RT_PRIORITY, options.route_metric);
    return nl_send_sync(socket->get(), request);  // frees the request
}

}  // namespace

Result<Done> add_address(IpAddress const& address, int prefix, int link, std::uint32_t lifetime, bool deprecated, AddressOptions const& options) {
    auto const e = put(address, prefix, link, lifetime, deprecated, options, NLM_F_CREATE | NLM_F_EXCL);
    if (!e) return Error{e.error()};
    if (*e < 0 && *e != -NLE_EXIST) return failed("the kernel refused to add the address", *e);
    return Done{};
}

Result<Done> set_lifetime(IpAddress const& address, int prefix, int link, std::uint32_t lifetime, bool deprecated, AddressOptions const& options) {
    auto const e = put(address, prefix, link, lifetime, deprecated, options, NLM_F_REPLACE);
    if (!e) return Error{e.error()};
    if (*e < 0) return failed("the kernel refused to renew the address's lifetime", *e);
    return Done{};
}

Result<Done> remove_address(IpAddress const& address, int prefix, int link) {
    auto a = object(address, prefix, link);
    if (!a) return Error{a.error()};
    auto socket = connect();
    if (!socket) return Error{socket.error()};
    if (!address.v6) keep_secondaries(link);
    int const e = rtnl_addr_delete(socket->get(), a->get(), 0);
    if (e < 0 && e != -NLE_NOADDR && e != -NLE_OBJ_NOTFOUND && e != -NLE_NODEV) return failed("the kernel refused to remove the address", e);
    return Done{};
}

}  // namespace clusterd::net

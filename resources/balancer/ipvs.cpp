// See ipvs.hpp. A request's attributes are far smaller than a netlink message, so adding them cannot fail.
#include "resources/balancer/ipvs.hpp"

#include "clusterd/platform/net/netlink_request.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <linux/genetlink.h>
#include <linux/ip_vs.h>
#include <netlink/attr.h>
#include <cerrno>
#include <cstring>

namespace clusterd::ipvs {
namespace {

using net::NetlinkMessage;
using Filler = std::function<void(nl_msg*)>;
using Reader = std::function<void(nlmsghdr*)>;

struct Request {
    int family = 0;
    std::uint8_t command = 0;
    int flags = 0;
};

Result<int> send_generic(Request const& request, Filler const& fill, Reader const& read = {}) {
    NetlinkMessage const message(nlmsg_alloc_simple(request.family, request.flags));
    genlmsghdr header{.cmd = request.command, .version = IPVS_GENL_VERSION, .reserved = 0};
    if (!message || nlmsg_append(message.get(), &header, sizeof header, NLMSG_ALIGNTO) < 0)
        return Error{"not enough memory for a netlink message"};
    fill(message.get());
    return net::send_request(NETLINK_GENERIC, message.get(), read);
}

// Returns 0 if the module is not loaded. The number changes if the module is loaded again, so it is not kept.
Result<int> find_family() {
    int family = 0;
    auto const error = send_generic(
        {GENL_ID_CTRL, CTRL_CMD_GETFAMILY}, [](nl_msg* message) { nla_put_string(message, CTRL_ATTR_FAMILY_NAME, IPVS_GENL_NAME); },
        [&family](nlmsghdr* response) {
            if (nlattr const* const id = nlmsg_find_attr(response, GENL_HDRLEN, CTRL_ATTR_FAMILY_ID)) family = nla_get_u16(id);
        });
    if (!error) return error.failure();
    if (*error != 0 && *error != ENOENT) return Error{fmt::format("cannot look up IPVS in the kernel: {}", std::strerror(*error))};
    return family;
}

void put_service(nl_msg* message, ServiceId const& id, ServiceSettings const* settings = nullptr) {
    IpAddress const& address = id.endpoint.address;
    nlattr* const nest = nla_nest_start(message, IPVS_CMD_ATTR_SERVICE);
    nla_put_u16(message, IPVS_SVC_ATTR_AF, address.v6 ? AF_INET6 : AF_INET);
    if (id.fwmark != 0) {
        nla_put_u32(message, IPVS_SVC_ATTR_FWMARK, id.fwmark);
    } else {
        nla_put_u16(message, IPVS_SVC_ATTR_PROTOCOL, id.protocol);
        nla_put(message, IPVS_SVC_ATTR_ADDR, static_cast<int>(address.bytes.size()), address.bytes.data());
        nla_put_u16(message, IPVS_SVC_ATTR_PORT, htons(id.endpoint.port));
    }
    if (settings != nullptr) {
        ip_vs_flags const flags{.flags = settings->persistence_seconds != 0 ? IP_VS_SVC_F_PERSISTENT : 0U, .mask = UINT32_MAX};
        nla_put_string(message, IPVS_SVC_ATTR_SCHED_NAME, settings->scheduler.c_str());
        nla_put(message, IPVS_SVC_ATTR_FLAGS, sizeof flags, &flags);
        nla_put_u32(message, IPVS_SVC_ATTR_TIMEOUT, settings->persistence_seconds);
        nla_put_u32(message, IPVS_SVC_ATTR_NETMASK, address.v6 ? 128 : UINT32_MAX);  // Persistence is per client address.
    }
    nla_nest_end(message, nest);
}

void put_destination(nl_msg* message, ServerEndpoint const& server, Destination const& destination) {
    nlattr* const nest = nla_nest_start(message, IPVS_CMD_ATTR_DEST);
    nla_put(message, IPVS_DEST_ATTR_ADDR, static_cast<int>(server.address.bytes.size()), server.address.bytes.data());
    nla_put_u16(message, IPVS_DEST_ATTR_PORT, htons(server.port));
    nla_put_u32(message, IPVS_DEST_ATTR_FWD_METHOD, static_cast<std::uint32_t>(destination.method));
    nla_put_u32(message, IPVS_DEST_ATTR_WEIGHT, destination.weight);
    nla_put_u32(message, IPVS_DEST_ATTR_U_THRESH, 0);
    nla_put_u32(message, IPVS_DEST_ATTR_L_THRESH, 0);
    nla_nest_end(message, nest);
}

// A missing attribute reads as zeros.
template <class Value>
Value nested_value(nlmsghdr* response, int outer, int inner) {
    Value value{};
    nlattr const* const nest = nlmsg_find_attr(response, GENL_HDRLEN, outer);
    nlattr const* const found = nest != nullptr ? nla_find(static_cast<nlattr*>(nla_data(nest)), nla_len(nest), inner) : nullptr;
    if (found != nullptr) nla_memcpy(&value, found, sizeof value);
    return value;
}

ServiceSettings read_settings(nlmsghdr* response) {
    auto const name =
        nested_value<std::array<char, IP_VS_SCHEDNAME_MAXLEN>>(response, IPVS_CMD_ATTR_SERVICE, IPVS_SVC_ATTR_SCHED_NAME);
    auto const flags = nested_value<ip_vs_flags>(response, IPVS_CMD_ATTR_SERVICE, IPVS_SVC_ATTR_FLAGS);
    auto const timeout = nested_value<std::uint32_t>(response, IPVS_CMD_ATTR_SERVICE, IPVS_SVC_ATTR_TIMEOUT);
    return {std::string(name.data(), strnlen(name.data(), name.size())), (flags.flags & IP_VS_SVC_F_PERSISTENT) != 0 ? timeout : 0};
}

void read_destination(nlmsghdr* response, bool v6, Destinations& into) {
    ServerEndpoint server{.address = {.v6 = v6}};
    auto const bytes = nested_value<decltype(server.address.bytes)>(response, IPVS_CMD_ATTR_DEST, IPVS_DEST_ATTR_ADDR);
    std::memcpy(server.address.bytes.data(), bytes.data(), v6 ? bytes.size() : 4);
    server.port = ntohs(nested_value<std::uint16_t>(response, IPVS_CMD_ATTR_DEST, IPVS_DEST_ATTR_PORT));
    into[server] = {static_cast<Method>(nested_value<std::uint32_t>(response, IPVS_CMD_ATTR_DEST, IPVS_DEST_ATTR_FWD_METHOD)),
                    nested_value<std::uint32_t>(response, IPVS_CMD_ATTR_DEST, IPVS_DEST_ATTR_WEIGHT)};
}

Result<Done> accepted(Result<int> const& error, std::string const& doing) {
    if (!error) return error.failure();
    if (*error != 0) return Error{fmt::format("the kernel refused to {}: {}", doing, std::strerror(*error))};
    return Done{};
}

// New servers come first, so that the service is never without a server in between.
Result<Done> update_destinations(int family, ServiceId const& id, Destinations const& present, Destinations const& wanted) {
    auto const send = [&](std::uint8_t command, Destinations::value_type const& entry, std::string const& verb) {
        auto const fill = [&](nl_msg* message) {
            put_service(message, id);
            put_destination(message, entry.first, entry.second);
        };
        return accepted(send_generic({family, command}, fill), verb + " the real server " + format_server_endpoint(entry.first));
    };
    Result<Done> outcome = Done{};  // One server that is refused must not keep the others from changing.
    for (auto const& entry : wanted) {
        auto const old = present.find(entry.first);
        if (old != present.end() && old->second == entry.second) continue;
        auto sent = old == present.end() ? send(IPVS_CMD_NEW_DEST, entry, "add") : send(IPVS_CMD_SET_DEST, entry, "change");
        if (!sent) outcome = std::move(sent);
    }
    for (auto const& entry : present) {
        if (wanted.contains(entry.first)) continue;
        if (auto sent = send(IPVS_CMD_DEL_DEST, entry, "remove"); !sent) outcome = std::move(sent);
    }
    return outcome;
}

}  // namespace

Result<bool> is_available() {
    auto const family = find_family();
    if (!family) return family.failure();
    return *family != 0;
}

Result<std::optional<Service>> find_service(ServiceId const& id) {
    auto const family = find_family();
    if (!family) return family.failure();
    if (*family == 0) return std::optional<Service>{};
    Service service;
    auto const name_service = [&id](nl_msg* message) { put_service(message, id); };
    auto error = send_generic({*family, IPVS_CMD_GET_SERVICE}, name_service,
                              [&service](nlmsghdr* response) { service.settings = read_settings(response); });
    if (error && *error == ESRCH) return std::optional<Service>{};
    if (error && *error == 0)
        error = send_generic({*family, IPVS_CMD_GET_DEST, NLM_F_DUMP}, name_service,
                             [&](nlmsghdr* response) { read_destination(response, id.endpoint.address.v6, service.destinations); });
    if (auto const read = accepted(error, "list the IPVS service"); !read) return read.failure();
    return std::optional(std::move(service));
}

Result<Done> update_service(ServiceId const& id, std::optional<Service> const& present, Service const& wanted) {
    if (present == wanted) return Done{};
    auto const family = find_family();
    if (!family) return family.failure();
    if (*family == 0) return Error{"the kernel module ip_vs is not loaded; run 'modprobe ip_vs'"};
    if (!present || present->settings != wanted.settings) {
        Request const request{*family, static_cast<std::uint8_t>(present ? IPVS_CMD_SET_SERVICE : IPVS_CMD_NEW_SERVICE)};
        auto const error = send_generic(request, [&](nl_msg* message) { put_service(message, id, &wanted.settings); });
        if (error && *error == ENOENT)
            return Error{fmt::format("the kernel has no scheduler {0}; run 'modprobe ip_vs_{0}', or use another scheduler",
                                     wanted.settings.scheduler)};
        if (auto set = accepted(error, "set up the IPVS service"); !set) return set;
    }
    return update_destinations(*family, id, present ? present->destinations : Destinations{}, wanted.destinations);
}

Result<Done> remove_service(ServiceId const& id) {
    auto const family = find_family();
    if (!family) return family.failure();
    if (*family == 0) return Done{};
    auto const error = send_generic({*family, IPVS_CMD_DEL_SERVICE}, [&id](nl_msg* message) { put_service(message, id); });
    if (error && *error == ESRCH) return Done{};
    return accepted(error, "remove the IPVS service");
}

}  // namespace clusterd::ipvs

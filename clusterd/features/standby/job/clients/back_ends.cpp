#include "clusterd/features/standby/job/clients/back_ends.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/clients/asking.hpp"
#include "clusterd/features/standby/job/clients/kernel_tables.hpp"
#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/half_open.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/text/private_address.hpp"

#include <netdb.h>
#include <algorithm>
#include <array>
#include <set>

namespace clusterd::clients {
namespace {

constexpr Duration back_end_patience = std::chrono::milliseconds(1500);  // It allows for one lost SYN.

// A name of this machine, or of a metadata service, is left as not asked.
std::vector<IpAddress> addresses_of_back_end(std::string const& host, Answer& lookup) {
    constexpr std::size_t most_addresses = 8;
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (int const error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0) {
        if (error == EAI_AGAIN) lookup = {Grade::silent, "the name servers fail or do not answer"};
        if (error == EAI_NONAME || error == EAI_NODATA) lookup = {Grade::missing, "there is no such name"};
        return {};
    }
    std::vector<IpAddress> addresses;
    for (addrinfo const* each = found; each != nullptr && addresses.size() < most_addresses; each = each->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        ::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
        if (auto const address = parse_address(text.data()); address && may_be_back_end(*address)) addresses.push_back(*address);
    }
    ::freeaddrinfo(found);
    if (!addresses.empty()) lookup = {Grade::good};
    return addresses;
}

// Outside the owner's loopback interface, a question is asked as the standby asks it.
Answer request_back_end(Mention const& mention, std::string const& address) {
    bool const is_dns = mention.protocol == "dns";
    Question question{.address = address,
                      .port = mention.place.port,
                      .udp = is_dns,
                      .dialect = mention.protocol,
                      .name = is_dns                             ? "."
                              : is_host_name(mention.place.host) ? mention.place.host
                                                                 : "",
                      .asker = Asker::standby};
    ask(question);
    return question.answer;
}

void reach_back_end(Mention const& mention, std::vector<IpAddress> const& addresses, Approach& approach) {
    constexpr std::size_t most_attempts = 3;
    for (std::size_t index = 0; index < std::min(addresses.size(), most_attempts); ++index) {
        approach.address = format_address(addresses[index]);
        if (mention.protocol == "dns") {
            approach.connection = request_back_end(mention, approach.address);
            if (approach.connection.grade > Grade::garbled) approach.request = std::exchange(approach.connection, {Grade::good});
        } else {
            int const error = try_half_open(endpoint(approach.address, mention.place.port), boot_now() + back_end_patience);
            approach.connection = error == 0 ? Answer{Grade::good} : Answer{Grade::unreachable, errno_text(error)};
        }
        if (approach.connection.grade == Grade::good) return;
    }
}

std::string source_towards(IpAddress const& address) {
    Endpoint const to = endpoint(format_address(address), 9);
    UniqueFd const socket(::socket(to.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    std::array<char, NI_MAXHOST> text{};
    if (::connect(socket.get(), reinterpret_cast<sockaddr const*>(&to.address), to.size) == 0 &&
        ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own), &size) == 0)
        ::getnameinfo(reinterpret_cast<sockaddr const*>(&own), size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
    return text.data();
}

struct PastContacts {
    std::set<IpAddress> addresses;
    std::vector<net::SocketEntry> connections;
};

void approach_one_as_owner(BackEnd& back_end, PastContacts const& past, Network const& network) {
    Mention& mention = back_end.mention;
    auto addresses = addresses_of_back_end(mention.place.host, back_end.owner.lookup);
    // The standby can't use the way of a group's address. An own address is usually one on which the service listens.
    std::erase_if(addresses, [&](IpAddress const& address) {
        return std::ranges::count(network.floating, source_towards(address)) > 0 ||
               std::ranges::count(network.floating, format_address(address)) > 0 ||
               (!mention.is_declared && std::ranges::count(network.own_addresses, format_address(address)) > 0);
    });
    for (IpAddress const& address : addresses) {
        back_end.is_used = back_end.is_used || past.addresses.contains(address);
        auto const open = std::ranges::find(past.connections, address, &net::SocketEntry::peer);
        if (mention.place.port == 0 && open != past.connections.end()) mention.place.port = open->peer_port;
    }
    if (back_end.is_used && mention.place.port != 0) reach_back_end(mention, addresses, back_end.owner);
}

void approach_one_as_standby(BackEnd& back_end) {
    Approach& approach = back_end.standby;
    auto addresses = addresses_of_back_end(back_end.mention.place.host, approach.lookup);
    if (back_end.owner.connection.grade != Grade::good) return;
    std::stable_partition(addresses.begin(), addresses.end(),
                          [&](IpAddress const& each) { return format_address(each) == back_end.owner.address; });
    reach_back_end(back_end.mention, addresses, approach);
    if (approach.connection.grade == Grade::good && back_end.mention.protocol == "http" &&
        is_private_address(*parse_address(approach.address)))
        approach.request = request_back_end(back_end.mention, approach.address);
}

void for_each_back_end(std::vector<BackEnd>& back_ends, std::function<void(BackEnd&)> const& action) {
    std::vector<std::function<void()>> tasks;
    tasks.reserve(back_ends.size());
    for (BackEnd& back_end : back_ends) tasks.emplace_back([&action, &back_end] { action(back_end); });
    side_by_side(tasks);
}

}  // namespace

void approach_as_owner(std::vector<BackEnd>& back_ends, Network const& network) {
    PastContacts past;
    if (!std::ranges::all_of(back_ends, &BackEnd::is_used))
        each_past_connection([&past](IpAddress const& /*local*/, IpAddress const& remote) { past.addresses.insert(remote); });
    if (std::ranges::any_of(back_ends, [](BackEnd const& each) { return each.mention.place.port == 0; }))
        past.connections = opened_connections(net::listening_sockets(), true);
    for_each_back_end(back_ends, [&](BackEnd& back_end) { approach_one_as_owner(back_end, past, network); });
}

void approach_as_standby(std::vector<BackEnd>& back_ends) {
    for_each_back_end(back_ends, [](BackEnd& back_end) {
        if ((back_end.is_used || back_end.mention.has_own_port) && back_end.owner.lookup.grade != Grade::not_asked)
            approach_one_as_standby(back_end);
    });
}

void compare_requests(std::vector<BackEnd>& back_ends) {
    auto const needs_comparing = [](BackEnd const& each) {
        Grade const grade = each.standby.request.grade;
        return grade != Grade::not_asked && grade < Grade::missing && each.owner.request.grade == Grade::not_asked;
    };
    if (std::ranges::none_of(back_ends, needs_comparing)) return;
    for_each_back_end(back_ends, [&](BackEnd& back_end) {
        if (needs_comparing(back_end)) back_end.owner.request = request_back_end(back_end.mention, back_end.owner.address);
    });
}

}  // namespace clusterd::clients

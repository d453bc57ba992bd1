// See socket_table.hpp.
#include "clusterd/adapters/connections/socket_table.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/sockets.hpp"

#include <fcntl.h>
#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <functional>
#include <memory>

namespace clusterd::connections {
namespace {

// In these states the client may still wait for data. A FIN that was sent after the address had gone never arrived.
constexpr std::uint32_t waiting_states =
    1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 | 1U << TCP_LAST_ACK | 1U << TCP_CLOSING;
constexpr std::size_t diag_buffer_size = 32768;

using DiagSocket = std::unique_ptr<mnl_socket, decltype(&mnl_socket_close)>;
using SocketVisitor = std::function<void(inet_diag_msg const&)>;

struct DiagRequest {
    nlmsghdr header;
    inet_diag_req_v2 body;
};

DiagSocket open_diag_socket() {
    return {mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC), mnl_socket_close};
}

DiagRequest diag_request(std::uint16_t type, std::uint16_t flags, std::uint8_t family) {
    DiagRequest request{};
    request.header = {.nlmsg_len = sizeof request, .nlmsg_type = type, .nlmsg_flags = flags};
    request.body.sdiag_family = family;
    request.body.sdiag_protocol = IPPROTO_TCP;
    request.body.idiag_states = waiting_states;
    return request;
}

int visit_diag_message(nlmsghdr const* message, void* visitor) {
    if (mnl_nlmsg_get_payload_len(message) >= sizeof(inet_diag_msg))
        (*static_cast<SocketVisitor*>(visitor))(*static_cast<inet_diag_msg const*>(mnl_nlmsg_get_payload(message)));
    return MNL_CB_OK;
}

Result<Done> for_each_socket(SocketVisitor visitor, std::uint32_t states = waiting_states) {
    auto const failure = [] { return Error{std::string("the kernel does not list its TCP sockets: ") + std::strerror(errno)}; };
    DiagSocket const socket = open_diag_socket();
    if (!socket) return failure();
    std::vector<char> buffer(diag_buffer_size);
    // The older form of the request lists IPv4 and IPv6 in one walk through the kernel's table.
    struct {
        nlmsghdr header;
        inet_diag_req body;
    } request{};
    request.header = {.nlmsg_len = sizeof request, .nlmsg_type = TCPDIAG_GETSOCK, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP};
    request.body.idiag_states = states;
    if (mnl_socket_sendto(socket.get(), &request, sizeof request) < 0) return failure();
    for (int status = MNL_CB_OK; status != MNL_CB_STOP;) {
        ssize_t const size = mnl_socket_recvfrom(socket.get(), buffer.data(), buffer.size());
        if (size < 0) return failure();
        status = mnl_cb_run(buffer.data(), static_cast<std::size_t>(size), 0, 0, visit_diag_message, &visitor);
        if (status == MNL_CB_ERROR) return failure();
    }
    return Done{};
}

std::string_view pop_counter_field(std::string_view& line) {
    std::string_view const field = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(field.size() + 1, line.size()));
    return field;
}

}  // namespace

Result<ConnectionsByAddress> list_connections(std::set<IpAddress> const& addresses) {
    ConnectionsByAddress found;
    auto const listed = for_each_socket([&](inet_diag_msg const& socket) {
        IpAddress const local = net::socket_address(socket.idiag_family == AF_INET6, socket.id.idiag_src);
        IpAddress const client = net::socket_address(socket.idiag_family == AF_INET6, socket.id.idiag_dst);
        if (addresses.contains(local) && !addresses.contains(client))
            found[local].insert({client, ntohs(socket.id.idiag_dport), ntohs(socket.id.idiag_sport)});
    });
    if (!listed) return listed.failure();
    return found;
}

Result<OpenSockets> list_open_sockets(std::set<IpAddress> const& addresses, std::set<IpAddress> const& ignored_clients) {
    OpenSockets found;
    auto const take = [&](inet_diag_msg const& socket) {
        IpAddress const local = net::socket_address(socket.idiag_family == AF_INET6, socket.id.idiag_src);
        IpAddress const client = net::socket_address(socket.idiag_family == AF_INET6, socket.id.idiag_dst);
        if (!addresses.contains(local) || ignored_clients.contains(client)) return;
        found.lists[local].insert({client, ntohs(socket.id.idiag_dport), ntohs(socket.id.idiag_sport)});
        if (socket.idiag_state != TCP_FIN_WAIT2 || socket.idiag_inode != 0) ++found.in_use;
    };
    auto const listed = for_each_socket(take, waiting_states | 1U << TCP_SYN_SENT | 1U << TCP_SYN_RECV | 1U << TCP_FIN_WAIT2);
    if (!listed) return listed.failure();
    return found;
}

// The id includes the socket's cookie, so a newer connection with the same ports is never hit.
void abort_connections(IpAddress const& address) {
    std::vector<DiagRequest> requests;
    auto const take = [&](inet_diag_msg const& socket) {
        if (net::socket_address(socket.idiag_family == AF_INET6, socket.id.idiag_src) != address) return;
        requests.push_back(diag_request(SOCK_DESTROY, NLM_F_REQUEST, socket.idiag_family));
        requests.back().body.id = socket.id;
    };
    // If the address returns, a socket in TIME_WAIT would answer a client that has reused its port, which then gets no reset.
    (void)for_each_socket(take, waiting_states | 1U << TCP_TIME_WAIT);
    // The address may have come back while this work waited for its thread.
    if (auto const here = net::find_address(address); !here || !here->empty()) return;
    DiagSocket const socket = open_diag_socket();
    if (!socket) return;
    for (DiagRequest const& request : requests) (void)mnl_socket_sendto(socket.get(), &request, sizeof request);
}

ConnectionCounters::ConnectionCounters() : file_(::open("/proc/net/snmp", O_RDONLY | O_CLOEXEC)) {}

// The file has a line of names and a line of values for each protocol. Its TCP counters cover IPv6 too.
std::string ConnectionCounters::read() {
    constexpr std::size_t largest_file = 65536;
    ssize_t size = 0;
    while ((size = ::pread(file_.get(), buffer_.data(), buffer_.size(), 0)) == std::ssize(buffer_) && buffer_.size() < largest_file)
        buffer_.resize(2 * buffer_.size());
    std::string_view text(buffer_.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    text.remove_prefix(std::min(text.find("Tcp:"), text.size()));
    std::string_view names = pop_line(text);
    std::string_view values = pop_line(text);
    std::string counters;
    while (!names.empty() && !values.empty()) {
        std::string_view const name = pop_counter_field(names);
        std::string_view const value = pop_counter_field(values);
        if (name == "ActiveOpens" || name == "PassiveOpens" || name == "CurrEstab") counters.append(value).append(" ");
    }
    return counters;
}

}  // namespace clusterd::connections

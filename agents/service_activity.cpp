#include "agents/service_activity.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/os/container_cgroups.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cstdlib>
#include <cstring>

namespace clusterd {
namespace {

constexpr std::size_t largest_cgroup_text = 1U << 16U;
constexpr std::int64_t time_wait_ms = 60'000;

// Of a connection that has not sent anything, the kernel reports the age instead. It has no ACK for data then either.
bool has_sent_within(rtattr const* attribute, std::int64_t within_ms) {
    struct {
        tcp_info basic;
        std::uint64_t pacing_rate, max_pacing_rate, bytes_acked;
    } info{};
    std::memcpy(&info, RTA_DATA(attribute), std::min<std::size_t>(sizeof info, RTA_PAYLOAD(attribute)));
    return info.bytes_acked > 1 && info.basic.tcpi_last_data_sent < within_ms;
}

void take_socket(nlmsghdr const* header, int port, std::int64_t within_ms, PortActivity& found) {
    auto const* const socket = static_cast<inet_diag_msg const*>(NLMSG_DATA(header));
    if (ntohs(socket->id.idiag_sport) != port) return;
    if (socket->idiag_state == TCP_TIME_WAIT && time_wait_ms - socket->idiag_expires < within_ms) found.has_closed = true;
    bool const is_open = socket->idiag_state == TCP_ESTABLISHED || socket->idiag_state == TCP_CLOSE_WAIT;
    if (is_open && socket->idiag_inode == 0)
        found.waiting.insert(std::uint64_t{socket->id.idiag_cookie[1]} << 32U | socket->id.idiag_cookie[0]);
    auto length = static_cast<unsigned>(header->nlmsg_len - NLMSG_LENGTH(sizeof *socket));
    for (auto const* each = reinterpret_cast<rtattr const*>(socket + 1); RTA_OK(each, length); each = RTA_NEXT(each, length))
        if (each->rta_type == INET_DIAG_INFO && has_sent_within(each, within_ms)) found.has_sent = true;
}

void read_sockets(std::uint8_t family, int port, std::int64_t within_ms, PortActivity& found) {
    UniqueFd const kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{{sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 1, 0},
              {family, IPPROTO_TCP, 1U << (INET_DIAG_INFO - 1U), 0, ~(1U << TCP_LISTEN | 1U << TCP_SYN_RECV), {}}};
    request.body.id.idiag_sport = htons(static_cast<std::uint16_t>(port));
    if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0) return;
    std::vector<nlmsghdr> buffer(4096);
    for (ssize_t left = 0; (left = ::recv(kernel.get(), buffer.data(), buffer.size() * sizeof(nlmsghdr), 0)) > 0;)
        for (nlmsghdr* header = buffer.data(); NLMSG_OK(header, left); header = NLMSG_NEXT(header, left)) {
            if (header->nlmsg_type != SOCK_DIAG_BY_FAMILY) return;
            take_socket(header, port, within_ms, found);
        }
}

std::string text_of_file(std::string const& path) {
    auto text = os::read_file(path, largest_cgroup_text);
    return text ? std::move(*text) : std::string();
}

Duration microseconds_after(std::string const& text, std::string_view key) {
    std::size_t const place = text.find(key);
    return std::chrono::microseconds(place == std::string::npos ? 0 : std::strtoll(&text[place + key.size()], nullptr, 10));
}

}  // namespace

PortActivity activity_at_port(int port, Duration within) {
    PortActivity found;
    read_sockets(AF_INET, port, to_ms(within), found);
    read_sockets(AF_INET6, port, to_ms(within), found);
    return found;
}

// The guard's record names the cgroups of units, and the containers.
std::vector<std::string> cgroups_of_resource(std::string const& resource, GuardClient& guard) {
    char const* const run = std::getenv("CLUSTERD_RUN_DIR");
    std::string const record = text_of_file(fmt::format("{}/owned/res-{}", run != nullptr ? run : "/run/clusterd", resource));
    std::string const root = ::access("/sys/fs/cgroup/cgroup.procs", F_OK) == 0 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/unified";
    std::vector<std::string> cgroups;
    for (std::string_view const line : split_lines(record))
        if (line.starts_with("cgroup ")) cgroups.push_back(root + std::string(line.substr(line.find(' ') + 1)));
    for (auto const& [id, directory] : os::container_cgroups())
        if (record.find(id) != std::string::npos) cgroups.push_back(directory);
    auto const processes = guard.processes(resource);
    if (!cgroups.empty() || !processes || processes->empty()) return cgroups;
    std::string const own = text_of_file(fmt::format("/proc/{}/cgroup", processes->front().pid));
    for (std::string_view const line : split_lines(own))
        if (line.starts_with("0::")) cgroups.push_back(root + std::string(line.substr(3)));
    return cgroups;
}

Duration time_at_work(std::vector<std::string> const& cgroups) {
    Duration sum{};
    for (std::string const& cgroup : cgroups) {
        sum += microseconds_after(text_of_file(cgroup + "/cpu.stat"), "usage_usec ");
        // An idle process also waits for a busy processor whenever a timer wakes it, so waits count less.
        for (char const* const name : {"/cpu.pressure", "/io.pressure", "/memory.pressure"})
            sum += microseconds_after(text_of_file(cgroup + name), "total=") / 10;
    }
    return sum;
}

}  // namespace clusterd

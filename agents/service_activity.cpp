#include "agents/service_activity.hpp"

#include "agents/frozen_filesystem.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/container_cgroups.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t largest_cgroup_text = 1U << 16U;
constexpr std::int64_t time_wait_ms = 60'000;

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
    std::int64_t const within_ms = to_ms(within);
    net::SocketQuery const query{.states = ~(1U << TCP_LISTEN | 1U << TCP_SYN_RECV), .port = port, .with_last_sent = true};
    net::for_each_socket(query, [&](net::SocketEntry const& socket) {
        if (socket.port != port) return;
        if (socket.state == TCP_TIME_WAIT && time_wait_ms - socket.expires_ms < within_ms) found.has_closed = true;
        bool const is_open = socket.state == TCP_ESTABLISHED || socket.state == TCP_CLOSE_WAIT;
        if (is_open && socket.inode == 0) found.waiting.insert(socket.cookie);
        if (socket.last_sent_ms && *socket.last_sent_ms < within_ms) found.has_sent = true;
    });
    return found;
}

bool has_waiting_clients(int port) {
    bool found = false;
    net::for_each_socket({.states = 1U << TCP_LISTEN, .port = port},
                         [&](net::SocketEntry const& socket) { found = found || (socket.port == port && socket.unread > 0); });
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

Activity WorkMeter::sample() {
    constexpr int least_share_of_work = 100;  // A hundredth of the time.
    Instant const now = boot_now();
    if (sampled_at_ != forever && now < next_sample()) return activity_;
    std::vector<std::string> const cgroups = cgroups_of_resource(resource_, guard_);
    Duration const worked = time_at_work(cgroups), before = std::exchange(worked_, worked);
    Instant const since = std::exchange(sampled_at_, now);
    if (since == forever || worked == Duration{0}) return activity_ = Activity::unknown;
    // A new run has a new cgroup, which counts from zero.
    Duration const added = worked < before ? worked : worked - before;
    bool const works = added >= (now - since) / least_share_of_work || std::ranges::any_of(cgroups, [](std::string const& cgroup) {
                           return waits_for_frozen_filesystem(machine::processes_in_cgroup_directory(cgroup));
                       });
    return activity_ = works ? Activity::works : Activity::idle;
}

}  // namespace clusterd

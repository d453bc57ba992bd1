#include "resources/replication/server_silence.hpp"

#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/replication/server_process.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <utility>

namespace clusterd {
namespace {

constexpr int hang_timeouts_for_work = 20;
constexpr int least_share_of_processor = 100;  // A server works if it uses more than one such part.
constexpr std::int64_t least_disk_bytes = 64 << 10;
constexpr Duration shortest_work_sample = std::chrono::seconds(2);

// The fields after the name, which begin with the state.
std::string stat_of_server_process(int pid) {
    std::string const text = unit_files::read_text(fmt::format("/proc/{}/stat", pid));
    return text.substr(text.rfind(')') + 1);
}

// With its children, running or ended.
ServerSilence::Effort effort_of_server(int pid) {
    constexpr int fields_before_times = 11, time_fields = 4;
    std::istringstream processes(fmt::format("{} {}", pid, unit_files::read_text(fmt::format("/proc/{0}/task/{0}/children", pid))));
    std::int64_t ticks = 0, bytes = 0;
    for (int process = 0; processes >> process;) {
        std::istringstream fields(stat_of_server_process(process)),
            counters(unit_files::read_text(fmt::format("/proc/{}/io", process)));
        std::string field;
        for (int index = 0; index < fields_before_times + time_fields && fields >> field; ++index)
            if (index >= fields_before_times) ticks += std::stoll(field);
        for (std::int64_t count = 0; counters >> field >> count;)
            if (field == "read_bytes:" || field == "write_bytes:") bytes += count;
    }
    return {std::chrono::milliseconds(ticks * 1000 / sysconf(_SC_CLK_TCK)), bytes};
}

}  // namespace

bool server_is_exiting(int pid) {
    constexpr int fields_before_flags = 6;
    constexpr unsigned kernels_exiting_flag = 4;
    std::istringstream fields(stat_of_server_process(pid));
    std::string skipped;
    for (int index = 0; index < fields_before_flags; ++index) fields >> skipped;
    unsigned flags = 0;
    return !(fields >> flags) || (flags & kernels_exiting_flag) != 0;
}

ServerSilence::ServerSilence(ResourceSpec const& resource, Duration hang_timeout)
    : hang_timeout_(hang_timeout),
      peer_address_(replication_settings(resource).peer_address),
      has_one_thread_(resource.type == "redis") {}

bool ServerSilence::has_answered_clients(int port, Duration within) const {
    bool found = false;
    if (port == 0) return found;
    net::for_each_socket({.states = 1U << TCP_ESTABLISHED, .port = port, .with_last_sent = true},
                         [&](net::SocketEntry const& each) {
                             bool const has_sent = each.port == port && each.last_sent_ms && *each.last_sent_ms < to_ms(within);
                             found = found || (has_sent && format_address(each.peer) != peer_address_);
                         });
    return found;
}

// Either sign alone may be an endless loop, or the heartbeats for a further replica.
bool ServerSilence::is_hang(Instant now, int pid, int port, bool is_explained) {
    if (!lasts() || is_explained) {
        since_ = std::min(since_, now);
        last_sign_ = last_progress_ = sampled_ = now;
        effort_ = effort_of_server(pid);
    }
    std::string const stat = stat_of_server_process(pid);
    bool const is_stopped = stat.starts_with(" T") || stat.starts_with(" t");
    if (Duration const sample = now - sampled_; !is_stopped && sample >= std::min(shortest_work_sample, hang_timeout_)) {
        Effort const before = std::exchange(effort_, effort_of_server(pid));
        bool const works = (effort_.computed - before.computed) * least_share_of_processor > sample;
        // The kernel does not count the answers on a Unix socket.
        bool const serves =
            !has_one_thread_ && (effort_.disk_bytes - before.disk_bytes > least_disk_bytes || has_answered_clients(port, sample));
        sampled_ = now;
        if (works || serves) last_sign_ = now;
        if (works && serves) last_progress_ = now;
    }
    return now - last_sign_ >= hang_timeout_ || now - last_progress_ >= hang_timeout_ * hang_timeouts_for_work;
}

}  // namespace clusterd

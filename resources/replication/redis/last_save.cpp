#include "resources/replication/redis/last_save.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/process_sockets.hpp"

#include <csignal>

namespace clusterd::redis {

bool LastSave::is_out_of_control() const {
    Client::Trouble const trouble = instance_.client.trouble();
    bool const refuses = trouble == Client::Trouble::login_refused || trouble == Client::Trouble::too_many_clients;
    return refuses && instance_.identity.phase() == Identity::Phase::steady;
}

// A background save has another process id. While the server itself writes this file, it accepts no connection.
bool LastSave::is_saving(int pid) const {
    return file_stamp(instance_.directory, "temp-" + std::to_string(pid) + ".rdb").has_value();
}

void LastSave::request(Instant deadline) {
    if (is_out_of_control() && !is_detached()) (void)instance_.process.end(SIGTERM, deadline);
}

bool LastSave::detach() {
    auto const status = instance_.process.status();
    if (!status || status->pid == 0 || !is_out_of_control()) return false;
    if (is_saving(status->pid) && shut_down_sockets_of(status->pid) && is_saving(status->pid)) pid_ = status->pid;
    return is_detached();
}

Result<CopyState> LastSave::look(Instant deadline) {
    CopyState state;
    state.has_data = true;
    auto const status = instance_.process.status();
    if (!status) return status.failure();
    if (status->pid != 0 && is_saving(pid_)) {
        if (auto const works = instance_.activity.describe_shutdown(pid_, state); !works) return works.failure();
        return state;
    }
    if (!instance_.process.end(0, boot_now() + std::chrono::milliseconds(100)))
        if (auto const killed = instance_.process.end(SIGKILL, deadline); !killed) return killed.failure();
    forget();
    state.role = CopyRole::unknown;  // A step from `starting` to `stopped` would count as a failed start.
    return state;
}

Result<Done> LastSave::await(Instant deadline) {
    while (is_detached() && ms_left(deadline) > 0) {
        (void)instance_.process.end(0, std::min(deadline, boot_now() + std::chrono::milliseconds(100)));
        if (auto const state = look(deadline); !state) return state.failure();
    }
    return Done{};
}

}  // namespace clusterd::redis

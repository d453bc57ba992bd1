#include "resources/replication/server_process.hpp"

#include "config/attributes.hpp"
#include "config/resource_types/replication.hpp"
#include "resources/common/one_shot.hpp"

#include <filesystem>
#include <random>

namespace clusterd {
namespace {

constexpr char const* server_role = "server";

}  // namespace

ReplicationSettings replication_settings(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    return {.node = given.text("node"),
            .peer = given.text("peer"),
            .own_address = given.text("own-address"),
            .peer_address = given.text("peer-address"),
            .mode = replication_spec(resource).mode};
}

CopyId draw_copy_id() {
    std::random_device source;
    return std::uniform_int_distribution<CopyId>(2, INT64_MAX)(source);
}

Result<Done> ServerProcess::start(std::vector<std::string> argv, std::string const& user, std::vector<std::string> environment,
                                  int output_fd) {
    auto const left = guard_.kill_all(resource_);
    if (!left) return left.failure();
    if (*left != 0) return Error{"processes of the previous server did not exit after SIGKILL"};
    auto const pid = guard_.spawn({resource_, server_role, std::move(argv), std::move(environment), "/", user, output_fd});
    if (!pid) return pid.failure();
    return Done{};
}

Result<ServerProcess::Status> ServerProcess::status() const {
    auto const processes = guard_.processes(resource_);
    if (!processes) return processes.failure();
    for (ProcessInfo const& process : *processes) {
        if (process.role != server_role) continue;
        return process.running ? Status{process.pid, {}} : Status{0, exit_in_words(process.wait_status)};
    }
    return Status{};
}

bool ServerProcess::program_is_replaced() const {
    auto const now = status();
    if (!now || now->pid == 0) return false;
    std::error_code error;
    return std::filesystem::read_symlink("/proc/" + std::to_string(now->pid) + "/exe", error).string().ends_with(" (deleted)");
}

Result<Done> ServerProcess::end(int signal, Instant deadline) {
    std::mutex mutex;
    std::condition_variable changed;
    bool exited = false;
    auto const subscription = events_.subscribe(resource_, [&](GuardEvent const& event) {
        std::lock_guard const lock(mutex);
        exited = exited || event.process.role == server_role;
        changed.notify_all();
    });
    if (signal != 0) (void)guard_.signal(resource_, server_role, signal);  // This fails if the server has exited already.
    // The guard sends the exit only to the agent host that started the server, which may have been an earlier one.
    for (;;) {
        auto const now = status();
        if (!now) return now.failure();
        if (now->pid == 0) return Done{};
        if (ms_left(deadline) <= 0) return Error{"the server did not exit in time"};
        std::unique_lock lock(mutex);
        changed.wait_for(lock, std::chrono::milliseconds(20), [&] { return std::exchange(exited, false); });
    }
}

}  // namespace clusterd

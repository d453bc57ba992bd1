#include "resources/replication/server_process.hpp"

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/replication.hpp"
#include "config/resource_types/server_instance.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/replication/packaged_units.hpp"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <csignal>
#include <filesystem>
#include <random>

namespace clusterd {
namespace {

constexpr char const* server_role = "server";
constexpr int first_status_of_systemd = 200;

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

std::string note_on_copy(std::string const& resource, char const* kind) {
    char const* const state = std::getenv("CLUSTERD_STATE_DIR");
    return state == nullptr || *state == '\0' ? "" : std::string(state) + "/copy-" + resource + "." + kind;
}

// The server has worked with the settings of this unit.
std::string ServerProcess::proven_unit() const {
    std::string const note = unit_files::read_text(note_on_copy(resource_.name, "unit"));
    std::string const instance = server_instance(resource_) + "\n";
    return note.starts_with(instance) ? note.substr(instance.size()) : "";
}

std::string ServerProcess::packaged_unit() const {
    if (!may_manage_units()) return {};
    std::string const proven = proven_unit();
    std::vector<PackagedUnit> units{{proven, true}};
    if (proven.empty()) units = packaged_units(resource_);
    std::erase_if(units, [](PackagedUnit const& unit) { return !unit.same_data; });
    if (units.empty()) return {};
    auto const systemd = SystemdManager::connect(boot_now() + std::chrono::seconds(2));
    for (PackagedUnit const& unit : units) {
        auto const state = systemd ? (*systemd)->state(unit.service) : systemd.failure();
        if (!state || state->load == "loaded") return state ? state->id : unit.service;
    }
    return {};
}

// A server that has only ever run without its unit may need what that unit's sandbox forbids.
Result<Done> ServerProcess::start_in_unit(std::string const& packaged, ServerLaunch const& launch) const {
    if (::unlink(unit_.path("@failed").c_str()) == 0 && proven_unit().empty()) return Error{"its first start with them has failed"};
    unit_files::replace_text(unit_.path("@packaged"), packaged);
    return unit_.start(packaged, launch);
}

Result<Done> ServerProcess::start(ServerLaunch launch) {
    if (auto killed = kill(); !killed) return killed;
    ::unlink(unit_.path("@warning").c_str());
    if (std::string const packaged = packaged_unit(); !packaged.empty()) {
        auto const started = start_in_unit(packaged, launch);
        if (started) return Done{};
        unit_files::replace_text(unit_.path("@warning"), "The server runs without the sandbox and limits of " + packaged + ": " +
                                                             started.error() + ". Correct that, and run 'clusterctl restart " +
                                                             resource_.name + "'. To do without them, mask that unit.");
    }
    auto const pid = guard_.spawn(
        {resource_.name, server_role, std::move(launch.argv), std::move(launch.environment), "/", launch.user, launch.output_fd});
    if (!pid) return pid.failure();
    return Done{};
}

std::string ServerProcess::confirm_start() const {
    auto const record = unit_.look();
    if (!record || record->pid == 0) return unit_files::read_text(unit_.path("@warning"));
    if (std::string const packaged = unit_files::read_text(unit_.path("@packaged")); packaged != proven_unit())
        unit_files::replace_text(note_on_copy(resource_.name, "unit"), server_instance(resource_) + "\n" + packaged);
    return {};
}

Result<ServerProcess::Status> ServerProcess::status() const {
    auto const record = unit_.look();
    if (!record) return record.failure();
    if (int const end = record->wait_status; !record->unit.empty()) {
        if (end > 0 && end != SIGKILL) unit_files::create_marker(unit_.path("@failed"));
        if (end > 0 && WEXITSTATUS(end) >= first_status_of_systemd)
            return Status{0, "cannot run with its unit's settings ('journalctl -u " + record->unit + "' says why)"};
        return Status{record->pid, end < 0 ? "" : exit_in_words(end)};
    }
    auto const processes = guard_.processes(resource_.name);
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
    for (;;) {
        auto const now = status();
        if (!now) return now.failure();
        if (now->pid == 0) return Done{};
        if (signal != 0) ::kill(now->pid, std::exchange(signal, 0));
        if (ms_left(deadline) <= 0) return Error{"the server did not exit in time"};
        UniqueFd const process(static_cast<int>(syscall(SYS_pidfd_open, now->pid, 0)));
        pollfd exit{process.get(), POLLIN, 0};
        poll(&exit, 1, process ? std::min(ms_left(deadline), 1000) : 2);
    }
}

Result<Done> ServerProcess::kill() {
    auto const left = guard_.kill_all(resource_.name);
    if (!left) return left.failure();
    if (*left != 0)
        return Error{"processes of the server did not exit after SIGKILL, probably because they are waiting for a device"};
    return unit_.kill();
}

// The guard kills a unit's cgroup whenever there is no permit, so it knows the cgroup only while the server is armed.
Result<Done> ServerProcess::set_armed(bool armed) {
    if (!armed) {
        auto const released = guard_.disown_cgroup(resource_.name, "");
        return released ? guard_.set_armed(resource_.name, false) : released;
    }
    auto const record = unit_.look();
    auto done = record ? guard_.set_armed(resource_.name, true) : record.failure();
    if (!done || record->unit.empty()) return done;
    done = guard_.own_cgroup(resource_.name, record->cgroup, true);
    if (!done) (void)guard_.set_armed(resource_.name, false);
    return done;
}

}  // namespace clusterd

#include "resources/replication/systemd_server.hpp"

#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/server_unit.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <algorithm>
#include <csignal>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration server_unit_timeout = std::chrono::seconds(15), server_question_timeout = std::chrono::seconds(1);
constexpr Duration server_kill_timeout = std::chrono::seconds(5), server_unit_poll = std::chrono::milliseconds(2);
constexpr std::size_t longest_unit_file = 1U << 20U, most_killed_processes = 1U << 16U;

std::string file_of_server_unit(std::string const& unit) {
    return unit_files::unit_directories().back() / unit;
}

// The cgroup rules out another process with the same id. It stays readable until the process is reaped.
bool is_in_recorded_cgroup(SystemdServer::Record const& record) {
    return machine::cgroup_of_process(std::to_string(record.pid)).starts_with(record.cgroup);
}

bool recorded_server_runs(SystemdServer::Record const& record) {
    UniqueFd const process(static_cast<int>(syscall(SYS_pidfd_open, record.pid, 0)));
    if (!process) return errno != ESRCH && errno != EINVAL && errno != ENOENT;
    pollfd exit{process.get(), POLLIN, 0};
    return poll(&exit, 1, 0) <= 0 && is_in_recorded_cgroup(record);
}

// systemd forgets a unit that has ended well. If it is too busy to reap the process, the kernel still has the status.
int wait_status_of_server(SystemdServer::Record const& record) {
    std::string const stat = unit_files::read_text(fmt::format("/proc/{}/stat", record.pid));
    if (stat.find(") Z ") != std::string::npos && is_in_recorded_cgroup(record)) return std::stoi(stat.substr(stat.rfind(' ')));
    auto const systemd = SystemdManager::connect(boot_now() + server_question_timeout);
    auto const state = systemd ? (*systemd)->state(record.unit) : systemd.failure();
    if (!state || state->result.empty()) return -1;
    return state->main_code == CLD_EXITED ? W_EXITCODE(state->main_status, 0) : state->main_status;
}

// systemd then unloads the unit, and so reads its next file without a reload.
Result<Done> clear_server_unit(SystemdManager& systemd, std::string const& unit, Instant deadline) {
    for (; boot_now() < deadline; std::this_thread::sleep_for(server_unit_poll)) {
        auto const state = systemd.state(unit);
        if (!state) return state.failure();
        if (state->ended() && !state->job) return state->active == "failed" ? systemd.reset_failed(unit) : Done{};
    }
    return Error{unit + " has not ended"};
}

}  // namespace

bool may_manage_units() {
    static bool const is_allowed = geteuid() == 0 && access("/run/systemd/system", F_OK) == 0 && os::is_system_service();
    return is_allowed;
}

SystemdServer::SystemdServer(std::string resource) : resource_(std::move(resource)) {
    char const* const run = std::getenv("CLUSTERD_RUN_DIR");
    record_path_ = fmt::format("{}/servers/{}", run != nullptr ? run : "/run/clusterd", resource_);
}

SystemdServer::Record SystemdServer::stored() const {
    Record record;
    if (may_manage_units()) std::ifstream(record_path_) >> record.unit >> record.cgroup >> record.pid >> record.wait_status;
    return record;
}

bool SystemdServer::store(Record const& record) const {
    return unit_files::replace_text(record_path_,
                                    fmt::format("{} {} {} {}\n", record.unit, record.cgroup, record.pid, record.wait_status));
}

Result<Done> SystemdServer::write_unit(SystemdManager& systemd, std::string const& packaged, ServerLaunch const& launch) const {
    std::vector<std::string> files = systemd.files_of(packaged), texts;
    if (files.empty() || files.back().empty()) return Error{"systemd does not name the unit's file"};
    std::rotate(files.begin(), files.end() - 1, files.end());
    mode_t mode = 0644;
    for (std::string const& file : files) {
        struct stat status{};
        if (file.find(unit_files::drop_in_prefix) != std::string::npos || ::stat(file.c_str(), &status) != 0 ||
            !S_ISREG(status.st_mode))
            continue;
        if ((status.st_mode & S_IROTH) == 0) mode = 0600;
        auto text = os::read_file(file, longest_unit_file);
        if (!text) return text.failure();
        texts.push_back(std::move(*text));
    }
    // systemd opens the output as root, so it must not get a path that the server's user controls.
    ServerUnitPlaces const places{path("@start"), path("@environment"),
                                  launch.output_fd < 0 ? "" : fmt::format("/proc/{}/fd/{}", getpid(), launch.output_fd)};
    ::mkdir(std::filesystem::path(record_path_).parent_path().c_str(), 0755);
    if (auto written = os::replace_file(places.environment_file, environment_file_text(launch.environment)); !written)
        return written;
    return os::replace_file(file_of_server_unit(os::server_unit_for(resource_, packaged)),
                            server_unit_text(resource_, texts, launch, places), {.mode = mode});
}

Result<Done> SystemdServer::start(std::string const& packaged, ServerLaunch const& launch) const {
    if (machine::cgroup_of_process("self").empty()) return Error{"this machine has no cgroup v2"};
    Instant const deadline = boot_now() + server_unit_timeout;
    auto const connected = SystemdManager::connect(deadline);
    if (!connected) return connected.failure();
    SystemdManager& systemd = **connected;
    std::string const unit = os::server_unit_for(resource_, packaged);
    Result<Done> done = write_unit(systemd, packaged, launch);
    if (done) done = clear_server_unit(systemd, unit, deadline);
    auto state = done ? systemd.state(unit) : done.failure();
    if (state && (state->load != "loaded" || systemd.has_newer_files(unit))) {
        done = systemd.reload();
        state = done ? systemd.state(unit) : done.failure();
    }
    if (!state) return state.failure();
    Record const record{unit, cgroup_of_unit(state->slice, unit), -1};
    if (state->load != "loaded" || record.cgroup.empty()) return Error{"systemd rejects " + file_of_server_unit(unit)};
    if (state->restarts) return Error{"a drop-in for all services sets Restart="};
    if (!unit_files::create_marker(path("@start")) || !store(record)) return Error{record_path_ + " cannot be written"};
    (void)systemd.start(unit, "ignore-requirements");
    (void)learn_process(systemd, record);
    return Done{};
}

// Without the marker, a start that is still queued does nothing.
Result<SystemdServer::Record> SystemdServer::learn_process(SystemdManager& systemd, Record record) const {
    ::unlink(path("@start").c_str());
    record.pid = systemd.main_process(record.unit);
    if (record.pid < 0) return Error{"systemd does not say whether the server has started"};
    if (record.pid == 0) return conclude(record);
    store(record);
    return record;
}

SystemdServer::Record SystemdServer::conclude(Record record) const {
    record.wait_status = wait_status_of_server(record);
    record.pid = 0;
    store(record);
    ::unlink(file_of_server_unit(record.unit).c_str());
    ::unlink(path("@environment").c_str());
    return record;
}

Result<SystemdServer::Record> SystemdServer::look() const {
    Record const record = stored();
    if (record.pid >= 0) return record.pid == 0 || recorded_server_runs(record) ? record : conclude(record);
    auto const systemd = SystemdManager::connect(boot_now() + server_question_timeout);
    return systemd ? learn_process(**systemd, record) : systemd.failure();
}

Result<Done> SystemdServer::kill() const {
    Record const record = stored();
    if (record.unit.empty()) return Done{};
    ::unlink(path("@start").c_str());
    for (Instant const end = boot_now() + server_kill_timeout;; std::this_thread::sleep_for(server_unit_poll)) {
        auto const processes = machine::processes_in_cgroup(record.cgroup, most_killed_processes);
        if (processes.empty() && (record.pid <= 0 || !recorded_server_runs(record))) break;
        if (boot_now() > end) return Error{"processes of the server did not exit after SIGKILL"};
        for (std::string const& process : processes)
            if (process != "0") ::kill(std::stoi(process), SIGKILL);
    }
    for (std::string const& file : {file_of_server_unit(record.unit), path("@environment"), record_path_}) ::unlink(file.c_str());
    return Done{};
}

}  // namespace clusterd

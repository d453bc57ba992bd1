// cluster-agent NAME: one agent host. Started by the guard only, with two sockets by environment: CLUSTERD_GUARD_FD to the guard,
// CLUSTERD_WORKER_FD to the worker. What it does is in host.hpp.
// cluster-agent --try TYPE NAME=VALUE...: one check by hand (try.hpp).
// cluster-agent --rehearse ...: a start in the sandbox, for `clusterctl protect` (trial/sandboxed_start.hpp).
// cluster-agent job NAME: a job of the worker (jobs/job_channel.hpp).
// cluster-agent --standalone STEP: the work of `clusterctl standalone` (standalone/departure.hpp).
#include "clusterd/platform/databases/postgres_library.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/guard/guard_events.hpp"
#include "clusterd/platform/os/relocation_tables.hpp"
#include "clusterd/programs/agent/host.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"
#include "clusterd/programs/agent/memory.hpp"
#include "clusterd/features/protect/job/standalone/departure.hpp"
#include "clusterd/features/standby/job/trial/sandboxed_start.hpp"
#include "clusterd/programs/agent/try.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <csignal>
#include <cstdlib>

namespace {

// -1: not given, or not an open descriptor.
int fd_from(char const* variable) {
    char const* text = std::getenv(variable);
    if (!text || !*text) return -1;
    char* end = nullptr;
    long const fd = std::strtol(text, &end, 10);
    if (*end || fd < 0 || fd > 1'000'000 || fcntl(static_cast<int>(fd), F_SETFD, FD_CLOEXEC) != 0) return -1;
    return static_cast<int>(fd);
}

}  // namespace

int main(int argc, char** argv) {
    using namespace clusterd;
    os::release_relocation_tables();
    clear_libpq_environment();
    if (std::string const mode = argc > 1 ? argv[1] : ""; mode == "--try" || mode == "--try-json")
        return try_agent({argv + 2, argv + argc}, mode == "--try-json");
    if (argc == 5 && std::string_view(argv[1]) == "--rehearse") return trial::print_sandboxed_start(argv[2], argv[3], argv[4]);
    if (argc == 3 && std::string_view(argv[1]) == "--standalone") return standalone::run_departure(argv[2]);
    if (argc == 3 && std::string_view(argv[1]) == "job") return run_job(argv[2]);
    int const guard_fd = fd_from("CLUSTERD_GUARD_FD"), worker_fd = fd_from("CLUSTERD_WORKER_FD");
    if (argc != 2 || guard_fd < 0 || worker_fd < 0) {
        fmt::print(stderr,
                   "cluster-agent: do not run this program manually. clusterd starts the program as 'cluster-agent NAME', with the "
                   "variables CLUSTERD_GUARD_FD and "
                   "CLUSTERD_WORKER_FD set\n");
        return 2;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);  // without the guard nothing we started could be ended any more
    prctl(PR_SET_NAME, argv[1]);
    std::signal(SIGPIPE, SIG_IGN);
    begin_with_limited_memory(argv[1]);
    unsetenv("CLUSTERD_GUARD_FD");
    unsetenv("CLUSTERD_WORKER_FD");
    try {
        GuardEvents events;
        GuardClient guard(guard_fd, [&events](GuardEvent const& event) {
            if (event.kind == GuardEvent::Kind::closed) _exit(1);
            events.dispatch(event);
        });
        AgentHost host(argv[1], worker_fd, guard, events, {.resources = limit_memory});
        host.run();
        _exit(0);  // a driver that hangs must not hold us up
    } catch (std::exception const& e) {
        fmt::print(stderr, "cluster-agent {}: {}\n", argv[1], e.what());
        return 1;
    }
}

// See farewell.hpp.
#include "clusterd/programs/guard/farewell.hpp"

#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"

#include <cerrno>
#include <cstdlib>

namespace clusterd::guard {
namespace {

Path cgroup_record() {
    Path path;
    path.add("%s/guard.cgroup", g.options.run_dir.s);
    return path;
}

// The name of the guard's cgroup ends with the same number as the mark, so a torn record cannot name any other cgroup.
bool is_cgroup_of_this_node(char const* path) {
    char const* const mount = cgroup2_mount();
    char const* const number = std::strchr(g.mark.s, '=');
    char const* const ending = std::strrchr(path, '-');
    if (mount == nullptr || number == nullptr || ending == nullptr) return false;
    return std::strncmp(path, mount, std::strlen(mount)) == 0 && std::strcmp(ending + 1, number + 1) == 0;
}

}  // namespace

void record_own_cgroup() {
    Path const record = cgroup_record();
    unlink(record.s);
    if (g.cgroup.empty()) return;
    int const fd = open(record.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, g.cgroup.s, std::strlen(g.cgroup.s)) < 0)
        log(Level::warning, "cannot write %s: %s. If clusterd is killed, the other node cannot take over early", record.s,
            strerror(errno));
    if (fd >= 0) close(fd);
}

Path take_recorded_cgroup() {
    Path const record = cgroup_record();
    Path cgroup;
    bool const found = read_file(record.s, cgroup.s, sizeof cgroup.s) > 0;
    unlink(record.s);
    return found && is_cgroup_of_this_node(cgroup.s) ? cgroup : Path{};
}

void run_farewell() {
    Path program;
    program.add("%s/clusterd-worker", g.programs.s);
    Text<16> lock;
    lock.add("%d", g.lock_fd);
    if (fcntl(g.lock_fd, F_SETFD, 0) == 0 && setenv("CLUSTERD_GUARD_FAREWELL", lock.s, 1) == 0)
        execl(program.s, program.s, "--node", g.options.node.s, "--state-dir", g.options.state_dir.s, "--run-dir",
              g.options.run_dir.s, "--key", g.options.key.s, "--log-format", log_format_name(), nullptr);
    log(Level::warning, "cannot run %s: %s. The other node cannot take over early", program.s, strerror(errno));
}

}  // namespace clusterd::guard

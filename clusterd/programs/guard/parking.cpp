#include "clusterd/programs/guard/parking.hpp"

#include "clusterd/programs/guard/cgroup_walk.hpp"

#include <sys/stat.h>
#include <csignal>

namespace clusterd::guard {
namespace {

constexpr char parking_name[] = "frozen-by-clusterd";  // `systemctl status` shows it above the processes.
constexpr int parking_passes = 3;                      // A process that was frozen in the middle of a fork adds another.

// A unit with Delegate= may have cgroups of its own. Each gets its own parking place, so that every process can return.
// `visit` gets the cgroup and that place, which may not exist.
template <class Visit>
void for_each_parking(char const* path, int depth, Visit const& visit) {  // NOLINT(misc-no-recursion): it stops at max_depth.
    Path const parking = join(path, parking_name);
    visit(path, parking.s);
    if (depth == max_depth) return;
    for_each_child(path, [&](char const* child) {  // NOLINT(misc-no-recursion)
        if (!(parking == child)) for_each_parking(child, depth + 1, visit);
    });
}

bool make_frozen_parking(char const* parking) {
    (void)mkdir(parking, 0755);
    return write_file(join(parking, "cgroup.freeze").s, "1");
}

}  // namespace

bool park_processes(char const* unit) {
    for (int pass = 0; pass < parking_passes; ++pass) {
        bool has_found_any = false;
        for_each_parking(unit, 0, [&has_found_any](char const* cgroup, char const* parking) {
            bool is_ready = false;
            for_each_process(cgroup, [&](int pid) {
                has_found_any = true;
                is_ready = is_ready || make_frozen_parking(parking);
                if (is_ready) move_to_cgroup(pid, parking);
            });
        });
        if (!has_found_any) return true;
    }
    return false;
}

// A process that cannot be moved continues where it is, which is still in its unit.
void unpark_processes(char const* unit) {
    for_each_parking(unit, 0, [](char const* cgroup, char const* parking) {
        for_each_process(parking, [cgroup](int pid) { move_to_cgroup(pid, cgroup); });
        if (rmdir(parking) != 0) write_file(join(parking, "cgroup.freeze").s, "0");
    });
}

bool keep_parked(char const* unit) {
    bool is_frozen = true;
    for_each_parking(unit, 0, [&is_frozen](char const* cgroup, char const* parking) {
        for_each_process(cgroup, [](int pid) {
            if (pid > 0) kill(pid, SIGKILL);
        });
        if (Text<4> state; read_file(join(parking, "cgroup.freeze").s, state.s, sizeof state.s) > 0 && state.s[0] != '1')
            is_frozen = false;
    });
    return is_frozen;
}

}  // namespace clusterd::guard

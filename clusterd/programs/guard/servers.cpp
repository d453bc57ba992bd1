// The servers of replicated resources. A replica must outlive the permit, so an emergency stop spares a server and its
// descendants unless the resource is armed. A process is spared only if it is known to belong to such a server.
#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"

#include <csignal>

namespace clusterd::guard {

namespace {

bool any_spared() {
    if (any_frozen()) return true;
    for (Process const& process : g.processes)
        if (is_spared(process)) return true;
    return false;
}

bool is_spared_cgroup(char const* path) {
    if (is_frozen_cgroup(path)) return true;
    for (Process const& process : g.processes)
        if (is_spared(process) && cgroup_path(g.cgroup, server_cgroup, process.resource.s) == path) return true;
    return false;
}

// Without cgroups, only its environment shows where an orphan came from. Some servers overwrite their environment.
bool is_orphan_of(Process const& server, pid_t pid) {
    if (!g.cgroup.empty()) return cgroup_contains(g.cgroup, server_cgroup, server.resource.s, pid);
    Text<160> resource;
    resource.add("CLUSTERD_RESOURCE=%s", server.resource.s);
    return has_variable(pid, "CLUSTERD_ROLE=server") == Has::yes && has_variable(pid, resource.s) == Has::yes;
}

void disarm(char const* resource) {
    for (Name& armed : g.armed)
        if (armed == resource) armed = {};
}

}  // namespace

bool is_armed(char const* resource) {
    for (Name const& armed : g.armed)
        if (!armed.empty() && armed == resource) return true;
    return false;
}

bool any_armed() {
    for (Name const& armed : g.armed)
        if (!armed.empty()) return true;
    return false;
}

bool arm(char const* resource) {
    if (is_armed(resource)) return true;
    for (Name& armed : g.armed) {
        if (!armed.empty()) continue;
        armed.set(resource);
        return true;
    }
    return false;
}

// Disarming is refused during an emergency stop too, because the stop must see the end of every server that it has killed.
void do_set_armed(int slot, std::uint64_t id, Unpacker& u) {
    char const* resource = u.text();
    bool const armed = u.number() != 0;
    Line why;
    if (!u.complete()) {
        why.set("set_armed: the request is malformed");
    } else if (good_resource(resource, why) && !refused(armed ? "promotion" : "demotion", resource, armed, why)) {
        if (!armed)
            disarm(resource);
        else if (!arm(resource))
            why.add("the limit of %d primary servers per node is reached", max_armed);
    }
    answer_text(ref(slot), id, why.s);
}

void do_is_armed(int slot, std::uint64_t id, Unpacker& u) {
    answer_number(ref(slot), id, is_armed(u.text()) ? 1 : 0);
}

bool is_spared(Process const& process) {
    if (process.pid != 0 && role_is_daemon(process.role.s) && is_frozen(process.resource.s)) return true;
    return process.pid != 0 && role_is_server(process.role.s) && !g.finishing && !is_armed(process.resource.s);
}

bool is_spared_child(Running const& child) {
    for (Process const& process : g.processes)
        if (process.running && process.pid == child.pid) return is_spared(process);
    for (Process const& process : g.processes)
        if (is_spared(process) && is_orphan_of(process, child.pid)) return true;
    return is_in_frozen_cgroup(child.pid);
}

void kill_unspared_cgroups() {
    if (g.cgroup.empty()) return;
    if (any_spared())
        kill_cgroup_except(g.cgroup.s, is_spared_cgroup);
    else
        kill_cgroup(g.cgroup.s);
}

bool unspared_cgroups_populated() {
    if (g.cgroup.empty()) return false;
    return any_spared() ? cgroup_populated_except(g.cgroup.s, is_spared_cgroup) : cgroup_populated(g.cgroup.s);
}

// PostgreSQL's backends leave the process group and overwrite their environment. Without cgroups they can be found only while
// the server is their ancestor, so they are killed first. The server is stopped meanwhile and cannot start new ones.
void kill_server_tree(Process const& server) {
    kill(server.pid, SIGSTOP);
    for_each_descendant(server.pid, 0, [](Running const& process, void*) { signal_exactly(process, SIGKILL); }, nullptr);
    kill(server.pid, SIGKILL);
}

}  // namespace clusterd::guard

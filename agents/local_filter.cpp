#include "agents/local_filter.hpp"

#include "agents/service_activity.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration local_handshake_timeout = std::chrono::milliseconds(500);

// podman's monitor only reserves a published port. The connections go to the container, which may refuse them.
bool serves_port_itself(std::string const& resource, GuardClient& guard, int port) {
    return std::ranges::any_of(cgroups_of_resource(resource, guard), [port](std::string const& cgroup) {
        std::vector<std::string> processes = machine::processes_in_cgroup_directory(cgroup);
        std::erase_if(processes,
                      [](std::string const& each) { return unit_files::read_text("/proc/" + each + "/comm") == "conmon\n"; });
        return std::ranges::contains(machine::listeners_of(processes), port, &UnitListener::port);
    });
}

// The result identifies the socket, and is 0 if there is none.
std::uint32_t idle_listener(IpAddress const& address, int port) {
    std::uint32_t inode = 0;
    bool has_waiting = false;
    net::for_each_socket({.states = 1U << TCP_LISTEN, .port = port}, [&](net::SocketEntry const& each) {
        if (each.port != port || !each.accepts_on(address)) return;
        inode = each.inode;
        has_waiting = has_waiting || each.unread > 0;
    });
    return has_waiting ? 0 : inode;
}

}  // namespace

bool is_behind_local_filter(std::string const& address, int port, std::string const& resource, GuardClient& guard) {
    std::string const target = address.empty() || address == "localhost" ? "127.0.0.1" : address;
    auto const parsed = parse_address(target);
    if (!parsed || port == 0 || (!target.starts_with("127.") && target != "::1")) return false;
    std::uint32_t const listener = idle_listener(*parsed, port);
    if (listener == 0 || !serves_port_itself(resource, guard, port)) return false;
    Endpoint const server = endpoint(target, port);
    // The second look rules out a server that has exited meanwhile.
    return Connection(server).open(boot_now() + local_handshake_timeout).result == Health::failed &&
           idle_listener(*parsed, port) == listener;
}

}  // namespace clusterd

// See served_ports.hpp.
#include "clusterd/programs/agent/clients/served_ports.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/agent/clients/kernel_tables.hpp"

#include <glob.h>
#include <sys/stat.h>
#include <algorithm>
#include <set>

namespace clusterd::clients {
namespace {

constexpr int first_ephemeral_port = 32768, dns_port = 53, http_port = 80;

std::string own_cgroup_path() {
    if (auto const text = os::read_file("/proc/self/cgroup", 1U << 16U))
        for (std::string_view const line : split_lines(*text))
            if (line.starts_with("0::")) return std::string(line.substr(3));
    return {};
}

// A unit may be in any slice, and a template's instance is one level deeper. The guard makes the cgroups of other resources.
std::set<std::uint64_t> cgroups_of(Server const& server) {
    std::string const pattern =
        "/sys/fs/cgroup{,/unified}" + (server.unit.empty() ? own_cgroup_path() + "/{..,clusterd-*}/res-" + server.resource
                                                           : "/*.slice{,/*.slice}/" + server.unit);
    std::set<std::uint64_t> inodes;
    glob_t found{};
    if (::glob(pattern.c_str(), GLOB_BRACE | GLOB_NOESCAPE | GLOB_NOSORT, nullptr, &found) == 0)
        for (std::size_t i = 0; i < found.gl_pathc; ++i)
            if (struct stat status{}; ::stat(found.gl_pathv[i], &status) == 0) inodes.insert(status.st_ino);
    ::globfree(&found);
    return inodes;
}

void add_ports_of(Server const& server, std::vector<ListeningSocket> const& sockets, bool udp, std::vector<Port>& ports) {
    auto const cgroups = cgroups_of(server);
    for (ListeningSocket const& socket : sockets) {
        if (!cgroups.contains(socket.cgroup) || socket.port >= first_ephemeral_port) continue;
        for (std::string const& text : server.addresses)
            if (auto const address = parse_address(text); address && socket.accepts_on(*address))
                add_unless_known(ports, {server.group, server.resource, text, socket.port, udp});
    }
}

void note_listeners(Port& port, std::vector<ListeningSocket> const& sockets) {
    auto const address = parse_address(port.address);
    for (ListeningSocket const& socket : sockets) {
        if (!address || socket.port != port.number) continue;
        if (socket.accepts_on(*address))
            port.listening = true;
        else
            port.listens_on = format_address(socket.address);
    }
}

}  // namespace

void complete_ports(Survey& survey) {
    if (survey.ports.empty() && survey.servers.empty()) return;
    auto const tcp = listening_sockets(false);
    for (Server const& server : survey.servers) add_ports_of(server, tcp, false, survey.ports);
    std::vector<ListeningSocket> udp;
    if (std::ranges::any_of(survey.ports, [](Port const& port) { return port.udp || port.number == dns_port; })) {
        udp = listening_sockets(true);
        // A DNS server ignores a knock. Other UDP servers might log it.
        auto name_servers = udp;
        std::erase_if(name_servers, [](ListeningSocket const& socket) { return socket.port != dns_port; });
        for (Server const& server : survey.servers) add_ports_of(server, name_servers, true, survey.ports);
    }
    for (Port& port : survey.ports) {
        note_listeners(port, port.udp ? udp : tcp);
        if (port.number != http_port || !port.listening || !port.check.empty()) continue;
        port.check = "http";
        port.attributes = {{"url", "http://" + endpoint(port.address, http_port).where + "/"}};
    }
}

}  // namespace clusterd::clients

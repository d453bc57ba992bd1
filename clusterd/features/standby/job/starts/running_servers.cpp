// Examines the processes of the resources that run on this node: their programs, and the TCP ports on which they listen.
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

// A server opens its listeners first, and may have thousands of processes and connections.
constexpr std::size_t most_server_processes = 32;
constexpr std::size_t most_server_descriptors = 64;
constexpr int first_ephemeral_port = 32768;

using ServerProcesses = std::set<std::string>;

void add_server_processes(std::vector<std::string> const& listed, ServerProcesses& found) {
    for (std::string const& process : listed)
        if (found.size() < most_server_processes) found.insert(process);
}

void add_unit_processes(std::string const& cgroup, ServerProcesses& found) {
    add_server_processes(machine::processes_in_cgroup(cgroup, most_server_processes), found);
}

// From the guard's records (programs/guard/owned.hpp) and its cgroups.
ServerProcesses processes_of_server(WatchedServer const& server, std::string const& run_dir) {
    ServerProcesses found;
    std::ifstream record(run_dir + "/owned/res-" + server.resource);
    for (std::string kind, rest; record >> kind && std::getline(record >> std::ws, rest);) {
        if (kind == "cgroup") add_unit_processes(rest, found);
        if (int pid = 0; kind == "process" && std::istringstream(rest) >> pid) found.insert(std::to_string(pid));
    }
    if (std::string unit, cgroup; std::ifstream(run_dir + "/servers/" + server.resource) >> unit >> cgroup)
        add_unit_processes(cgroup, found);
    if (auto const base = read_inspected_file(run_dir + "/guard.cgroup"))
        for (char const* const kind : {"res", "server"})
            add_server_processes(machine::processes_in_cgroup_directory(fmt::format("{}/{}-{}", *base, kind, server.resource),
                                                                        most_server_processes),
                                 found);
    std::ifstream pid_file(server.pid_file);
    for (int pid = 0; found.size() < most_server_processes && pid_file >> pid;) found.insert(std::to_string(pid));
    return found;
}

// A wrapper's shell is not the server. After a graceful restart, old processes finish their work beside the new ones.
std::string deleted_program_among(ServerProcesses const& processes, SelfCheckResult& result) {
    constexpr std::string_view deleted = " (deleted)";
    std::set<std::string> programs;
    std::error_code error;
    for (std::string const& pid : processes)
        programs.insert(std::filesystem::read_symlink(fmt::format("/proc/{}/exe", pid), error));
    for (std::string const& link : programs) {
        watch_for_self_check(link, result);
        if (!link.ends_with(deleted) || link.starts_with("/memfd:")) continue;
        std::string program = link.substr(0, link.size() - deleted.size());
        if (!programs.contains(program) && !program.ends_with("/bash") && !program.ends_with("/dash")) return program;
    }
    return {};
}

void check_server_program(Finding problem, ServerProcesses const& processes, SelfCheckResult& result) {
    problem.message = deleted_program_among(processes, result);
    if (problem.message.empty()) return;
    if (find_program(problem.message).empty())
        problem.next = "Install the program again first, because a restart would fail without it.";
    result.replaced.push_back(std::move(problem));
}

// The peer expects this form. See ServerPort.
std::string address_in_hexadecimal_words(IpAddress const& address) {
    std::string words;
    for (std::size_t offset = 0; offset < (address.v6 ? 16U : 4U); offset += 4) {
        std::uint32_t word = 0;
        std::memcpy(&word, address.bytes.data() + offset, sizeof word);
        words += fmt::format("{:08X}", word);
    }
    return words;
}

// By the socket's inode.
std::map<std::uint32_t, ServerPort> tcp_listeners() {
    std::map<std::uint32_t, ServerPort> listeners;
    for (net::SocketEntry const& each : net::listening_sockets())
        if (each.port < first_ephemeral_port)
            listeners[each.inode] = {.address = address_in_hexadecimal_words(each.address), .port = each.port};
    return listeners;
}

void claim_listeners(std::string const& resource, ServerProcesses const& processes,
                     std::map<std::uint32_t, ServerPort>& listeners) {
    auto const service = machine::describe_service({.processes = std::vector(processes.begin(), processes.end())},
                                                   {.sockets = true, .most_descriptors = most_server_descriptors});
    for (auto& [inode, port] : listeners)
        if (service.sockets.contains(inode)) port.resource = resource;
}

bool has_rival_listener(ServerPort const& port, std::map<std::uint32_t, ServerPort> const& listeners) {
    auto const is_wildcard = [](ServerPort const& each) { return each.address.find_first_not_of('0') == std::string::npos; };
    // IPv6's wildcard, which is the longer text, normally takes the port for IPv4 too.
    auto const covers = [&](ServerPort const& one, ServerPort const& other) {
        return one.address == other.address || (is_wildcard(one) && one.address.size() >= other.address.size());
    };
    return std::ranges::any_of(listeners, [&](auto const& entry) {
        ServerPort const& rival = entry.second;
        return rival.port == port.port && rival.resource != port.resource && (covers(rival, port) || covers(port, rival));
    });
}

}  // namespace

void check_running_servers(SelfCheckRequest const& request, SelfCheckResult& result) {
    std::map<std::uint32_t, ServerPort> listeners;
    if (!request.peer_ports.empty() || std::ranges::any_of(request.servers, &WatchedServer::moves)) listeners = tcp_listeners();
    std::map<std::string, std::string> users_of_units;
    for (WatchedServer const& server : request.servers) {
        ServerProcesses const processes = processes_of_server(server, request.run_dir);
        check_server_program({.resource = server.resource}, processes, result);
        for (std::string const& unit : server.units) users_of_units.emplace(unit, server.resource);
        if (server.moves) claim_listeners(server.resource, processes, listeners);
    }
    for (auto const& [unit, resource] : users_of_units) {
        ServerProcesses processes;
        add_unit_processes("/system.slice/" + unit, processes);
        check_server_program({.next = fmt::format("Run on {}: systemctl restart {}", request.node, unit), .resource = resource},
                             processes, result);
    }
    // A server that shares its port here can share it on the peer too.
    for (auto const& [socket, port] : listeners)
        if (!port.resource.empty() && !has_rival_listener(port, listeners)) result.ports.push_back(port);
    for (ServerPort const& port : request.peer_ports)
        if (has_rival_listener(port, listeners)) result.taken.push_back(port);
}

}  // namespace clusterd

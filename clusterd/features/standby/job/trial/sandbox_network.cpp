#include "clusterd/features/standby/job/trial/sandbox_network.hpp"

#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::trial {
namespace {

void add_unconnected_interface(std::string const& name, int number) {
    if (try_ip({"link", "add", "name", name, "type", "dummy"})) return;
    std::string const other_end = fmt::format("trial-end{}", number);
    run_ip({"link", "add", "name", name, "type", "veth", "peer", "name", other_end});
    run_ip({"link", "set", "dev", other_end, "up"});
}

// In /proc/net/snmp, each line of names is followed by a line of numbers.
std::uint64_t snmp_counter(std::string const& wanted) {
    std::istringstream file(text_of_file("/proc/net/snmp"));
    for (std::string first, second; std::getline(file, first) && std::getline(file, second);) {
        std::istringstream names(first), numbers(second);
        for (std::string name, number; names >> name && numbers >> number;)
            if (name == wanted) return std::strtoull(number.c_str(), nullptr, 10);
    }
    return 0;
}

}  // namespace

Result<Done> try_ip(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "ip");
    auto const run = os::run_program(std::move(arguments), {.timeout = std::chrono::seconds(20), .ends_with_caller = false});
    if (run.code == 0) return Done{};
    return Error{run.failure};
}

void run_ip(std::vector<std::string> const& arguments) {
    if (auto const done = try_ip(arguments); !done) throw std::runtime_error("cannot set up the network with ip: " + done.error());
}

std::map<std::string, std::string> network_settings() {
    std::map<std::string, std::string> settings;
    for (std::string const name :
         {"ipv4/ip_nonlocal_bind", "ipv6/ip_nonlocal_bind", "ipv4/ip_unprivileged_port_start", "ipv6/bindv6only",
          "ipv4/ping_group_range", "ipv4/ip_forward", "ipv6/conf/lo/disable_ipv6", "core/somaxconn"})
        settings[name] = text_of_file("/proc/sys/net/" + name);
    return settings;
}

SandboxNetwork plan_network(std::vector<FloatingAddress> const& floating) {
    auto const own = net::list_addresses();
    if (!own) throw std::runtime_error(own.error());
    SandboxNetwork network;
    network.addresses["lo"] = {};
    for (net::AddressOnLink const& each : *own)
        if (!is_link_local(each.address))
            network.addresses[net::link_name(each.link)].insert(fmt::format("{}/{}", format_address(each.address), each.prefix));
    for (FloatingAddress const& each : floating) {
        auto const prefix = parse_address_prefix(each.address);
        if (!prefix) continue;
        std::string interface = each.interface;
        for (net::AddressOnLink const& other : *own)
            if (interface.empty() && in_subnet(prefix->address, {other.address, other.prefix}))
                interface = net::link_name(other.link);
        network.addresses[interface.empty() ? "trial0" : interface].insert(each.address);
    }
    network.settings = network_settings();
    return network;
}

void build_network(SandboxNetwork const& network, int settings_directory) {
    for (auto const& [name, value] : network.settings) {
        UniqueFd const file(::openat(settings_directory, name.c_str(), O_WRONLY | O_CLOEXEC));
        if (file) must(static_cast<bool>(os::write_all(file.get(), value)), "set net/" + name);
    }
    int number = 0;
    for (auto const& [interface, addresses] : network.addresses) {
        if (interface != "lo") add_unconnected_interface(interface, ++number);
        run_ip({"link", "set", "dev", interface, "up"});
        for (std::string const& address : addresses) {
            if (address == "127.0.0.1/8" || address == "::1/128") continue;
            // Without the subnet's route, an attempt to reach a neighbour fails at once, and the kernel counts it.
            std::vector<std::string> command{"address", "replace", address, "dev", interface, "noprefixroute"};
            if (address.find(':') != std::string::npos) command.emplace_back("nodad");
            run_ip(command);
        }
    }
}

std::uint64_t unrouted_attempts() {
    return snmp_counter("OutNoRoutes") + number_after(text_of_file("/proc/net/snmp6"), "Ip6OutNoRoutes");
}

std::uint64_t refused_attempts() {
    return snmp_counter("AttemptFails");
}

std::uint64_t undelivered_attempts() {
    return unrouted_attempts() + snmp_counter("NoPorts") + number_after(text_of_file("/proc/net/snmp6"), "Udp6NoPorts");
}

}  // namespace clusterd::trial

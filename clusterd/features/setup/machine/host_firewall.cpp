#include "clusterd/features/setup/machine/host_firewall.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "clusterd/wire/tunnel_names.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>

namespace clusterd::procedures {
namespace {

using FirewallUndo = std::function<void(std::vector<std::string> const& removal)>;

// Both firewalls translate their output.
os::ProgramResult try_firewall_command(std::vector<std::string> command) {
    command.insert(command.begin(), {"env", "LC_ALL=C", "LANGUAGE=C"});
    return os::run_program(std::move(command), {.timeout = std::chrono::minutes(1)});
}

std::string run_firewall_command(std::vector<std::string> const& command) {
    os::ProgramResult result = try_firewall_command(command);
    if (result.failure.empty()) return std::move(result.out);
    throw Stop{exit_failed,
               fmt::format("'{}' failed: {}", fmt::join(command, " "), trim(result.err.empty() ? result.failure : result.err))};
}

// `prepend` puts the rule before general rules that deny. Unlike a plain `allow`, it never replaces a rule for the same packets.
void allow_in_ufw(std::string const& source, int port, std::string const& protocol, FirewallUndo const& undo) {
    auto const rule = [source, port, protocol](char const* verb) {
        return std::vector<std::string>({"ufw", verb, "allow", "proto", protocol, "from", source, "to", "any", "port",
                                         std::to_string(port), "comment", "clusterd"});
    };
    std::vector<std::string> trial = rule("prepend");
    trial.insert(trial.begin() + 1, "--dry-run");
    if (run_firewall_command(trial).find("Skipping") != std::string::npos) return;
    undo(rule("delete"));
    run_firewall_command(rule("prepend"));
}

std::string interface_towards(std::string const& source) {
    auto const route = split_blanks(run_firewall_command({"ip", "-oneline", "route", "get", source}));
    auto const device = std::ranges::find(route, "dev");
    return route.end() - device > 1 ? *(device + 1) : "";
}

std::string firewalld_zone_for(std::string const& source, std::string const& interface) {
    std::string const zone = firewalld_zone_of(run_firewall_command({"firewall-cmd", "--get-active-zones"}), source, interface);
    return std::string(trim(zone.empty() ? run_firewall_command({"firewall-cmd", "--get-default-zone"}) : zone));
}

// The running and the permanent rules are changed separately, because a reload would discard the site's temporary rules.
void allow_in_firewalld(std::string const& zone, std::string const& rule, FirewallUndo const& undo) {
    for (bool const permanent : {false, true}) {
        auto const command = [&](char const* verb) {
            std::vector<std::string> words{"firewall-cmd", "--zone=" + zone, fmt::format("--{}-rich-rule={}", verb, rule)};
            if (permanent) words.emplace_back("--permanent");
            return words;
        };
        if (try_firewall_command(command("query")).code == 0) continue;
        undo(command("remove"));
        run_firewall_command(command("add"));
    }
}

void open_port(Performer& performer, OpenPort const& action) {
    auto const& [from, port, protocols, is_tunnelled] = action;
    std::string const source = format_address(value_or_stop(parse_address(from)));
    char const* const family = source.find(':') == std::string::npos ? "ipv4" : "ipv6";
    FirewallUndo const undo = [&performer](Texts const& removal) { performer.note(RemoveFirewallRule{removal}); };
    for (std::string const& firewall : active_firewalls()) {
        if (firewall == "ufw") {
            for (std::string const& protocol : protocols) allow_in_ufw(source, port, protocol, undo);
            continue;
        }
        std::set zones{firewalld_zone_for(source, interface_towards(source))};
        if (is_tunnelled) zones.insert(firewalld_zone_for(source, tunnel_interface));
        for (auto const& [zone, protocol] : std::views::cartesian_product(zones, protocols))
            allow_in_firewalld(
                zone,
                fmt::format("rule family={} source address={} port port={} protocol={} accept", family, source, port, protocol),
                undo);
    }
}

}  // namespace

std::vector<std::string> active_firewalls() {
    std::vector<std::string> active;
    // The file is read first because ufw is slow to start.
    auto const settings = os::read_file("/etc/ufw/ufw.conf", 64U << 10U);
    if (settings && settings->find("\nENABLED=no") == std::string::npos &&
        try_firewall_command({"ufw", "status"}).out.starts_with("Status: active"))
        active.emplace_back("ufw");
    if (systemctl::is_active("firewalld.service", std::chrono::minutes(1))) active.emplace_back("firewalld");
    return active;
}

std::string firewalld_zone_of(std::string_view active_zones, std::string const& source, std::string const& interface) {
    auto const address = parse_address(source);
    auto const covers_source = [&](std::string const& word) {
        std::size_t const slash = word.find('/');
        if (slash == std::string::npos) return word == source;
        auto const base = parse_address(word.substr(0, slash));
        std::uint8_t length = 0;
        bool const has_length = std::from_chars(word.data() + slash + 1, word.data() + word.size(), length).ec == std::errc{};
        return address && base && has_length && in_subnet(*address, {*base, length});
    };
    std::string zone;
    std::string zone_of_interface;
    for (std::string_view const line : split_lines(active_zones)) {
        auto const words = split_blanks(line);
        if (words.empty()) continue;
        if (!line.starts_with(' ')) zone = words[0];
        if (words[0] == "sources:" && std::ranges::any_of(words, covers_source)) return zone;
        if (words[0] == "interfaces:" && std::ranges::count(words, interface) > 0) zone_of_interface = zone;
    }
    return zone_of_interface;
}

void offer_firewall_actions(Performer& performer) {
    performer.offer<OpenPort>([&performer](auto const& action) { open_port(performer, action); });
    performer.offer<RemoveFirewallRule>([&performer](auto const& action) {
        if (auto const failure = failure_from([&] { run_firewall_command(action.command); })) performer.leave(failure->message);
    });
}

}  // namespace clusterd::procedures

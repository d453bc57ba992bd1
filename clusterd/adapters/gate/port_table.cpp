#include "clusterd/adapters/gate/port_table.hpp"

#include "clusterd/adapters/gate/in_time.hpp"
#include "clusterd/platform/net/sealed_port.hpp"

#include <fmt/core.h>
#include <linux/netfilter.h>

#include <algorithm>
#include <iterator>

namespace clusterd::gate {
namespace {

constexpr Duration longest_port_permit = std::chrono::hours(1);

ElementChange port_change(char const* set, std::uint16_t port, bool present, std::uint64_t timeout_ms = 0) {
    return {.family = NFPROTO_INET, .set = set, .address = {}, .present = present, .timeout_ms = timeout_ms, .port = port};
}

// `permit_ms` is the timeout that stands for `permit_end`. The other timeout is derived from it, with the same margin.
ElementChange admission(std::uint16_t port, Instant until, Instant permit_end, std::uint64_t permit_ms) {
    if (until == forever) return port_change("admitted", port, true);
    if (permit_ms == 0 || until <= boot_now()) return port_change("admitted", port, false);
    std::int64_t const left_ms = static_cast<std::int64_t>(permit_ms) + to_ms(until - permit_end);
    bool const admitted = kernel_can_time(left_ms);
    return port_change("admitted", port, admitted, admitted ? static_cast<std::uint64_t>(left_ms) : 0);
}

std::vector<std::string> reach_rules(LimitedPorts const& limited) {
    if (limited.empty()) return {};
    std::vector<std::string> rules{"iifname \"lo\" accept", "ip saddr @peer4 accept", "ip6 saddr @peer6 accept"};
    for (auto const& [port, addresses] : limited) {
        for (Address const& address : addresses)
            rules.push_back(fmt::format("tcp dport {} {} daddr {} accept", port, address.v6 ? "ip6" : "ip", to_text(address)));
        rules.push_back(fmt::format("tcp dport {} reject with tcp reset", port));
    }
    return rules;
}

}  // namespace

int PortTable::rule_count(LimitedPorts const& limited) {
    return 13 + static_cast<int>(reach_rules(limited).size());
}

// The input hook comes after DNAT and the output hook before SNAT, so both see the server's own port. Forwarded packets pass
// neither hook.
std::string PortTable::ruleset(std::set<Address> const& peer, LimitedPorts const& limited) const {
    constexpr auto sets = R"(add table inet {0}
flush table inet {0}
add set inet {0} armed {{ type inet_service; }}
add set inet {0} sealed {{ type inet_service; }}
add set inet {0} permitted {{ type inet_service; flags timeout; }}
add set inet {0} admitted {{ type inet_service; flags timeout; }}
add set inet {0} peer4 {{ type ipv4_addr; }}
add set inet {0} peer6 {{ type ipv6_addr; }}
flush set inet {0} peer4
flush set inet {0} peer6
)";
    constexpr auto chain = R"(add chain inet {0} {1} {{ type filter hook {1} priority -300; policy accept; }}
add rule inet {0} {1} tcp {3} @permitted tcp {3} @admitted accept
add rule inet {0} {1} {2} "lo" accept
add rule inet {0} {1} tcp {3} @armed tcp {3} != @permitted drop
add rule inet {0} {1} ip {4} @peer4 accept
add rule inet {0} {1} ip6 {4} @peer6 accept
add rule inet {0} {1} tcp {3} @armed tcp {3} != @admitted drop
)";
    std::string text = fmt::format(sets, name_);
    for (Address const& address : peer)
        text += fmt::format("add element inet {} peer{} {{ {} }}\n", name_, address.v6 ? 6 : 4, to_text(address));
    if (!limited.empty())
        text += fmt::format("add chain inet {} reach {{ type filter hook input priority -299; policy accept; }}\n", name_);
    for (std::string const& rule : reach_rules(limited)) text += fmt::format("add rule inet {} reach {}\n", name_, rule);
    return text + fmt::format(chain, name_, "input", "iifname", "dport", "saddr") +
           fmt::format(chain, name_, "output", "oifname", "sport", "daddr") +
           fmt::format("insert rule inet {} input tcp dport @sealed meta mark != {} reject with tcp reset\n", name_,
                       net::sealed_port_mark);
}

void PortTable::want_ports(ArmedPorts ports) {
    std::lock_guard const lock(wanted_mutex_);
    ports_ = std::move(ports);
}

void PortTable::want_permit(Instant end) {
    std::lock_guard const lock(wanted_mutex_);
    permit_end_ = std::min(end, boot_now() + longest_port_permit);
}

int PortTable::write_all() {
    return write(true);
}

int PortTable::renew() {
    return write(false);
}

int PortTable::seal(std::set<std::uint16_t> const& ports) {
    std::lock_guard const writing(writer_mutex_);
    std::vector<std::uint16_t> differing;
    std::ranges::set_symmetric_difference(ports, writer_.ports(name_, "sealed"), std::back_inserter(differing));
    std::vector<ElementChange> changes;
    changes.reserve(differing.size());
    for (std::uint16_t const port : differing) changes.push_back(port_change("sealed", port, ports.contains(port)));
    return writer_.change(name_, changes);
}

int PortTable::write(bool with_armed) {
    std::lock_guard const writing(writer_mutex_);
    std::unique_lock reading(wanted_mutex_);
    ArmedPorts const ports = ports_;
    std::optional<Instant> const permit_end = permit_end_;
    reading.unlock();

    std::vector<ElementChange> arming;
    if (with_armed) {
        for (std::uint16_t const port : writer_.ports(name_, "armed")) {
            if (ports.contains(port)) continue;
            for (char const* set : {"armed", "permitted", "admitted"}) arming.push_back(port_change(set, port, false));
        }
        for (auto const& [port, wanted] : ports) arming.push_back(port_change("armed", port, true));
    }
    int error = 0;
    Instant const end = permit_end.value_or(long_ago);
    auto const send = [&](bool open, std::uint64_t timeout_ms) {
        std::vector<ElementChange> changes = arming;
        for (auto const& [port, wanted] : ports) {
            if (permit_end || !wanted.open) changes.push_back(port_change("permitted", port, open && wanted.open, timeout_ms));
            if (wanted.admit_until) changes.push_back(admission(port, *wanted.admit_until, end, timeout_ms));
        }
        error = writer_.change(name_, changes);
        return error == 0;
    };
    (void)tell_in_time([end] { return end; }, margin_.load(), send);
    return error;
}

}  // namespace clusterd::gate

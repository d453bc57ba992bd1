// See nft.hpp.
#include "clusterd/adapters/gate/nft.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <unistd.h>

namespace clusterd::gate {
namespace {

// `flush set` first: the file's addresses may have changed since the table was made.
std::string sets(std::string const& family, RulesetInput const& in, bool with_v6) {
    std::string out;
    auto const set = [&](char const* name, char const* type, std::vector<std::string> const& all) {
        out += fmt::format("add set {0} {1} cluster{2} {{ {3}; }}\nflush set {0} {1} cluster{2}\n", family, in.table, name, type);
        out += fmt::format("add set {} {} allowed{} {{ {}; flags timeout; }}\n", family, in.table, name, type);
        if (!all.empty()) out += fmt::format("add element {} {} cluster{} {{ {} }}\n", family, in.table, name, fmt::join(all, ", "));
    };
    set("4", "type ipv4_addr", in.v4);
    if (with_v6) set("6", "type ipv6_addr", in.v6);
    if (family == "netdev") set("mac", "typeof @ll,48,48", in.macs);
    return out;
}

// NAT hides a cluster address from the input and output chains: DNAT and redirection replace it before them, and the replies get it back after
// them. Two chains on either side of the kernel's NAT hook see whether a packet loses or gains a closed address there, and drop it if so. Packets that
// keep the address pass, because they are between the owner and a container or guest on this node.
//
// The first chain tags the packet for the second in its priority field. A `ct` expression would turn on connection tracking for the whole
// machine, and the packet's mark belongs to other firewalls.
std::string nat_rules(std::string const& table) {
    constexpr auto rules = R"(add chain inet {0} before_dnat {{ type filter hook prerouting priority -101; policy accept; }}
add chain inet {0} after_dnat {{ type filter hook prerouting priority -99; policy accept; }}
add rule inet {0} before_dnat ip daddr @allowed4 accept
add rule inet {0} before_dnat iifname "lo" accept
add rule inet {0} before_dnat ip daddr @cluster4 ip daddr != @allowed4 meta priority set {1}
add rule inet {0} before_dnat ip6 daddr @cluster6 ip6 daddr != @allowed6 meta priority set {1}
add rule inet {0} after_dnat meta priority != {1} accept
add rule inet {0} after_dnat meta priority set none
add rule inet {0} after_dnat ip daddr @cluster4 ip daddr != @allowed4 accept
add rule inet {0} after_dnat ip6 daddr @cluster6 ip6 daddr != @allowed6 accept
add rule inet {0} after_dnat drop
add chain inet {0} before_snat {{ type filter hook postrouting priority 99; policy accept; }}
add chain inet {0} after_snat {{ type filter hook postrouting priority 101; policy accept; }}
add rule inet {0} before_snat ip saddr @allowed4 accept
add rule inet {0} before_snat oifname "lo" accept
add rule inet {0} before_snat ip saddr @cluster4 ip saddr != @allowed4 meta priority set {1}
add rule inet {0} before_snat ip6 saddr @cluster6 ip6 saddr != @allowed6 meta priority set {1}
add rule inet {0} after_snat meta priority {1} meta priority set none accept
add rule inet {0} after_snat ip saddr @allowed4 accept
add rule inet {0} after_snat oifname "lo" accept
add rule inet {0} after_snat ip saddr @cluster4 ip saddr != @allowed4 drop
add rule inet {0} after_snat ip6 saddr @cluster6 ip6 saddr != @allowed6 drop
)";
    return fmt::format(rules, table, "c1d0:c1d0");
}

// IPVS gives the replies of real servers their virtual source address in the forward and output hooks, not in the NAT hook. Requests need no
// rule of their own, because IPVS takes them from the input hook after the gate's chain.
std::string ipvs_rules(std::string const& table) {
    constexpr auto rules = R"(add chain inet {0} before_ipvs {{ type filter hook forward priority 98; policy accept; }}
add chain inet {0} after_ipvs {{ type filter hook forward priority 101; policy accept; }}
add rule inet {0} before_ipvs ip saddr @cluster4 ip saddr != @allowed4 meta priority set {1}
add rule inet {0} before_ipvs ip6 saddr @cluster6 ip6 saddr != @allowed6 meta priority set {1}
add rule inet {0} after_ipvs meta priority {1} meta priority set none accept
add rule inet {0} after_ipvs ip saddr @cluster4 ip saddr != @allowed4 drop
add rule inet {0} after_ipvs ip6 saddr @cluster6 ip6 saddr != @allowed6 drop
add chain inet {0} after_local_ipvs {{ type filter hook output priority -97; policy accept; }}
add rule inet {0} after_local_ipvs ip saddr @allowed4 accept
add rule inet {0} after_local_ipvs oifname "lo" accept
add rule inet {0} after_local_ipvs ip saddr @cluster4 ip saddr != @allowed4 drop
add rule inet {0} after_local_ipvs ip6 saddr != fe80::/10 ip6 saddr @cluster6 ip6 saddr != @allowed6 drop
)";
    return fmt::format(rules, table, "c1d0:c1d0");
}

// The frames of a macvlan pass the hooks of its parent. One frame from a virtual MAC address would make the switch send the owner's traffic here.
// The header is read by offset, because `ether saddr` implies a test of the input interface, which a locally sent frame does not have.
std::string mac_rules(std::string const& table, std::string const& interface, int number) {
    return fmt::format("add rule netdev {0} egress{1} @ll,48,48 @clustermac @ll,48,48 != @allowedmac drop\n"
                       "add chain netdev {0} ingress{1} {{ type filter hook ingress device \"{2}\" priority -300; policy accept; }}\n"
                       "add rule netdev {0} ingress{1} @ll,0,48 @clustermac @ll,0,48 != @allowedmac drop\n",
                       table, number, interface);
}

// A link-local address is the cluster's only on its configured interface. Docker, for one, puts fe80::1 on its own bridge.
std::string link_local_rules(RulesetInput const& in) {
    if (in.link_local.empty()) return {};
    std::vector<std::string> ours;
    for (auto const& [address, interface] : in.link_local) ours.push_back(fmt::format("{} . \"{}\"", address, interface));
    return fmt::format("insert rule inet {0} input ip6 daddr fe80::/10 ip6 daddr . iifname != {{ {1} }} accept\n"
                       "insert rule inet {0} output ip6 saddr fe80::/10 ip6 saddr . oifname != {{ {1} }} accept\n",
                       in.table, fmt::join(ours, ", "));
}

// The same for an egress rule: a match that excludes the link-local addresses of the other interfaces.
std::string except_link_local_of_others(RulesetInput const& in, std::string const& interface) {
    std::set<std::string> others;
    for (auto const& entry : in.link_local)
        if (!in.link_local.contains({entry.first, interface})) others.insert(entry.first);
    return others.empty() ? std::string() : fmt::format(" ip6 saddr != {{ {} }}", fmt::join(others, ", "));
}

std::string first_line_in(int fd) {
    auto const text = lseek(fd, 0, SEEK_SET) == 0 ? os::read_up_to(fd, 2000) : std::string();
    return text ? text->substr(0, text->find('\n')) : std::string();
}

}  // namespace

// The rules that accept an allowed IPv4 address change no verdict. They only shorten the way of the clients' packets.
std::string main_ruleset(RulesetInput const& in) {
    constexpr auto rules = R"(add chain inet {0} input {{ type filter hook input priority -300; policy accept; }}
add chain inet {0} output {{ type filter hook output priority -300; policy accept; }}
add rule inet {0} input ip daddr @allowed4 accept
add rule inet {0} input iifname "lo" accept
add rule inet {0} input ip daddr @cluster4 ip daddr != @allowed4 drop
add rule inet {0} input ip6 daddr @cluster6 ip6 daddr != @allowed6 drop
add rule inet {0} output ip saddr @allowed4 accept
add rule inet {0} output oifname "lo" accept
add rule inet {0} output ip saddr @cluster4 ip saddr != @allowed4 drop
add rule inet {0} output ip6 saddr @cluster6 ip6 saddr != @allowed6 drop
add chain arp {0} output {{ type filter hook output priority -300; policy accept; }}
add rule arp {0} output arp saddr ip @cluster4 arp saddr ip != @allowed4 drop
)";
    std::string out = fmt::format("add table inet {0}\nflush table inet {0}\nadd table arp {0}\nflush table arp {0}\n", in.table);
    return out + sets("inet", in, true) + sets("arp", in, false) + fmt::format(rules, in.table) + nat_rules(in.table) + ipvs_rules(in.table) + link_local_rules(in);
}

std::string sets_ruleset(RulesetInput const& in, bool egress) {
    std::string out = fmt::format("add table inet {0}\nadd table arp {0}\n", in.table) + sets("inet", in, true) + sets("arp", in, false);
    if (egress) out += fmt::format("add table netdev {0}\n", in.table) + sets("netdev", in, true);
    return out;
}

std::string egress_ruleset(RulesetInput const& in, bool anew) {
    std::string out = fmt::format("add table netdev {0}\n{1} table netdev {0}\nadd table netdev {0}\n", in.table, anew ? "delete" : "flush");
    out += sets("netdev", in, true);
    int number = 0;
    for (auto const& interface : in.interfaces) {
        std::string const chain = fmt::format("egress{}", number);
        out += fmt::format("add chain netdev {0} {1} {{ type filter hook egress device \"{2}\" priority -300; policy accept; }}\n"
                           "add rule netdev {0} {1} arp saddr ip @cluster4 arp saddr ip != @allowed4 drop\n"
                           "add rule netdev {0} {1} ip6 saddr @cluster6 ip6 saddr != @allowed6{3} drop\n",
                           in.table, chain, interface, except_link_local_of_others(in, interface));
        if (!in.macs.empty()) out += mac_rules(in.table, interface, number);
        ++number;
    }
    return out;
}

std::string only_if_tables_exist(std::string const& table) {
    return fmt::format("add set inet {} cluster4 {{ type ipv4_addr; }}\n", table);
}

std::string removal(std::string const& table, std::initializer_list<char const*> families) {
    std::string out;
    for (char const* family : families) out += fmt::format("add table {0} {1}\ndelete table {0} {1}\n", family, table);
    return out;
}

Result<Done> NftRun::start(std::string const& nft, std::string const& ruleset) {
    auto const input = os::memory_file("ruleset", ruleset);
    auto output = os::memory_file("nft-output");
    if (!input || !output) return Error{fmt::format("can't create a memory file for nft: {}", (input ? output : input).error())};
    // A fixed environment: what nft does must not depend on ours. sbin is not in everybody's PATH.
    std::string const program = nft.find('/') == std::string::npos && access(("/usr/sbin/" + nft).c_str(), X_OK) == 0 ? "/usr/sbin/" + nft : nft;
    auto started = os::ChildProcess::start({.argv = {program, "-f", "-"},
                                            .environment = std::vector<std::string>{"PATH=/usr/sbin:/sbin:/usr/bin:/bin"},
                                            .descriptors = {{0, input->get()}, {1, output->get()}, {2, output->get()}}});
    if (!started) return Error{fmt::format("can't run {}: {}; install the package nftables", program, started.error())};
    if (started->exit_fd() < 0) return Error{"cannot monitor the nft process, because pidfd_open failed"};
    process_ = std::move(*started);
    output_ = std::move(*output);
    return Done{};
}

bool NftRun::wait(Duration at_most) { return process_.wait_for(at_most); }

Result<Done> NftRun::finish() {
    bool const ended = wait(Duration{0});
    if (!ended) process_.kill();
    os::ExitStatus const status = process_.reap();
    std::string const said = first_line_in(output_.get());
    output_.reset();
    if (!ended) return Error{"nft did not finish in time and was killed"};
    if (status.success()) return Done{};
    return Error{fmt::format("nft failed: {}", said.empty() ? "it printed no message" : said)};
}

}  // namespace clusterd::gate

#include "clusterd/adapters/gate/udp_replies.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/netfilter.h>

#include <algorithm>

namespace clusterd::gate {
namespace {

constexpr Duration udp_review_interval = std::chrono::seconds(3);  // Another program may flush the ruleset.
constexpr Duration udp_nft_poll = std::chrono::milliseconds(20);
constexpr Duration udp_nft_patience = std::chrono::seconds(30);
constexpr int udp_rules_per_address = 4;

// Most clients use a new port for each request, and are forgotten soon so that the set does not fill. A client that turns to
// another address of this node is forgotten at once.
std::string udp_rules_of(std::string const& table, Address const& address, std::set<int> const& ports) {
    constexpr auto rules =
        R"(add set inet {0} {1} {{ type {2} . inet_service . inet_service; flags dynamic,timeout; size 262144; }}
add rule inet {0} requests udp dport {{ {5} }} {3} daddr {4} {6} @{1} update @{1} {{ {6} timeout 10m }}
add rule inet {0} requests udp dport {{ {5} }} {3} daddr {4} add @{1} {{ {6} timeout 40s }}
add rule inet {0} requests udp dport {{ {5} }} {3} daddr != {4} {6} @{1} delete @{1} {{ {6} }}
add rule inet {0} replies udp sport {{ {5} }} {3} saddr != {4} {3} daddr . udp dport . udp sport @{1} {3} saddr set {4} accept
)";
    std::string const text = to_text(address);
    std::string set = "clients_" + text;
    std::ranges::replace(set, ':', '_');
    std::string const header = address.v6 ? "ip6" : "ip";
    return fmt::format(rules, table, set, address.v6 ? "ipv6_addr" : "ipv4_addr", header, text, fmt::join(ports, ", "),
                       header + " saddr . udp sport . udp dport");
}

// Flushing keeps the sets, and so the clients. The set of a removed address empties by itself.
std::string udp_ruleset(std::string const& table, UdpPorts const& ports) {
    if (ports.empty()) return removal(table, {"inet"});
    constexpr auto chains = R"(add table inet {0}
flush table inet {0}
add chain inet {0} requests {{ type filter hook input priority -299; policy accept; }}
add chain inet {0} replies {{ type route hook output priority -301; policy accept; }}
)";
    std::string text = fmt::format(chains, table);
    for (auto const& [address, its] : ports) text += udp_rules_of(table, address, its);
    return text;
}

}  // namespace

UdpReplies::UdpReplies(Loop& loop, std::string table, std::function<void(std::string const&)> report)
    : loop_(loop), table_(std::move(table)), report_(std::move(report)), can_read_(reader_.open(false)) {}

void UdpReplies::configure(UdpPorts ports) {
    wanted_ = std::move(ports);
    review_after(Duration{0});
}

int UdpReplies::expected_rules() const {
    return wanted_.empty() ? -1 : udp_rules_per_address * static_cast<int>(wanted_.size());
}

// A timer must not be destroyed within its own call.
void UdpReplies::review_after(Duration delay) {
    if (timer_) loop_.post([kept = std::shared_ptr<Loop::Handle>(std::move(timer_))] {});
    timer_ = loop_.at(boot_now() + delay, [this] { review(); });
}

void UdpReplies::review() {
    if (nft_.running()) return finish_nft();
    int const rules = can_read_ ? reader_.rules(NFPROTO_INET, table_) : -1;
    if (rules == expected_rules() && (wanted_.empty() || installed_ == wanted_)) {
        report_({});
        if (!wanted_.empty()) review_after(udp_review_interval);
        return;
    }
    auto const started = nft_.start("nft", udp_ruleset(table_, wanted_));
    if (!started) report_(started.error());
    installed_ = started ? std::optional(wanted_) : std::nullopt;
    nft_deadline_ = boot_now() + udp_nft_patience;
    review_after(started ? udp_nft_poll : udp_review_interval);
}

void UdpReplies::finish_nft() {
    if (!nft_.wait(Duration{0}) && boot_now() < nft_deadline_) return review_after(udp_nft_poll);
    auto const result = nft_.finish();
    report_(result ? std::string() : result.error());
    if (!result) installed_.reset();
    review_after(result && installed_ != wanted_ ? Duration{0} : udp_review_interval);
}

}  // namespace clusterd::gate

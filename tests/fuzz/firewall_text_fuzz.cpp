// Any bytes as a firewall's listing. The cluster's own tables are never copied, and no node is tried as a stranger.
#include "clusterd/features/standby/model/firewall_comparison.hpp"
#include "clusterd/features/standby/model/firewall_texts.hpp"

#include <algorithm>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::firewalls;
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    if (("\n" + copyable_nftables(text, text, "")).contains("\ntable inet clusterd_")) std::abort();
    (void)copyable_iptables(text);
    FirewallOutline const outline{.networks = named_networks(text, 16), .addresses = {"10.0.0.11"}};
    auto const trial = plan_trial(outline, outline, {"10.0.0.100"});
    if (std::ranges::contains(trial.hosts, "10.0.0.11") || std::ranges::contains(trial.hosts, "10.0.0.100")) std::abort();
    return 0;
}

#include "clusterd/features/standby/job/firewall/site_rules.hpp"

#include "clusterd/features/standby/model/firewall_texts.hpp"
#include "clusterd/platform/net/netlink_request.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netlink/attr.h>

#include <algorithm>

namespace clusterd::firewalls {
namespace {

bool has_foreign_nftables() {
    net::NetlinkMessage const request(nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8U | NFT_MSG_GETTABLE, NLM_F_DUMP));
    nfgenmsg all_families{};
    if (!request || nlmsg_append(request.get(), &all_families, sizeof all_families, NLMSG_ALIGNTO) < 0) return true;
    bool is_found = false;
    auto const error = net::send_request(NETLINK_NETFILTER, request.get(), [&is_found](nlmsghdr* table) {
        nlattr const* const name = nlmsg_find_attr(table, sizeof(nfgenmsg), NFTA_TABLE_NAME);
        is_found |= name != nullptr && !std::string_view(nla_get_string(name)).starts_with("clusterd_");
    });
    return is_found || (error && *error == EAGAIN);
}

bool has_legacy_tables(std::string const& family) {
    auto const names = os::read_file("/proc/net/" + family + "_tables_names", 4096);
    return names && !names->empty();
}

std::string listing_by(std::vector<std::string> command) {
    if (os::program_path(command.front()).empty()) return {};
    os::ProgramOptions options = os::system_query;
    options.max_output = longest_listing;
    return value_or_throw(os::output_of(std::move(command), options));
}

}  // namespace

bool may_have_site_rules() {
    return has_foreign_nftables() || has_legacy_tables("ip") || has_legacy_tables("ip6");
}

SiteRules read_site_rules() {
    SiteRules rules;
    if (has_foreign_nftables()) {
        std::string const ruleset = listing_by({"nft", "--stateless", "list", "ruleset"});
        // iptables-save fails at a table that only nft can express.
        auto const saved_by = [&ruleset](std::string const& family) {
            bool const has_table = ruleset.contains("table " + family + " ");
            return has_table ? os::run_program({family + "tables-nft-save"}, os::system_query).out : "";
        };
        std::string const v4 = saved_by("ip"), v6 = saved_by("ip6");
        rules = {{{"nft", "-f", "-"}, copyable_nftables(ruleset, v4, v6)},
                 {{"iptables-nft-restore"}, copyable_iptables(v4)},
                 {{"ip6tables-nft-restore"}, copyable_iptables(v6)}};
    }
    for (std::string const family : {"ip", "ip6"})
        if (has_legacy_tables(family))
            rules.push_back(
                {{family + "tables-legacy-restore", "--wait"}, copyable_iptables(listing_by({family + "tables-legacy-save"}))});
    std::erase_if(rules, [](RulePart const& part) { return part.text.empty(); });
    if (whole_text(rules).contains(" --match-set "))
        rules.insert(rules.begin(), {{"ipset", "restore"}, listing_by({"ipset", "save"})});
    return rules;
}

void load_into_this_namespace(SiteRules const& rules) {
    for (RulePart const& part : rules) {
        os::ProgramOptions options = os::system_query;
        options.input = part.text;
        value_or_throw(os::output_of(part.loader, options));
    }
}

std::string whole_text(SiteRules const& rules) {
    std::string text;
    for (RulePart const& part : rules) text += part.text;
    return text;
}

std::string listing_command(SiteRules const& rules) {
    std::string const text = whole_text(rules);
    if (text.contains("-j ufw-user-input")) return "ufw show added";
    if (text.contains("table inet firewalld")) return "firewall-cmd --list-all-zones";
    return rules.empty() || rules.front().loader.front() == "nft" ? "nft list ruleset" : "iptables-save";
}

}  // namespace clusterd::firewalls

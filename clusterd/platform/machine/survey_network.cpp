// The routes, kernel settings and firewall rules of a survey. See survey.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/text/interfaces.hpp"

#include <algorithm>
#include <array>

namespace clusterd::machine {
namespace {

constexpr std::size_t most_routes_or_rules = 300;

bool has_type(GroupSpec const& group, std::initializer_list<std::string_view> types) {
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& each) { return std::ranges::count(types, each.type) > 0; });
}

// Scripts and agents may set routes and kernel settings when their group starts.
bool relies_on_the_machine(GroupSpec const& group) {
    return group.possible[0] && group.possible[1] && !has_type(group, {"script", "ocf"});
}

bool forwards_packets(GroupSpec const& group) {
    auto const is_network = [](ResourceSpec const& each) { return each.traits.floating_address || each.type == "route"; };
    return has_type(group, {"virtual-server"}) ||
           (floating_addresses(group).size() > 1 && std::ranges::all_of(group.resources, is_network));
}

bool binds_addresses(GroupSpec const& group) {
    return has_type(group, {"service", "process"});
}

// The first group with an address in the gateway's subnet.
std::string group_behind(Spec const& spec, std::string const& gateway) {
    auto const address = parse_address(gateway);
    for (GroupSpec const& group : spec.groups)
        for (std::string const& text : floating_addresses(group))
            if (auto const subnet = parse_address_prefix(text);
                address && subnet && in_subnet(*address, *subnet) && relies_on_the_machine(group))
                return group.name;
    return {};
}

bool add_routes(Spec const& spec, Survey& survey, char const* family, std::string const& everywhere) {
    auto const listing = os::run_program({"ip", family, "-o", "route", "show", "table", "all"}, os::system_query).output();
    auto const routes = configured_routes(listing.value_or(""), everywhere);
    if (!listing || routes.size() > most_routes_or_rules) return false;
    std::string const router = routes.contains(everywhere) ? routes.at(everywhere).gateway : "";
    for (auto const& [name, route] : routes) {
        // The default route stands in for a missing route through the same router.
        std::string const group = route.gateway == router ? "" : group_behind(spec, route.gateway);
        survey.facts.push_back({FactKind::route, name, route.way, Need::all_words,
                                route.gateway.empty() && route.way != "direct" ? "" : "reachable", false, group});
    }
    return true;
}

void add_kernel_settings(Spec const& spec, Survey& survey) {
    struct KernelSetting {
        char const* name;
        bool (*is_needed_by)(GroupSpec const&) = nullptr;  // If the owner has it switched on.
    };
    static constexpr auto settings = std::to_array<KernelSetting>({{"net.ipv4.ip_forward", forwards_packets},
                                                                   {"net.ipv6.conf.all.forwarding", forwards_packets},
                                                                   {"net.ipv4.ip_nonlocal_bind", binds_addresses},
                                                                   {"net.ipv6.ip_nonlocal_bind", binds_addresses},
                                                                   {"net.ipv4.conf.all.rp_filter"},
                                                                   {"net.ipv4.conf.all.arp_ignore"},
                                                                   {"net.ipv4.conf.all.arp_announce"},
                                                                   {"net.ipv4.conf.all.arp_filter"},
                                                                   {"net.ipv4.ip_local_port_range"},
                                                                   {"net.ipv4.ip_unprivileged_port_start"},
                                                                   {"net.ipv6.conf.all.disable_ipv6"},
                                                                   {"net.ipv6.bindv6only"},
                                                                   {"net.core.somaxconn"},
                                                                   {"net.core.rmem_max"},
                                                                   {"net.core.wmem_max"},
                                                                   {"net.netfilter.nf_conntrack_max"},
                                                                   {"vm.overcommit_memory"},
                                                                   {"vm.nr_hugepages"},
                                                                   {"vm.max_map_count"},
                                                                   {"vm.swappiness"},
                                                                   {"fs.nr_open"},
                                                                   {"fs.aio-max-nr"},
                                                                   {"kernel.shmmax"},
                                                                   {"kernel.osrelease"}});
    for (KernelSetting const& setting : settings) {
        std::string path = std::string("/proc/sys/") + setting.name;
        std::ranges::replace(path, '.', '/');
        auto const group = std::ranges::find_if(spec.groups, [&](GroupSpec const& each) {
            return setting.is_needed_by != nullptr && relies_on_the_machine(each) && setting.is_needed_by(each);
        });
        bool const needed = group != spec.groups.end();
        if (needed) watch_path(survey, path);
        std::string value(trim(text_of_file(path)));
        std::ranges::replace(value, '\t', ' ');
        survey.facts.push_back(
            {FactKind::kernel, setting.name, value, Need::all_words, value == "0" ? "" : "on", false, needed ? group->name : ""});
    }
}

bool add_firewall(Survey& survey) {
    auto listing = program_path("nft").empty() ? os::run_program({"iptables-save"}, os::system_query).output()
                                               : os::run_program({"nft", "-s", "-t", "list", "ruleset"}, os::system_query).output();
    if (!listing) return false;
    for (std::string const family : {"ip", "ip6"})
        if (!text_of_file("/proc/net/" + family + "_tables_names").empty())
            *listing += os::run_program({family + "tables-legacy-save"}, os::system_query).output().value_or("");
    auto const rules = firewall_rules(*listing);
    if (rules.size() > 2 * most_routes_or_rules) return false;
    for (std::string const& rule : rules) survey.facts.push_back({FactKind::firewall, rule, "present"});
    return true;
}

}  // namespace

std::vector<std::string> floating_addresses(GroupSpec const& group) {
    std::vector<std::string> addresses;
    for (ResourceSpec const& resource : group.resources)
        if (resource.traits.floating_address && resource.attributes.contains("address"))
            for (std::string const& word : split_blanks(resource.attributes.at("address")))
                addresses.push_back(word.substr(word.find('=') + 1));
    return addresses;
}

void survey_network(Spec const& spec, Survey& survey) {
    // A large table belongs to a routing daemon, and changes all the time.
    if (os::read_file("/proc/net/route", 16U << 10U)) watch_path(survey, "/proc/net/route");
    if (!add_routes(spec, survey, "-4", "0.0.0.0/0") || !add_routes(spec, survey, "-6", "::/0"))
        survey.unknown.push_back(FactKind::route);
    add_kernel_settings(spec, survey);
    if (!add_firewall(survey)) survey.unknown.push_back(FactKind::firewall);
}

}  // namespace clusterd::machine

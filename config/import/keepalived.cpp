// Imports keepalived: finds out which file belongs to which node, and combines the two nodes' groups.
#include "config/import/formats.hpp"
#include "config/import/keepalived_node.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cstdlib>
#include <deque>

namespace clusterd::importing {
namespace {

constexpr KnownKeywords known_keepalived_keywords[] = {
    {"authentication auth_hmac", Level::ignored, "the cluster key authenticates clusterd's heartbeats"},
    {"advert_int down_timer_adverts vrrp_down_timer_adverts", Level::ignored,
     "<timing> sets how quickly a lost node is noticed; the default is about one second"},
    {"virtual_router_id version vrrp_version vrrp_mcast_group* mcast_dst_ip unicast_ttl check_unicast_src vrrp_check_unicast_src "
     "skip_check_adv_addr vrrp_skip_check_adv_addr native_ipv6 old_unicast_checksum v3_checksum_as_v2 "
     "lower_prio_no_advert vrrp_lower_prio_no_advert higher_prio_send_advert vrrp_higher_prio_send_advert vmac_xmit_base "
     "unicast_fault_no_peer log_unknown_vrids no_virtual_ipaddress accept kernel_rx_buf_size vrrp_rx_bufs_*",
     Level::ignored, "this is a setting of the VRRP protocol, which clusterd does not use"},
    {"garp_* vrrp_garp_* vrrp_gna_interval vrrp_min_garp vmac_garp_intvl vrrp_vmac_garp_intvl", Level::ignored,
     "clusterd announces an address after each move; the attribute 'announce' sets how often"},
    {"lvs_id debug script_security max_auto_priority min_auto_priority_delay process_name* vrrp_priority "
     "vrrp_no_swap vrrp_rt_priority vrrp_cpu_affinity vrrp_rlimit_* vrrp_netlink_* lvs_netlink_* checker_* process_monitor_* "
     "dynamic_interfaces linkbeat_* use_pid_dir instance child_wait_time umask reload_* include_check vrrp_iptables vrrp_ipsets "
     "nftables* lvs_flush* promote_secondaries vrrp_startup_delay warmup ha_suspend snmp_name log_all_failures init_file init_fail "
     "alpha omega use_symlink_paths notify_deleted",
     Level::ignored, "this setting concerns only the keepalived daemon itself"},
    {"nat_mask lvs_sync_daemon_inteface", Level::ignored, "current versions of keepalived ignore this statement too"},
    {"delay_loop connect_timeout retry inhibit_on_failure virtualhost", Level::ignored, "no check uses this value"},
    {"enable_script_security vrrp_strict strict_mode", Level::ignored, "keepalived ignores this statement in this place too"},
    {"default_interface", Level::ignored, "this setting applies only to static addresses"},
    {"delay_before_retry", Level::note, "clusterd repeats a failed check at the check's normal interval"},
    {"preempt_delay", Level::note, "the group fails back as soon as its preferred node is ready, without this delay"},
    {"dont_track_primary", Level::differs, "a group always leaves a node on which the interface of an address has no carrier"},
    {"notification_email* smtp_* no_email_faults no_checker_emails", Level::note, "<alert> has no such setting"},
    {"enable_snmp* enable_traps snmp_socket enable_dbus dbus_*", Level::note,
     "clusterd has no SNMP or D-Bus interface. Use <metrics> or the API for monitoring"},
    {"static_ipaddress static_routes static_rules", Level::differs,
     "these do not move between the nodes. Put them into each node's own network configuration"},
    {"virtual_rules", Level::differs, "there is no resource type for routing rules. Use a <script> that runs 'ip rule'"},
    {"lvs_sync_daemon lvs_sync_daemon_interface", Level::differs,
     "clusterd does not start the IPVS sync daemon. Run 'ipvsadm --start-daemon' at boot"},
    {"notify_up notify_down quorum_up quorum_down", Level::differs,
     "clusterd runs no command when a real server goes up or down. 'clusterctl status' and the journal show the change. If the "
     "script causes a failover, put a <health> check of the server into the group"},
    {"local_address_group", Level::ignored, "only a fork of keepalived knows this block, and uses it only for laddr_group_name"},
    {"digest regex*", Level::differs, "the check looks only at the status code, not at the content"},
    {"bfd_instance track_bfd", Level::differs, "clusterd does not speak BFD. Use a <health type=\"ping\"> in the group"},
};

struct NodeInput {
    ExpandedFile file;
    std::string name;  // It is empty if the input does not tell.
};

std::string short_host_name(std::string const& name) {
    return name.substr(0, name.find('.'));
}

// The configuration ids for `@ID` lines. keepalived's default is the short host name.
std::vector<std::string> config_ids(std::vector<std::string> const& in_file, Draft& draft) {
    std::vector<std::string> ids;
    for (NodeAddresses const& node : draft.options().nodes) ids.push_back(short_host_name(node.name));
    bool const named = std::find_first_of(ids.begin(), ids.end(), in_file.begin(), in_file.end()) != ids.end();
    if (!named && !in_file.empty()) {
        if (in_file.size() > 2)
            throw Refusal{draft.whole_file(), "the @ conditions name more than two nodes. Choose two with --node NAME=ADDRESS"};
        if (!ids.empty())
            draft.report(draft.whole_file(), Level::note,
                         "no --node is named like an @ condition, so the first node is @" + in_file[0]);
        ids = in_file;
    }
    for (std::string const& id : in_file)
        if (ids.size() < 2 && std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(id);
    ids.resize(2);
    return ids;
}

// There is only one result if the input does not describe the second node.
std::vector<NodeInput> node_inputs(std::vector<InputFile> const& files, IncludedFiles const& included, Draft& draft) {
    std::vector<std::string> const ids = config_ids(expand_keepalived(files[0], "", included).condition_ids, draft);
    IncludedFiles const& of_second = included.of_second_node != nullptr ? *included.of_second_node : included;
    std::vector<NodeInput> inputs{{expand_keepalived(files.front(), ids[0], included), ids[0]},
                                  {expand_keepalived(files.back(), ids[1], of_second), ids[1]}};
    for (NodeInput const& input : inputs) {
        for (Finding const& finding : input.file.findings) draft.report(finding.place, finding.level, finding.message);
        for (Place const& place : input.file.skipped) {
            if (!inputs[0].file.selected.contains(place) && !inputs[1].file.selected.contains(place))
                draft.report(place, Level::ignored, "the @ condition of this line is false on both nodes");
        }
    }
    if (files.size() == 1 && inputs[0].file.lines == inputs[1].file.lines) inputs.pop_back();
    return inputs;
}

// Whether the first file belongs to the second --node.
bool belongs_to_second_node(KeepalivedNode const& first, std::vector<NodeAddresses> const& nodes) {
    if (nodes.size() < 2) return false;
    auto const has = [](NodeAddresses const& node, std::string const& address) {
        return std::find(node.addresses.begin(), node.addresses.end(), address) != node.addresses.end();
    };
    return has(nodes[1], first.own_address) || has(nodes[0], first.peer_address) || nodes[1].name == first.router_id;
}

// Afterwards, the node at each index of Draft::nodes is the node of the input at that index.
void choose_keepalived_nodes(std::vector<NodeInput> const& inputs, std::deque<KeepalivedNode> const& views, Draft& draft) {
    draft.nodes = draft.options().nodes;
    if (inputs[0].file.condition_ids.empty() && belongs_to_second_node(views[0], draft.nodes))
        std::swap(draft.nodes[0], draft.nodes[1]);
    bool const distinct_ids = views.size() == 2 && views[0].router_id != views[1].router_id;
    for (std::size_t index = draft.nodes.size(); index < 2; ++index) {
        std::string name = index < inputs.size() ? inputs[index].name : "";
        if (name.empty() && distinct_ids) name = views[index].router_id;
        NodeAddresses node{name.empty() ? "node" + std::to_string(index + 1) : valid_name(name), {}};
        std::string address = index < views.size() ? views[index].own_address : "";
        if (address.empty() && 1 - index < views.size()) address = views[1 - index].peer_address;
        if (parse_address(address)) node.addresses.push_back(address);
        draft.report(draft.whole_file(), Level::note,
                     "a node is called " + node.name + " here. Its name must be its host name; set the name with --node");
        draft.nodes.push_back(node);
    }
    for (NodeAddresses const& node : draft.nodes) draft.unique_name(node.name);
}

bool equal_except_interface(Element const& one, Element const& other) {
    auto const compared = [](Element element) {
        for (char const* const name : {"name", "interface", "instance", "priority"}) element.set(name, "");
        return element.tag == "health" ? element.set("label", "").attributes : element.attributes;
    };
    return one.tag == other.tag && compared(one) == compared(other) &&
           std::equal(one.children.begin(), one.children.end(), other.children.begin(), other.children.end(),
                      equal_except_interface);
}

// Both nodes get the same configuration, so only an interface name can differ between them.
void merge_members(VrrpGroup& group, VrrpGroup const& peer, Draft& draft) {
    std::vector<Element> rest = peer.members;
    for (Element& member : group.members) {
        draft.spend(20 * rest.size());
        auto const same =
            std::find_if(rest.begin(), rest.end(), [&](Element const& each) { return equal_except_interface(member, each); });
        if (same == rest.end()) {
            draft.report(member.origin, Level::differs,
                         "only " + draft.nodes[0].name + " has this, but clusterd uses it on both nodes");
            continue;
        }
        if (std::string const interface = same->get("interface"); interface != member.get("interface"))
            member.set("interface",
                       draft.nodes[0].name + "=" + member.get("interface") + " " + draft.nodes[1].name + "=" + interface);
        rest.erase(same);
    }
    std::vector<Element> added;
    for (Element const& member : rest) {
        draft.spend(group.members.size());
        bool const has_rival = std::any_of(group.members.begin(), group.members.end(), [&](Element const& each) {
            return each.tag == member.tag && each.get("on") == member.get("on");
        });
        draft.report(member.origin, Level::differs,
                     has_rival ? "this differs from the configuration of " + draft.nodes[0].name + ", and is left out"
                               : "only " + draft.nodes[1].name + " has this, but clusterd uses it on both nodes");
        if (!has_rival) added.push_back(member);
    }
    group.members.insert(group.members.end(), added.begin(), added.end());
}

// Returns the reason why no result of the weighted checks can move the addresses under keepalived, or null.
char const* why_weights_move_nothing(VrrpGroup const& group, VrrpGroup const* peer) {
    if (group.priority == address_owner_priority || (peer != nullptr && peer->priority == address_owner_priority))
        return "the node with the priority 255 ignores weighted checks";
    if (peer == nullptr)
        return group.preempts
                   ? nullptr
                   : "of nopreempt. The other node is assumed to have nopreempt too; to be sure, import both nodes' files";
    if (!group.preempts && !peer->preempts) return "of nopreempt";
    if (std::max(group.priority_range, peer->priority_range) >= std::abs(group.priority - peer->priority)) return nullptr;
    return "the priorities differ by more than all weights together";
}

// keepalived moves the addresses only if a weight outweighs the difference of the priorities, and the other node preempts.
// clusterd moves them for any weight but 0.
void translate_weights(VrrpGroup& group, VrrpGroup const* peer, Draft& draft) {
    constexpr std::int64_t default_weight = 100;
    auto const weight_of = [](Element const& check) { return whole_number(check.get("weight")).value_or(0); };
    std::vector<Element*> weighted;
    std::int64_t sum = 0;
    bool has_unweighted = false;
    for (Element& member : group.members) {
        if (member.tag != "health") continue;
        sum += weight_of(member);
        has_unweighted = has_unweighted || weight_of(member) == 0;
        if (weight_of(member) != 0) weighted.push_back(&member);
    }
    if (char const* const reason = why_weights_move_nothing(group, peer)) {
        for (Element* const check : weighted) {
            check->set("weight", "0");
            draft.report(check->origin, Level::note,
                         std::string("this check never causes a failover under keepalived, because ") + reason +
                             ". The check gets weight=\"0\", so it only runs. Remove that attribute if you want a failover");
        }
        return;
    }
    std::string const moves = "clusterd moves the group when only the owner fails this check";
    for (Element const* const check : weighted) {
        if (peer == nullptr)
            draft.report(check->origin, Level::note,
                         moves + ". To compare the weight with both priorities, import both nodes' files");
        else if (group.preempts != peer->preempts)
            draft.report(check->origin, Level::differs, moves + ". keepalived does not move it to the node that has nopreempt");
        else if (weight_of(*check) <= std::abs(group.priority - peer->priority))
            draft.report(check->origin, Level::differs,
                         moves + ". keepalived does not, because the priorities differ by at least the weight");
    }
    if (has_unweighted && sum >= default_weight)
        draft.report(group.place, Level::differs, "a check without a weight counts as 100, so the weighted checks can outweigh it");
}

// Different priorities in one file usually spread the groups over both nodes. Otherwise, the other node is assumed to have the
// default.
void guess_preferences(std::vector<VrrpGroup>& groups) {
    constexpr std::int64_t default_priority = 100;
    auto const [lowest, highest] = std::ranges::minmax_element(groups, {}, &VrrpGroup::priority);
    std::int64_t const rival =
        lowest->priority == highest->priority ? default_priority : (lowest->priority + highest->priority) / 2;
    for (VrrpGroup& group : groups) group.seems_preferred = group.starts_as_master || group.priority > rival;
}

void choose_preferred_node(VrrpGroup const& group, VrrpGroup const* peer, Element& element, Draft& draft) {
    if (peer != nullptr) {
        if (group.priority == peer->priority) return;
        bool const first = group.priority > peer->priority;
        element.set("preferred", draft.nodes[first ? 0 : 1].name);
        element.set("failback", (first ? group : *peer).preempts ? "immediate" : "");
        return;
    }
    if (!group.preempts) return;

    std::string const& preferred = draft.nodes[group.seems_preferred ? 0 : 1].name;
    element.set("preferred", preferred).set("failback", "immediate");
    draft.report(group.place, Level::note,
                 "the file is taken to be that of " + draft.nodes[0].name + ", and " + preferred +
                     " is assumed to have the higher priority for " + group.name + ". To be sure, import both nodes' files");
}

void add_vrrp_group(VrrpGroup group, VrrpGroup const* peer, Draft& draft) {
    if (peer != nullptr) merge_members(group, *peer, draft);
    translate_weights(group, peer, draft);
    Element element = draft.element("group", group.place).set("name", draft.unique_name(group.name));
    choose_preferred_node(group, peer, element, draft);
    auto const is_resource = [](Element const& member) { return !is_one_of(member.tag, "health hook"); };
    std::stable_partition(group.members.begin(), group.members.end(), is_resource);
    std::string addresses;
    for (Element& member : group.members) {
        if (is_resource(member)) member.set("name", draft.unique_name(member.get("name")));
        if (member.tag == "ip-address") addresses += (addresses.empty() ? "" : " ") + member.get("name");
    }
    for (Element& member : group.members) {
        if (member.tag != "route") continue;
        draft.spend(addresses.size());
        member.set("depends", addresses);
    }
    element.children = std::move(group.members);
    draft.groups.push_back(std::move(element));
}

void add_vrrp_groups(std::deque<KeepalivedNode> const& views, Draft& draft) {
    std::vector<VrrpGroup> others = views.size() > 1 ? views[1].groups : std::vector<VrrpGroup>();
    for (VrrpGroup const& group : views[0].groups) {
        draft.spend(others.size());
        auto peer = std::find_if(others.begin(), others.end(), [&](auto const& each) { return each.identity == group.identity; });
        if (peer == others.end())
            peer = std::find_if(others.begin(), others.end(), [&](auto const& each) { return each.name == group.name; });
        add_vrrp_group(group, peer == others.end() ? nullptr : &*peer, draft);
        if (peer != others.end())
            others.erase(peer);
        else if (views.size() > 1)
            draft.report(group.place, Level::differs,
                         "only one node has " + group.name + ", but clusterd can run it on both nodes");
    }
    for (VrrpGroup const& group : others) {
        draft.report(group.place, Level::differs, "only one node has " + group.name + ", but clusterd can run it on both nodes");
        // As its own peer, the group gets no preferred node.
        add_vrrp_group(group, &group, draft);
    }
}

}  // namespace

Result<Imported> import_keepalived(std::vector<InputFile> const& files, ImportOptions const& options,
                                   IncludedFiles const& included) {
    if (files.empty() || files.size() > 2) return Error{"give one file, or one file for each of the two nodes"};
    for (InputFile const& file : files) {
        auto const format = recognise_format(file);
        if (!format) return format.failure();
        if (*format != Format::keepalived && *format != Format::unknown)
            return Error{file.path + ": this is a configuration of Pacemaker. Use 'clusterctl import FILE' with this file alone"};
    }
    try {
        Draft draft(options, files[0].path);
        std::vector<NodeInput> const inputs = node_inputs(files, included, draft);
        std::deque<Statement> roots;
        std::deque<KeepalivedNode> views;
        for (NodeInput const& input : inputs) {
            Statement& root = roots.emplace_back(parse_keepalived_blocks(input.file.lines, draft));
            if (views.emplace_back(root, draft, included).groups.empty()) {
                throw Refusal{{files[std::min(views.size(), files.size()) - 1].path},
                              "the file has no vrrp_instance and no virtual_server, so there is nothing to import. Check that the "
                              "file is a keepalived.conf, and that the files it includes are present"};
            }
            draft.list_rest(root, known_keepalived_keywords);
        }
        choose_keepalived_nodes(inputs, views, draft);
        guess_preferences(views[0].groups);
        add_vrrp_groups(views, draft);
        return draft.finish();
    } catch (Refusal const& refusal) {
        return refusal.error();
    }
}

}  // namespace clusterd::importing

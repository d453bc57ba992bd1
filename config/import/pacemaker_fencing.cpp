// Translates stonith resources and fencing levels into <fence> elements. One <fence> serves one node.
#include "config/fence_agents.hpp"
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/characters.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

// These agents talk to one machine's management controller, so they need not be told which machine to fence.
constexpr std::string_view single_machine_agents =
    "fence_ipmi* fence_ilo* fence_idrac fence_imm fence_redfish fence_amt* fence_rs*";

// Pacemaker runs the plugins of cluster-glue through its agent fence_legacy. These plugins really cut a node's power.
constexpr std::string_view power_plugins =
    "external/drac5 external/dracmc-telnet external/ec2 external/hetzner external/hmchttp external/ibmrsa external/ibmrsa-telnet "
    "external/ippower9258 external/libvirt external/rackpdu external/riloe external/vcenter external/xen0";

// Renames the parameters of cluster-glue's IPMI plugin to those of fence_ipmilan.
void convert_ipmi_plugin(Primitive& device) {
    device.type = "fence_ipmilan";
    constexpr std::pair<char const*, char const*> names[] = {
        {"ipaddr", "ip"}, {"userid", "username"}, {"passwd", "password"}, {"priv", "privlvl"}, {"hostname", "pcmk_host_list"}};
    for (auto const& [old_name, new_name] : names)
        if (auto pair = device.parameters.pairs.extract(old_name)) device.parameters.pairs.emplace(new_name, pair.mapped());
    if (Statement* const interface = device.parameters.take("interface")) {
        interface->words = {interface->word() == "lanplus" ? "1" : "0"};
        device.parameters.pairs.erase("interface");
        device.parameters.pairs.emplace("lanplus", interface);
    }
}

// Returns the reason why the device cannot become a <fence>, or null.
char const* untranslatable_fence(std::string const& agent) {
    if (is_one_of(agent, "external/sbd fence_sbd fence_watchdog"))
        return "clusterd does not use SBD. A quorum disk does the same job: import with --quorum-disk PATH. You can reuse the SBD "
               "disk after you have stopped sbd. To keep the watchdog, add a <watchdog>";
    if (is_storage_fence_agent(agent))
        return "this device cuts only the storage. Use a <disk> with protection=\"reservation\", or write a <fence> with a key for "
               "each node";
    if (agent == "fence_kdump" || agent.starts_with("fence_heuristics")) return "this agent does not power off a node";
    if (!agent.starts_with("fence_") && !is_one_of(agent, power_plugins))
        return "this plugin of cluster-glue is not known to cut the power. Choose an agent from the package fence-agents";
    return nullptr;
}

}  // namespace

// The value is the name by which the device knows the node.
std::map<std::size_t, std::string> PacemakerCluster::fence_targets(Primitive& device) {
    std::map<std::size_t, std::string> targets;
    std::string const map = device.parameters.take_value("pcmk_host_map");
    std::string const list = device.parameters.take_value("pcmk_host_list");
    for (std::string const& entry : split_at(map, "; \t")) {
        std::size_t const colon = entry.find_first_of(":=");
        if (auto const node = node_index(entry.substr(0, colon))) targets.emplace(*node, entry.substr(colon + 1));
    }
    for (std::string const& name : split_at(list, ";, \t"))
        if (auto const node = node_index(name)) targets.emplace(*node, name);
    if (!map.empty() || !list.empty()) return targets;
    // Pacemaker would ask the plugin, which answers with these parameters. Only external/ec2 looks the nodes up.
    if (is_one_of(device.type, power_plugins) && device.type != "external/ec2") {
        for (char const* const parameter : {"hostlist", "HOSTLIST", "hostname", "nodename"}) {
            for (std::string const& entry : split_at(device.parameters.peek(parameter), ";, \t"))
                if (auto const node = node_index(entry.substr(0, entry.find_first_of(":=")))) targets.emplace(*node, entry);
        }
        return targets;
    }
    // Pacemaker would ask the device. A device that is banned from one node is, by convention, the device for that node.
    bool const fixed_target =
        is_one_of(device.type, single_machine_agents) || device.parameters.has("plug") || device.parameters.has("port");
    for (std::size_t node = 0; node < 2; ++node)
        if (!fixed_target || device.scores[node] < device.scores[1 - node]) targets.emplace(node, draft_.nodes[node].name);
    if (!targets.empty())
        draft_.remark(*device.statement, Level::note, "there is no pcmk_host_list, so check the attribute 'node' of each <fence>");
    return targets;
}

void PacemakerCluster::add_fence(Primitive& device, std::size_t node, std::string const& plug) {
    Settings& parameters = device.parameters;
    Element fence = draft_.element("fence", device.statement->place).set("name", draft_.unique_name(device.statement->word()));
    bool const is_plugin = is_one_of(device.type, power_plugins);
    fence.set("node", draft_.nodes[node].name).set("agent", is_plugin ? "fence_legacy" : device.type);
    std::string const action = parameters.take_value("pcmk_reboot_action", properties_.take_value("stonith-action"));
    if (is_one_of(action, "off poweroff")) fence.set("action", "off");
    std::string const usual_timeout = properties_.take_value("stonith-timeout", "60");
    char const* const own_timeout =
        fence.get("action") == "off" && parameters.has("pcmk_off_timeout") ? "pcmk_off_timeout" : "pcmk_reboot_timeout";
    fence.set("timeout", pacemaker_duration(parameters.take_value(own_timeout, usual_timeout)));
    std::string const argument = parameters.take_value("pcmk_host_argument", "plug");
    if (fence_method_reports_early(device.type, parameters.peek("method"))) {
        Statement& method = *parameters.take("method");
        method.words = {"onoff"};
        draft_.remark(*device.statement, Level::note,
                      "method=cycle reports success before the power is off, so it is replaced by method=onoff");
    }
    for (auto const& [name, pair] : parameters.pairs) {
        if (!is_one_of(name, "pcmk_* delay action stonith-timeout priority"))
            add_parameter(fence, name, *parameters.take(name));
        else if (pair->fate == Fate::pending)
            draft_.list(*pair, Level::ignored, "clusterd decides itself when and how to call the fence agent");
    }
    auto const add = [&](std::string const& name, std::string const& value) {
        fence.children.push_back(draft_.element("param", fence.origin).set("name", name).set("value", value));
    };
    if (is_plugin) {
        // Pacemaker gives a plugin the node's own name, even if there is a pcmk_host_map.
        add("plugin", device.type);
        if (!parameters.has("nodename")) add("nodename", draft_.nodes[node].name);
        draft_.remark(*device.statement, Level::note,
                      "clusterd runs this plugin through fence_legacy, as Pacemaker does. Keep the packages pacemaker and "
                      "cluster-glue installed, and only disable Pacemaker's services");
    } else if (argument != "none" && !parameters.has("plug") && !parameters.has("port") &&
               !is_one_of(device.type, single_machine_agents)) {
        add(argument, plug);
    }
    // The agents' common library switches its own short timeouts off when Pacemaker calls it.
    if (!is_plugin && !is_one_of(device.type, "fence_xvm fence_virt fence_legacy") && !parameters.has("disable_timeout"))
        add("disable_timeout", "true");
    device.fences.push_back(fence);
}

void PacemakerCluster::translate_fences() {
    for (Primitive& device : primitives_) {
        if (device.kind != Primitive::Kind::fence) continue;
        if (!fencing_enabled_ || ascii_lower(device.meta.take_value("target-role")) == "stopped") {
            draft_.list(*device.statement, Level::ignored, "Pacemaker does not use this fence device, because it is disabled");
            continue;
        }
        had_fencing_ = true;
        if (device.type == "external/ipmi") convert_ipmi_plugin(device);
        if (char const* const reason = untranslatable_fence(device.type)) {
            bool const replaced = device.type.ends_with("sbd") && !draft_.options().quorum_disk.empty();
            draft_.list(*device.statement, replaced ? Level::note : Level::differs,
                        replaced ? "the quorum disk replaces SBD" : reason);
            continue;
        }
        for (auto const& [node, plug] : fence_targets(device)) add_fence(device, node, plug);
        for (Statement* const operation : device.statement->take_all("op"))
            draft_.list(*operation, Level::ignored, "clusterd checks each fence device every minute");
        if (device.fences.empty())
            draft_.list(*device.statement, Level::differs,
                        "it is not clear which of the two nodes this device fences. Set pcmk_host_list");
    }
    apply_fencing_levels();
    draft_.fences_both_nodes = std::all_of(draft_.nodes.begin(), draft_.nodes.end(), [&](NodeAddresses const& node) {
        return std::any_of(draft_.fences.begin(), draft_.fences.end(),
                           [&](Element const& fence) { return fence.get("node") == node.name; });
    });
}

// clusterd tries a node's devices in the order of the file, until one device succeeds.
void PacemakerCluster::apply_fencing_levels() {
    std::map<std::string, std::int64_t> ranks;  // The key is the device's id, a space and the node's name.
    std::set<std::string> combined;
    for (Statement* const level : root_.take_all("fencing-level")) {
        std::vector<std::string> const devices = split_at(level->take_word("devices"), ",");
        std::int64_t const rank = whole_number(level->take_word("index")).value_or(0);
        auto const target = node_index(level->take_word("target"));
        if (devices.size() > 1) {
            // One of two power supplies must never count as a successful fencing.
            combined.insert(devices.begin(), devices.end());
            draft_.list(*level, Level::differs,
                        "clusterd cannot require several devices to succeed, so these devices are left out");
        }
        for (std::size_t node = 0; node < 2 && !devices.empty(); ++node)
            if (target.value_or(node) == node) ranks.emplace(devices[0] + " " + draft_.nodes[node].name, rank);
    }
    std::multimap<std::int64_t, Element> ordered;
    for (Primitive& device : primitives_) {
        if (device.kind != Primitive::Kind::fence || combined.contains(device.statement->word())) continue;
        for (Element const& fence : device.fences) {
            auto const rank = ranks.find(device.statement->word() + " " + fence.get("node"));
            ordered.emplace(rank == ranks.end() ? infinite_score : rank->second, fence);
        }
    }
    for (auto const& [rank, fence] : ordered) draft_.fences.push_back(fence);
}

}  // namespace clusterd::importing

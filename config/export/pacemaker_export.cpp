// See pacemaker_export.hpp.
#include "config/export/pacemaker_export.hpp"

#include "config/export/group_export.hpp"
#include "config/export/leftovers.hpp"
#include "config/export/primitives.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

namespace clusterd::exporting {
namespace {

Result<NodeSpec> parse_new_node(std::string const& text, std::vector<NodeSpec> const& known) {
    auto const wrong = [&](std::string const& why) { return Error{fmt::format("--node '{}': {}", text, why)}; };
    std::size_t const equals = text.find('=');
    if (equals == std::string::npos) return wrong("write NAME=ADDRESS, such as gamma=10.0.0.13");
    NodeSpec node{.name = text.substr(0, equals)};
    if (auto const error = check_name(node.name)) return wrong("the name " + error->message);
    if (std::ranges::find(known, node.name, &NodeSpec::name) != known.end()) return wrong("the cluster already has this node");
    std::istringstream addresses(text.substr(equals + 1));
    for (std::string word; std::getline(addresses, word, ',');) {
        auto const address = parse_address(word);
        if (!address) return wrong(fmt::format("'{}' {}", word, address.error()));
        node.links.push_back({format_address(*address)});
    }
    std::size_t const links = known.front().links.size();
    if (node.links.size() != links)
        return wrong(fmt::format("give one address for each of the cluster's links ({}), separated by commas", links));
    for (NodeSpec const& another : known)
        for (std::size_t i = 0; i < links; ++i)
            if (another.links[i].address == node.links[i].address) return wrong(another.name + " already has this address");
    return node;
}

std::string corosync_conf(std::string const& cluster, std::vector<NodeSpec> const& nodes) {
    std::string text = fmt::format(
        "totem {{\n    version: 2\n    cluster_name: {}\n    transport: knet\n"
        "    crypto_cipher: aes256\n    crypto_hash: sha256\n}}\n\nnodelist {{\n",
        cluster);
    for (std::size_t number = 1; NodeSpec const& node : nodes) {
        text += fmt::format("    node {{\n        name: {}\n        nodeid: {}\n", node.name, number++);
        for (std::size_t i = 0; i < node.links.size(); ++i)
            text += fmt::format("        ring{}_addr: {}\n", i, node.links[i].address);
        text += "    }\n";
    }
    return text + fmt::format("}}\n\nquorum {{\n    provider: corosync_votequorum\n{}}}\n\nlogging {{\n    to_syslog: yes\n}}\n",
                              nodes.size() == 2 ? "    two_node: 1\n" : "");
}

bool has_data_to_protect(Spec const& spec) {
    return std::ranges::any_of(spec.groups, [](GroupSpec const& group) {
        auto const holds_data = [](ResourceSpec const& each) {
            return each.traits.uses_block_device() || each.traits.copied || each.traits.replicated;
        };
        return group.shares_data || std::ranges::any_of(group.resources, holds_data);
    });
}

// Pacemaker has no permits, so only fencing keeps a group off a node that hangs.
void export_fencing(Spec const& spec, Cib& cib, ExportResult& result) {
    std::vector<std::string> unfenced = cib.nodes;
    for (FenceSpec const& fence : spec.fences) {
        std::string const& node = cib.nodes[at(fence.node)];
        CibPrimitive const device = translate_fence_device(fence, node, result);
        cib.resources.push_back({CibResource::Kind::primitive, device.id, {}, {device}});
        cib.constraints.push_back({"rsc_location", {{"rsc", device.id}, {"node", node}, {"score", "-1000"}}});
        std::erase(unfenced, node);
    }
    bool const enabled = !spec.fences.empty() || has_data_to_protect(spec);
    cib.properties["stonith-enabled"] = enabled ? "true" : "false";
    if (!enabled)
        result.notes.push_back({0, "fencing",
                                "Pacemaker has no permits. Without fence devices, a node that hangs keeps its groups while another "
                                "node starts them. Add a device for each node, and set stonith-enabled to true."});
    else if (spec.fences.empty())
        result.notes.push_back({0, "fencing",
                                "Pacemaker has no permits, so only fencing protects your data. Pacemaker starts nothing, and "
                                "crm_verify reports an error, until you add a fence device for each node."});
    else if (!unfenced.empty())
        result.notes.push_back({0, "fencing",
                                fmt::format("Add a fence device for {}. Pacemaker does not recover the groups of a node that it "
                                            "cannot fence.",
                                            fmt::join(unfenced, " and "))});
}

void note_cluster_settings(Spec const& spec, Telling const& telling, std::size_t nodes, ExportResult& result) {
    auto const note = [&](char const* subject, char const* text) { result.notes.push_back({0, subject, text}); };
    note("quorum", nodes == 2 ? "The third vote does not carry over. With two nodes, both have quorum after a split. Add a node "
                                "with --node, or set up corosync-qdevice."
                              : "The third vote does not carry over. The majority of the nodes decides instead.");
    note("timing", "The timing does not carry over. Corosync's default detects a lost node after 3 s or more.");
    if (nodes > 2) note("new nodes", "Install the programs, files and shared storage of every group on the new nodes too.");
    if (!spec.watchdog.device.empty()) note("watchdog", "The watchdog does not carry over. Set up SBD to use the device.");
    if (telling.metrics.port != 0) note("metrics", "The metrics do not carry over. ha_cluster_exporter serves Pacemaker's.");
    if (!telling.alerts.empty()) note("alerts", "The alerts do not carry over. Pacemaker's alert agents get other variables.");
}

}  // namespace

Result<ExportResult> export_pacemaker(Spec const& spec, Telling const& telling, std::string const& xml,
                                      std::vector<std::string> const& new_nodes) {
    std::vector<NodeSpec> nodes(spec.nodes.begin(), spec.nodes.end());
    for (std::string const& text : new_nodes) {
        auto node = parse_new_node(text, nodes);
        if (!node) return node.failure();
        nodes.push_back(std::move(*node));
    }
    ExportResult result;
    Cib cib;
    for (NodeSpec const& node : nodes) cib.nodes.push_back(node.name);
    export_fencing(spec, cib, result);
    note_cluster_settings(spec, telling, nodes.size(), result);
    export_groups(spec, cib, result);
    export_leftovers(xml, spec, cib, result);
    std::ranges::stable_sort(result.notes, {}, &ExportNote::line);
    result.files["cib.xml"] = cib_xml(cib);
    result.files["corosync.conf"] = corosync_conf(spec.cluster, nodes);
    return result;
}

}  // namespace clusterd::exporting

#include "resources/replication/ocf/crm_answers.hpp"

#include <fmt/format.h>
#include <tinyxml2.h>

#include <strings.h>

namespace clusterd {
namespace {

using CrmTexts = std::map<std::string, std::string>;

struct CrmNode {
    std::string name;
    int id = 0;
    CopyState const* state = nullptr;  // It is null if the node is offline.
};

// The ids follow the order of the names, so both nodes agree on them.
std::array<CrmNode, 2> crm_nodes(CrmCluster const& cluster) {
    CrmNode const own{cluster.names.node, cluster.names.node < cluster.names.peer ? 1 : 2, &cluster.own};
    CrmNode const peer{cluster.names.peer, 3 - own.id, cluster.view.peer ? &*cluster.view.peer : nullptr};
    return own.id == 1 ? std::array{own, peer} : std::array{peer, own};
}

std::string permanent_key_prefix(std::string const& node) {
    return "node/" + node + "/";
}
constexpr std::string_view cluster_key_prefix = "cluster/";

std::string crm_text_at(CrmTexts const& texts, std::string const& key) {
    auto const found = texts.find(key);
    return found == texts.end() ? std::string() : found->second;
}

std::string crm_value_at(CrmPlace const& place, CrmCluster const& cluster) {
    if (!place.transient) return crm_text_at(cluster.view.properties, place.key);
    if (!place.on_peer) return crm_text_at(cluster.own.attributes, place.key);
    return cluster.view.peer ? crm_text_at(cluster.view.peer->attributes, place.key) : std::string();
}

CrmReply query_crm_attribute(CrmCommand const& command, CrmCluster const& cluster) {
    auto const place = place_of(command, cluster.names);
    if (!place) return {CrmReply::no_such_object, place.error()};
    std::string value = crm_value_at(*place, cluster);
    if (value.empty() && !command.fallback) return {CrmReply::no_such_object, "the attribute " + command.name + " is not set"};
    if (value.empty()) value = command.fallback.value_or("");
    if (command.format == CrmCommand::Format::value_only) return {0, value + "\n"};
    if (command.format == CrmCommand::Format::attrd_updater) {
        std::string const& host = place->on_peer ? cluster.names.peer : cluster.names.node;
        return {0, fmt::format("name=\"{}\" host=\"{}\" value=\"{}\"\n", command.name, host, value)};
    }
    char const* const stored_in = command.scope == CrmScope::permanent ? "nodes" : "crm_config";
    return {0, fmt::format("scope={}  name={} value={}\n", place->transient ? "status" : stored_in, command.name, value)};
}

CrmReply query_meta_attribute(std::string const& name) {
    for (auto const& [known, value] : clone_meta_attributes())
        if (known == name) return {0, value + "\n"};
    return {CrmReply::no_such_object, "the resource has no such meta attribute"};
}

// Agents search the XML with grep, so each element has its own line, and the attributes are in Pacemaker's order.
class CrmXml {
public:
    using Pairs = std::initializer_list<std::pair<char const*, std::string>>;
    void open(char const* element, Pairs attributes = {}) {
        printer_.OpenElement(element);
        for (auto const& [name, value] : attributes) printer_.PushAttribute(name, value.c_str());
    }
    void close() { printer_.CloseElement(); }
    void leaf(char const* element, Pairs attributes) {
        open(element, attributes);
        close();
    }
    // One `element` for each entry whose key begins with `prefix`.
    void entries(char const* element, CrmTexts const& texts, std::string_view prefix) {
        for (auto const& [key, value] : texts)
            if (key.starts_with(prefix)) leaf(element, {{"name", key.substr(prefix.size())}, {"value", value}});
    }
    std::string text() const { return printer_.CStr(); }

private:
    tinyxml2::XMLPrinter printer_;
};

std::string crm_boolean(bool value) {
    return value ? "true" : "false";
}

void write_crm_instance(CrmXml& xml, CrmNames const& names, CrmNode const& node) {
    CopyRole const role = node.state != nullptr ? node.state->role : CopyRole::stopped;
    bool const active = role == CopyRole::primary || role == CopyRole::replica;
    char const* const active_role = role == CopyRole::primary ? "Promoted" : "Unpromoted";
    xml.open("resource", {{"id", names.resource},
                          {"resource_agent", names.agent.starts_with("ocf:") ? names.agent : "ocf:" + names.agent},
                          {"role", active ? active_role : "Stopped"},
                          {"active", crm_boolean(active)},
                          {"orphaned", "false"},
                          {"blocked", "false"},
                          {"managed", "true"},
                          {"failed", "false"},
                          {"nodes_running_on", active ? "1" : "0"}});
    if (active) xml.leaf("node", {{"name", node.name}, {"id", std::to_string(node.id)}, {"cached", "true"}});
    xml.close();
}

std::string crm_status_xml(CrmCluster const& cluster) {
    auto const nodes = crm_nodes(cluster);
    CrmXml xml;
    xml.open("pacemaker-result", {{"request", "crm_mon --output-as=xml"}});
    xml.open("nodes");
    for (CrmNode const& node : nodes)
        xml.leaf("node", {{"name", node.name},
                          {"id", std::to_string(node.id)},
                          {"online", crm_boolean(node.state != nullptr)},
                          {"type", "member"}});
    xml.close();
    xml.open("resources");
    xml.open("clone", {{"id", cluster.names.resource + "-clone"}, {"multi_state", "true"}, {"unique", "false"}});
    for (CrmNode const& node : nodes) write_crm_instance(xml, cluster.names, node);
    xml.close();
    xml.close();
    xml.open("node_attributes");
    for (CrmNode const& node : nodes) {
        xml.open("node", {{"name", node.name}});
        if (node.state != nullptr) xml.entries("attribute", node.state->attributes, transient_key_prefix);
        xml.entries("attribute", cluster.view.properties, permanent_key_prefix(node.name));
        xml.close();
    }
    xml.close();
    xml.leaf("status", {{"code", "0"}, {"message", "OK"}});
    xml.close();
    return xml.text();
}

void write_crm_node_state(CrmXml& xml, CrmNode const& node) {
    bool const online = node.state != nullptr;
    xml.open("node_state", {{"id", std::to_string(node.id)},
                            {"uname", node.name},
                            {"in_ccm", crm_boolean(online)},
                            {"crmd", online ? "online" : "offline"}});
    xml.open("transient_attributes");
    xml.open("instance_attributes");
    if (online) xml.entries("nvpair", node.state->attributes, transient_key_prefix);
    xml.close();
    xml.close();
    xml.close();
}

std::string crm_configuration_xml(CrmCluster const& cluster) {
    auto const nodes = crm_nodes(cluster);
    CrmXml xml;
    xml.open("cib", {{"crm_feature_set", std::string(imitated_feature_set)},
                     {"validate-with", "none"},
                     {"have-quorum", cluster.has_quorum ? "1" : "0"}});
    xml.open("configuration");
    xml.open("crm_config");
    xml.open("cluster_property_set");
    xml.entries("nvpair", cluster.view.properties, cluster_key_prefix);
    xml.close();
    xml.close();
    xml.open("nodes");
    for (CrmNode const& node : nodes) {
        xml.open("node", {{"id", std::to_string(node.id)}, {"uname", node.name}});
        xml.open("instance_attributes");
        xml.entries("nvpair", cluster.view.properties, permanent_key_prefix(node.name));
        xml.close();
        xml.close();
    }
    xml.close();
    xml.close();
    xml.open("status");
    for (CrmNode const& node : nodes) write_crm_node_state(xml, node);
    xml.close();
    xml.close();
    return xml.text();
}

std::string crm_membership(CrmCommand::Verb verb, CrmCluster const& cluster) {
    std::string text;
    for (CrmNode const& node : crm_nodes(cluster)) {
        bool const online = node.state != nullptr;
        if (verb == CrmCommand::Verb::node_list) text += fmt::format("{} {} {}\n", node.id, node.name, online ? "member" : "lost");
        if (verb == CrmCommand::Verb::node_id && node.state == &cluster.own) text = std::to_string(node.id);
        if (verb == CrmCommand::Verb::partition && online) text += (text.empty() ? "" : " ") + node.name;
    }
    return text.ends_with('\n') ? text : text + "\n";
}

}  // namespace

Result<CrmPlace> place_of(CrmCommand const& command, CrmNames const& names) {
    if (command.scope == CrmScope::cluster) return CrmPlace{false, false, std::string(cluster_key_prefix) + command.name};
    // Some agents convert the nodes' names to lower case.
    auto const is_named = [&](std::string const& node) { return strcasecmp(node.c_str(), command.node.c_str()) == 0; };
    bool const on_peer = command.node != names.node && is_named(names.peer);
    if (!on_peer && !command.node.empty() && !is_named(names.node))
        return Error{fmt::format("there is no node '{}'; the nodes are {} and {}", command.node, names.node, names.peer)};
    if (command.scope == CrmScope::transient) return CrmPlace{true, on_peer, std::string(transient_key_prefix) + command.name};
    return CrmPlace{false, on_peer, permanent_key_prefix(on_peer ? names.peer : names.node) + command.name};
}

std::string promotion_score(CrmCluster const& cluster) {
    std::string const name = promotion_score_name(cluster.names.resource);
    std::string const transient = crm_text_at(cluster.own.attributes, std::string(transient_key_prefix) + name);
    return transient.empty() ? crm_text_at(cluster.view.properties, permanent_key_prefix(cluster.names.node) + name) : transient;
}

std::vector<std::pair<std::string, std::string>> const& clone_meta_attributes() {
    static std::vector<std::pair<std::string, std::string>> const attributes{
        {"promotable", "true"}, {"notify", "true"},         {"globally-unique", "false"},
        {"clone-max", "2"},     {"clone-node-max", "1"},    {"promoted-max", "1"},
        {"master-max", "1"},    {"promoted-node-max", "1"}, {"master-node-max", "1"},
    };
    return attributes;
}

CrmReply answer_crm_query(CrmCommand const& command, CrmCluster const& cluster) {
    switch (command.verb) {
        case CrmCommand::Verb::query:
        case CrmCommand::Verb::update:
            return query_crm_attribute(command, cluster);
        case CrmCommand::Verb::meta_attribute:
            return query_meta_attribute(command.name);
        case CrmCommand::Verb::node_name:
            return {0, cluster.names.node + "\n"};
        case CrmCommand::Verb::quorum:
            return {0, cluster.has_quorum ? "1\n" : "0\n"};
        case CrmCommand::Verb::status_xml:
            return {0, crm_status_xml(cluster)};
        case CrmCommand::Verb::configuration_xml:
            return {0, crm_configuration_xml(cluster)};
        case CrmCommand::Verb::version:
            return {0, fmt::format("Pacemaker {} (imitated by clusterd)\n", imitated_pacemaker)};
        case CrmCommand::Verb::node_id:
        case CrmCommand::Verb::partition:
        case CrmCommand::Verb::node_list:
            break;
    }
    return {0, crm_membership(command.verb, cluster)};
}

}  // namespace clusterd

#include "clusterd/features/setup/model/cutover/pacemaker_state.hpp"

#include <tinyxml2.h>

namespace clusterd::procedures {
namespace {

std::string crm_value(tinyxml2::XMLElement const& element, char const* name, char end = '\0') {
    std::string const value = element.Attribute(name) == nullptr ? "" : element.Attribute(name);
    return value.substr(0, value.find(end));
}

void read_crm_resource(tinyxml2::XMLElement const& element, PacemakerState& state) {
    std::string const name = crm_value(element, "id", ':');
    std::string const agent = crm_value(element, "resource_agent");
    std::string const role = crm_value(element, "role");
    if (agent.starts_with("stonith:") || agent.ends_with(":ping") || agent.ends_with(":pingd") || agent.ends_with(":ethmonitor"))
        return;
    if (element.BoolAttribute("failed") || element.BoolAttribute("blocked"))
        state.troubles.push_back("the resource " + name + " has failed");
    if (element.IntAttribute("nodes_running_on") > 1) state.troubles.push_back("the resource " + name + " runs on both nodes");
    if (element.BoolAttribute("managed"))
        state.managed.push_back(name);
    else
        state.troubles.push_back("the resource " + name + " is unmanaged or in maintenance");
    for (auto const* node = element.FirstChildElement("node"); node != nullptr; node = node->NextSiblingElement("node"))
        state.running.push_back({name, crm_value(*node, "name", '.'), agent, role == "Promoted" || role == "Master"});
}

// tinyxml2 limits the depth.
void read_crm_resources(tinyxml2::XMLElement const& parent, PacemakerState& state) {
    if (std::string(parent.Name()) == "resource") return read_crm_resource(parent, state);
    for (auto const* child = parent.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        read_crm_resources(*child, state);
}

}  // namespace

Result<PacemakerState> parse_pacemaker_state(std::string const& xml) {
    tinyxml2::XMLDocument document;
    auto const* const root = document.Parse(xml.data(), xml.size()) == tinyxml2::XML_SUCCESS ? document.RootElement() : nullptr;
    auto const* const nodes = root == nullptr ? nullptr : root->FirstChildElement("nodes");
    if (nodes == nullptr) return Error{"the output of 'crm_mon --output-as=xml' lists no nodes"};
    PacemakerState state;
    for (auto const* node = nodes->FirstChildElement("node"); node != nullptr; node = node->NextSiblingElement("node")) {
        std::string const name = crm_value(*node, "name", '.');
        if (node->BoolAttribute("online") && !node->BoolAttribute("pending") && !node->BoolAttribute("unclean"))
            state.online_nodes.push_back(name);
        else
            state.troubles.push_back("the node " + name + " is not online");
        if (node->BoolAttribute("standby")) state.troubles.push_back("the node " + name + " is in standby");
        if (node->BoolAttribute("maintenance")) state.troubles.push_back("the node " + name + " is in maintenance");
    }
    if (auto const* const resources = root->FirstChildElement("resources")) read_crm_resources(*resources, state);
    return state;
}

}  // namespace clusterd::procedures

// See cib.hpp.
#include "config/export/cib.hpp"

#include <tinyxml2.h>

#include <cctype>

namespace clusterd::exporting {
namespace {

class CibWriter {
public:
    std::string write(Cib const& cib) {
        descriptions_ = cib.descriptions;
        open("cib", {{"validate-with", "pacemaker-3.7"}, {"admin_epoch", "0"}, {"epoch", "1"}, {"num_updates", "0"}});
        open("configuration");
        open("crm_config");
        value_set("cluster_property_set", "options", cib.properties);
        close();
        open("nodes");
        for (std::size_t i = 0; i < cib.nodes.size(); ++i) leaf("node", {{"id", std::to_string(i + 1)}, {"uname", cib.nodes[i]}});
        close();
        open("resources");
        for (CibResource const& each : cib.resources) resource(each);
        close();
        open("constraints");
        for (CibConstraint const& each : cib.constraints) constraint(each);
        close();
        close();
        // With fencing, crm_verify rejects a node whose state is unknown. Only the configuration is loaded into the cluster.
        open("status");
        for (std::size_t i = 0; i < cib.nodes.size(); ++i) {
            leaf("node_state", {{"id", std::to_string(i + 1)},
                                {"uname", cib.nodes[i]},
                                {"in_ccm", "false"},
                                {"crmd", "offline"},
                                {"join", "down"},
                                {"expected", "down"}});
        }
        close();
        close();
        return printer_.CStr();
    }

private:
    // The printer keeps the pointer to the name, so the name must outlive the element.
    void open(char const* element, CibValues const& attributes = {}) {
        printer_.OpenElement(element);
        if (attributes.contains("id")) printer_.PushAttribute("id", attributes.at("id").c_str());
        for (auto const& [name, value] : attributes)
            if (name != "id") printer_.PushAttribute(name.c_str(), value.c_str());
    }
    void describe(std::string const& id) {
        if (descriptions_.contains(id)) printer_.PushAttribute("description", descriptions_[id].c_str());
    }
    void close() { printer_.CloseElement(); }
    void leaf(char const* element, CibValues const& attributes) {
        open(element, attributes);
        close();
    }
    std::string new_id(std::string const& owner) { return owner + "__" + std::to_string(++counter_); }

    void value_set(char const* element, std::string const& owner, CibValues const& values, std::string const& node = {}) {
        if (values.empty()) return;
        open(element, {{"id", new_id(owner)}});
        if (!node.empty()) {
            open("rule", {{"id", new_id(owner)}, {"score", "INFINITY"}});
            leaf("expression", {{"id", new_id(owner)}, {"attribute", "#uname"}, {"operation", "eq"}, {"value", node}});
            close();
        }
        for (auto const& [name, value] : values) leaf("nvpair", {{"id", new_id(owner)}, {"name", name}, {"value", value}});
        close();
    }

    void primitive(CibPrimitive const& each) {
        std::size_t const first = each.agent.find(':');
        CibValues attributes{{"id", each.id}, {"class", each.agent.substr(0, first)}, {"type", each.agent.substr(first + 1)}};
        if (attributes["class"] == "ocf") {
            std::size_t const second = each.agent.find(':', first + 1);
            attributes["provider"] = each.agent.substr(first + 1, second - first - 1);
            attributes["type"] = each.agent.substr(second + 1);
        }
        open("primitive", attributes);
        describe(each.id);
        for (auto const& [node, values] : each.parameters_by_node) value_set("instance_attributes", each.id, values, node);
        value_set("instance_attributes", each.id, each.parameters);
        value_set("meta_attributes", each.id, each.meta);
        open("operations");
        for (CibValues operation : each.operations) {
            operation["id"] = new_id(each.id);
            leaf("op", operation);
        }
        close();
        close();
    }

    void resource(CibResource const& each) {
        if (each.kind == CibResource::Kind::primitive) return primitive(each.primitives.front());
        open(each.kind == CibResource::Kind::group ? "group" : "clone", {{"id", each.id}});
        describe(each.id);
        value_set("meta_attributes", each.id, each.meta);
        for (CibPrimitive const& member : each.primitives) primitive(member);
        close();
    }

    void constraint(CibConstraint const& each) {
        CibValues attributes = each.attributes;
        if (!attributes.contains("id")) attributes["id"] = new_id(each.element);
        open(each.element.c_str(), attributes);
        if (std::string const& name = each.unless_attribute; !name.empty()) {
            open("rule", {{"id", new_id(each.element)}, {"score", "-INFINITY"}, {"boolean-op", "or"}});
            leaf("expression", {{"id", new_id(each.element)}, {"attribute", name}, {"operation", "not_defined"}});
            leaf("expression",
                 {{"id", new_id(each.element)}, {"attribute", name}, {"operation", "lt"}, {"type", "integer"}, {"value", "1"}});
            close();
        }
        close();
    }

    tinyxml2::XMLPrinter printer_;
    CibValues descriptions_;
    int counter_ = 0;
};

}  // namespace

std::string cib_id(std::string const& name) {
    return std::isalpha(static_cast<unsigned char>(name.front())) != 0 ? name : "_" + name;
}

std::string cib_xml(Cib const& cib) {
    return CibWriter().write(cib);
}

}  // namespace clusterd::exporting

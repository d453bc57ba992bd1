// Makes a Spec of the elements of a file, and holds what only the whole file can tell (builder_rules.cpp). Inside config/ only.
// The rules of single types are the hooks of their descriptors (types.hpp).
//
// It goes on after every error with the table's default, so that all errors come out at once; the Spec counts only without any.
#pragma once

#include "config/builder/reader.hpp"
#include "config/telling.hpp"
#include "config/validation.hpp"
#include "config/text/values.hpp"

#include <functional>
#include <map>
#include <set>

namespace clusterd {

class SpecBuilder {
public:
    SpecBuilder(std::string file_name, ProblemList& problems) : problems_(problems), validation_(std::move(file_name), problems) {}
    Spec build(tinyxml2::XMLElement const& root);
    Telling const& telling() const { return telling_; }  // once it is built

private:
    using Element = tinyxml2::XMLElement;
    struct Reference;
    using Children = std::vector<std::pair<std::string_view, std::function<void(Element const&)>>>;

    // ---- elements, in builder.cpp ----
    void children(Element const& of, Children const& known, std::function<void(Element const&)> const& other = {});
    void unknown_child(Element const& child, Element const& of, std::vector<std::string_view> known);
    bool once(Element const& element, int& seen_at);
    void node(Element const& element);
    void link(Element const& element, NodeSpec& node);
    void quorum(Element const& element);  // This and the next two are in builder_quorum.cpp.
    void check_tiebreaker();
    void check_groups_on_gateway();
    void watchdog(Element const& e);
    void fence(Element const& e);
    void metrics(Element const& e);
    void alert(Element const& e);
    void expected_difference(Element const& e);
    void timing(Element const& element);
    void network(Element const& element);
    void group(Element const& element);
    void order_as_listed(GroupSpec& group);  // in builder_order.cpp
    void resource(Element const& element, GroupSpec& group);
    void health(Element const& element, ResourceSpec& resource, std::string const& owner = "resource");
    void group_check(Element const& source, GroupSpec& group);  // this and the next five: builder_group_checks.cpp
    void hook(Element const& source, GroupSpec& group);
    void refuse_group_check_attributes(ElementAttributes const& given, std::string const& what);
    void check_companions();
    void check_companion(GroupSpec const& group, std::vector<GroupSpec const*> const& members);
    void share_possible_nodes(GroupSpec const& anchor);
    void restart(Element const& element, ResourceSpec& resource);
    void files(Element const& source, GroupSpec& group);  // this and the next: builder_files.cpp
    void check_files();
    void param(Element const& e, ResourceSpec& of);
    void real_server(Element const& source, ResourceSpec& of);  // in builder_real_servers.cpp
    void expand_addresses();                                    // this and the next: builder_addresses.cpp
    std::vector<ResourceSpec> address_parts(ResourceSpec const& element);
    void unknown_resource(Element const& element, GroupSpec const& group);

    // ---- what the whole file tells, in builder_rules.cpp ----
    void claim(std::string const& name, std::string const& what, int line, std::string const& element);  // as it is called in the file
    void check_nodes(int line);
    void check_timing();
    void check_references();
    void check_group_references();
    void check_depends();
    void check_cycle(std::string const& group, std::map<std::string, std::vector<std::string>> const& graph);
    void check_possible();
    void check_room();
    void check_addresses();
    void check_warm();
    void check_above_warm(GroupSpec const& g, ResourceSpec const& r, std::set<std::string> const& warm);
    void check_finishing(GroupSpec const& group);  // builder_finishing.cpp
    void check_both_nodes();  // this and the next three: builder_both_nodes.cpp
    void check_clone(GroupSpec const& group, ResourceSpec const& clone);
    void check_replicated(GroupSpec const& group, ResourceSpec const& resource);
    void check_followed_replica(Reference const& reference);
    void check_fences();
    void check_link_addresses();
    void check_interfaces();  // this and the next three: builder_networks.cpp
    void check_interface_nodes(std::string const& value, std::string const& what, int line);
    void check_link_local(ResourceSpec const& resource, std::map<std::string, int>& lines);
    void check_network_use(NetworkSpec const& network, int line);
    std::optional<NodeIndex> node_of(std::string const& name) const;
    std::string at(int line) const { return validation_.place(line); }

    struct Named {
        std::string what;  // node, group, resource
        int line = 0;
    };
    // A name written somewhere, to be looked up when everything is read.
    struct Reference {
        std::string from;  // describe() of the element
        std::string attribute, name;
        int line = 0;
        std::size_t group = 0;                // index in spec_.groups
        std::optional<std::size_t> resource;  // index in its resources
    };
    struct AddressUse {
        IpAddress address;
        std::uint16_t port = 0;  // links only
        std::string from;        // "<link>: attribute 'address'"
        std::string what;        // "link of node \"alpha\"": as another message calls it
        int line = 0;
    };

    ProblemList& problems_;
    Validation validation_;
    Spec spec_;
    Telling telling_;
    std::vector<NodeSpec> nodes_;
    std::vector<int> node_lines_, network_lines_;
    std::map<std::string, Named> names_;
    std::set<std::string> network_names_;
    std::vector<Reference> node_references_, group_references_, replica_references_, depends_;
    std::vector<AddressUse> link_addresses_, ip_addresses_, ping_addresses_;
    std::set<std::pair<std::string, std::string>> unknown_resources_;  // (group, name) of resources whose type is refused
    std::vector<std::pair<std::string, int>> fenced_nodes_;  // of spec_.fences: the node's name, and where it stands
    int quorum_line_ = 0, timing_line_ = 0, watchdog_line_ = 0, metrics_line_ = 0;
    std::map<TypeInfo const*, AttributeMap> attributes_;  // of the last resource of each type: many say the same, and share them
    std::size_t resources_ = 0;
    bool resources_refused_ = false;
};

}  // namespace clusterd

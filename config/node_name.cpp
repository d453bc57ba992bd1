// See node_name.hpp.
#include "config/node_name.hpp"

#include "config/text/characters.hpp"

namespace clusterd {

std::optional<NodeIndex> node_for_host_name(Spec const& spec, std::string_view host_name) {
    if (spec.nodes[0].name == host_name) return NodeIndex::a;
    if (spec.nodes[1].name == host_name) return NodeIndex::b;
    // Two different domains never match: db.east and db.west are two machines.
    auto const matches = [host = ascii_lower(host_name) + "."](NodeSpec const& node) {
        std::string const name = ascii_lower(node.name) + ".";
        return name.starts_with(host) || host.starts_with(name);
    };
    if (matches(spec.nodes[0]) == matches(spec.nodes[1])) return std::nullopt;
    return matches(spec.nodes[0]) ? NodeIndex::a : NodeIndex::b;
}

}  // namespace clusterd

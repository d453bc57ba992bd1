// See node_addresses.hpp.
#include "clusterd/wire/node_addresses.hpp"

#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

std::string node_addresses_json(std::vector<NodeAddress> const& addresses) {
    boost::json::array all;
    for (NodeAddress const& a : addresses)
        all.emplace_back(boost::json::object{{"node", a.node}, {"interface", a.interface}, {"address", a.address}});
    return json_fields::write(boost::json::object{{"addresses", std::move(all)}});
}

Result<std::vector<NodeAddress>> parse_node_addresses(std::string_view text) {
    return json_fields::read<std::vector<NodeAddress>>(text, "the nodes' addresses", [](json_fields::Fields const& document) {
        if (document.array("addresses").size() > 2 * most_addresses_per_node)
            throw json_fields::Bad("at most " + std::to_string(2 * most_addresses_per_node) + " addresses are expected");
        std::vector<NodeAddress> all;
        document.each("addresses", [&](json_fields::Fields const& a) {
            all.push_back({a.text("node"), a.text("interface"), a.text("address")});
        });
        return all;
    });
}

}  // namespace clusterd

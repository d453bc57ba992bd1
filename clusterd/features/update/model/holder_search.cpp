#include "clusterd/features/update/model/holder_search.hpp"

#include "clusterd/wire/json_struct.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"
#include "config/types.hpp"

namespace clusterd::ops {

BOOST_DESCRIBE_STRUCT(HolderSearch, (), (node, points, units, attributes, has_scripts, obstacles, remarks))

HolderSearch holder_search_for(GroupSpec const& group, std::string const& node) {
    HolderSearch search{node};
    for (ResourceSpec const& each : group.resources) {
        Attributes const given(each.attributes);
        if (std::string point = given.text(is_data(each) ? "path" : "mount"); !point.empty() && point != "/")
            search.points.push_back(std::move(point));
        if (std::string unit = given.text("unit"); !unit.empty()) search.units.push_back(std::move(unit));
        for (auto const& unit : descriptor_of(each).server_units) search.units.emplace_back(unit);
        for (auto const& [name, value] : each.attributes)
            if (value.find('/') != std::string::npos) search.attributes.push_back(value);
        search.has_scripts = search.has_scripts || each.type == "script" || each.type == "ocf";
    }
    return search;
}

std::string holders_json(HolderSearch const& search) {
    return json_fields::write(json_fields::object_of(search));
}

Result<HolderSearch> parse_holder_search(std::string_view text) {
    return json_fields::read<HolderSearch>(text, "a search for holders", json_fields::read_struct<HolderSearch>);
}

}  // namespace clusterd::ops

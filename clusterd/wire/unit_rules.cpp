#include "clusterd/wire/unit_rules.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(UnitRules, (), (keeps_restart, files, tested_files, data))

std::string unit_rules_json(UnitRules const& rules) {
    return json_fields::write(json_fields::object_of(rules));
}

std::optional<UnitRules> read_unit_rules(std::map<std::string, std::string> const& attributes) {
    auto const text = attributes.find("unit-rules");
    if (text == attributes.end()) return std::nullopt;
    auto const rules = json_fields::read<UnitRules>(text->second, "a unit's rules", json_fields::read_struct<UnitRules>);
    return rules ? *rules : UnitRules();
}

}  // namespace clusterd

#include "clusterd/wire/plan.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(ForecastStep::Kind, start, stop, kill, owner)
BOOST_DESCRIBE_STRUCT(ForecastStep, (), (at, kind, node, group, resource, why))
BOOST_DESCRIBE_STRUCT(ForecastGroup, (), (name, from, to, was_online, is_online, interrupted, back_after))
BOOST_DESCRIBE_STRUCT(Forecast, (), (refused, steps, groups, remarks))
// The members of `typical` stand at the top level of the document, before these.
BOOST_DESCRIBE_STRUCT(PlanAnswer, (), (shortest, longest, used_up, measured, unmeasured))

template <>
inline constexpr std::string_view json_fields::null_when_empty<ForecastStep> = " resource why ";
template <>
inline constexpr std::string_view json_fields::null_when_empty<Forecast> = " refused ";

std::string plan_json(PlanAnswer const& answer) {
    boost::json::object document = json_fields::object_of(answer.typical);
    for (auto const& [name, value] : json_fields::object_of(answer)) document[name] = value;
    return json_fields::write(document);
}

Result<PlanAnswer> parse_plan(std::string_view json) {
    return json_fields::read<PlanAnswer>(json, "the plan", [](json_fields::Fields const& in) {
        auto typical = json_fields::read_struct<Forecast>(in);
        auto answer = json_fields::read_struct<PlanAnswer>(in);
        if (answer.shortest.size() != typical.groups.size() || answer.longest.size() != typical.groups.size())
            throw json_fields::Bad("shortest_us, longest_us: one value for each group is expected");
        answer.typical = std::move(typical);
        return answer;
    });
}

}  // namespace clusterd

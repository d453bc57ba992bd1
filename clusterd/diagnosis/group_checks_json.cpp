#include "clusterd/diagnosis/group_checks_json.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/check_state.hpp"

namespace clusterd {

std::string group_checks_json(Status const& status, GroupStatus const& group) {
    boost::json::array checks;
    for (GroupCheckStatus const& check : group.checks) {
        boost::json::array results;
        for (std::size_t node = 0; node < check.nodes.size(); ++node) {
            auto const& result = check.nodes[node];
            if (!result) continue;
            results.push_back(boost::json::object{
                {"node", status.nodes[node].name},
                {"state", std::string(spell(result->state))},
                {"settling", result->settling},
                {"since", json_fields::text_or_null(result->since_wall_ms > 0 ? rfc3339(result->since_wall_ms) : "")},
                {"message", result->message}});
        }
        checks.push_back(
            boost::json::object{{"label", check.label}, {"type", check.type}, {"weight", check.weight}, {"results", results}});
    }
    return json_fields::write(checks);
}

GroupCheckStatus read_group_check(Status const& status, json_fields::Fields const& in) {
    GroupCheckStatus check{in.text("label"), in.text("type"), in.small("weight"), {}};
    in.each("results", [&](json_fields::Fields const& fields) {
        GroupCheckReport result{.state = CheckState::unknown,
                                .settling = fields.flag("settling"),
                                .since_wall_ms = parse_rfc3339(fields.text_or_null("since")).value_or(0),
                                .message = fields.text("message")};
        for (CheckState const state : all_check_states)
            if (spell(state) == fields.text("state")) result.state = state;
        for (std::size_t node = 0; node < check.nodes.size(); ++node)
            if (status.nodes[node].name == fields.text("node")) check.nodes[node] = result;
    });
    return check;
}

}  // namespace clusterd

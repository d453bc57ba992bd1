#include "clusterd/programs/console/api/action_forecast.hpp"

#include "clusterd/programs/console/api/json.hpp"

#include <algorithm>

namespace clusterd::console {
namespace {

Answer ask_for_plan(Cluster& cluster, Identity const& identity, Action action) {
    action.reason.clear();
    return cluster.call(identity, {Call::Kind::post, "/v1/plan?wait_ms=30000", command_body(action, "")});
}

// The longest interruption of a group that is online now. It is null if a group stays offline or no time was measured yet.
json::value downtime_of(json::value const& plan) {
    if (!member(plan, "refused").is_null()) return {};
    std::int64_t longest_us = 0;
    for (json::value const& group : array_member(plan, "groups")) {
        if (!flag_member(group, "interrupted") || !flag_member(group, "was_online")) continue;
        if (!flag_member(group, "is_online") || number_member(plan, "measured") == 0) return {};
        longest_us = std::max({longest_us, number_member(group, "back_after_us"), std::int64_t{1}});
    }
    return (longest_us + 999) / 1000;
}

bool starts_resource(json::value const& plan, std::string const& node, std::string const& resource) {
    auto const& steps = array_member(plan, "steps");
    return std::any_of(steps.begin(), steps.end(), [&](json::value const& step) {
        return text_member(step, "kind") == "start" && text_member(step, "node") == node &&
               text_member(step, "resource") == resource;
    });
}

json::array readiness_warnings(json::value const& plan, json::value const& readiness) {
    json::array warnings;
    for (char const* const side : {"own", "peer"}) {
        std::string const node = text_member(member(readiness, side), "node");
        for (json::value const& lack : array_member(member(readiness, side), "lacks")) {
            std::string const resource = text_member(lack, "resource");
            if (!starts_resource(plan, node, resource)) continue;
            std::string const advice = text_member(lack, "todo");
            warnings.emplace_back(node + " is not ready to start " + resource + ": " + text_member(lack, "what") +
                                  (advice.empty() ? "." : " (" + advice + ")."));
        }
    }
    return warnings;
}

// A restart performs the stops and starts of a move, or some of them, so the move's time serves as the estimate.
json::value restart_downtime(Cluster& cluster, Identity const& identity, json::value const& stop_plan) {
    auto const& steps = array_member(stop_plan, "steps");
    if (steps.empty()) return {};
    Answer const move = ask_for_plan(cluster, identity, {.name = "move", .target = text_member(steps.front(), "group")});
    return move.ok() ? downtime_of(parse_json(move.body)) : json::value();
}

bool is_offline_before(json::value const& plan, std::string const& name) {
    auto const& groups = array_member(plan, "groups");
    return std::any_of(groups.begin(), groups.end(), [&name](json::value const& group) {
        return text_member(group, "name") == name && !flag_member(group, "was_online");
    });
}

}  // namespace

Answer forecast_action(Cluster& cluster, Identity const& identity, Action const& action) {
    json::object forecast{{"refused", nullptr}, {"downtime_ms", 0}, {"plan", nullptr}, {"warnings", json::array()}};
    if (action.name == "maintenance" || action.name == "reset") return {200, json::serialize(forecast)};
    Action planned = action;
    if (action.name == "drill") planned = {.name = "move", .target = action.target};
    if (action.name == "restart") planned.name = "offline";
    Answer answer = ask_for_plan(cluster, identity, planned);
    if (!answer.ok()) return answer;
    json::value plan = parse_json(answer.body);
    forecast["refused"] = member(plan, "refused");
    if (action.name == "drill" && is_offline_before(plan, action.target))
        forecast["refused"] = "group " + action.target + " must be online for a drill";
    if (action.name == "restart") {
        forecast["downtime_ms"] = restart_downtime(cluster, identity, plan);
        return {200, json::serialize(forecast)};
    }
    forecast["downtime_ms"] = downtime_of(plan);
    forecast["warnings"] = readiness_warnings(plan, parse_json(cluster.get(identity, "/v1/readiness").body));
    forecast["plan"] = std::move(plan);
    return {200, json::serialize(forecast)};
}

}  // namespace clusterd::console

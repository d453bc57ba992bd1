// Translates a primitive's operations and meta attributes into timeouts, monitor intervals and the restart policy.
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/characters.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

Element& restart_policy(Element& resource, Draft& draft) {
    if (resource.children.empty() || resource.children.back().tag != "restart")
        resource.children.push_back(draft.element("restart", resource.origin));
    return resource.children.back();
}

void translate_on_fail(Statement& on_fail, std::string const& action, Element& resource, Draft& draft) {
    std::string const& reaction = on_fail.word();
    if (reaction == "restart" || (reaction == "block" && is_one_of(action, "stop demote"))) return;
    if (is_one_of(action, "stop demote"))
        return draft.list(on_fail, Level::note, "if a stop fails, clusterd kills the resource instead");
    if (!is_one_of(reaction, "fence standby"))
        return draft.list(on_fail, Level::differs, "clusterd restarts a failed resource, and then moves its group");
    restart_policy(resource, draft).set("limit", "0");
    draft.list(on_fail, Level::note, "after a failure, the group moves at once, but its node stays in the cluster");
}

// The finding does not repeat the word, because the word could be a secret.
void list_attributes_without_value(Statement& operation, Draft& draft) {
    for (Statement& set : operation.children) {
        if (set.keyword != "instance_attributes") continue;
        for (Statement& pair : set.children) {
            if (!pair.words.empty() || pair.keyword.starts_with('$')) continue;
            pair.fate = Fate::listed;
            set.fate = Fate::consumed;
            draft.report(pair.place, Level::note,
                         operation.label() + ": an attribute without a value has no effect in Pacemaker, and is left out");
        }
    }
}

}  // namespace

void PacemakerCluster::translate_operations(Primitive& primitive) {
    default_timeout_ =
        pacemaker_duration(operation_defaults_.take_value("timeout", properties_.take_value("default-action-timeout")));
    if (!default_timeout_.empty())
        primitive.element.set("online-timeout", default_timeout_).set("offline-timeout", default_timeout_);
    for (Statement* const source : {primitive.base, primitive.statement}) {
        if (source == nullptr) continue;
        for (Statement* const operation : source->take_all("op")) translate_operation(*operation, primitive);
    }
}

void PacemakerCluster::translate_operation(Statement& operation, Primitive& primitive) {
    draft_.spend(10 * operation.children.size());
    Element& element = primitive.element;
    std::string const action = operation.take_word("name");
    operation.words = {action};
    list_attributes_without_value(operation, draft_);
    if (!is_one_of(action, "start stop monitor"))
        return draft_.list(operation, Level::ignored, "only the start, the stop and the monitor have settings in clusterd");
    if (Statement* const on_fail = operation.take("on-fail")) translate_on_fail(*on_fail, action, element, draft_);
    std::string const interval = pacemaker_duration(operation.take_word("interval", "0"));
    std::string const timeout = pacemaker_duration(operation.take_word("timeout"));
    if (Statement* const delay = operation.take("start-delay"))
        draft_.list(*delay, pacemaker_duration(delay->word()) == "0s" ? Level::ignored : Level::note,
                    "clusterd does not delay an operation");
    if (action != "monitor") {
        if (!timeout.empty()) element.set(action == "start" ? "online-timeout" : "offline-timeout", timeout);
        return;
    }
    Settings parameters;
    add_settings(operation, "instance_attributes", parameters);
    std::string const depth = operation.take_word("depth", "0");
    std::string const level = parameters.take_value("OCF_CHECK_LEVEL", operation.take_word("OCF_CHECK_LEVEL", depth));
    std::string const role = ascii_lower(operation.take_word("role"));
    if (element.tag != "ocf") {
        return draft_.list(operation, level == "0" ? Level::ignored : Level::note,
                           "<" + element.tag + "> monitors the resource in its own way. For a deeper check, add a <health>");
    }
    if (interval == "0s" || role == "stopped" || !is_true(operation.take_word("enabled", "true")))
        return draft_.list(operation, Level::ignored, "clusterd monitors a resource whenever the resource is online");
    if (level != "0")
        element.set("check-level", level).set("check-every", interval);
    else if (element.get("monitor-every").empty() || is_one_of(role, "master promoted"))
        element.set("monitor-every", interval).set("monitor-timeout", timeout.empty() ? default_timeout_ : timeout);
    else
        draft_.list(operation, Level::ignored, "one monitor interval applies to all roles");
}

void PacemakerCluster::translate_meta(Primitive& primitive) {
    constexpr std::int64_t most_restarts = 1000;
    Settings& meta = primitive.meta;
    Statement* const role = meta.take("target-role");
    if (role != nullptr && is_one_of(ascii_lower(role->word()), "stopped slave unpromoted")) primitive.stopped = true;
    for (auto const& [name, usual] : {std::pair{"is-managed", true}, {"maintenance", false}}) {
        Statement* const setting = meta.take(name);
        if (setting == nullptr || is_true(setting->word()) == usual) continue;
        primitive.stopped = true;
        draft_.list(*setting, Level::differs, "clusterd does not leave a resource unmanaged, so the group gets start=\"manual\"");
    }
    if (!is_true(meta.take_value("critical", "true"))) primitive.element.set("affects-group", "no");
    if (Statement* const setting = meta.take("allow-migrate"); setting != nullptr && is_true(setting->word()))
        setting->fate = Fate::pending;
    if (is_true(meta.peek("globally-unique")))
        draft_.list(*meta.take("globally-unique"), Level::differs, "both nodes run the same instance of a clone");
    std::int64_t const threshold = parse_score(meta.take_value("migration-threshold")).value_or(0);
    if (threshold <= 0 || threshold > most_restarts) return;
    Element& restart = restart_policy(primitive.element, draft_);
    if (restart.get("limit").empty()) restart.set("limit", std::to_string(threshold - 1));
    if (std::string const period = pacemaker_duration(meta.take_value("failure-timeout")); period != "0s")
        restart.set("period", period);
}

}  // namespace clusterd::importing

// Turns a location rule about the result of ping or ethmonitor into health checks of the group.
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cstdlib>

namespace clusterd::importing {
namespace {

std::string probe_attribute(Primitive const& probe) {
    if (probe.parameters.has("name")) return probe.parameters.peek("name");
    return probe.type == "ethmonitor" ? "ethmonitor-" + probe.parameters.peek("interface") : "pingd";
}

// The least value of the attribute that the rule favours. It is 0 if the rule compares nothing, and missing if the rule does not
// favour a node on which the probe succeeds. `best` is the value when all targets answer.
std::optional<std::int64_t> probe_threshold(Statement& rule, std::string const& attribute, bool penalises, std::int64_t best) {
    std::vector<Statement*> const expressions = rule.take_all("expression");
    bool const any = rule.take_word("boolean-op") == "or";
    std::int64_t threshold = 0;
    for (Statement* const expression : expressions) {
        std::string const operation = expression->take_word("operation");
        if (expression->take_word("attribute") != attribute) return std::nullopt;
        if (operation == (any && penalises ? "not_defined" : "defined") && (!any || penalises)) continue;
        auto const value = whole_number(expression->take_word("value"));
        if (!value || threshold != 0) return std::nullopt;
        bool const is_equality = is_one_of(operation, "eq ne");
        bool const is_bad = is_one_of(operation, "lt lte") || operation == (*value == 0 ? "eq" : "ne");
        if (is_bad != penalises || (is_equality && *value != 0 && *value != best)) return std::nullopt;
        threshold = is_one_of(operation, "lte gt") || (is_equality && *value == 0) ? *value + 1 : *value;
    }
    return threshold;
}

// The check passes if at least `needed` of the hosts answer.
Element ping_check(std::vector<std::string> hosts, std::int64_t needed, Statement const& rule, Draft& draft) {
    constexpr char const* script = R"sh(test "$(for host; do ping -c 1 -W 1 -- "$host" >/dev/null && echo & done | wc -l)" -ge )sh";
    Element check = draft.element("health", rule.place);
    if (hosts.size() == 1 && parse_address(hosts[0])) {
        check.set("type", "ping").set("address", hosts[0]);
    } else {
        hosts.insert(hosts.begin(), {"sh", "-c", script + std::to_string(needed), "sh"});
        check.set("type", "command")
            .set("label", draft.unique_name("ping"))
            .set("command", draft.command(hosts, rule))
            .set("timeout", "2s");
    }
    return check.set("every", "2s").set("failures", "3");
}

}  // namespace

bool PacemakerCluster::add_probe_checks(Statement& rule, std::string const& attribute, std::vector<std::size_t> const& targets) {
    draft_.spend(primitives_.size());
    auto const probe = std::find_if(primitives_.begin(), primitives_.end(), [&](Primitive const& each) {
        return each.kind == Primitive::Kind::probe && probe_attribute(each) == attribute;
    });
    if (probe == primitives_.end() || targets.empty()) return false;
    std::vector<std::string> const hosts = split_at(probe->parameters.peek("host_list"), " ,");
    draft_.spend(hosts.size());
    std::int64_t const step = std::max<std::int64_t>(parse_score(probe->parameters.peek("multiplier")).value_or(1), 1);
    std::int64_t const best = step * (probe->type == "ethmonitor" ? 1 : std::ssize(hosts));
    std::string const written = rule.take_word("score-attribute", rule.take_word("score"));
    bool const counts_targets = written == attribute;
    std::int64_t const score = counts_targets ? step : parse_score(written).value_or(0);
    auto const threshold = probe_threshold(rule, attribute, score < 0, best);
    if (score == 0 || !threshold || *threshold > best || (*threshold <= 0 && !counts_targets)) return false;

    Primitive& target = primitives_[targets.front()];
    // INFINITY on both nodes absorbs every other score, so it conflicts with any of them.
    target.probe_score = std::min(target.probe_score, score == infinite_score ? 1 : std::abs(score));
    if (probe->type == "ethmonitor") {
        std::string const command = draft_.command(carrier_command(probe->parameters.peek("interface")), rule);
        target.checks.push_back(draft_.element("health", rule.place).set("type", "command").set("command", command));
    } else if (counts_targets) {
        for (std::string const& host : hosts) target.checks.push_back(ping_check({host}, 1, rule, draft_));
    } else {
        target.checks.push_back(ping_check(hosts, (*threshold + step - 1) / step, rule, draft_));
    }
    draft_.list(*probe->statement, Level::note,
                "this probe becomes health checks of the groups whose rules use it. A group goes to the node on which fewer "
                "checks fail, and stays online if the checks fail on both nodes");
    return true;
}

}  // namespace clusterd::importing

// Translates location constraints into `preferred`, `failback` and `possible`, and rules about connectivity into health checks.
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/characters.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

std::int64_t add_scores(std::int64_t one, std::int64_t other) {
    if (one <= -infinite_score || other <= -infinite_score) return -infinite_score;
    if (one >= infinite_score || other >= infinite_score) return infinite_score;
    return std::clamp(one + other, -infinite_score, infinite_score);
}

std::string probe_attribute(Primitive const& probe) {
    if (probe.parameters.has("name")) return probe.parameters.peek("name");
    return probe.type == "ethmonitor" ? "ethmonitor-" + probe.parameters.peek("interface") : "pingd";
}

// Whether the rule favours a node on which the probe succeeds. Its expressions must all be about the probe's attribute.
bool favours_connectivity(Statement& rule, std::string const& attribute) {
    std::string const written = rule.take_word("score-attribute", rule.take_word("score"));
    std::int64_t const score = written == attribute ? 1 : parse_score(written).value_or(0);
    std::vector<Statement*> const expressions = rule.take_all("expression");
    return score != 0 && std::all_of(expressions.begin(), expressions.end(), [&](Statement* expression) {
               std::string const operation = expression->take_word("operation");
               bool const zero = expression->take_word("value") == "0";
               bool const is_bad = is_one_of(operation, "not_defined lt lte") || operation == (zero ? "eq" : "ne");
               return expression->take_word("attribute") == attribute && (operation == "defined" || is_bad == (score < 0));
           });
}

}  // namespace

void PacemakerCluster::add_score(std::vector<std::size_t> const& targets, std::size_t node, std::int64_t score) {
    draft_.spend(targets.size());
    for (std::size_t const index : targets) {
        // A constraint on a group counts once, but a ban applies to every member.
        Primitive& primitive = primitives_[index];
        if (index == targets.front() || score <= -infinite_score)
            primitive.scores[node] = add_scores(primitive.scores[node], score);
        primitive.allowed[node] = primitive.allowed[node] || score >= 0;
    }
}

void PacemakerCluster::read_location(Statement& location) {
    if (location.word().starts_with("drbd-fence-by-handler"))
        return draft_.list(location, Level::differs,
                           "DRBD has marked one copy as outdated. Let DRBD resynchronise before the cut-over");
    if (location.take("rsc-pattern") != nullptr)
        return draft_.list(location, Level::differs, "patterns have no translation. Set 'preferred' or 'possible' yourself");
    std::vector<std::size_t> targets;
    if (Statement const* const resource = location.take("rsc")) targets = resolve(resource->word(), location);
    for (std::vector<Reference> const& set : reference_sets(location, false))
        for (Reference const& reference : set)
            targets.insert(targets.end(), reference.primitives.begin(), reference.primitives.end());
    if (is_one_of(ascii_lower(location.take_word("role")), "slave unpromoted"))
        return draft_.list(location, Level::differs, "the replica always runs on the node that does not own the group");
    if (location.word().starts_with("cli-"))
        draft_.remark(location, Level::note,
                      "a move left this constraint behind. If you do not want it, clear it and import again");
    if (Statement const* const name = location.take("node")) {
        auto const node = node_index(name->word());
        auto const score = parse_score(location.take_word("score"));
        if (!node || !score)
            return draft_.list(location, Level::differs, "the node is not one of the two nodes, or the score is invalid");
        add_score(targets, *node, *score);
    }
    for (Statement* const rule : location.take_all("rule")) read_location_rule(*rule, targets);
}

void PacemakerCluster::read_location_rule(Statement& rule, std::vector<std::size_t> const& targets) {
    rule.take_all("boolean-op");
    std::vector<Statement*> const expressions = rule.take_all("expression");
    bool const simple = !expressions.empty() && rule.take("date_expression") == nullptr && rule.take("rule") == nullptr &&
                        !is_one_of(ascii_lower(rule.take_word("role")), "slave unpromoted");
    for (Statement* const expression : expressions) expression->take("type");
    std::string const attribute = simple ? expressions[0]->take_word("attribute") : "";
    if (attribute == "#uname" && expressions.size() == 1) {
        std::string const operation = expressions[0]->take_word("operation");
        auto const node = node_index(expressions[0]->take_word("value"));
        auto const score = parse_score(rule.take_word("score"));
        if (node && score && is_one_of(operation, "eq ne"))
            return add_score(targets, operation == "eq" ? *node : 1 - *node, *score);
    }
    if (simple && favours_connectivity(rule, attribute) && add_probe_checks(rule, attribute, targets)) return;
    draft_.list(rule, Level::differs,
                "only rules about one node's name, or about the result of ping or ethmonitor, can be translated");
}

bool PacemakerCluster::add_probe_checks(Statement& rule, std::string const& attribute, std::vector<std::size_t> const& targets) {
    draft_.spend(primitives_.size());
    auto const probe = std::find_if(primitives_.begin(), primitives_.end(), [&](Primitive const& each) {
        return each.kind == Primitive::Kind::probe && probe_attribute(each) == attribute;
    });
    if (probe == primitives_.end() || targets.empty()) return false;
    std::vector<Element>& checks = primitives_[targets.front()].checks;
    if (probe->type == "ethmonitor") {
        std::string const command = draft_.command(carrier_command(probe->parameters.peek("interface")), rule);
        checks.push_back(draft_.element("health", rule.place).set("type", "command").set("command", command));
    }
    for (std::string const& host : split_at(probe->parameters.peek("host_list"), " ,")) {
        Element check = draft_.element("health", rule.place);
        if (parse_address(host))
            check.set("type", "ping").set("address", host);
        else
            check.set("type", "command").set("command", draft_.command({"ping", "-q", "-c", "1", "--", host}, rule));
        checks.push_back(check.set("every", "2s").set("failures", "3"));
    }
    draft_.list(*probe->statement, Level::note,
                "this probe becomes health checks of the groups whose rules use it. A group goes to the node on which fewer "
                "checks fail, and stays online if the checks fail on both nodes");
    return true;
}

void PacemakerCluster::place_group(std::vector<std::size_t> const& members, Element& group) {
    bool const symmetric = is_true(properties_.take_value("symmetric-cluster", "true"));
    std::string const default_stickiness = properties_.take_value("default-resource-stickiness", "0");
    std::array<std::int64_t, 2> scores{};
    std::int64_t stickiness = 0;
    for (std::size_t const index : members) {
        Primitive& primitive = primitives_[index];
        for (std::size_t node = 0; node < 2; ++node) {
            std::int64_t const score = symmetric || primitive.allowed[node] ? primitive.scores[node] : -infinite_score;
            if (score <= -infinite_score && scores[node] > -infinite_score)
                primitive.element.set("possible", draft_.nodes[1 - node].name);
            scores[node] = add_scores(scores[node], score);
        }
        if (!primitive.plain_clone())
            stickiness = add_scores(stickiness,
                                    parse_score(primitive.meta.take_value("resource-stickiness", default_stickiness)).value_or(0));
    }
    if (std::max(scores[0], scores[1]) <= -infinite_score) {
        for (std::size_t const index : members) primitives_[index].element.set("possible", "");
        group.set("start", "manual");
        return draft_.report(group.origin, Level::differs,
                             "no node may run all of " + group.get("name") + ", so it gets start=\"manual\"");
    }
    if (std::min(scores[0], scores[1]) < 0 && std::min(scores[0], scores[1]) > -infinite_score)
        draft_.report(group.origin, Level::differs,
                      "a node has a negative score for " + group.get("name") + ", but may take it over");
    if (scores[0] == scores[1]) return;
    std::size_t const best = scores[0] > scores[1] ? 0 : 1;
    group.set("preferred", draft_.nodes[best].name);
    if (scores[best] > add_scores(scores[1 - best], stickiness)) group.set("failback", "immediate");
}

}  // namespace clusterd::importing

// Translates location constraints into `preferred`, `failback` and `possible`, and rules about connectivity into health checks.
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/characters.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <cstdlib>

namespace clusterd::importing {
namespace {

std::int64_t add_scores(std::int64_t one, std::int64_t other) {
    if (one <= -infinite_score || other <= -infinite_score) return -infinite_score;
    if (one >= infinite_score || other >= infinite_score) return infinite_score;
    return std::clamp(one + other, -infinite_score, infinite_score);
}

void report_promotion_ban(Statement const& constraint, std::string const& role, std::int64_t score, Draft& draft) {
    if (score > -infinite_score || !is_one_of(role, "master promoted")) return;
    draft.remark(constraint, Level::differs,
                 "Pacemaker bans only the promoted role, but the attribute 'possible' bans the replica too. To keep the replica, "
                 "remove 'possible'; the node can then take over");
}

}  // namespace

void PacemakerCluster::add_score(std::vector<std::size_t> const& targets, std::size_t node, std::int64_t score) {
    draft_.spend(targets.size());
    for (std::size_t const index : targets) {
        // A constraint on a group counts once, but a ban applies to every member.
        Primitive& primitive = primitives_[index];
        // A clone runs on both nodes, whichever it prefers.
        bool const counts =
            index == targets.front() && (score < 0 || !primitive.plain_clone() || primitive.element.get("runs").empty());
        if (counts || score <= -infinite_score) primitive.scores[node] = add_scores(primitive.scores[node], score);
        primitive.allowed[node] = primitive.allowed[node] || score >= 0;
    }
}

void PacemakerCluster::read_location(Statement& location) {
    if (location.word().starts_with("drbd-fence-by-handler"))
        return draft_.list(location, Level::differs,
                           "DRBD has marked one copy as outdated. Let DRBD resynchronise before the cut-over");
    if (location.take("rsc-pattern") != nullptr)
        return draft_.list(location, Level::differs, "patterns have no translation. Set 'preferred' or 'possible' yourself");

    std::string const role = ascii_lower(location.take_word("role"));
    for (std::vector<Reference> const& set : reference_sets(location, false)) {
        for (Reference const& reference : set) {
            if (!reference.qualifier.empty()) draft_.remark(location, Level::differs, "the role in a set of resources is left out");
            read_location_for(location, role, reference.primitives);
        }
    }
    if (Statement const* const resource = location.take("rsc"))
        read_location_for(location, role, resolve(resource->word(), location));
}

void PacemakerCluster::read_location_for(Statement& location, std::string const& role, std::vector<std::size_t> const& targets) {
    draft_.spend(10 * location.children.size());
    if (!accept_role(location, role, targets)) return;
    if (location.word().starts_with("cli-"))
        draft_.remark(location, Level::note,
                      "a move left this constraint behind. If you do not want it, clear it and import again");
    if (Statement const* const name = location.take("node")) {
        auto const node = node_index(name->word());
        auto const score = parse_score(location.take_word("score"));
        if (!node || !score)
            return draft_.list(location, Level::differs, "the node is not one of the two nodes, or the score is invalid");
        report_promotion_ban(location, role, *score, draft_);
        add_score(targets, *node, *score);
    }
    for (Statement* const rule : location.take_all("rule"))
        read_location_rule(*rule, ascii_lower(rule->take_word("role", role)), targets);
}

void PacemakerCluster::read_location_rule(Statement& rule, std::string const& role, std::vector<std::size_t> const& targets) {
    draft_.spend(10 * rule.children.size());
    if (!accept_role(rule, role, targets)) return;
    rule.take_all("boolean-op");
    std::vector<Statement*> const expressions = rule.take_all("expression");
    bool const simple = !expressions.empty() && rule.take("date_expression") == nullptr && rule.take("rule") == nullptr;
    for (Statement* const expression : expressions) expression->take("type");
    std::string const attribute = simple ? expressions[0]->take_word("attribute") : "";
    if (attribute == "#uname" && expressions.size() == 1) {
        std::string const operation = expressions[0]->take_word("operation");
        auto const node = node_index(expressions[0]->take_word("value"));
        auto const score = parse_score(rule.take_word("score"));
        report_promotion_ban(rule, role, score.value_or(0), draft_);
        if (node && score && is_one_of(operation, "eq ne"))
            return add_score(targets, operation == "eq" ? *node : 1 - *node, *score);
    }
    if (simple && add_probe_checks(rule, attribute, targets)) return;
    draft_.list(rule, Level::differs,
                "only rules about one node's name, or about the result of ping or ethmonitor, can be translated");
}

// Returns false if the constraint or rule is left out because of its role.
bool PacemakerCluster::accept_role(Statement& constraint, std::string const& role, std::vector<std::size_t> const& targets) {
    draft_.spend(targets.size());
    bool const promotable = std::ranges::any_of(targets, [&](std::size_t index) { return primitives_[index].promotable; });
    if (role.empty() || role == "started" || (promotable && is_one_of(role, "master promoted"))) return true;
    draft_.list(constraint, Level::differs,
                promotable ? "the replica always runs on the node that does not own the group"
                           : "the resource has no such role, so this is left out");
    return false;
}

// Whether a location constraint distinguishes the nodes for any resource in the member's group.
bool PacemakerCluster::has_location(std::size_t member) {
    draft_.spend(primitives_.size());
    for (std::size_t index = 0; index < primitives_.size(); ++index)
        if (representative(index) == representative(member) &&
            (primitives_[index].scores[0] != primitives_[index].scores[1] || !primitives_[index].checks.empty()))
            return true;
    return false;
}

// clusterd keeps a whole group off a node, but Pacemaker only the banned resources and those that must follow them.
void PacemakerCluster::report_partial_ban(std::vector<std::size_t> const& members, std::size_t node, Element const& group) {
    std::set<std::size_t> banned;
    std::vector<std::size_t> open = members;
    std::erase_if(open, [&](std::size_t index) { return primitives_[index].scores[node] > -infinite_score; });
    while (!open.empty()) {
        std::size_t const index = open.back();
        open.pop_back();
        if (banned.insert(index).second)
            open.insert(open.end(), primitives_[index].followers.begin(), primitives_[index].followers.end());
    }
    draft_.spend(banned.size());
    auto const free = std::ranges::find_if(members, [&](std::size_t index) { return !banned.contains(index); });
    if (banned.empty() || free == members.end()) return;
    draft_.remark(*primitives_[*free].statement, Level::differs,
                  "Pacemaker may run this resource on " + draft_.nodes[node].name + ", but that node cannot own " +
                      group.get("name") + ", because another member is banned there");
}

// `inertia` is the score that a failing probe must outweigh to move the group.
void PacemakerCluster::report_lost_scores(std::vector<std::size_t> const& members, std::int64_t inertia, Element const& group) {
    for (std::size_t node = 0; node < 2; ++node) report_partial_ban(members, node, group);
    for (std::size_t const index : members) {
        Primitive const& primitive = primitives_[index];
        if (std::ranges::any_of(primitive.scores, [](std::int64_t score) { return score < 0 && score > -infinite_score; }))
            draft_.report(group.origin, Level::differs,
                          "a node has a negative score for " + group.get("name") + ", but may take it over");
        if (primitive.probe_score < infinite_score && primitive.probe_score <= inertia)
            draft_.report(group.origin, Level::differs,
                          "a failing probe moves " + group.get("name") +
                              ", but under Pacemaker the stickiness or the location scores can outweigh the probe");
    }
}

void PacemakerCluster::place_group(std::vector<std::size_t> const& members, Element& group) {
    bool const symmetric = is_true(properties_.take_value("symmetric-cluster", "true"));
    std::string const default_stickiness = properties_.take_value("default-resource-stickiness", "0");
    std::array<std::int64_t, 2> scores{};
    std::int64_t stickiness = 0;
    for (std::size_t const index : members) {
        Primitive& primitive = primitives_[index];
        for (std::size_t node = 0; node < 2; ++node) {
            if (!symmetric && !primitive.allowed[node]) primitive.scores[node] = -infinite_score;
            std::int64_t const score = primitive.scores[node];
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
    report_lost_scores(members, add_scores(stickiness, std::abs(scores[0] - scores[1])), group);
    if (scores[0] == scores[1]) return;
    std::size_t const best = scores[0] > scores[1] ? 0 : 1;
    group.set("preferred", draft_.nodes[best].name);
    if (scores[best] > add_scores(scores[1 - best], stickiness)) group.set("failback", "immediate");
}

}  // namespace clusterd::importing

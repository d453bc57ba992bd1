// Forms clusterd's groups from Pacemaker's groups and from its colocation and order constraints.
#include "config/import/pacemaker_cluster.hpp"
#include "config/text/characters.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::importing {
namespace {

bool names_replica(Reference const& reference) {
    return is_one_of(reference.qualifier, "slave unpromoted");
}

bool names_stop(Reference const& reference) {
    return is_one_of(reference.qualifier, "stop demote");
}

// The members in an order in which each one follows the members that it depends on.
std::vector<std::size_t> in_start_order(std::vector<std::size_t> const& members, std::vector<Primitive> const& primitives) {
    std::vector<std::size_t> ordered;
    std::set<std::size_t> placed;
    for (std::vector<std::size_t> open(members.rbegin(), members.rend()); !open.empty();) {
        std::size_t const index = open.back();
        std::size_t const waiting = open.size();
        for (std::size_t const needed : primitives[index].depends)
            if (!placed.contains(needed)) open.push_back(needed);
        if (open.size() > waiting) continue;
        open.pop_back();
        if (placed.insert(index).second) ordered.push_back(index);
    }
    return ordered;
}

std::int64_t relation_score(Statement& constraint, bool is_order) {
    std::string const kind = ascii_lower(constraint.take_word("kind"));
    std::int64_t const score = parse_score(constraint.take_word("score", is_order ? "inf" : "0")).value_or(0);
    if (!is_order) return score;
    if (Statement* const both = constraint.take("symmetrical"); both != nullptr && !is_true(both->word()))
        both->fate = Fate::pending;
    return (kind.empty() ? score > 0 : kind == "mandatory") ? infinite_score : 0;
}

}  // namespace

std::vector<std::size_t> PacemakerCluster::resolve(std::string const& id, Statement& constraint) {
    auto const found = members_.find(id);
    if (found == members_.end()) {
        draft_.remark(constraint, Level::differs,
                      "'" + id.substr(0, 64) + "' is not a primitive, a group or a clone, and is left out");
        return {};
    }
    draft_.spend(10 * found->second.size());
    return found->second;
}

// Each resource of one set is related to each resource of the next set. A sequential set is split into sets of one resource.
std::vector<std::vector<Reference>> PacemakerCluster::reference_sets(Statement& constraint, bool is_order) {
    std::vector<std::vector<Reference>> sets;
    using Names = std::array<char const*, 4>;
    Names const names =
        is_order ? Names{"first", "first-action", "then", "then-action"} : Names{"rsc", "rsc-role", "with-rsc", "with-rsc-role"};
    for (std::size_t at = 0; at < names.size() && constraint.keyword != "rsc_location"; at += 2) {
        if (Statement const* const resource = constraint.take(names[at]))
            sets.push_back({{resolve(resource->word(), constraint), ascii_lower(constraint.take_word(names[at + 1]))}});
    }
    for (Statement* const set : constraint.take_all("resource_set")) {
        bool const sequential = is_true(set->take_word("sequential", "true"));
        std::string const qualifier = ascii_lower(set->take_word(is_order ? "action" : "role"));
        if (Statement* const all = set->take("require-all"); all != nullptr && !is_true(all->word()))
            draft_.list(*all, Level::differs,
                        "all resources of the set are required. To require only one, write 'or' in 'depends'");
        if (!sequential) sets.emplace_back();
        for (Statement const* const member : set->take_all("resource_ref")) {
            if (sequential) sets.emplace_back();
            sets.back().push_back({resolve(member->word(), constraint), qualifier});
        }
    }
    return sets;
}

void PacemakerCluster::read_relation(Statement& constraint, bool is_order) {
    bool const symmetrical = !is_order || is_true(constraint.take_word("symmetrical", "true"));
    std::int64_t const score = relation_score(constraint, is_order);
    std::vector<std::vector<Reference>> const sets = reference_sets(constraint, is_order);
    bool const first_follows = !is_order && sets.size() == 2 && constraint.take_all("resource_set").size() != 1;
    auto const has_kind = [&](Reference const& side, Primitive::Kind kind) {
        return std::any_of(side.primitives.begin(), side.primitives.end(),
                           [&](std::size_t index) { return primitives_[index].kind == kind; });
    };
    auto const add = [&](Reference const& first, Reference const& second) {
        draft_.spend(50 + 10 * (first.primitives.size() + second.primitives.size()));
        Relation relation{&constraint, first, second, is_order, score, first_follows, symmetrical};
        bool const lost = has_kind(first, Primitive::Kind::dropped) || has_kind(second, Primitive::Kind::dropped);
        for (Reference* const side : {&relation.first, &relation.second}) {
            std::erase_if(side->primitives,
                          [&](std::size_t index) { return primitives_[index].kind != Primitive::Kind::resource; });
            for (std::size_t const index : side->primitives) primitives_[index].stopped = primitives_[index].stopped || lost;
        }
        if (!relation.first.primitives.empty() && !relation.second.primitives.empty())
            relations_.push_back(relation);
        else
            draft_.remark(constraint, lost ? Level::differs : Level::ignored, "one side is not a resource of the result");
    };
    if (sets.size() < 2) draft_.remark(constraint, Level::ignored, "the constraint relates no two resources");
    for (std::size_t index = 1; index < sets.size(); ++index)
        for (Reference const& first : sets[index - 1])
            for (Reference const& second : sets[index]) add(first, second);
}

std::size_t PacemakerCluster::representative(std::size_t index) {
    while (primitives_[index].joined != index) index = primitives_[index].joined = primitives_[primitives_[index].joined].joined;
    return index;
}

// A group is represented by a plain clone only if the group has nothing but plain clones.
void PacemakerCluster::join(std::size_t one, std::size_t other) {
    one = representative(one);
    other = representative(other);
    if (std::pair(primitives_[other].plain_clone(), other) < std::pair(primitives_[one].plain_clone(), one)) std::swap(one, other);
    primitives_[other].joined = one;
}

// A clone that must run with a single resource has only one instance, so it becomes an ordinary resource. Returns true if it did.
bool PacemakerCluster::confine_following_clone(Relation const& relation) {
    auto const is_everywhere = [&](Reference const& side) { return !primitives_[side.primitives[0]].element.get("runs").empty(); };
    if (relation.is_order || relation.score != infinite_score) return false;
    // Within one set, each resource follows the one before it.
    Reference const& follower = relation.first_follows ? relation.first : relation.second;
    Reference const& leader = relation.first_follows ? relation.second : relation.first;
    if (!relation.first_follows && relation.statement->take_all("resource_set").size() != 1) {
        if (is_everywhere(follower) != is_everywhere(leader))
            draft_.remark(*relation.statement, Level::differs,
                          "the clone gets runs=\"both\". Remove that if the clone follows the other sets");
        return false;
    }
    bool const names_role = !leader.qualifier.empty() && leader.qualifier != "started";
    bool const leader_is_single = primitives_[leader.primitives[0]].promotable ? names_role : !is_everywhere(leader);
    if (!is_everywhere(follower) || !leader_is_single) return false;
    for (std::size_t const index : follower.primitives) {
        primitives_[index].cloned = false;
        primitives_[index].element.set("runs", "");
    }
    draft_.remark(*relation.statement, Level::note, "the clone follows a single resource, so it runs only on that node");
    return true;
}

void PacemakerCluster::confine_following_clones() {
    for (bool changed = true; std::exchange(changed, false);) {
        draft_.spend(relations_.size());
        for (Relation const& relation : relations_) changed = confine_following_clone(relation) || changed;
    }
}

void PacemakerCluster::form_groups() {
    confine_following_clones();
    for (Statement const* const group : root_.take_all("group")) {
        std::optional<std::size_t> previous;
        bool lacks_member = false;
        for (std::size_t const index : members_[group->word()]) {
            lacks_member = lacks_member || primitives_[index].kind == Primitive::Kind::dropped;
            if (primitives_[index].kind != Primitive::Kind::resource) continue;
            primitives_[index].stopped = primitives_[index].stopped || lacks_member;
            if (previous) {
                join(index, *previous);
                add_dependency(index, *previous);
                primitives_[*previous].followers.insert(index);
            }
            previous = index;
        }
    }
    for (Relation const& relation : relations_)
        if (relation.first_follows && relation.score == infinite_score && !primitives_[relation.first.primitives[0]].promotable)
            primitives_[relation.second.primitives[0]].followers.insert(relation.first.primitives[0]);
    join_related();
}

// A clone runs on both nodes anyway, so a clone must not tie two groups together. It joins the first group that needs it.
void PacemakerCluster::join_related() {
    for (bool const for_clones : {false, true}) {
        for (Relation const& relation : relations_) {
            std::size_t const first = representative(relation.first.primitives[0]);
            std::size_t const second = representative(relation.second.primitives[0]);
            bool const together =
                !relation.is_order && relation.score > 0 && !names_replica(relation.first) && !names_replica(relation.second);
            bool const has_clone = primitives_[first].plain_clone() || primitives_[second].plain_clone();
            bool const names_clone =
                primitives_[relation.first.primitives[0]].plain_clone() || primitives_[relation.second.primitives[0]].plain_clone();
            if (for_clones ? has_clone && (together || relation.is_order) : together && !names_clone) join(first, second);
        }
    }
}

// Returns false if the dependency would close a cycle.
bool PacemakerCluster::add_dependency(std::size_t dependent, std::size_t needed) {
    std::set<std::size_t> seen{needed};
    for (std::vector<std::size_t> open{needed}; !open.empty();) {
        std::set<std::size_t> const& below = primitives_[open.back()].depends;
        open.pop_back();
        draft_.spend(below.size());
        for (std::size_t const index : below)
            if (seen.insert(index).second) open.push_back(index);
    }
    if (seen.contains(dependent)) return false;
    primitives_[dependent].depends.insert(needed);
    return true;
}

void PacemakerCluster::relate_groups(Relation const& relation, std::size_t subject, char const* attribute,
                                     std::string const& value) {
    Element& group = groups_.at(representative(subject));
    if (group.get(attribute).empty() || group.get(attribute) == value)
        group.set(attribute, value);
    else
        draft_.remark(*relation.statement, Level::differs,
                      std::string("a group has only one '") + attribute + "', so this is left out");
}

void PacemakerCluster::order_groups(Relation const& order, std::size_t dependent, std::size_t needed) {
    Statement const& statement = *order.statement;
    Level const if_left_out = order.score > 0 ? Level::differs : Level::note;
    if (names_stop(order.first) && !order.symmetrical)
        return draft_.remark(statement, if_left_out, "groups stop independently of each other, so this order is left out");
    std::string const earlier = groups_.at(representative(needed)).get("name");
    for (std::string name = earlier; !name.empty();) {
        draft_.spend(groups_.size());
        if (name == groups_.at(representative(dependent)).get("name"))
            return draft_.remark(statement, if_left_out,
                                 "another order starts the groups the other way round, so this one is left out");
        name = std::ranges::find(groups_, name, [](auto const& each) { return each.second.get("name"); })->second.get("after");
    }
    relate_groups(order, dependent, "after", earlier);
    if (order.score > 0)
        draft_.remark(statement, Level::differs,
                      "'after' orders only the start. The later group keeps running if the first one stops");
}

void PacemakerCluster::apply_order(Relation const& order) {
    Statement const& statement = *order.statement;
    // A resource that stops first is the one that depends on the other.
    bool const stops = names_stop(order.first);
    std::size_t const needed = (stops ? order.second : order.first).primitives.back();
    std::size_t const dependent = (stops ? order.first : order.second).primitives.front();
    if (names_stop(order.first) != names_stop(order.second))
        return draft_.remark(statement, Level::differs, "an order between a start and a stop has no translation");
    if (representative(needed) != representative(dependent)) return order_groups(order, dependent, needed);
    if (primitives_[dependent].plain_clone() && !primitives_[needed].plain_clone())
        return draft_.remark(statement, Level::differs, "a clone can depend only on other clones, so this order is left out");
    if (!add_dependency(dependent, needed))
        return draft_.remark(statement, order.score > 0 ? Level::differs : Level::note,
                             "this order is left out, because resources always stop in the reverse order of their start");
    if (order.score == 0) draft_.remark(statement, Level::note, "the order becomes a dependency, so it is no longer optional");
}

// The resources are in one group. Reports if Pacemaker left them more freedom.
void PacemakerCluster::report_tighter_colocation(Relation const& colocation) {
    Statement const& statement = *colocation.statement;
    for (Reference const* const side : {&colocation.first, &colocation.second}) {
        bool const promotable = primitives_[side->primitives[0]].promotable;
        Reference const& opposite = side == &colocation.first ? colocation.second : colocation.first;
        bool const names_role = !side->qualifier.empty() && side->qualifier != "started";
        if (names_role && !(promotable && is_one_of(side->qualifier, "master promoted")))
            draft_.remark(statement, Level::differs, "the resource has no such role, so the role is left out");
        else if (promotable && !names_role && !primitives_[opposite.primitives[0]].plain_clone())
            draft_.remark(
                statement, Level::differs,
                "without a role, Pacemaker accepts the replica's node too, but a group always runs with the promoted instance");
    }
    if (colocation.score < infinite_score)
        draft_.remark(statement, has_location(colocation.first.primitives[0]) ? Level::differs : Level::note,
                      "the score lets Pacemaker part the resources, but they are in one group, so they never part");
}

void PacemakerCluster::follow_replica(Relation const& colocation) {
    bool const forward = names_replica(colocation.second);
    std::size_t const follower = (forward ? colocation.first : colocation.second).primitives[0];
    std::size_t const replicated = (forward ? colocation.second : colocation.first).primitives[0];
    if (primitives_[replicated].element.get("promotable").empty()) {
        relate_groups(colocation, follower, "apart", groups_.at(representative(replicated)).get("name"));
        return draft_.remark(*colocation.statement, Level::differs,
                             "a group cannot follow this resource's replica, so the groups only prefer different nodes");
    }
    relate_groups(colocation, follower, "follows-replica", primitives_[replicated].element.get("name"));
    if (colocation.score == infinite_score)
        draft_.remark(*colocation.statement, Level::differs,
                      "if there is no replica, Pacemaker stops the resource, but clusterd keeps it running");
}

void PacemakerCluster::apply_colocation(Relation const& colocation) {
    Statement const& statement = *colocation.statement;
    std::size_t const first = colocation.first.primitives[0];
    std::size_t const second = colocation.second.primitives[0];
    bool const same_group = representative(first) == representative(second);
    if (colocation.score == 0) return draft_.remark(statement, Level::ignored, "the score is 0");
    if (same_group && colocation.score > 0 && !names_replica(colocation.first) && !names_replica(colocation.second)) {
        report_tighter_colocation(colocation);
    } else if (same_group) {
        draft_.remark(statement, Level::differs, "other constraints keep these resources on one node, so this one is left out");
    } else if (colocation.score < 0) {
        relate_groups(colocation, first, "apart", groups_.at(representative(second)).get("name"));
        draft_.remark(statement, Level::differs,
                      colocation.score <= -infinite_score
                          ? "if only one node is left, clusterd runs both groups there"
                          : "Pacemaker weighs this score against all others and may move either side, but 'apart' has no score");
    } else if (names_replica(colocation.second) || names_replica(colocation.first)) {
        follow_replica(colocation);
    } else {
        draft_.remark(statement, Level::differs,
                      "the clone belongs to another group, so a failure of the clone does not move this group");
    }
}

void PacemakerCluster::write_groups() {
    std::map<std::size_t, std::vector<std::size_t>> members;
    for (std::size_t index = 0; index < primitives_.size(); ++index) {
        Primitive const& primitive = primitives_[index];
        if (primitive.kind == Primitive::Kind::resource) members[representative(index)].push_back(index);
        if (primitive.kind == Primitive::Kind::probe && primitive.statement->fate != Fate::listed)
            draft_.list(*primitive.statement, Level::note, "no translated rule uses the result of this probe");
    }
    for (auto const& [leader, indexes] : members) {
        auto const named =
            std::find_if(indexes.begin(), indexes.end(), [&](std::size_t index) { return primitives_[index].group != nullptr; });
        Statement& source = named != indexes.end() ? *primitives_[*named].group : *primitives_[leader].statement;
        Element group = draft_.element("group", source.place);
        group.set("name", draft_.unique_name(source.word() + (named != indexes.end() ? "" : "-group")));
        place_group(indexes, group);
        groups_.emplace(leader, group);
    }
    // If two orders contradict each other, the mandatory one and the one about starts win.
    std::stable_partition(relations_.begin(), relations_.end(),
                          [](Relation const& each) { return each.score > 0 && !names_stop(each.first); });
    for (Relation const& relation : relations_) relation.is_order ? apply_order(relation) : apply_colocation(relation);
    for (auto const& [leader, indexes] : members) write_group(in_start_order(indexes, primitives_), groups_.at(leader));
}

void PacemakerCluster::write_group(std::vector<std::size_t> const& members, Element& group) {
    std::vector<Element> checks;
    std::size_t stopped = 0;
    for (std::size_t const index : members) {
        Primitive& primitive = primitives_[index];
        std::string depends;
        for (std::size_t const needed : primitive.depends)
            depends += (depends.empty() ? "" : " ") + primitives_[needed].element.get("name");
        primitive.on_mirror = primitive.element.tag == "mirror" || std::ranges::any_of(primitive.depends, [&](std::size_t needed) {
                                  return primitives_[needed].on_mirror;
                              });
        protect(primitive);
        group.children.push_back(primitive.element.set("depends", depends));
        checks.insert(checks.end(), primitive.checks.begin(), primitive.checks.end());
        stopped += primitive.stopped ? 1 : 0;
    }
    group.children.insert(group.children.end(), checks.begin(), checks.end());
    if (stopped > 0) {
        group.set("start", "manual");
        draft_.report(group.origin, stopped < members.size() ? Level::differs : Level::note,
                      "group " + group.get("name") +
                          " gets start=\"manual\", because a resource is stopped, is unmanaged, or needs "
                          "a resource that is left out");
    }
    draft_.groups.push_back(group);
}

}  // namespace clusterd::importing

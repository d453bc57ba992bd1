// Translates the tree of a Pacemaker configuration (pacemaker_syntax.hpp).
//
// Pacemaker relates single resources with constraints, whereas clusterd has groups. Resources that Pacemaker keeps on one node
// therefore become one group, and the order constraints between them become the attribute `depends`.
#pragma once

#include "config/import/draft.hpp"

#include <array>

namespace clusterd::importing {

inline constexpr std::int64_t infinite_score = 1'000'000;

// The name-value pairs that apply to something, from all its sets. A pair that was added earlier takes precedence.
struct Settings {
    std::map<std::string, Statement*> pairs;

    bool has(std::string const& name) const { return pairs.contains(name); }
    // Returns the value without consuming the pair.
    std::string peek(std::string const& name) const;
    Statement* take(std::string const& name);
    std::string take_value(std::string const& name, std::string const& fallback = {});
    // Whether every pair is in one of the two lists (see is_one_of).
    bool only(std::string_view names, std::string_view more_names = {}) const;
};

struct Primitive {
    enum class Kind : std::uint8_t {
        resource,
        fence,
        probe,    // ping and ethmonitor only set node attributes, which location rules use.
        dropped,  // The resource cannot be translated.
    };

    Statement* statement = nullptr;
    Statement* base = nullptr;  // This is the primitive's template, if it has one.
    std::string standard;
    std::string provider;
    std::string type;
    Settings parameters;
    Settings meta;
    Statement* group = nullptr;
    bool cloned = false;
    bool promotable = false;

    Kind kind = Kind::resource;
    Element element;
    std::set<std::size_t> depends;
    std::size_t joined = 0;  // Following these indexes leads to the one primitive that represents the whole group.
    bool stopped = false;
    bool on_mirror = false;                     // It is a <mirror>, or depends on one.
    std::set<std::size_t> followers;            // These resources can run only where this one runs.
    std::int64_t probe_score = infinite_score;  // This is the least score that a failing probe costs.
    std::array<std::int64_t, 2> scores{};
    std::array<bool, 2> allowed{};  // A location constraint has a score of 0 or more for the node.
    std::vector<Element> checks;    // These become health checks of the group.
    std::vector<Element> fences;

    // Only a clone that is not promoted somewhere runs independently of any owner.
    bool plain_clone() const { return cloned && !promotable; }
};

// One side of a colocation or order constraint.
struct Reference {
    std::vector<std::size_t> primitives;  // They are in their start order.
    std::string qualifier;                // This is the role or the action, in lower case.
};

struct Relation {
    Statement* statement = nullptr;
    Reference first;
    Reference second;
    bool is_order = false;
    std::int64_t score = infinite_score;  // An optional order has the score 0.
    bool first_follows = false;           // This is a colocation of two resources, whose direction is therefore clear.
    bool symmetrical = true;              // An order also applies in reverse to the opposite action.
};

class PacemakerCluster {
public:
    PacemakerCluster(Statement& root, Draft& draft) : root_(root), draft_(draft) {}
    void translate();

private:
    // pacemaker.cpp
    void add_settings(Statement& owner, std::string_view kind, Settings& settings);
    void read_properties();
    void read_nodes();
    void read_primitives();
    void read_containers();
    std::optional<std::size_t> node_index(std::string const& name) const;

    // pacemaker_agents.cpp
    void translate_agent(Primitive& primitive);
    void translate_as_ocf(Primitive& primitive);
    void add_parameter(Element& owner, std::string const& name, Statement const& pair);
    void protect(Primitive& primitive);

    // pacemaker_operations.cpp
    void translate_operations(Primitive& primitive);
    void translate_operation(Statement& operation, Primitive& primitive);
    void translate_meta(Primitive& primitive);

    // pacemaker_fencing.cpp
    void translate_fences();
    void add_fence(Primitive& device, std::size_t node, std::string const& plug);
    std::map<std::size_t, std::string> fence_targets(Primitive& device);
    void apply_fencing_levels();

    // pacemaker_locations.cpp
    void read_location(Statement& location);
    void read_location_for(Statement& location, std::string const& role, std::vector<std::size_t> const& targets);
    void read_location_rule(Statement& rule, std::string const& role, std::vector<std::size_t> const& targets);
    bool accept_role(Statement& constraint, std::string const& role, std::vector<std::size_t> const& targets);
    void report_partial_ban(std::vector<std::size_t> const& members, std::size_t node, Element const& group);
    void report_lost_scores(std::vector<std::size_t> const& members, std::int64_t inertia, Element const& group);
    bool has_location(std::size_t member);
    void add_score(std::vector<std::size_t> const& targets, std::size_t node, std::int64_t score);
    void place_group(std::vector<std::size_t> const& members, Element& group);

    // pacemaker_probes.cpp
    bool add_probe_checks(Statement& rule, std::string const& attribute, std::vector<std::size_t> const& targets);

    // pacemaker_groups.cpp
    std::vector<std::size_t> resolve(std::string const& id, Statement& constraint);
    std::vector<std::vector<Reference>> reference_sets(Statement& constraint, bool is_order);
    void read_relation(Statement& constraint, bool is_order);
    std::size_t representative(std::size_t index);
    void join(std::size_t one, std::size_t other);
    bool confine_following_clone(Relation const& relation);
    void confine_following_clones();
    void form_groups();
    void join_related();
    bool add_dependency(std::size_t dependent, std::size_t needed);
    void order_groups(Relation const& order, std::size_t dependent, std::size_t needed);
    void apply_order(Relation const& order);
    void apply_colocation(Relation const& colocation);
    void follow_replica(Relation const& colocation);
    void report_tighter_colocation(Relation const& colocation);
    void relate_groups(Relation const& relation, std::size_t subject, char const* attribute, std::string const& value);
    void write_groups();
    void write_group(std::vector<std::size_t> const& members, Element& group);

    Statement& root_;
    Draft& draft_;
    std::map<std::string, Statement*> sets_by_id_;
    Settings properties_;
    Settings operation_defaults_;
    std::string default_timeout_;
    bool fencing_enabled_ = true;
    bool had_fencing_ = false;  // Pacemaker had fence devices in use, whether or not they can be translated.
    std::vector<Primitive> primitives_;
    std::map<std::string, std::vector<std::size_t>> members_;  // The key is the id of a primitive, a group or a clone.
    std::vector<Relation> relations_;
    std::map<std::size_t, Element> groups_;  // The key is the index of the group's representative.
};

// INFINITY and crm's spellings of it are `infinite_score`.
std::optional<std::int64_t> parse_score(std::string const& text);
// Pacemaker's "90", "2m" or "PT1M" as a duration of clusterd. Other text is returned unchanged, so that validation reports it.
std::string pacemaker_duration(std::string const& text);

}  // namespace clusterd::importing

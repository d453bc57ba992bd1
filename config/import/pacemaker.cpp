// Imports Pacemaker: reads the properties, the nodes and the resources, and calls the other steps in their order.
#include "clusterd/core/model/text.hpp"
#include "config/import/formats.hpp"
#include "config/import/pacemaker_cluster.hpp"
#include "config/import/pacemaker_syntax.hpp"
#include "config/import/pasted_text.hpp"
#include "config/import/repeated_sets.hpp"
#include "config/text/characters.hpp"
#include "config/text/spelling.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

constexpr std::size_t most_primitives = 2000;

constexpr KnownKeywords known_pacemaker_keywords[] = {
    {"dc-version cluster-infrastructure last-lrm-refresh have-watchdog expected-quorum-votes node-pending-timeout", Level::ignored,
     "this is Pacemaker's own bookkeeping"},
    {"cluster-recheck-interval dc-deadtime cluster-delay batch-limit migration-limit node-action-limit pe-* election-timeout "
     "shutdown-escalation crmd-* transition-delay join-* stop-orphan-* concurrent-fencing record-pending load-threshold "
     "cluster-ipc-limit enable-acl resource-discovery $score",
     Level::ignored, "this tunes Pacemaker's own daemons"},
    {"no-quorum-policy", Level::ignored,
     "the third vote decides which node continues, and a node without quorum stops its resources"},
    {"stonith-* startup-fencing priority-fencing-delay fence-reaction", Level::ignored,
     "clusterd has no such setting; the <fence> elements and the third vote determine fencing"},
    {"clone-node-max master-node-max promoted-node-max notify interleave ordered clone-min globally-unique clone-max master-max "
     "promoted-max",
     Level::ignored, "a clone always has one instance on each node, and at most one is promoted"},
    {"default-action-timeout timeout", Level::ignored, "an operation without its own timeout gets clusterd's default"},
    {"start-failure-is-fatal", Level::note, "a failed start counts against the resource's restart limit, like any other failure"},
    {"failure-timeout", Level::ignored, "clusterd forgets a failure after the period of <restart>, by default 15 minutes"},
    {"resource-stickiness default-resource-stickiness resource_stickiness", Level::ignored,
     "a running group stays on its node unless the group has the attribute 'failback'"},
    {"priority", Level::ignored, "clusterd always starts all groups"},
    {"multiple-active requires", Level::note, "clusterd's permits decide where a resource may run, and stop it everywhere else"},
    {"utilization placement-strategy", Level::note,
     "clusterd does not place groups by capacity. One node must be able to run all groups"},
    {"target-role is-managed migration-threshold maintenance critical", Level::ignored,
     "this applies to no resource of the result"},
    {"symmetrical", Level::note, "an order always applies to the start and, in reverse, to the stop"},
    {"description", Level::ignored, "this is a comment"},
    {"template", Level::ignored, "no resource uses this template"},
    {"move", Level::differs, "the import keeps the constraint that pcs 0.10 leaves behind, but later versions remove it"},
    {"tag", Level::ignored, "clusterd has no tags"},
    {"alert", Level::differs, "clusterd's <alert> passes other variables than Pacemaker. Adapt the script and add an <alert>"},
    {"acl_* user role", Level::note, "user groups control who may use clusterctl"},
    {"rsc_ticket", Level::differs, "clusterd has no tickets for clusters at several sites"},
    {"bundle", Level::differs, "bundles have no translation. Write a <container> and an <ip-address>"},
    {"xml", Level::differs, "XML inside crm's text is not read. Import the output of 'cibadmin --query' instead"},
    {"allow-migrate", Level::differs, "clusterd has no live migration; a move stops the resource and starts it on the other node"},
};

Statement parse_pacemaker(InputFile const& file, Format format, Draft& draft) {
    if (format == Format::keepalived) throw Refusal{{file.path}, "this is a keepalived.conf. Use 'clusterctl import FILE'"};
    if (format == Format::cib) return parse_cib(file);
    std::vector<Finding> findings;
    InputFile const plain = with_plain_characters(file, PastedFor::pacemaker, findings);
    for (Finding const& finding : findings) draft.report(finding.place, finding.level, finding.message);
    try {
        if (format == Format::commands) return parse_commands(plain, draft);
        return format == Format::pcs_config ? parse_pcs_config(plain, draft) : parse_crm(plain);
    } catch (Refusal& refusal) {
        std::string_view text = plain.text;
        for (int line = 1; line < refusal.place.line; ++line) pop_line(text);
        if (auto const odd = first_character(pop_line(text), CharacterClass::fullwidth); odd && refusal.place.line > 0)
            refusal.message += ". The line has " + character_advice(*odd);
        throw;
    }
}

}  // namespace

std::string Settings::peek(std::string const& name) const {
    auto const found = pairs.find(name);
    return found == pairs.end() ? "" : found->second->word();
}

Statement* Settings::take(std::string const& name) {
    auto const found = pairs.find(name);
    if (found == pairs.end()) return nullptr;
    if (found->second->fate != Fate::listed) found->second->fate = Fate::consumed;
    return found->second;
}

std::string Settings::take_value(std::string const& name, std::string const& fallback) {
    Statement const* const pair = take(name);
    return pair != nullptr && !pair->word().empty() ? pair->word() : fallback;
}

bool Settings::only(std::string_view names, std::string_view more_names) const {
    return std::all_of(pairs.begin(), pairs.end(),
                       [&](auto const& pair) { return is_one_of(pair.first, names) || is_one_of(pair.first, more_names); });
}

std::optional<std::int64_t> parse_score(std::string const& text) {
    std::string const lower = ascii_lower(text);
    if (is_one_of(lower, "inf +inf infinity +infinity mandatory")) return infinite_score;
    if (is_one_of(lower, "-inf -infinity")) return -infinite_score;
    if (lower == "advisory") return 0;
    auto const number = whole_number(text);
    if (!number) return std::nullopt;
    return std::clamp(*number, -infinite_score, infinite_score);
}

std::string pacemaker_duration(std::string const& text) {
    return standard_duration(whole_number(text) ? text + "s" : text).value_or(text);
}

void PacemakerCluster::add_settings(Statement& owner, std::string_view kind, Settings& settings) {
    draft_.spend(owner.children.size());
    std::vector<Statement*> sets = owner.take_all(kind);
    for (Statement*& set : sets) {
        draft_.spend(10 * set->children.size());
        Statement* const reference = set->take("$id-ref");
        if (reference == nullptr) continue;
        if (auto const found = sets_by_id_.find(reference->word()); found != sets_by_id_.end())
            set = found->second;
        else
            draft_.list(*reference, Level::differs, "no set has this id");
        draft_.spend(10 * set->children.size());
    }
    std::multimap<std::int64_t, Statement*, std::greater<>> by_score;
    for (Statement* const set : sets) {
        std::int64_t const score = parse_score(set->take_word("$score")).value_or(0);
        // Pacemaker reads the set with this id before all others.
        by_score.emplace(set->word() == "cib-bootstrap-options" ? infinite_score + 1 : score, set);
    }
    for (auto const& [score, set] : by_score) {
        if (set->take("$rule") != nullptr) draft_.list(*set, Level::differs, "these values depend on a rule, and are left out");
        if (set->fate == Fate::listed) continue;
        // Within one set of crm's text, the last value of a name is the one that crm keeps.
        for (auto pair = set->children.rbegin(); pair != set->children.rend(); ++pair) {
            if (pair->keyword.starts_with('$')) continue;
            bool const shadowed = !settings.pairs.emplace(pair->keyword, &*pair).second;
            if (shadowed && pair->fate == Fate::pending) pair->fate = Fate::overridden;
        }
    }
}

void PacemakerCluster::read_properties() {
    merge_repeated_sets(root_);
    for (Statement& owner : root_.children)
        for (Statement& set : owner.children)
            if (is_one_of(set.keyword, "instance_attributes meta_attributes")) sets_by_id_.emplace(set.word(), &set);
    add_settings(root_, "cluster_property_set", properties_);
    draft_.cluster_name = properties_.take_value("cluster-name", draft_.cluster_name);
    fencing_enabled_ = is_true(properties_.take_value("stonith-enabled", "true"));
    for (char const* const name : {"maintenance-mode", "stop-all-resources"}) {
        if (Statement* const mode = properties_.take(name); mode != nullptr && is_true(mode->word()))
            draft_.list(*mode, Level::note, "this is a temporary state, and is not carried over. clusterd starts the groups");
    }
    for (auto const& [name, pair] : properties_.pairs)
        if (name.ends_with("_REPL_INFO")) draft_.list(*pair, Level::ignored, "the agent stores this value itself");
    for (Statement* const defaults : root_.take_all("op_defaults")) add_settings(*defaults, "meta_attributes", operation_defaults_);
}

std::optional<std::size_t> PacemakerCluster::node_index(std::string const& name) const {
    auto const short_name = [](std::string const& text) { return ascii_lower(text.substr(0, text.find('.'))); };
    for (std::size_t index = 0; index < draft_.nodes.size(); ++index)
        if (draft_.nodes[index].name == name) return index;
    for (std::size_t index = 0; index < draft_.nodes.size() && !parse_address(name); ++index)
        if (short_name(draft_.nodes[index].name) == short_name(name)) return index;
    return std::nullopt;
}

void PacemakerCluster::read_nodes() {
    draft_.nodes = draft_.options().nodes;
    for (Statement* const node : root_.take_all("node")) {
        std::string const name = node->take_word("uname", node->word());
        node->words = {name};
        std::vector<std::string> addresses;
        for (Statement const* const address : node->take_all("addr")) addresses.push_back(address->word());
        bool const is_member = is_one_of(node->take_word("type", "member"), "member normal");
        if (is_member && !node_index(name) && draft_.nodes.size() < 2) draft_.nodes.push_back({name, addresses});
        if (!is_member || !node_index(name)) {
            draft_.list(*node, Level::differs,
                        "this node is left out, because the cluster's two nodes are others. Choose them with --node");
            continue;
        }
        Settings attributes;
        add_settings(*node, "instance_attributes", attributes);
        for (auto const& [attribute, pair] : attributes.pairs) {
            if (is_one_of(attribute, "standby maintenance") && is_true(pair->word()))
                draft_.list(*pair, Level::note, "this is a temporary state, and is not carried over. Use 'clusterctl pause'");
            else
                draft_.list(*pair, Level::ignored, "clusterd's nodes have no configured attributes");
        }
    }
    while (draft_.nodes.size() < 2) draft_.nodes.push_back({"node" + std::to_string(draft_.nodes.size() + 1), {}});
    for (NodeAddresses const& node : draft_.nodes) draft_.unique_name(node.name);
}

void PacemakerCluster::read_primitives() {
    std::map<std::string, Statement*> templates;
    for (Statement& statement : root_.children)
        if (statement.keyword == "template") templates.emplace(statement.word(), &statement);
    for (Statement* const statement : root_.take_all("primitive")) {
        if (primitives_.size() == most_primitives)
            throw Refusal{statement->place, "there are more than 2,000 resources, which is the limit"};
        if (!members_.emplace(statement->word(), std::vector{primitives_.size()}).second)
            throw Refusal{statement->place, statement->label() + " is defined twice. Remove one definition"};
        Primitive& primitive = primitives_.emplace_back();
        primitive.statement = statement;
        primitive.joined = primitives_.size() - 1;
        if (auto const found = templates.find(statement->take_word("template")); found != templates.end()) {
            primitive.base = found->second;
            primitive.base->fate = Fate::consumed;
        }
        for (Statement* const source : {statement, primitive.base}) {
            if (source == nullptr) continue;
            primitive.standard = source->take_word("class", primitive.standard);
            primitive.provider = source->take_word("provider", primitive.provider);
            primitive.type = source->take_word("type", primitive.type);
            add_settings(*source, "instance_attributes", primitive.parameters);
            add_settings(*source, "meta_attributes", primitive.meta);
        }
    }
}

// Groups come first, because a clone may contain a group. The members inherit the settings of their container.
void PacemakerCluster::read_containers() {
    for (char const* const keyword : {"group", "clone", "master"}) {
        for (Statement* const container : root_.take_all(keyword)) {
            std::vector<std::size_t> members;
            for (Statement* const member : container->take_all("member")) {
                std::vector<std::size_t> const found = resolve(member->word(), *member);
                members.insert(members.end(), found.begin(), found.end());
            }
            for (std::size_t const index : members) {
                Primitive& primitive = primitives_[index];
                add_settings(*container, "instance_attributes", primitive.parameters);
                add_settings(*container, "meta_attributes", primitive.meta);
                if (container->keyword == "group") primitive.group = container;
                primitive.cloned = container->keyword != "group";
                bool const declared_promotable = is_true(primitive.meta.take_value("promotable"));
                primitive.promotable = declared_promotable || container->keyword == "master";
            }
            members_.emplace(container->word(), members);
        }
    }
    for (Statement* const defaults : root_.take_all("rsc_defaults"))
        for (Primitive& primitive : primitives_) add_settings(*defaults, "meta_attributes", primitive.meta);
}

void PacemakerCluster::translate() {
    read_properties();
    read_nodes();
    read_primitives();
    if (primitives_.empty())
        throw Refusal{draft_.whole_file(),
                      "the configuration has no primitive, or deletes all of them again, so there is nothing to import"};
    read_containers();
    for (Primitive& primitive : primitives_) translate_agent(primitive);
    for (Statement* const location : root_.take_all("rsc_location")) read_location(*location);
    translate_fences();
    for (Primitive& primitive : primitives_) {
        if (primitive.kind != Primitive::Kind::resource) continue;
        translate_operations(primitive);
        translate_meta(primitive);
    }
    for (Statement* const colocation : root_.take_all("rsc_colocation")) read_relation(*colocation, false);
    for (Statement* const order : root_.take_all("rsc_order")) read_relation(*order, true);
    form_groups();
    write_groups();
    draft_.list_rest(root_, known_pacemaker_keywords);
}

Result<Imported> import_pacemaker(InputFile const& file, ImportOptions const& options) {
    auto const format = recognise_format(file);
    if (!format) return format.failure();
    try {
        Draft draft(options, file.path);
        Statement root = parse_pacemaker(decoded_input(file), *format, draft);
        PacemakerCluster(root, draft).translate();
        return draft.finish();
    } catch (Refusal const& refusal) {
        return refusal.error();
    }
}

}  // namespace clusterd::importing

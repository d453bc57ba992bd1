#include "clusterd/diagnosis/replication_json.hpp"

#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/overruled_change.hpp"
#include "clusterd/diagnosis/comparison_status.hpp"
#include "clusterd/diagnosis/outside_replicas.hpp"
#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <array>
#include <utility>

namespace clusterd {
namespace {

constexpr auto copy_state_flags = std::to_array<std::pair<std::string_view, bool CopyState::*>>({
    {"has_data", &CopyState::has_data},
    {"streaming", &CopyState::streaming},
    {"needs_rebuild", &CopyState::needs_rebuild},
    {"cannot_start", &CopyState::cannot_start},
    {"foreign", &CopyState::foreign},
    {"foreign_server", &CopyState::foreign_server},
    {"unverified", &CopyState::unverified},
    {"commits_blocked", &CopyState::commits_blocked},
});

// The members that come from attributes. No other attribute may be shown, because some carry secrets.
constexpr auto copy_text_members = std::to_array<std::pair<char const*, char const*>>({
    {"obstacle", copy_obstacle_key},
    {"hindrance", copy_hindrance_key},
    {"restart_pending", restart_pending_key},
    {"restart_first", restart_first_key},
    {"uncopied", uncopied_key},
    {"unreadable", unreadable_key},
    {"overruled_change", overruled_change_key},
    {"disputed", "disputed"},
    {"refuses", copy_refuses_key},
    {"refusal", copy_refusal_key},
    {"lock_wait", lock_wait_key},
    {"damage", copy_damage_key},
    {"failed_start", failed_start_key},
});
constexpr auto copy_flag_members = std::to_array<std::pair<char const*, char const*>>({
    {"incomplete", copy_incomplete_key},
    {"applying", copy_applying_key},
    {"replay_open_ended", replay_open_ended_key},
});
constexpr auto copy_number_members = std::to_array<std::pair<char const*, char const*>>({
    {"replay_bytes", replay_bytes_key},
    {"replay_ms", replay_ms_key},
    {"replay_lag_ms", replay_lag_ms_key},
});

boost::json::object copy_status_json(std::string const& node, CopyStatus const& copy) {
    using boost::json::value;
    boost::json::object out{{"node", node},
                            {"role", spell(copy.state.role)},
                            {"current", copy.current},
                            {"kept", copy.kept},
                            {"undecided", copy.undecided},
                            {"chosen", copy.chosen},
                            {"warning", copy.state.warning},
                            {"outdated_since", copy.outdated_since_ms == 0 ? value() : value(rfc3339(copy.outdated_since_ms))},
                            {"lag_bytes", copy.lag_bytes < 0 ? value() : value(copy.lag_bytes)},
                            {"progress", copy.state.message},
                            {"port", copy.state.port == 0 ? value() : value(copy.state.port)}};
    for (auto const& [name, member] : copy_state_flags) out[name] = copy.state.*member;
    for (auto const& [name, key] : copy_number_members)
        out[name] = copy.state.attributes.contains(key) ? value(copy_number(copy.state.attributes, key)) : value();
    for (auto const& [name, key] : copy_text_members)
        out[name] = json_fields::text_or_null(copy_property(copy.state.attributes, key));
    for (auto const& [name, key] : copy_flag_members) out[name] = copy.state.attributes.contains(key);
    add_outside_replicas_json(copy.state, out);
    return out;
}

// A value that a later version has added is read as the enumeration's first value.
template <class Enum>
Enum spelled_as(std::string const& text, Enum last) {
    for (int number = 0; number <= static_cast<int>(last); ++number)
        if (spell(static_cast<Enum>(number)) == text) return static_cast<Enum>(number);
    return Enum{};
}

NodeIndex copy_node_named(Status const& status, json_fields::Fields const& in, std::string_view member) {
    std::string const name = in.text(member);
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        if (status.nodes[at(node)].name == name) return node;
    throw json_fields::Bad(in.path(member) + ": '" + name + "' is not one of the two nodes");
}

CopyStatus read_copy_status(json_fields::Fields const& in) {
    CopyStatus copy;
    copy.state.role = spelled_as(in.text("role"), CopyRole::primary);
    copy.state.message = in.text_or_null("progress");
    if (in.has("port")) copy.state.port = static_cast<std::uint16_t>(in.count("port"));
    for (auto const& [name, member] : copy_state_flags) copy.state.*member = in.has(name) && in.flag(name);
    for (auto const& [name, key] : copy_text_members)
        if (in.has(name)) copy.state.attributes[key] = in.text(name);
    for (auto const& [name, key] : copy_number_members)
        if (in.has(name)) copy.state.attributes[key] = std::to_string(in.count(name));
    for (auto const& [name, key] : copy_flag_members)
        if (in.has(name) && in.flag(name)) copy.state.attributes[key] = "1";
    read_outside_replicas(in, copy.state);
    copy.current = in.flag("current");
    copy.kept = in.flag("kept");
    copy.undecided = in.has("undecided") && in.flag("undecided");
    copy.chosen = in.has("chosen") && in.flag("chosen");
    if (in.has("warning")) copy.state.warning = in.text("warning");
    copy.outdated_since_ms = parse_rfc3339(in.text_or_null("outdated_since")).value_or(0);
    if (in.has("lag_bytes")) copy.lag_bytes = in.integer("lag_bytes");
    return copy;
}

}  // namespace

boost::json::object replication_json(Status const& status, std::string const& resource) {
    using boost::json::value;
    ReplicationStatus const& replication = status.replicated.at(resource);
    auto const name_or_null = [&](std::optional<NodeIndex> node) { return node ? value(status.nodes[at(*node)].name) : value(); };
    boost::json::array copies;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
        copies.emplace_back(copy_status_json(status.nodes[at(node)].name, replication.copies[at(node)]));
    return {{"mode", spell(replication.spec.mode)},
            {"max_loss_ms", to_ms(replication.spec.max_loss)},
            {"accepts_loss", replication.spec.accepts_loss},
            {"by_agent", replication.by_agent},
            {"primary", name_or_null(primary_of(replication))},
            {"last_primary", name_or_null(replication.last_primary)},
            {"copies", std::move(copies)},
            {"comparison", comparison_json(replication)},
            {"summary", ReplicationText(status, resource, rfc3339).summary()}};
}

ReplicationStatus read_replication(Status const& status, json_fields::Fields const& in) {
    ReplicationStatus replication;
    replication.spec.mode = spelled_as(in.text("mode"), ReplicationMode::async);
    replication.spec.max_loss = std::chrono::milliseconds(in.small("max_loss_ms"));
    replication.spec.accepts_loss = in.flag("accepts_loss");
    replication.by_agent = in.flag("by_agent");
    if (in.has("last_primary")) replication.last_primary = copy_node_named(status, in, "last_primary");
    in.each("copies", [&](json_fields::Fields const& copy) {
        replication.copies[at(copy_node_named(status, copy, "node"))] = read_copy_status(copy);
    });
    read_comparison(in, replication);
    return replication;
}

}  // namespace clusterd

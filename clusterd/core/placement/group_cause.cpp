#include "clusterd/core/placement/group_cause.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {
namespace {

// A stored form has a placeholder for each field:
//
//   %n  node        %v  survivor        %r  subject, if it is a name        %s  subject, if it may be any text
//   %d  detail      %f  failovers       %l  failover_limit
//
// Names and numbers contain no spaces, which keeps the forms apart whatever the free text is.
struct StoredCauseForm {
    GroupCause::Kind kind;
    std::string_view text;
};

// Never reword these texts. To change what people read, edit catalogue/placement.inc.
constexpr StoredCauseForm stored_cause_forms[] = {
    {GroupCause::Kind::first_start, "first start"},
    {GroupCause::Kind::moved, "moved by an operator"},
    {GroupCause::Kind::moved_by_force, "moved by %s with --force"},
    {GroupCause::Kind::moved_by_user, "moved by %s"},
    {GroupCause::Kind::node_lost, "%n is gone"},
    {GroupCause::Kind::newest_replica_lost,
     "%n is gone, and the copy of %s on %v lacks what was written there since the two were apart"},
    {GroupCause::Kind::target_unavailable, "%n can't take it any more"},
    {GroupCause::Kind::node_stopping, "%n is being stopped"},
    {GroupCause::Kind::node_stepping_down, "%n can't stop something and gives up"},
    {GroupCause::Kind::replica_outdated, "the copy of %s on %n is old"},
    {GroupCause::Kind::not_possible, "not possible on %n"},
    {GroupCause::Kind::failback_to_preferred, "failback: %n is preferred and back"},
    {GroupCause::Kind::failback_to_keep_apart, "failback: %n is back, and the group is to be kept apart"},
    {GroupCause::Kind::resource_blocked, "%r is blocked on %n (%d)"},
    {GroupCause::Kind::resource_failed, "%r failed on %n"},
    {GroupCause::Kind::resource_failed_counted, "%r failed on %n (failover %f of %l)"},
    {GroupCause::Kind::node_drained, "%n is paused and drained"},
    {GroupCause::Kind::node_resumed, "%n is resumed: the group goes back"},
    {GroupCause::Kind::follows_replica, "follows the replica of %r to %n"},
    {GroupCause::Kind::follows_primary, "follows the primary of %r to %n"},
    {GroupCause::Kind::checks_fail, "check %r is failing on %n"},
    {GroupCause::Kind::stays_with, "stays with %r"},
    {GroupCause::Kind::warm_start_failed, "%r did not start on %n (%d)"},
    {GroupCause::Kind::unknown, "%d"},
};

std::string cause_field(GroupCause const& cause, char placeholder) {
    switch (placeholder) {
        case 'n':
            return cause.node;
        case 'v':
            return cause.survivor;
        case 'd':
            return cause.detail;
        case 'f':
            return std::to_string(cause.failovers);
        case 'l':
            return std::to_string(cause.failover_limit);
        default:
            return cause.subject;
    }
}

// Returns false if the field is a number and the value is not.
bool set_cause_field(GroupCause& cause, char placeholder, std::string_view value) {
    if (placeholder == 'f' || placeholder == 'l') {
        char const* const end = value.data() + value.size();
        auto const parsed = std::from_chars(value.data(), end, placeholder == 'f' ? cause.failovers : cause.failover_limit);
        return parsed.ec == std::errc{} && parsed.ptr == end;
    }
    if (placeholder == 'n') cause.node = value;
    if (placeholder == 'v') cause.survivor = value;
    if (placeholder == 'd') cause.detail = value;
    if (placeholder == 'r' || placeholder == 's') cause.subject = value;
    return true;
}

// Each field takes the longest text with which the rest of the form still matches.
bool match_cause_form(std::string_view form, std::string_view stored, GroupCause& cause) {
    std::size_t const literal = form.find('%');
    if (literal == std::string_view::npos) return form == stored;
    if (!stored.starts_with(form.substr(0, literal))) return false;
    char const placeholder = form[literal + 1];
    form.remove_prefix(literal + 2);
    stored.remove_prefix(literal);
    bool const any_text = placeholder == 's' || placeholder == 'd';
    std::size_t const longest = any_text ? stored.size() : std::min(stored.find(' '), stored.size());
    for (std::size_t length = longest + 1; length-- > 0;)
        if (match_cause_form(form, stored.substr(length), cause))
            return set_cause_field(cause, placeholder, stored.substr(0, length));
    return false;
}

}  // namespace

std::string encode_cause(GroupCause const& cause) {
    std::string_view const form = std::ranges::find(stored_cause_forms, cause.kind, &StoredCauseForm::kind)->text;
    std::string stored;
    for (std::size_t position = 0; position < form.size(); ++position) {
        if (form[position] == '%')
            stored += cause_field(cause, form[++position]);
        else
            stored += form[position];
    }
    return stored;
}

GroupCause decode_cause(std::string_view stored) {
    for (StoredCauseForm const& form : stored_cause_forms)
        if (GroupCause cause{form.kind}; match_cause_form(form.text, stored, cause)) return cause;
    return {};  // Not reached, because the last form matches any text.
}

Reason reason_for(GroupCause const& cause) {
    using Kind = GroupCause::Kind;
    switch (cause.kind) {
        case Kind::unknown:
            break;
        case Kind::first_start:
            return reasons::cause_first_start();
        case Kind::node_lost:
            return reasons::cause_node_lost(cause.node);
        case Kind::newest_replica_lost:
            return reasons::cause_newest_replica_lost(cause.node, cause.subject, cause.survivor);
        case Kind::target_unavailable:
            return reasons::cause_target_unavailable(cause.node);
        case Kind::node_stopping:
            return reasons::cause_node_stopping(cause.node);
        case Kind::node_stepping_down:
            return reasons::cause_node_stepping_down(cause.node);
        case Kind::replica_outdated:
            return reasons::cause_replica_outdated(cause.subject, cause.node);
        case Kind::not_possible:
            return reasons::cause_not_possible(cause.node);
        case Kind::failback_to_preferred:
            return reasons::cause_failback_to_preferred(cause.node);
        case Kind::failback_to_keep_apart:
            return reasons::cause_failback_to_keep_apart(cause.node);
        case Kind::resource_blocked:
            return reasons::cause_resource_blocked(cause.subject, cause.node, cause.detail);
        case Kind::resource_failed:
            return reasons::cause_resource_failed(cause.subject, cause.node);
        case Kind::resource_failed_counted:
            return reasons::cause_resource_failed_counted(cause.subject, cause.node, cause.failovers, cause.failover_limit);
        case Kind::checks_fail:
            return reasons::cause_checks_fail(cause.subject, cause.node);
        case Kind::stays_with:
            return reasons::cause_stays_with(cause.subject);
        case Kind::moved:
            return reasons::cause_moved();
        case Kind::moved_by_user:
            return reasons::cause_moved_by_user(cause.subject);
        case Kind::moved_by_force:
            return reasons::cause_moved_by_force(cause.subject);
        case Kind::warm_start_failed:
            return reasons::move_start_failed(cause.subject, cause.node, cause.detail);
        case Kind::node_drained:
            return reasons::cause_node_drained(cause.node);
        case Kind::node_resumed:
            return reasons::cause_node_resumed(cause.node);
        case Kind::follows_replica:
            return reasons::cause_follows_replica(cause.subject, cause.node);
        case Kind::follows_primary:
            return reasons::cause_follows_primary(cause.subject, cause.node);
    }
    return {};
}

std::string describe_cause(std::string_view stored) {
    Reason const reason = reason_for(decode_cause(stored));
    return reason ? text_of(reason) : std::string(stored);
}

bool is_planned_move(std::string const& cause) {
    GroupCause::Kind const kind = decode_cause(cause).kind;
    return kind == GroupCause::Kind::node_stopping || kind == GroupCause::Kind::moved_by_force || is_optional_move(cause);
}

bool is_optional_move(std::string const& cause) {
    switch (decode_cause(cause).kind) {
        case GroupCause::Kind::moved:
        case GroupCause::Kind::moved_by_user:
        case GroupCause::Kind::node_drained:
        case GroupCause::Kind::node_resumed:
        case GroupCause::Kind::failback_to_preferred:
        case GroupCause::Kind::failback_to_keep_apart:
            return true;
        default:
            return false;
    }
}

}  // namespace clusterd

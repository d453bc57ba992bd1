#include "clusterd/diagnosis/role_endpoints.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/diagnosis/replication_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace clusterd {
namespace {

// Like Patroni, this ignores a limit that it cannot read.
bool is_within_lag_limit(CopyStatus const& copy, std::string_view target) {
    std::size_t const found = std::min(target.find("?lag="), target.find("&lag="));
    if (found == std::string_view::npos) return true;
    std::string_view value = target.substr(target.find('=', found) + 1);
    value = value.substr(0, value.find('&'));
    std::uint64_t limit = 0;
    auto const [end, error] = std::from_chars(value.data(), value.data() + value.size(), limit);
    std::map<std::string_view, unsigned> const shifts{{"", 0}, {"B", 0}, {"kB", 10}, {"MB", 20}, {"GB", 30}, {"TB", 40}};
    auto const unit = shifts.find(value.substr(static_cast<std::size_t>(end - value.data())));
    if (error != std::errc() || unit == shifts.end() || limit > (UINT64_MAX >> unit->second)) return true;
    auto const unconfirmed = static_cast<std::uint64_t>(std::max<std::int64_t>(copy.lag_bytes, 0));
    return unconfirmed + copy_number(copy.state.attributes, replay_bytes_key) <= limit << unit->second;
}

}  // namespace

RoleResponse role_response(Status const& status, std::string const& resource, std::string_view target) {
    auto const found = status.replicated.find(resource);
    ReplicationStatus const replication = found == status.replicated.end() ? ReplicationStatus{} : found->second;
    CopyStatus const& copy = replication.copies[at(status.self)];
    CopyRole const role = copy.state.role;
    auto const group = std::ranges::find(status.groups, replication.group, &GroupStatus::name);
    bool const runs = role == CopyRole::primary || role == CopyRole::replica;
    bool const leader = holds_permit(status) && group != status.groups.end() && group->owner == status.self;
    bool const primary = leader && role == CopyRole::primary;
    // Any other read-only server may have very old data, or different data.
    bool const replica = role == CopyRole::replica && (copy.state.streaming || (copy.current && holds_permit(status)));
    bool const recent = replica && is_within_lag_limit(copy, target);
    bool const synchronous = replica && copy.current && mode_for_clients(status, resource) != ReplicationMode::async;
    std::map<std::string_view, bool> const paths{
        {"/", primary},
        {"/primary", primary},
        {"/master", primary},
        {"/read-write", primary},
        {"/leader", primary},
        {"/standby-leader", false},
        {"/replica", recent},
        {"/read-only", primary || recent},
        {"/sync", synchronous},
        {"/synchronous", synchronous},
        {"/read-only-sync", primary || synchronous},
        {"/async", recent && !synchronous},
        {"/asynchronous", recent && !synchronous},
        {"/health", runs},
        {"/readiness", primary || recent},
        {"/liveness", true},
        {"/patroni", true},
    };
    std::string_view path = target.substr(0, target.find('?'));
    if (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    if (!paths.contains(path)) return {404, R"({"error": "unknown path; use /primary, /replica or /health"})"};
    return {paths.at(path) ? 200U : 503U,
            fmt::format(R"({{"state": "{}", "role": "{}"{}}})", runs ? "running" : spell(role), runs ? spell(role) : "unknown",
                        copy.state.attributes.contains(restart_pending_key) ? R"(, "pending_restart": true)" : "")};
}

}  // namespace clusterd

// See report.hpp. Layout: "CREP" u8 version, then the fields in the order of core/model/report.hpp; lists with a u32 count.
#include "clusterd/wire/report.hpp"

#include "clusterd/wire/bytes.hpp"
#include "clusterd/wire/copies.hpp"
#include "clusterd/wire/outage_key.hpp"

#include <algorithm>
#include <vector>

namespace clusterd {
namespace {

constexpr std::string_view magic = "CREP";
constexpr std::uint8_t version = 1;
// A blocked resource is listed among the failed groups under this key. No group can have that name, so a peer that does not know
// the flag ignores the entry.
constexpr std::string_view blocked_key = "!blocked";
constexpr std::string_view probation_key = "!new", failed_probation_key = "!new-failed";  // Likewise.
constexpr std::string_view held_key = "!held", fault_follows_key = "!fault-follows", shutdown_key = "!shutdown", disabled_key = "!disabled", shared_fault_key = "!shared-fault";
constexpr std::size_t most_group_checks = 64, all_check_messages = 1u << 20;
constexpr std::size_t all_messages = 4u << 20;  // bytes of them together: a report must fit into one frame, also when thousands have failed

void write_resource(wire::Writer& w, ResourceReport const& r, std::size_t longest_message) {
    auto const& [state, stopped, health, since_wall_ms, restarts, retry_wall_ms, message, blocked, probation, held, fault_follows, disabled, shared_fault, crashes, stay, stays_until_wall_ms] = r;  // a new field doesn't compile
    w.enumeration(state);
    w.boolean(stopped);
    w.enumeration(health);
    w.i64(since_wall_ms);
    w.i32(restarts);
    w.i64(retry_wall_ms);
    w.string(wire::clip(message, longest_message));
}

ResourceReport read_resource(wire::Reader& r) {
    ResourceReport report;
    report.state = r.enumeration(ResourceState::unknown);
    report.stopped = r.boolean();
    report.health = r.enumeration(Health::unknown);
    report.since_wall_ms = r.i64();
    report.restarts_in_window = r.i32();
    report.retry_wall_ms = r.i64();
    report.message = r.string(wire::max_message);
    return report;
}

void write_group_checks(wire::Writer& w, std::map<std::string, std::vector<GroupCheckReport>> const& groups) {
    std::size_t count = 1;
    for (auto const& [group, results] : groups) count += results.size();
    std::size_t const longest = std::min<std::size_t>(500, all_check_messages / count);
    w.count(groups.size());
    for (auto const& [group, results] : groups) {
        w.string(group);
        w.count(results.size());
        for (auto const& [state, settling, since_wall_ms, message] : results) {
            w.enumeration(state);
            w.boolean(settling);
            w.i64(since_wall_ms);
            w.string(wire::clip(message, longest));
        }
    }
}

void read_group_checks(wire::Reader& r, std::map<std::string, std::vector<GroupCheckReport>>& groups) {
    for (std::size_t n = r.count(wire::max_groups, 8); n > 0 && r.ok(); --n) {
        std::vector<GroupCheckReport>& results = groups[r.string(wire::max_name)];
        results.assign(r.count(most_group_checks, 14), {});
        for (GroupCheckReport& result : results) {
            result.state = r.enumeration(CheckState::unknown);
            result.settling = r.boolean();
            result.since_wall_ms = r.i64();
            result.message = r.string(wire::max_message);
        }
    }
    if (groups.empty()) r.fail("the list of group checks is present but empty");
}

}  // namespace

std::string encode_report(Report const& report) {
    wire::Writer w;
    w.raw(magic);
    w.u8(version);
    auto const& [node, incarnation, sequence, under, leaving, giving_up, resources, failed_groups, copies, group_checks, shuts_down] = report;
    w.enumeration(node);
    w.u64(incarnation);
    w.u64(sequence);
    w.decision_id(under);
    w.boolean(leaving);
    w.boolean(giving_up);
    w.count(resources.size());
    std::size_t const longest = std::min(wire::max_message, all_messages / std::max<std::size_t>(resources.size(), 1));
    for (auto const& [name, resource] : resources) w.string(name), write_resource(w, resource, longest);
    std::vector<std::pair<std::string, std::string_view>> flags;
    auto const flag = [&](std::string_view key, std::string_view name) {
        if (report.failed_groups.size() + flags.size() < wire::max_groups) flags.emplace_back(key, name);
    };
    if (shuts_down) flag(shutdown_key, "");
    for (auto const& [name, resource] : resources) {
        if (resource.blocked) flag(blocked_key, name);
        if (resource.held) flag(held_key, name);
        if (resource.disabled) flag(disabled_key, name);
        if (resource.shared_fault) flag(shared_fault_key, name);
        if (resource.crashes != 0 || resource.stay != Stay::none) flag(wire::outage_key(resource), name);
        if (resource.fault_follows) flag(fault_follows_key, name);
        if (resource.probation != Probation::none) flag(resource.probation == Probation::failed ? failed_probation_key : probation_key, name);
    }
    w.count(failed_groups.size() + flags.size());
    for (auto const& [group, resource] : failed_groups) w.string(group), w.string(resource);
    for (auto const& [key, name] : flags) w.string(key), w.string(name);
    if (copies.empty() && group_checks.empty()) return w.take();  // Without these, a peer of the first release can read the report.
    w.count(copies.size());
    for (auto const& [name, copy] : copies) w.string(name), wire::write_copy(w, copy);
    if (!group_checks.empty()) write_group_checks(w, group_checks);
    return w.take();
}

Result<Report> decode_report(std::string_view bytes) {
    wire::Reader r(bytes);
    if (r.raw(magic.size()) != magic) return Error{"a report can't be read: the report has no valid header"};
    if (std::uint8_t const v = r.u8(); r.ok() && v != version)
        return Error{"a report can't be read: the format is version " + std::to_string(v) + ", this program knows version " +
                     std::to_string(version) + "; install the same clusterd on both nodes"};
    Report report;
    report.node = r.node();
    report.incarnation = r.u64();
    report.sequence = r.u64();
    report.under = r.decision_id();
    report.leaving = r.boolean();
    report.giving_up = r.boolean();
    for (std::size_t n = r.count(wire::max_resources, 31); n > 0 && r.ok(); --n) {
        std::string name = r.string(wire::max_name);
        report.resources[std::move(name)] = read_resource(r);
    }
    for (std::size_t n = r.count(wire::max_groups, 8); n > 0 && r.ok(); --n) {
        std::string group = r.string(wire::max_name);
        std::string resource = r.string(wire::max_name);
        auto const flagged = report.resources.find(resource);
        bool const is_flag = group == blocked_key || group == probation_key || group == failed_probation_key || group == held_key || group == fault_follows_key || group == disabled_key || group == shared_fault_key || wire::is_outage_key(group);
        if (group == shutdown_key) report.shuts_down = true;
        else if (!is_flag) report.failed_groups[std::move(group)] = std::move(resource);
        else if (flagged == report.resources.end()) continue;
        else if (wire::is_outage_key(group)) wire::read_outage_key(group, flagged->second);
        else if (group == held_key) flagged->second.held = true;
        else if (group == disabled_key) flagged->second.disabled = true;
        else if (group == shared_fault_key) flagged->second.shared_fault = true;
        else if (group == fault_follows_key) flagged->second.fault_follows = true;
        else if (group == blocked_key) flagged->second.blocked = true;
        else flagged->second.probation = group == probation_key ? Probation::begun : Probation::failed;
    }
    if (r.left() != 0) {
        for (std::size_t n = r.count(wire::max_groups, 40); n > 0 && r.ok(); --n) wire::read_copy(r, report.copies[r.string(wire::max_name)]);
        if (r.left() != 0) read_group_checks(r, report.group_checks);
        else if (report.copies.empty()) r.fail("the list of copies is present but empty");
    }
    if (auto const end = r.finish("a report"); !end) return Error{end.error()};
    return report;
}

}  // namespace clusterd

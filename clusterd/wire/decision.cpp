// See decision.hpp. Layout: "CDEC" u8 version, then the fields in the order of core/model/decision.hpp; lists with a u32 count.
// Version 2 has the resources that make way and the groups in maintenance behind it all, version 3 the configuration's origin and what
// comes back unless it is confirmed behind these, version 4 the copies of mirrored disks that are old, version 5 the copies of replicated resources; without any of it, the lower version is written,
// which an older clusterd reads. Version 6 adds a change of the timing, the links or the third vote that is in progress, and version 7 the last node's watched disk.
#include "clusterd/wire/decision.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/bytes.hpp"
#include "clusterd/wire/copies.hpp"
#include "clusterd/wire/transition.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::string_view magic = "CDEC";
constexpr std::uint8_t version = 1, version_more = 2, version_origin = 3, version_copies = 4, version_replicas = 5, version_transition = 6, version_last_node = 7;

constexpr std::size_t least_group = 28;  // bytes: an empty name, four of one byte each, and five empty lists or texts

enum : std::uint8_t { wanted_online = 1, away_by_failure = 2, has_draining_to = 4, has_drained_from = 8, all_flags = 15 };

// A resource on probation is listed among the `fail` orders, with this prefix. No resource can have such a name.
constexpr char probation_prefix = '?';

std::map<std::string, std::uint64_t> with_probations(std::map<std::string, std::uint64_t> orders, std::set<std::string> const& resources) {
    for (std::string const& resource : resources)
        if (orders.size() < wire::max_resources) orders.emplace(probation_prefix + resource, 0);
    return orders;
}

// Holds and pins are listed in the same way. The value of a hold is four times its time plus its phase, and otherwise a node.
constexpr char hold_prefix = '=', disabled_prefix = '~';  // The second sorts after the first.
constexpr char held_replica_key[] = "@held-replica", pin_key[] = "@pinned";

std::map<std::string, std::uint64_t> with_holds(std::map<std::string, std::uint64_t> orders, GroupDecision const& group) {
    auto const add = [&orders](std::string name, std::uint64_t value) {
        if (orders.size() < wire::max_resources) orders.emplace(std::move(name), value);
    };
    if (group.pinned_to) add(pin_key, at(*group.pinned_to));
    if (group.held_replica) add(held_replica_key, at(*group.held_replica));
    for (auto const& [resource, hold] : group.holds) add(hold_prefix + resource, static_cast<std::uint64_t>(hold.since_wall_ms) * 4 + static_cast<std::uint64_t>(hold.phase));
    for (auto const& [resource, hold] : group.holds)
        if (hold.disabled_on) add(disabled_prefix + resource, at(*hold.disabled_on));
    return orders;
}

void write_orders(wire::Writer& w, std::map<std::string, std::uint64_t> const& orders) {
    w.count(orders.size());
    for (auto const& [resource, counter] : orders) w.string(resource), w.u64(counter);
}

void write_group(wire::Writer& w, GroupDecision const& g) {
    // A new field doesn't compile.
    auto const& [owner, wanted, held, draining_to, cause, away, drained_from, failovers, maintenance_until, fail_orders, reset_orders, on_probation, holds, held_replica, pinned_to] = g;
    (void)maintenance_until;  // behind all groups
    w.enumeration(owner);
    w.u8(static_cast<std::uint8_t>((wanted ? wanted_online : 0) | (away ? away_by_failure : 0) |
                                   (draining_to ? has_draining_to : 0) | (drained_from ? has_drained_from : 0)));
    w.enumeration(draining_to.value_or(NodeIndex::a));
    w.enumeration(drained_from.value_or(NodeIndex::a));
    w.count(held.size());
    for (auto const& resource : held) w.string(resource);
    w.string(wire::clip(cause, wire::max_message));
    // The ledger is bounded by the failover limit in practice; were it not, its newest entries are the ones that count.
    std::size_t const skip = failovers.size() > wire::max_ledger ? failovers.size() - wire::max_ledger : 0;
    w.count(failovers.size() - skip);
    for (std::size_t i = skip; i < failovers.size(); ++i) {
        w.i64(failovers[i].wall_ms);
        w.enumeration(failovers[i].from);
        w.string(failovers[i].resource);
    }
    write_orders(w, with_probations(with_holds(fail_orders, g), on_probation));
    write_orders(w, reset_orders);
}

std::map<std::string, std::uint64_t> read_orders(wire::Reader& r) {
    std::map<std::string, std::uint64_t> orders;
    for (std::size_t n = r.count(wire::max_resources, 12); n > 0 && r.ok(); --n) {
        std::string name = r.string(wire::max_name);
        orders[std::move(name)] = r.u64();
    }
    return orders;
}

GroupDecision read_group(wire::Reader& r) {
    GroupDecision g;
    g.owner = r.node();
    std::uint8_t const flags = r.u8();
    if (flags > all_flags) r.fail("unknown flags of a group");
    g.wanted_online = flags & wanted_online;
    g.away_by_failure = flags & away_by_failure;
    NodeIndex const draining_to = r.node();
    NodeIndex const drained_from = r.node();
    if (flags & has_draining_to) g.draining_to = draining_to;
    if (flags & has_drained_from) g.drained_from = drained_from;
    for (std::size_t n = r.count(wire::max_resources, 4); n > 0 && r.ok(); --n) g.held_offline.insert(r.string(wire::max_name));
    g.cause = r.string(wire::max_message);
    for (std::size_t n = r.count(wire::max_ledger, 13); n > 0 && r.ok(); --n) {
        LedgerEntry e;
        e.wall_ms = r.i64();
        e.from = r.node();
        e.resource = r.string(wire::max_name);
        g.failovers.push_back(std::move(e));
    }
    for (auto const& [name, counter] : read_orders(r)) {
        if (name.starts_with(probation_prefix)) g.on_probation.insert(name.substr(1));
        else if (name.starts_with(hold_prefix)) g.holds[name.substr(1)] = {static_cast<std::int64_t>(counter / 4), static_cast<Hold::Phase>(counter % 4)};
        else if (name.starts_with(disabled_prefix) && g.holds.contains(name.substr(1))) g.holds[name.substr(1)].disabled_on = counter == 0 ? NodeIndex::a : NodeIndex::b;
        else if (name == held_replica_key || name == pin_key) (name == pin_key ? g.pinned_to : g.held_replica) = counter == 0 ? NodeIndex::a : NodeIndex::b;
        else g.fail_orders.emplace(name, counter);
    }
    g.reset_orders = read_orders(r);
    return g;
}

// `groups`: all of them, or those that are to be told.
std::string encode(Decision const& d, std::map<std::string, GroupDecision> const& groups) {
    wire::Writer w;
    w.raw(magic);
    auto const& [id, cluster, stores, all_groups, making_way, paused, losses, origin, unconfirmed, old_copies, copies, transition, watched_disk, config] = d;
    (void)all_groups;
    auto const maintained = static_cast<std::size_t>(std::count_if(groups.begin(), groups.end(), [](auto const& g) { return g.second.maintenance_until != 0; }));
    bool const has_transition = transition.in_progress() || watched_disk != 0;
    bool const has_copies = !old_copies.empty() || !copies.empty() || has_transition;
    bool const has_origin = has_copies || origin != ConfigOrigin{} || unconfirmed != Unconfirmed{};
    bool const more = has_origin || !making_way.empty() || maintained != 0;
    w.u8(watched_disk != 0 ? version_last_node : has_transition ? version_transition : !copies.empty() ? version_replicas : has_copies ? version_copies : has_origin ? version_origin : more ? version_more : version);
    w.decision_id(id);
    w.bytes(cluster);
    for (StoreId const store : stores) w.u64(store);
    for (bool const p : paused) w.boolean(p);
    for (auto const& times : losses) {
        std::size_t const skip = times.size() > wire::max_ledger ? times.size() - wire::max_ledger : 0;
        w.count(times.size() - skip);
        for (std::size_t i = skip; i < times.size(); ++i) w.i64(times[i]);
    }
    w.bytes(config ? config->hash : Hash{});
    w.count(groups.size());
    for (auto const& [name, group] : groups) w.string(name), write_group(w, group);
    if (!more) return w.take();
    w.count(making_way.size());
    for (auto const& resource : making_way) w.string(resource);
    w.count(maintained);
    for (auto const& [name, group] : groups)
        if (group.maintenance_until != 0) w.string(name), w.i64(group.maintenance_until);
    if (!has_origin) return w.take();
    w.u64(origin.revision);
    w.i64(origin.wall_ms);
    w.string(wire::clip(origin.user, wire::max_name));
    w.string(wire::clip(origin.reason, wire::max_message));
    w.i64(unconfirmed.until_wall_ms);
    w.i64(unconfirmed.for_ms);
    w.string(unconfirmed.previous_xml);
    if (!has_copies) return w.take();
    w.count(old_copies.size());
    for (auto const& [mirror, old] : old_copies) w.string(mirror), w.enumeration(old.node), w.i64(old.since_wall_ms), w.string(old.mark);
    if (copies.empty() && !has_transition) return w.take();
    w.count(copies.size());
    for (auto const& [resource, record] : copies) w.string(resource), wire::write_copy(w, record);
    if (has_transition) wire::write_transition(w, transition);
    if (watched_disk != 0) w.u64(watched_disk);
    return w.take();
}

}  // namespace

std::string encode_decision(Decision const& d) { return encode(d, d.groups); }

std::string encode_decision_change(Decision const& before, Decision const& d) {
    std::map<std::string, GroupDecision> changed;
    std::vector<std::string const*> gone;
    for (auto const& [name, group] : d.groups)
        if (auto const old = before.groups.find(name); old == before.groups.end() || old->second != group) changed.emplace(name, group);
    for (auto const& [name, group] : before.groups)
        if (!d.groups.contains(name)) gone.push_back(&name);
    wire::Writer w;
    w.decision_id(before.id);
    w.string(encode(d, changed));
    w.count(gone.size());
    for (std::string const* name : gone) w.string(*name);
    return w.take();
}

Result<DecodedDecision> decode_decision_change(std::string_view bytes, Decision const& before) {
    wire::Reader r(bytes);
    DecisionId const follows = r.decision_id();
    std::uint32_t const size = r.u32();
    auto decoded = decode_decision(r.raw(size));
    if (!decoded) return decoded;
    if (follows != before.id) return Error{"a change to cluster state version " + std::to_string(follows.term) + "/" + std::to_string(follows.index) + " can't be read: this node does not have that version"};
    auto& groups = decoded->decision.groups;
    for (auto const& [name, group] : before.groups) groups.try_emplace(name, group);
    for (std::size_t n = r.count(wire::max_groups, 4); n > 0 && r.ok(); --n) groups.erase(r.string(wire::max_name));
    if (auto const end = r.finish("a cluster state update"); !end) return Error{end.error()};
    return decoded;
}

Result<DecodedDecision> decode_decision(std::string_view bytes) {
    wire::Reader r(bytes);
    if (r.raw(magic.size()) != magic) return Error{"the cluster state can't be read: the data has no valid header"};
    std::uint8_t const v = r.u8();
    if (v > version_last_node) return error_of(reasons::newer_format("the decision", int{v}, int{version_last_node}));
    if (r.ok() && v < version)
        return Error{"the cluster state can't be read: the format is version " + std::to_string(v) + ", this program knows versions up to " +
                     std::to_string(version_last_node) + "; install the same clusterd on both nodes"};
    DecodedDecision out;
    Decision& d = out.decision;
    d.id = r.decision_id();
    d.cluster = r.bytes<16>();
    for (StoreId& store : d.stores) store = r.u64();
    for (bool& paused : d.paused) paused = r.boolean();
    for (auto& times : d.losses)
        for (std::size_t n = r.count(wire::max_ledger, 8); n > 0 && r.ok(); --n) times.push_back(r.i64());
    out.config = r.bytes<32>();
    for (std::size_t n = r.count(wire::max_groups, least_group); n > 0 && r.ok(); --n) {
        std::string name = r.string(wire::max_name);
        d.groups[std::move(name)] = read_group(r);
    }
    if (v >= version_more) {
        for (std::size_t n = r.count(wire::max_resources, 4); n > 0 && r.ok(); --n) d.making_way.insert(r.string(wire::max_name));
        for (std::size_t n = r.count(wire::max_groups, 12); n > 0 && r.ok(); --n) {
            auto const group = d.groups.find(r.string(wire::max_name));
            std::int64_t const until = r.i64();
            if (r.ok() && (group == d.groups.end() || until == 0)) r.fail("maintenance is recorded for a group that does not exist, or has no end time");
            else if (r.ok()) group->second.maintenance_until = until;
        }
    }
    if (v >= version_origin) {
        d.origin.revision = r.u64();
        d.origin.wall_ms = r.i64();
        d.origin.user = r.string(wire::max_name);
        d.origin.reason = r.string(wire::max_message);
        d.unconfirmed.until_wall_ms = r.i64();
        d.unconfirmed.for_ms = r.i64();
        d.unconfirmed.previous_xml = r.string(longest_unconfirmed_xml);
        if (r.ok() && (d.unconfirmed.until_wall_ms < 0 || d.unconfirmed.for_ms < 0 || (d.unconfirmed.until_wall_ms == 0) != d.unconfirmed.previous_xml.empty()))
            r.fail("a rollback needs a deadline and a previous configuration, but only one of the two is present");
    }
    if (v >= version_copies) {
        for (std::size_t n = r.count(wire::max_resources, 17); n > 0 && r.ok(); --n) {
            OldCopy& old = d.old_copies[r.string(wire::max_name)];
            old.node = r.node();
            old.since_wall_ms = r.i64();
            old.mark = r.string(wire::max_name);
        }
    }
    if (v >= version_replicas)
        for (std::size_t n = r.count(wire::max_groups, 28); n > 0 && r.ok(); --n) wire::read_copy(r, d.copies[r.string(wire::max_name)]);
    if (v >= version_transition) d.transition = wire::read_transition(r);
    if (v >= version_last_node) d.watched_disk = r.u64();
    if (auto const end = r.finish("the cluster state"); !end) return Error{end.error()};
    return out;
}

}  // namespace clusterd

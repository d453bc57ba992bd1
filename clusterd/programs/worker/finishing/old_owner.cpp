#include "clusterd/programs/worker/finishing/old_owner.hpp"

#include "clusterd/adapters/connections/connection_keeper.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/finishing/graceful_close.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"

#include <algorithm>

namespace clusterd::finishing {
namespace {

// Until a client has taken note of the announcement, its packets still come here and must be passed on.
constexpr Duration time_for_announcements = std::chrono::seconds(1);
// Each count also releases the SYNs that were on their way to the log group when the address arrived.
constexpr Duration first_count_after = std::chrono::milliseconds(10);
constexpr Duration between_counts = std::chrono::milliseconds(200);

std::vector<std::string> encode_lists(connections::ConnectionsByAddress const& lists) {
    std::vector<std::string> texts;
    for (auto const& [address, list] : lists) {
        connections::ListUpdate update{address, connections::ListUpdate::Kind::add, {}};
        for (connections::Connection const& connection : list) {
            update.connections.push_back(connection);
            if (update.connections.size() < connections::most_connections_per_update) continue;
            texts.push_back(encode_list_update(update));
            update.connections.clear();
        }
        texts.push_back(encode_list_update(update));
    }
    return texts;
}

}  // namespace

OldOwner::Departure* OldOwner::find(Ticket ticket) {
    auto const found = departures_.find(ticket);
    return found == departures_.end() ? nullptr : &found->second;
}

void OldOwner::perform(effect::FinishConnections const& order) {
    auto const ticket = static_cast<Ticket>(order.ticket);
    if (!order.begin) {
        Departure const* const departure = find(ticket);
        bool const is_unprepared = departure != nullptr && departure->until == forever;
        return is_unprepared ? fail(ticket, "the preparation was interrupted or took too long") : end(ticket);
    }
    FinishingGroup const& group = shared_.groups.at(order.group);
    departures_.emplace(ticket, Departure{order.group, group, shared_.context.recorder.history().failover_mark()});
    if (!shared_.post.has_peer()) return fail(ticket, "the other node is not connected");
    if (shared_.parts.enforcement.relies_on_lifetimes()) return fail(ticket, "the address firewall (nftables) is not available");
    shared_.with_relay([this, ticket, group, name = order.group](Relay& relay) -> Completion {
        auto const open = relay.leave(group.addresses(), group.limit);
        if (!open) return [this, ticket, why = open.error()] { fail(ticket, why); };
        Message message{Step::open, name, ticket, static_cast<std::int64_t>(open->in_use), {}, encode_lists(open->lists)};
        return [this, message = std::move(message)] { listed(message); };
    });
}

void OldOwner::listed(Message const& open) {
    Departure* const departure = find(open.ticket);
    if (departure == nullptr) return;
    departure->connections = open.connections;
    shared_.tell_peer(open);
}

void OldOwner::take(Message const& message) {
    Departure* const departure = find(message.ticket);
    if (departure == nullptr) return;
    if (message.step == Step::ready)
        return message.text.empty() ? peer_is_ready(message.ticket, *departure) : fail(message.ticket, message.text);
    auto const address = parse_address(message.text);
    if (!address || !departure->arrived.insert(*address).second) return;
    shared_.with_relay([address = *address](Relay& relay) -> Completion {
        relay.release_syns(address);
        return {};
    });
    departure->earliest_end = shared_.now() + time_for_announcements;
    count_after(message.ticket, first_count_after);
}

void OldOwner::peer_is_ready(Ticket ticket, Departure& departure) {
    departure.until = shared_.now() + departure.group.limit;
    count_after(ticket, between_counts);
    keep_open(departure.group.addresses(), true);
    shared_.parts.queue.dispatch(event::FinishingChanged{static_cast<std::uint64_t>(ticket), true});
}

void OldOwner::keep_open(Addresses const& addresses, bool keep) const {
    for (IpAddress const& address : addresses) {
        shared_.parts.enforcement.set_address_finishing(format_address(address), keep);
        shared_.parts.keeper.spare(address, keep);
    }
}

void OldOwner::count_after(Ticket ticket, Duration delay) {
    if (Departure* const departure = find(ticket))
        departure->timer = shared_.context.loop.at(shared_.now() + delay, [this, ticket] { count(ticket); });
}

void OldOwner::count(Ticket ticket) {
    Departure const& departure = departures_.at(ticket);
    shared_.with_relay(
        [this, ticket, addresses = departure.group.addresses(), arrived = departure.arrived](Relay& relay) -> Completion {
            for (IpAddress const& address : arrived) relay.release_syns(address);
            Instant const began = boot_now();
            auto const open = relay.count_open(addresses);
            return [this, ticket, open, took = boot_now() - began] { counted(ticket, open, took); };
        });
}

void OldOwner::counted(Ticket ticket, Result<std::size_t> const& open, Duration took) {
    Departure* const departure = find(ticket);
    if (departure == nullptr) return;
    if (!open) return fail(ticket, open.error());
    auto const connections = static_cast<std::int64_t>(*open);
    if (std::exchange(departure->connections, connections) != connections)
        shared_.tell_peer({Step::count, departure->name, ticket, connections});
    if (*open == 0 && shared_.now() >= departure->earliest_end && departure->starts.empty()) return end(ticket);
    bool const is_half_time = !departure->arrived.empty() && shared_.now() + departure->group.limit / 2 >= departure->until;
    if (*open != 0 && is_half_time && departure->starts.empty() && !departure->reloads)
        departure->reloads = ask_servers_to_close(shared_.context, departure->name);
    count_after(ticket, std::clamp(9 * took, between_counts, 10 * between_counts));
}

void OldOwner::resource_starts(effect::ResourceAction const& start) {
    for (auto& [ticket, departure] : departures_) {
        auto const found = departure.group.by_resource.find(start.resource);
        if (found == departure.group.by_resource.end()) continue;
        departure.starts.insert(start.action);
        shared_.with_relay([address = found->second](Relay& relay) -> Completion {
            relay.accept_again(address);
            return {};
        });
    }
}

// The rules admit new connections again, so from here on the gate must close when the address stops.
void OldOwner::resource_changed(event::ResourceChanged const& changed) {
    for (auto const& [ticket, departure] : departures_) {
        auto const found = departure.group.by_resource.find(changed.resource);
        if (found == departure.group.by_resource.end() || !departure.starts.contains(changed.action)) continue;
        keep_open({found->second}, false);
        if (changed.state != ResourceState::online) return end(ticket);
    }
}

void OldOwner::fail(Ticket ticket, std::string const& why) {
    if (Departure const* const departure = find(ticket))
        record(Severity::warning, departure->name, reasons::connections_cannot_finish(own_name(), why));
    end(ticket);
}

void OldOwner::end_all() {
    while (!departures_.empty()) end(departures_.begin()->first);
}

void OldOwner::end(Ticket ticket) {
    auto const entry = departures_.extract(ticket);
    if (!entry) return;
    // The gate normally stays open until the resets have been sent.
    if (shared_.context.node.resume_state().role != Role::joined) keep_open(entry.mapped().group.addresses(), false);
    entry.mapped().timer.reset();
    entry.mapped().reloads.reset();
    auto const departure = std::make_shared<Departure const>(std::move(entry.mapped()));
    shared_.with_relay([this, ticket, departure](Relay& relay) -> Completion {
        return [this, ticket, departure, reset = relay.end_leaving(departure->group.addresses())] {
            ended(ticket, *departure, reset);
        };
    });
}

void OldOwner::ended(Ticket ticket, Departure const& departure, std::size_t reset) {
    keep_open(departure.group.addresses(), false);
    // A server that has stopped or died has closed its connections before they could be counted.
    if (departure.starts.empty() && departure.until != forever)
        reset = std::max(reset, static_cast<std::size_t>(departure.connections));
    auto const broken = departure.until == forever ? departure.connections : static_cast<std::int64_t>(reset);
    resets_.add(departure.name, departure.history_mark, reset);
    shared_.tell_peer({Step::ended, departure.name, ticket, broken});
    std::string const counted = std::to_string(reset) + (reset == 1 ? " connection" : " connections");
    if (reset != 0 && shared_.now() >= departure.until)
        record(Severity::info, departure.name,
               reasons::connections_outlived_move(own_name(), counted, format_duration(departure.group.limit)));
    else if (reset != 0)
        record(Severity::warning, departure.name, reasons::connections_ended_early(own_name(), counted));
    else if (departure.starts.empty() && !departure.arrived.empty())
        record(Severity::info, departure.name, reasons::connections_finished(own_name()));
    shared_.parts.queue.dispatch(event::FinishingChanged{static_cast<std::uint64_t>(ticket), false});
}

std::optional<FinishingStatus> OldOwner::status_of(std::string const& group) const {
    for (auto const& [ticket, departure] : departures_)
        if (departure.name == group && departure.until != forever)
            return FinishingStatus{shared_.context.self, departure.connections,
                                   to_ms(std::max(departure.until - shared_.now(), Duration{0}))};
    return std::nullopt;
}

void OldOwner::record(Severity severity, std::string const& group, Reason const& reason) const {
    shared_.context.recorder.record(record_of(severity, EventKind::note, reason, {.group = group}));
}

std::string const& OldOwner::own_name() const {
    return shared_.context.node.spec().nodes[at(shared_.context.self)].name;
}

}  // namespace clusterd::finishing

// See farewell.hpp.
#include "clusterd/core/membership/farewell.hpp"

#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/model/transition.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// After a permit, the peer takes over without the mark. systemd waits for the farewell before it restarts clusterd.
constexpr Duration longest_farewell = std::chrono::milliseconds(1500);

// A membership that has just started listens for the peer before it uses the disk. The farewell must use the disk first.
Now before_listening(Now now, Timing const& timing) {
    now.mono = now.mono - timing.suspect;
    return now;
}

Timing timing_of_farewell(Farewell::Start const& start) {
    return timing_in_force(start.stored.get(), start.stored->config->spec);
}

}  // namespace

ResourceSpec const* unverifiable_resource(Decision const& decision) {
    for (GroupSpec const& group : decision.config->spec.groups) {
        auto const decided = decision.groups.find(group.name);
        // In maintenance, an administrator may have started anything by hand.
        bool const in_maintenance = decided != decision.groups.end() && decided->second.maintenance_until != 0;
        for (ResourceSpec const& resource : group.resources) {
            bool const has_own_copy = resource.traits.mirrored || resource.traits.copied || resource.traits.replicated;
            if (in_maintenance || has_own_copy || waits_for_fence(resource)) return &resource;
        }
    }
    return nullptr;
}

Farewell::Farewell(Start const& start, Now now)
    : membership_({start.self, start.incarnation, start.store, true}, start.terms,
                  before_listening(now, timing_of_farewell(start))),
      timing_(timing_of_farewell(start)),
      next_tick_(now.mono),
      until_(now.mono + std::min(timing_.permit, longest_farewell)) {
    Decision const& stored = *start.stored;
    Membership::Surroundings around;
    around.timing = timing_;
    around.newest = stored.id;
    around.cluster = stored.cluster;
    around.listed = stored.stores;
    around.anything_running = false;
    membership_.observe(around);
    membership_.abstain();
    bool const have_votes = stored.stores[at(start.self)] == start.store && stored.stores[at(Voter::quorum_disk)] != 0;
    if (have_votes && start.all_verified_stopped && unverifiable_resource(stored) == nullptr) progress_ = Progress::marking;
}

Effects Farewell::step(Now now, Event const& event) {
    Effects out;
    if (is_over(now)) return out;
    if (auto const* received = std::get_if<event::HeartbeatReceived>(&event)) hear(received->heartbeat);
    if (progress_ == Progress::marking) mark(now, event, out);
    if (now.mono >= next_tick_) {
        next_tick_ = std::min(now.mono + timing_.heartbeat, until_);
        owes_heartbeat_ = true;
    }
    // The peer that reads the slot without the mark would look again only after a tenth of a permit.
    if (progress_ == Progress::marked && owes_heartbeat_ && now.mono > heartbeat_.sent) {
        owes_heartbeat_ = false;
        heartbeat_.sent = now.mono;
        out.emplace_back(effect::SendHeartbeat{heartbeat_});
    }
    return out;
}

void Farewell::mark(Now now, Event const& event, Effects& out) {
    Effects wanted;
    if (auto const* read = std::get_if<event::DiskReadDone>(&event)) {
        if (read->ok && read->disk != membership_.surroundings().listed[at(Voter::quorum_disk)]) {
            progress_ = Progress::refused;
            return;
        }
        membership_.on_read(now, *read, wanted);
    } else if (auto const* cycle = std::get_if<event::CycleDone>(&event)) {
        if (cycle->ok) {
            progress_ = Progress::marked;
            until_ = std::min(until_, now.mono + 3 * timing_.heartbeat);  // If the peer is down, the restart must not wait long.
            next_tick_ = std::min(next_tick_, until_);
            return;
        }
        membership_.on_cycle(now, *cycle, wanted);
    } else {
        membership_.advance(now, wanted);
    }
    for (Effect& each : wanted) {
        if (auto* first = std::get_if<effect::SendHeartbeat>(&each)) {
            first->heartbeat.echo = heartbeat_.echo;
            heartbeat_ = first->heartbeat;
        } else {
            out.push_back(std::move(each));
        }
    }
}

// The peer accepts a new incarnation once that has echoed a heartbeat which the killed one never received.
void Farewell::hear(Heartbeat const& heartbeat) {
    if (progress_ == Progress::marked && heartbeat.echo.incarnation == membership_.incarnation()) progress_ = Progress::peer_knows;
    if (heartbeat.incarnation == heartbeat_.echo.incarnation && heartbeat.sent <= heartbeat_.echo.sent) return;
    // Later echoes wait for the next tick, so that the two nodes cannot answer each other without a pause.
    owes_heartbeat_ = owes_heartbeat_ || heartbeat.incarnation != heartbeat_.echo.incarnation;
    heartbeat_.echo = {heartbeat.incarnation, heartbeat.sent};
}

}  // namespace clusterd

#include "clusterd/programs/worker/reach/reach_watch.hpp"

#include "clusterd/core/node/client_reach.hpp"
#include "clusterd/wire/reach_message.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration reach_round_length = std::chrono::seconds(1);
constexpr Duration pause_between_reach_rounds = std::chrono::seconds(4), pause_without_addresses = std::chrono::seconds(59);
constexpr int most_answers_per_round = 4096;  // A flood must not hold up the loop.

}  // namespace

void ReachWatch::after_step(Instant now) {
    DecisionId const decision = id_of(uses_.node.decision());  // It may add an address, or make this node the standby.
    if (std::exchange(followed_, decision) != decision && watches_addresses()) hurry();
    bool const was_joined = std::exchange(is_joined_, uses_.node.resume_state().role == Role::joined);
    if (was_joined == is_joined_) return;
    if (was_joined) return router_.note_parted(now);
    router_.note_joined();
    hurry();
}

void ReachWatch::take_peer_round(std::string_view json) {
    auto round = parse_reach(json);
    if (!round) return;
    round->node = other(self_);
    uses_.queue.dispatch(std::move(*round));
    if (watches_addresses() && uses_.node.reach().needs_quick_rounds()) hurry();
}

bool ReachWatch::watches_addresses() const {
    return !uses_.floating.empty();
}

void ReachWatch::hurry() {
    if (!is_in_round_) timer_ = uses_.loop.at(uses_.loop.now().mono, [this] { begin_round(); });
}

void ReachWatch::begin_round() {
    Instant const now = uses_.loop.now().mono;
    is_in_round_ = true;
    if (watches_addresses() || router_.decides_who_goes_first()) router_.begin_round(now);
    choose_addresses();
    for (auto& [place, each] : probes_) probe(place, each);
    for (auto& [link, entrance] : entrances_)
        if (!entrance.arrivals) entrance.arrivals = net::Arrivals::open(link, own_addresses());
    timer_ = uses_.loop.at(now + reach_round_length, [this] { end_round(); });
}

// The sockets stay open from round to round, because closing a packet socket is slow.
void ReachWatch::choose_addresses() {
    for (auto& [place, each] : probes_) each.asked.clear();
    for (auto& [link, entrance] : entrances_) entrance.resources.clear();
    DecisionPtr const decision = watches_addresses() ? uses_.node.decision() : nullptr;
    std::size_t count = 0;
    for (AddressKeeper::Address const& address : uses_.floating) {
        if (!decision || ++count > most_probed_addresses) break;
        auto const placed = decision->groups.find(address.group);
        auto const interface = uses_.interfaces.find(address.interface);
        if (placed == decision->groups.end() || !placed->second.wanted_online || !interface || !interface->resolves) continue;
        if (!address.ask || placed->second.held_offline.contains(address.resource)) continue;
        if (placed->second.owner != self_ && is_joined_ && interface->carrier)
            probes_[{interface->index, address.address.address.v6}].asked.emplace(address.address.address, address.resource);
        else if (placed->second.owner == self_ && uses_.node.reach().has_lost_router(self_))
            entrances_[interface->index].resources.push_back(address.resource);
    }
    std::erase_if(probes_, [](auto const& entry) { return entry.second.asked.empty(); });
    std::erase_if(entrances_, [](auto const& entry) { return entry.second.resources.empty(); });
}

// An address that could not be probed does not count as unanswered.
void ReachWatch::probe(Place place, Probe& probe) const {
    auto const interface = uses_.interfaces.find(place.first);
    if (interface && (!probe.listener || probe.listener->link().mac != interface->mac)) {
        net::Link const link{.index = interface->index, .name = interface->name, .resolves = true, .mac = interface->mac};
        auto opened = net::Listener::open(link, place.second);
        probe.listener = opened ? std::move(*opened) : nullptr;
    }
    if (!probe.listener) return probe.asked.clear();
    std::vector<IpAddress> wanted;
    for (auto const& [address, resource] : probe.asked) wanted.push_back(address);
    probe.listener->listen_for(wanted, {});
    for (int old = 0; old < most_answers_per_round && probe.listener->next();) ++old;
    std::erase_if(probe.asked, [&probe](auto const& entry) { return !probe.listener->ask(entry.first); });
}

std::vector<IpAddress> ReachWatch::own_addresses() const {
    std::vector<IpAddress> own;
    for (net::AddressOnLink const& each : uses_.interfaces.addresses()) {
        auto const is_it = [&each](AddressKeeper::Address const& floating) { return floating.address.address == each.address; };
        if (std::ranges::none_of(uses_.floating, is_it)) own.push_back(each.address);
    }
    return own;
}

void ReachWatch::end_round() {
    event::ReachObserved round{.node = self_};
    if (watches_addresses() || router_.decides_who_goes_first()) router_.end_round(round);
    for (auto const& [place, each] : probes_) {
        for (auto const& [address, resource] : each.asked) round.addresses[resource] = false;
        for (int answers = 0; each.listener && answers < most_answers_per_round; ++answers) {
            auto const claim = each.listener->next();
            if (!claim) break;
            if (auto const asked = each.asked.find(claim->address); asked != each.asked.end())
                round.addresses[asked->second] = true;
        }
    }
    for (auto const& [link, entrance] : entrances_) {
        if (!entrance.arrivals) continue;
        bool const arrived = entrance.arrivals->take_any();
        for (std::string const& resource : entrance.resources) round.clients[resource] = arrived;
    }
    uses_.peer.send(PeerMessage::reach, reach_json(round));
    uses_.queue.dispatch(std::move(round));
    is_in_round_ = false;
    Duration pause = pause_without_addresses;
    if (watches_addresses()) pause = uses_.node.reach().needs_quick_rounds() ? Duration{0} : pause_between_reach_rounds;
    timer_ = uses_.loop.at(uses_.loop.now().mono + pause, [this] { begin_round(); });
}

}  // namespace clusterd

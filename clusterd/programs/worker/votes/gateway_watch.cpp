// See gateway_watch.hpp.
#include "clusterd/programs/worker/votes/gateway_watch.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/third_vote.hpp"

#include <set>

namespace clusterd {
namespace {

// A joined node needs no gateway, and pings only so that the status can warn.
constexpr Duration joined_gateway_ping_interval = std::chrono::seconds(1);
constexpr int most_claims_per_round = 4096;  // A flood must not hold up the loop.

bool has_gateway_vote(Spec const& spec) {
    return spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway;
}

}  // namespace

// A callback of the pinger may lead here, so the sockets are replaced only in the next round.
void GatewayWatch::configure(std::vector<AddressKeeper::Address> const& floating) {
    Spec const& spec = uses_.node.spec();
    if (!has_gateway_vote(spec) && !pinger_) return;
    std::set<std::string> probed;
    for (GroupSpec const& group : spec.groups) {
        if (!fails_over_on_gateway(group)) continue;
        for (ResourceSpec const& resource : group.resources)
            if (is_probed_address(resource)) probed.insert(resource.name);
    }
    addresses_.clear();
    for (AddressKeeper::Address const& address : floating)
        if (probed.contains(address.resource)) addresses_.push_back(address);
    addresses_changed_ = true;
    round_.reset();
    schedule(Duration{0});
}

void GatewayWatch::after_step() {
    if (!has_gateway_vote(uses_.node.spec())) return;
    ResumeState const state = uses_.node.resume_state();
    bool const was_joined = std::exchange(joined_, state.role == Role::joined);
    if (was_joined && !joined_) schedule(Duration{0});  // The permit now depends on the next ping.
    // The first decision after a join leaves one owner. Until then, the other node may have announced the same addresses.
    bool const reunited = joined_ && id_of(uses_.node.decision()).term == state.joined_term;
    if (reunited && std::exchange(announced_in_, state.joined_term) != state.joined_term) uses_.keeper.healed();
}

void GatewayWatch::schedule(Duration delay) {
    timer_ = uses_.loop.at(uses_.loop.now().mono + delay, [this] { run_round(); });
}

void GatewayWatch::run_round() {
    finish_probes();
    if (std::exchange(addresses_changed_, false) || joined_) listeners_.clear();
    Spec const& spec = uses_.node.spec();
    if (!has_gateway_vote(spec)) return pinger_.reset();
    Instant const now = uses_.loop.now().mono;
    if (!joined_ || now - pinged_at_ >= joined_gateway_ping_interval) ping(now);
    if (!joined_) begin_probes(now);
    schedule(joined_ ? joined_gateway_ping_interval : gateway_probe_interval(spec.timing));
}

// The pinger accepts an answer only to its latest ping, so an answer always belongs to `pinged_at_`.
void GatewayWatch::ping(Instant now) {
    std::string const& gateway = uses_.node.spec().tiebreaker.gateway;
    if (!pinger_ || gateway != pinged_address_) {
        pinged_address_ = gateway;
        pinger_ = std::make_unique<Pinger>(uses_.loop, "", std::vector{gateway}, 1,
                                           [this] { uses_.queue.dispatch(event::GatewayAnswered{pinged_at_}); });
    }
    pinged_at_ = now;
    pinger_->assume(false);  // It reports only an answer that ends a silence.
    pinger_->ping();
    if (!pinger_->able() && !std::exchange(told_unable_, true))
        uses_.recorder.record(Severity::error, EventKind::start_warning, reasons::gateway_cannot_be_pinged(pinger_->why_unable()));
}

bool GatewayWatch::peer_may_run(std::string const& group) const {
    DecisionPtr const decision = uses_.node.decision();
    if (!decision || !decision->groups.contains(group)) return false;
    GroupDecision const& placed = decision->groups.at(group);
    return placed.owner != self_ || placed.draining_to || !uses_.node.resume_state().tiebreak.unbroken;
}

// Returns null if nobody could answer on the address's interface.
net::Listener* GatewayWatch::listener_for(AddressKeeper::Address const& address) {
    auto const interface = uses_.interfaces.find(address.interface);
    if (!interface || !interface->carrier || !interface->resolves) return nullptr;
    bool const ipv6 = address.address.address.v6;
    std::unique_ptr<net::Listener>& listener = listeners_[{interface->index, ipv6}];
    if (listener && listener->link().mac == interface->mac) return listener.get();
    auto opened =
        net::Listener::open({.index = interface->index, .name = interface->name, .resolves = true, .mac = interface->mac}, ipv6);
    if (!opened) return nullptr;
    listener = std::move(*opened);
    std::vector<IpAddress> wanted;
    for (AddressKeeper::Address const& each : addresses_)
        if (each.interface == address.interface && each.address.address.v6 == ipv6) wanted.push_back(each.address.address);
    listener->listen_for(wanted, {});
    return listener.get();
}

// An address that could not be probed does not count as silent.
void GatewayWatch::begin_probes(Instant now) {
    round_ = event::AddressesProbed{now, {}};
    std::set<std::string> unknown;
    for (AddressKeeper::Address const& address : addresses_) {
        if (!peer_may_run(address.group)) continue;
        net::Listener const* const listener = listener_for(address);
        bool const asked = listener != nullptr && listener->ask(address.address.address);
        (asked ? round_->silent_groups : unknown).insert(address.group);
    }
    for (std::string const& group : unknown) round_->silent_groups.erase(group);
}

void GatewayWatch::finish_probes() {
    if (!round_) return;
    event::AddressesProbed round = *std::exchange(round_, std::nullopt);
    std::set<IpAddress> answered;
    for (auto const& [place, listener] : listeners_) {
        for (int claims = 0; listener && claims < most_claims_per_round; ++claims) {
            auto const claim = listener->next();
            if (!claim) break;
            answered.insert(claim->address);
        }
    }
    for (AddressKeeper::Address const& address : addresses_)
        if (answered.contains(address.address.address)) round.silent_groups.erase(address.group);
    uses_.queue.dispatch(std::move(round));
}

}  // namespace clusterd

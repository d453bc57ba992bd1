#include "clusterd/programs/worker/votes/gateway_watch.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "config/text/interfaces.hpp"

#include <set>

namespace clusterd {
namespace {

constexpr int most_claims_per_round = 4096;  // A flood must not hold up the loop.

bool has_gateway_vote(Spec const& spec) {
    return spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway;
}

}  // namespace

// A callback of the probe may lead here, so the sockets are replaced only in the next round.
void GatewayWatch::configure(std::vector<AddressKeeper::Address> const& floating) {
    Spec const& spec = uses_.node.spec();
    if (!has_gateway_vote(spec) && !probe_) return;
    std::set<std::string> probed;
    for (GroupSpec const& group : spec.groups) {
        if (!fails_over_on_gateway(group)) continue;
        for (ResourceSpec const& resource : group.resources)
            if (is_probed_address(resource)) probed.insert(resource.name);
    }
    addresses_.clear();
    for (AddressKeeper::Address const& address : floating)
        if (probed.contains(address.resource)) addresses_.push_back(address);
    floating_.clear();
    for (AddressKeeper::Address const& address : floating) floating_.insert(address.address.address);
    addresses_changed_ = true;
    round_.reset();
    schedule(Duration{0});
}

void GatewayWatch::after_step() {
    if (!has_gateway_vote(uses_.node.spec())) return;
    ResumeState const state = uses_.node.resume_state();
    bool const was_joined = std::exchange(joined_, state.role == Role::joined);
    if (was_joined && !joined_) {
        parted_at_ = uses_.loop.now().mono;
        schedule(Duration{0});  // The silence of the addresses counts from the first probe.
    }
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
    if (!has_gateway_vote(spec)) return probe_.reset();
    Instant const now = uses_.loop.now().mono;
    probe_gateway(now);  // A joined node does so too, so that the status shows what would happen without the peer.
    if (!joined_) begin_probes(now);
    schedule(gateway_probe_interval(spec.timing));
}

void GatewayWatch::probe_gateway(Instant now) {
    Spec const& spec = uses_.node.spec();
    if (!probe_ || spec.tiebreaker.gateway != gateway_) {
        gateway_ = spec.tiebreaker.gateway;
        probe_ = std::make_unique<GatewayProbe>(uses_.loop, gateway_,
                                                [this](Instant sent) { uses_.queue.dispatch(event::GatewayAnswered{sent}); });
    }
    probe_->begin({now, spec.timing, path_to_gateway(), joined_ ? forever : parted_at_});
    if (!probe_->pinger().able() && !std::exchange(told_unable_, true))
        uses_.recorder.record(Severity::error, EventKind::start_warning,
                              reasons::gateway_cannot_be_pinged(probe_->pinger().why_unable()));
}

// A request from a floating address would announce that address.
std::optional<RouterSolicitor::Path> GatewayWatch::path_to_gateway() const {
    auto const gateway = parse_address(gateway_);
    if (!gateway) return std::nullopt;
    for (net::AddressOnLink const& own : uses_.interfaces.addresses()) {
        if (!in_subnet(*gateway, {own.address, own.prefix}) || floating_.contains(own.address)) continue;
        auto const interface = uses_.interfaces.find(own.link);
        if (interface && interface->carrier && interface->resolves) return RouterSolicitor::Path{*interface, own.address, *gateway};
    }
    return std::nullopt;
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

#include "clusterd/features/tunnel/duty/tunnel_duty.hpp"

#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/tunnel/duty/tunnel_keeper.hpp"
#include "clusterd/features/tunnel/model/link_silence.hpp"
#include "clusterd/features/tunnel/model/replication_flows.hpp"
#include "clusterd/features/tunnel/model/tunnel_findings.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/key.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>

namespace clusterd::tunnel {
namespace {

using procedures::pack;
using procedures::StoredTunnel;
using procedures::TunnelLink;

constexpr Duration trial_length = std::chrono::seconds(10);
constexpr Duration longest_wait_for_tunnel = std::chrono::seconds(20);

class TunnelDuty final : public Duty {
public:
    TunnelDuty(DutyContext context, DutyPost& post)
        : context_(std::move(context)),
          post_(post),
          stored_(tunnel_message_or_empty<StoredTunnel>(file_.load())),
          own_{.flows = stored_.flows, .encrypted = stored_.encrypted} {}

    void follow() override {
        Spec const& spec = context_.node.spec();
        if (std::exchange(config_, context_.node.config()) != context_.node.config()) follow_links();
        if (DecisionPtr const decision = context_.node.decision()) {
            own_.flows = configured_flows(spec, *decision, own_.flows);
            bool const had_mark = !facts_.outdated.empty();
            facts_ = course_facts(spec, *decision);
            if (had_mark == facts_.outdated.empty()) tests_.run_within(std::chrono::seconds(2));
        }
        if (!post_.has_peer()) peer_ = {};
        has_peers_state_ &= post_.has_peer();
        update();
    }

    // A key rotation also ends with a new session.
    void peer_connected() override {
        own_.returned.clear();
        post_.tell_peer(pack(told_ = own_));
        post_.ask(other(context_.self), {"tunnel", "hello"}, longest_wait_for_tunnel, [this](Result<std::string> const& answer) {
            if (answer || !post_.has_peer() || has_peers_state_) return;
            from_peer(pack(TunnelState{.device = TunnelDevice::older}));
        });
        follow();
    }

    void from_peer(std::string_view payload) override {
        auto state = tunnel_message_in<TunnelState>(std::string(payload));
        if (!state) return;
        if (state->device != peer_.device || state->flows != peer_.flows) tests_.run_within({});
        peer_ = std::move(*state);
        has_peers_state_ = true;
        update();
    }

    // An address that has come back needs its route again, so the job also runs after a silence of all links.
    void see(Event const& event) override {
        if (!std::holds_alternative<event::HeartbeatReceived>(event) || own_.device < TunnelDevice::userspace) return;
        if (silence_.hear(context_.link_is_up, context_.loop.now().mono, context_.node.timing().suspect)) keeper_.repeat();
        if (auto avoided = silence_.avoided(); avoided != own_.silent_links) {
            own_.silent_links = std::move(avoided);
            soon_ = context_.loop.at(context_.loop.now().mono, [this] { update(); });
        }
    }

    // A server begins to replicate after this start. A promotion is never held back.
    bool holds_back(effect::ResourceAction const& start) override {
        if (start.kind != ActionKind::start_copy) return false;
        if (config_ != context_.node.config() || !has_flow_of(start.resource)) follow();
        if (!has_flow_of(start.resource) || may_connect(start.resource)) return false;
        auto const [held, is_first] = held_.try_emplace(start.action, context_.loop.now().mono + longest_wait_for_tunnel);
        if (is_first) wake_at(held->second);
        return context_.loop.now().mono < held->second;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "hello") return reply(std::string("{}"));
        auto flow = tunnel_message_in<ReplicationFlow>(request.body);
        if (!flow) return reply(flow.failure());
        auto const is_same = [&flow](ReplicationFlow const& each) { return each.is_mirror && each.resource == flow->resource; };
        auto const known = std::ranges::find_if(own_.flows, is_same);
        if (request.verb == "release")
            std::erase_if(own_.flows, is_same);
        else if (request.verb == "cover" && known == own_.flows.end())
            own_.flows.insert(own_.flows.begin(), *flow);
        else if (request.verb == "cover")
            *known = *flow;
        if (flow->is_new) failed_tests_.erase(flow->port);
        tests_.run_within({});
        waiting_.push_back({*flow, reply, context_.loop.now().mono + longest_wait_for_tunnel});
        wake_at(waiting_.back().deadline);
        follow();
    }

private:
    struct WaitingMirror {
        ReplicationFlow flow;
        DutyReply reply;
        Instant deadline;
    };

    bool has_flow_of(std::string const& resource) const {
        return std::ranges::contains(own_.flows, resource, &ReplicationFlow::resource);
    }

    void wake_at(Instant when) {
        std::erase_if(wakes_, [now = context_.loop.now().mono](auto const& wake) { return wake.first < now; });
        wakes_[when] = context_.loop.at(when, [this] { update(); });
    }

    void follow_links() {
        std::vector<TunnelLink> links = tunnel_links(context_.node.spec(), context_.self);
        auto const ends = [](TunnelLink const& link) { return std::tie(link.own, link.peer); };
        for (TunnelLink link : sight_.links) {
            if (std::ranges::contains(links, ends(link), ends)) continue;
            link.is_former = true;
            link.is_silent = false;
            former_links_.push_back(link);
            wake_at(former_links_end_ = context_.loop.now().mono + std::chrono::minutes(10));
        }
        if (!std::ranges::equal(links, sight_.links, {}, ends, ends)) {
            silence_ = LinkSilence(links.size());
            own_.silent_links.clear();
        }
        sight_.links = std::move(links);
        sight_.node = context_.node.spec().nodes[at(context_.self)].name;
        sight_.peer = context_.node.spec().nodes[at(other(context_.self))].name;
    }

    void update() {
        if (!config_) return follow();
        Instant const now = context_.loop.now().mono;
        if (now >= returns_end_) own_.returned.clear();
        if (now >= former_links_end_) former_links_.clear();
        TunnelState const before = own_;
        facts_.trial_is_over = now >= trial_end_;
        facts_.has_all_votes = own_.trying == 0 && awaits_trial() && has_all_votes();
        advance(own_, peer_, facts_);
        if (own_.trying != 0 && own_.trying != before.trying) wake_at(trial_end_ = now + trial_length);
        if (own_.returned.size() > before.returned.size()) wake_at(returns_end_ = now + std::chrono::hours(1));
        mark_silent_links();
        keeper_.want(order());
        record(before);
        if (std::exchange(told_, own_) != own_) post_.tell_peer(pack(own_));
        post_.report(tunnel_findings(own_, peer_, sight_));
        release_waiting(now);
    }

    bool awaits_trial() const {
        return std::ranges::any_of(own_.passed,
                                   [this](std::uint16_t port) { return !std::ranges::contains(own_.encrypted, port); });
    }

    bool has_all_votes() const {
        Status const status = context_.status();
        return status.permit == PermitSource::joined &&
               (status.quorum.state == QuorumState::ok || status.quorum.state == QuorumState::none);
    }

    // A link may fail in one direction only, so both nodes avoid it.
    void mark_silent_links() {
        for (bool const asks_peer : {true, false}) {
            for (std::size_t link = 0; link < sight_.links.size(); ++link)
                sight_.links[link].is_silent = std::ranges::contains(own_.silent_links, link) ||
                                               (asks_peer && std::ranges::contains(peer_.silent_links, link));
            if (!std::ranges::all_of(sight_.links, &TunnelLink::is_silent)) return;
        }
        for (TunnelLink& link : sight_.links) link.is_silent = false;
    }

    procedures::TunnelOrder order() const {
        procedures::TunnelOrder order{.node = static_cast<std::uint16_t>(at(context_.self))};
        ReplicationFlows const flows = flows_of_both(own_, peer_);
        if (flows.empty() || sight_.links.empty()) return order;
        // The old key serves until a rotation has ended, which it does on both nodes at nearly the same time.
        KeyRing const ring = parse_key_file(context_.key_file_text()).value_or(KeyRing{});
        order.key = key_file_text({.key = ring.stage == KeyStage::changed ? ring.other : ring.key, .other = {}});
        order.links = sight_.links;
        std::size_t carrier = flows.front().link;
        if (carrier >= order.links.size() || order.links[carrier].is_silent)
            carrier = static_cast<std::size_t>(std::ranges::find(order.links, false, &TunnelLink::is_silent) - order.links.begin());
        order.carrier = static_cast<std::uint16_t>(carrier);
        order.links.append_range(former_links_);
        order.routed = order.guarded = own_.encrypted;
        if (own_.trying != 0) order.routed.push_back(own_.trying);
        for (ReplicationFlow const& flow : flows)
            if (flow.is_only_for_nodes && std::ranges::contains(own_.encrypted, flow.port))
                order.only_for_nodes.push_back(flow.port);
        return order;
    }

    void take(procedures::TunnelReport const& report) {
        bool const is_wanted = !flows_of_both(own_, peer_).empty() && !sight_.links.empty();
        TunnelDevice const device =
            is_wanted && (!report.error.empty() || report.device != TunnelDevice::missing) ? report.device : TunnelDevice::unknown;
        if (std::exchange(own_.device, device) != device) tests_.run_within({});
        own_.lack = report.error;
        update();
    }

    void record(TunnelState const& before) {
        procedures::Texts carried;
        char const* const verb = own_.device == TunnelDevice::missing ? "waits for" : "uses";
        for (ReplicationFlow const& flow : own_.flows) {
            if (!std::ranges::contains(own_.encrypted, flow.port)) continue;
            if (flow.is_mirror && own_.device == TunnelDevice::kernel) carried.push_back(flow.resource);
            if (!std::ranges::contains(before.encrypted, flow.port))
                note(fmt::format("the replication of {} on TCP port {} {} the encrypted tunnel", flow.resource, flow.port, verb));
        }
        if (std::exchange(carried_mirrors_, carried) != carried)
            post_.ask(context_.self, {"mirror", "carried", pack(carried)}, longest_wait_for_tunnel, [](auto const&) {});
        if (stored_.flows == own_.flows && stored_.encrypted == own_.encrypted) return;
        stored_ = {own_.flows, own_.encrypted};
        file_.save();
    }

    void note(std::string text) const { context_.recorder.record({.severity = Severity::info, .message = std::move(text)}); }

    // An encrypted port is tested only while its resource is outdated or new, to name the cause.
    void test() {
        procedures::TunnelProbes probes;
        for (ReplicationFlow const& flow : flows_of_both(own_, peer_)) {
            bool const is_awaited =
                std::ranges::any_of(waiting_, [&flow](auto const& each) { return each.flow.port == flow.port; });
            bool const works = std::ranges::contains(own_.encrypted, flow.port) && !facts_.outdated.contains(flow.resource);
            if (can_carry(flow, own_, peer_) && flow.link < sight_.links.size() && (is_awaited || !works))
                probes.push_back({sight_.links[flow.link].own, sight_.links[flow.link].peer, flow.port});
        }
        tests_.set_interval(probes.empty() ? Duration{} : std::chrono::seconds(15));
        if (probes.empty()) return take_tests({}, {});
        test_job_ = context_.jobs.run("tunnel-test", pack(probes), longest_wait_for_tunnel, [this, probes](auto const& line) {
            take_tests(probes, tunnel_message_or_empty<TunnelPorts>(line));
            test_job_.reset();
        });
    }

    void take_tests(procedures::TunnelProbes const& probes, TunnelPorts passed) {
        std::set<std::uint16_t> failed;
        for (procedures::TunnelProbe const& probe : probes)
            if (!std::ranges::contains(passed, probe.port) && post_.has_peer()) failed.insert(probe.port);
        sight_.blocked.clear();
        std::ranges::set_intersection(failed, failed_tests_, std::back_inserter(sight_.blocked));
        if (failed.size() > sight_.blocked.size()) tests_.run_within(std::chrono::seconds(1));
        if (!failed.empty()) keeper_.repeat();
        failed_tests_ = std::move(failed);
        own_.passed = std::move(passed);
        tests_.finish();
        update();
    }

    // Without the peer, nothing can connect, and the peer's own start waits until both nodes have the rules.
    bool may_connect(std::string const& resource) const {
        if (sight_.links.empty()) return true;
        if (!keeper_.is_settled()) return false;
        if (!post_.has_peer()) return true;
        return has_peers_state_ && std::ranges::none_of(flows_of_both(own_, peer_), [&](ReplicationFlow const& flow) {
                   return flow.resource == resource && flow.is_new && !std::ranges::contains(own_.encrypted, flow.port);
               });
    }

    // A new mirror is refused if its test fails, because its first copy could never begin.
    void release_waiting(Instant now) {
        for (WaitingMirror const& each : std::exchange(waiting_, {})) {
            std::uint16_t const port = each.flow.port;
            bool const needs_test =
                each.flow.is_new && can_carry(each.flow, own_, peer_) && !std::ranges::contains(own_.passed, port);
            if (needs_test && (failed_tests_.contains(port) || now >= each.deadline))
                each.reply(pack(procedures::Texts{blocked_flow(each.flow, sight_, true).line()}));
            else if (now >= each.deadline || (!needs_test && may_connect(each.flow.resource)))
                each.reply(pack(procedures::Texts{}));
            else
                waiting_.push_back(each);
        }
        if (held_.empty()) return;
        std::erase_if(held_, [now](auto const& held) { return held.second + longest_wait_for_tunnel < now; });
        post_.release_starts();
    }

    DutyContext const context_;
    DutyPost& post_;
    StoredDocument file_{context_.loop, context_.paths.state_dir + "/tunnel.json", [this] { return pack(stored_); }};
    StoredTunnel stored_;
    TunnelState own_, peer_, told_;
    bool has_peers_state_ = false;
    ConfigPtr config_;
    CourseFacts facts_;
    TunnelSight sight_;
    LinkSilence silence_;
    std::vector<TunnelLink> former_links_;
    Instant trial_end_ = forever, returns_end_ = forever, former_links_end_ = forever;
    std::set<std::uint16_t> failed_tests_;
    procedures::Texts carried_mirrors_;
    std::map<std::uint64_t, Instant> held_;  // The deadlines of the starts, by action.
    std::list<WaitingMirror> waiting_;
    std::map<Instant, Loop::HandlePtr> wakes_;
    Loop::HandlePtr soon_;
    TunnelKeeper keeper_{context_, !stored_.flows.empty(), [this](auto const& report) { take(report); }};
    ScheduledTask tests_{context_.scheduler, {}, [this] { test(); }};
    std::unique_ptr<Job> test_job_;
};

}  // namespace

std::unique_ptr<Duty> make_tunnel_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<TunnelDuty>(context, post);
}

}  // namespace clusterd::tunnel

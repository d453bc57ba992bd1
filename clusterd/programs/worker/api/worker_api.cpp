#include "clusterd/programs/worker/api/worker_api.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/worker/votes/fence_requests.hpp"
#include "clusterd/programs/worker/votes/force.hpp"

#include <utility>

namespace clusterd {
namespace {

std::string user_for_record(std::string const& user) {
    return user.empty() ? "an operator" : user;
}

}  // namespace

WorkerApi::WorkerApi(NodeIndex self, std::string socket_path, Uses const& uses)
    : self_(self), uses_(uses), server_(uses.loop, std::move(socket_path), *this) {}

void WorkerApi::submit(Command command) {
    if (command.config) return uses_.config_changes.apply(command);
    uses_.queue.dispatch(event::CommandGiven{std::move(command)});
}

std::vector<EventRecord> WorkerApi::events(std::string const& after_id, std::size_t limit) {
    return uses_.recorder.history().events(after_id, limit);
}

QuorumVote WorkerApi::quorum_vote() {
    DecisionPtr const decision = uses_.node.decision();
    return decision ? QuorumVote{decision->cluster, decision->stores[2]} : QuorumVote{};
}

std::optional<std::vector<QuorumSeen>> WorkerApi::look_at_quorum_disk(QuorumPlace const& place, bool first, bool last) {
    return uses_.next_disk.look(place, first, last);
}

std::string WorkerApi::force_preview() {
    return describe_forced_quorum(uses_.node, status());
}

Result<Done> WorkerApi::force() {
    if (auto allowed = check_forced_quorum(uses_.node, status()); !allowed) return allowed;
    uses_.queue.dispatch(event::Forced{"root"});
    return Done{};
}

void WorkerApi::refused(std::string const& message) {
    uses_.recorder.record(Severity::warning, EventKind::access_refused, message);
}

Result<Done> WorkerApi::fence(std::string const& node, bool confirmed, std::string const& user) {
    Now const now = uses_.loop.now();
    Spec const& spec = uses_.node.spec();
    if (auto allowed = check_fence_target(uses_.node.status(now), node); !allowed) return allowed;
    NodeIndex const peer = other(self_);
    auto possible = confirmed ? check_is_silent(spec, peer, uses_.links.info(), now.mono) : check_has_fence_device(spec, peer);
    if (!possible) return possible;
    uses_.queue.dispatch(event::FenceOrdered{confirmed, user_for_record(user)});
    return Done{};
}

Result<Done> WorkerApi::switch_on(std::string const& node, std::string const& user) {
    if (auto allowed = check_power_on_target(uses_.node.spec(), self_, node); !allowed) return allowed;
    if (auto begun = uses_.fences.switch_on(node); !begun) return begun;
    uses_.recorder.record(Severity::info, EventKind::fence_device, reasons::fence_power_on_requested(user_for_record(user), node));
    return Done{};
}

void WorkerApi::ask_duty(api::DutyAddress const& to, std::string const& body, std::string const& user, DutyReply const& done) {
    auto const node = to.node.empty() ? std::optional(self_) : find_node(uses_.node.spec(), to.node);
    if (!node) return done(Error{"there is no node '" + to.node + "'. 'clusterctl status' lists the nodes"});
    uses_.duties.ask(*node, {to.duty, to.verb, body, user}, api::longest_duty_request, [this, done](Result<std::string> result) {
        done(std::move(result));
        server_.event_recorded({});
    });
}

}  // namespace clusterd

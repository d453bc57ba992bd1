// This duty works on both nodes, because either may become the leader.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/features/update/duty/evidence_checks.hpp"
#include "config/attributes.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::ops {
namespace {

// A node that has just returned has not tried its services yet. A failback waits for so long for the result.
constexpr Duration first_trial_awaited = std::chrono::seconds(30);

bool has_automatic_trial(GroupSpec const& group) {
    return std::ranges::any_of(group.resources, [](ResourceSpec const& each) { return Attributes(each.attributes).yes("trial"); });
}

class Failbacks final : public Duty {
public:
    Failbacks(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void peer_connected() override { connected_at_ = context_.loop.now().mono; }

    void follow() override {
        Instant const now = context_.loop.now().mono;
        bool const is_joined = context_.node.resume_state().role == Role::joined;
        if (!is_joined) connected_at_ = now;
        event::FailbackObjections objections;
        std::set<std::string> away;
        DecisionPtr const decision = context_.node.decision();
        for (GroupSpec const& group : context_.node.spec().groups) {
            if (group.failback.kind == FailbackSpec::Kind::never) continue;
            // The objection must be there before the nodes join, when this node may not know where the group is.
            if (now - connected_at_ < first_trial_awaited && has_automatic_trial(group))
                for (auto& of_node : objections.by_node) of_node[group.name] = "Its trial start there has not finished.";
            if (decision && decision->groups.contains(group.name) && decision->groups.at(group.name).away_by_failure)
                away.insert(group.name);
        }
        if (!away.empty() || !objections.by_node[0].empty())
            timer_ = context_.loop.at(now + std::chrono::seconds(1), [this] { follow(); });
        if (!away.empty() && is_joined && post_.has_peer()) weigh(away, objections);
        if (std::exchange(told_, objections) != objections) context_.order(std::move(objections));
    }

private:
    void weigh(std::set<std::string> const& away, event::FailbackObjections& objections) const {
        Status const status = context_.status();
        View const view = view_for_duty(context_, status);
        for (GroupStatus const& group : status.groups)
            if (group.owner && !trials_of(group).empty()) objections.by_node[at(other(*group.owner))].erase(group.name);
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            Evidence const evidence =
                weigh_evidence(view, {arrival_of(view, {away.begin(), away.end()}, name_of(view.spec, node))});
            for (Finding const& failure : evidence.failures)
                if (GroupSpec const* const group =
                        find_by_name(view.spec, failure.resource.empty() ? failure.group : failure.resource).group)
                    objections.by_node[at(node)][group->name] = failure.message;
        }
    }

    DutyContext const context_;
    DutyPost& post_;
    Instant connected_at_ = context_.loop.now().mono;
    event::FailbackObjections told_;
    Loop::HandlePtr timer_;
};

}  // namespace

std::unique_ptr<Duty> make_failbacks_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<Failbacks>(context, post);
}

}  // namespace clusterd::ops

// The decision stores the results, so this duty has nothing to remember.
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/comparison_status.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "config/attributes.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

// After a start, a move or a failover, the servers have better things to do for a while.
constexpr Duration longest_rest_before_comparison = std::chrono::minutes(5);
// After giving up, a daily comparison thus tries other hours of the day.
constexpr int comparison_attempts_per_interval = 7;

Duration time_until_comparison(LastComparison const& last, Duration interval, std::int64_t wall_ms) {
    if (last.verdict == ComparisonState::Verdict::open || last.ended_ms > wall_ms + to_ms(interval)) return {};
    if (last.verdict == ComparisonState::Verdict::failed) interval /= comparison_attempts_per_interval;
    return std::chrono::milliseconds(std::clamp<std::int64_t>(last.ended_ms + to_ms(interval) - wall_ms, 0, to_ms(interval)));
}

class ComparisonsDuty final : public Duty {
public:
    ComparisonsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        Now const now = context_.loop.now();
        DecisionPtr const decision = context_.node.decision();
        read_intervals(decision);
        Instant next = forever;
        std::vector<std::string> due;
        for (auto& [resource, timer] : timers_) {
            bool const is_ready = post_.has_peer() && may_compare(*decision, timer.group, resource);
            timer.ready_since = is_ready ? std::min(timer.ready_since, now.mono) : forever;
            if (!is_ready) continue;
            LastComparison const last = LastComparison::read(decision->copies.at(resource).properties);
            Duration const rest = std::min(timer.interval, longest_rest_before_comparison);
            Instant when = std::max(timer.ready_since + rest, now.mono + time_until_comparison(last, timer.interval, now.wall_ms));
            if (when <= now.mono) {
                due.push_back(resource);
                timer.ready_since = now.mono;
                when = now.mono + rest;  // The leader may refuse.
            }
            next = std::min(next, when);
        }
        alarm_ = next == forever ? nullptr : context_.loop.at(next, [this] { follow(); });
        for (std::string const& resource : due) order(resource, now);
    }

    void complete(Status& status) const override {
        DecisionPtr const decision = context_.node.decision();
        for (auto& [resource, replication] : status.replicated) {
            if (replication.by_agent || !decision || !decision->copies.contains(resource)) continue;
            CopyProperties const& properties = decision->copies.at(resource).properties;
            ComparisonStatus comparison{.last = LastComparison::read(properties)};
            if (comparison.last.ended_ms != 0) comparison.age_ms = context_.loop.now().wall_ms - comparison.last.ended_ms;
            if (timers_.contains(resource)) comparison.every_ms = to_ms(timers_.at(resource).interval);
            comparison.running = ComparisonState::read(properties).runs();
            comparison.store(replication);
            if (auto finding = difference_finding(status, resource)) status.warn(std::move(*finding));
            for (NodeIndex const node : {NodeIndex::a, NodeIndex::b})
                if (auto finding = finding_of_differing_copy(status, resource, node, copy_property(properties, rebuilt_for_key)))
                    status.warn(std::move(*finding));
        }
    }

private:
    struct Timer {
        std::string group;
        Duration interval;
        Instant ready_since = forever;
    };

    void read_intervals(DecisionPtr const& decision) {
        ConfigPtr const config = decision ? decision->config : nullptr;
        if (std::exchange(config_, config) == config) return;
        timers_.clear();
        if (!config) return;
        for (GroupSpec const& group : config->spec.groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.replicated && !resource.traits.agent_replicates)
                    timers_[resource.name] = {group.name,
                                              Attributes(resource.attributes).duration("compare-every", std::chrono::days(1))};
    }

    bool may_compare(Decision const& decision, std::string const& group, std::string const& resource) const {
        if (!decision.groups.contains(group) || !decision.copies.contains(resource)) return false;
        GroupDecision const& placed = decision.groups.at(group);
        CopyRecord const& record = decision.copies.at(resource);
        bool const serves_here = placed.owner == context_.self && placed.wanted_online && !placed.draining_to &&
                                 !placed.held_offline.contains(resource) && placed.maintenance_until == 0;
        return serves_here && record.is_current(NodeIndex::a) && record.is_current(NodeIndex::b) &&
               !ComparisonState::read(record.properties).runs();
    }

    void order(std::string const& resource, Now now) {
        Command command;
        command.id = scheduled_comparison_prefix + std::to_string(now.wall_ms) + "-" + std::to_string(++orders_);
        command.verb = Verb::verify;
        command.target = resource;
        command.user = "the timer compare-every";
        command.reason = "the regular comparison is due";
        context_.order(event::CommandGiven{std::move(command)});
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::map<std::string, Timer> timers_;  // By resource.
    Loop::HandlePtr alarm_;
    std::uint64_t orders_ = 0;
};

}  // namespace

std::unique_ptr<Duty> make_comparisons_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ComparisonsDuty>(context, post);
}

}  // namespace clusterd

// See trials.hpp.
#include "clusterd/programs/worker/trials/trials.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/trials/file_changes.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "clusterd/wire/trial.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration trial_quiet_time = std::chrono::seconds(2);      // after a change or a real start
constexpr Duration longest_trial_delay = std::chrono::seconds(20);  // while files keep changing
// Changes cause up to 30 rounds of trials in quick succession, and then one each minute.
constexpr Duration trial_round_cost = std::chrono::minutes(1), trial_round_credit = 30 * trial_round_cost;

bool any_trial_is(std::vector<TrialStatus> const& trials, char const* outcome) {
    return std::ranges::any_of(trials, [outcome](TrialStatus const& trial) { return trial.outcome == outcome; });
}

struct TriedGroup {
    Instant due = forever;
    bool requested = false;    // An administrator waits for it.
    bool only_failed = false;  // The request adds no resource to those that were tried before.
    // A real start can fail for a reason that the sandbox hides, so a pass disproves that failure only after a change.
    bool changed = false;
    int failures = 0;
    bool is_current = true;  // The last trial could be run, so no failure was carried over from an earlier one.
    std::vector<TrialStatus> results = {};
};

class Trials final : public Duty {
public:
    Trials(DutyContext context, DutyPost& post)
        : context_(std::move(context)), post_(post), changes_(context_.loop, [this] { files_changed(); }) {}

    void follow() override {
        ConfigPtr const previous = std::exchange(config_, context_.node.config());
        bool const reconfigured = previous && previous->hash != config_->hash;
        std::map<std::string, TriedGroup> kept;
        for (GroupSpec const& group : config_->spec.groups) {
            auto known = groups_.extract(group.name);
            if (!known && resources_to_try(group, {}).empty()) continue;
            if (!is_standby_for(group)) continue;
            TriedGroup& state = kept[group.name] = known ? std::move(known.mapped()) : TriedGroup{};
            if (known && reconfigured) forget_outdated(state, find_group(previous->spec, group.name), group);
            if (!known || reconfigured || state.due == forever) state.due = now() + trial_quiet_time;
        }
        groups_ = std::move(kept);
        if (reconfigured || !post_.has_peer() || !groups_.contains(order_.group)) interrupt();
        if (!post_.has_peer()) peer_results_.clear();
        publish();
        schedule();
    }

    // A stop ends the trial too, because its overlays would keep a filesystem in use that a script unmounts.
    void before(Effect const& effect) override {
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        bool const acts = action != nullptr && (action->kind == ActionKind::start || action->kind == ActionKind::prepare ||
                                                action->kind == ActionKind::stop || action->kind == ActionKind::kill);
        if (!job_ || !(acts || std::holds_alternative<effect::EmergencyStop>(effect))) return;
        interrupt();
        schedule();
    }

    void peer_connected() override {
        told_.clear();
        publish();
    }

    void from_peer(std::string_view payload) override {
        auto report = read_trial_report(payload);
        peer_results_.clear();
        if (report)
            for (GroupTrial& group : report->groups) peer_results_[group.group] = std::move(group.trials);
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "run" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "run" && request.verb != "repeat") return Duty::answer(request, reply);
        follow();
        interrupt();  // A trial in progress may have read the files before the administrator's last change.
        for (auto& [name, state] : groups_)
            if (state.failures > 0 && !state.requested) state.requested = state.only_failed = true;
        for (GroupSpec const& group : config_->spec.groups) {
            if (request.verb != "run" || !is_standby_for(group) || resources_to_try(group, {.requested = true}).empty()) continue;
            groups_[group.name].requested = true;
            groups_[group.name].only_failed = false;
        }
        waiting_.push_back(reply);
        not_before_ = now();
        schedule();
    }

    void complete(Status& status) const override {
        for (GroupStatus& group : status.groups) {
            if (auto const own = groups_.find(group.name); own != groups_.end())
                group.trials = own->second.results;
            else if (auto const peers = peer_results_.find(group.name); peers != peer_results_.end())
                group.trials = peers->second;
        }
    }

private:
    Instant now() const { return context_.loop.now().mono; }

    GroupDecision const* decided(GroupSpec const& group) const {
        DecisionPtr const decision = context_.node.decision();
        return decision && decision->groups.contains(group.name) ? &decision->groups.at(group.name) : nullptr;
    }

    bool is_standby_for(GroupSpec const& group) const {
        GroupDecision const* const decision = decided(group);
        return decision != nullptr && group.possible[at(context_.self)] && decision->owner != context_.self &&
               !decision->draining_to;
    }

    // A failed trial is repeated with the same resources, even if an administrator had asked for it.
    std::vector<std::string> resources_to_try(GroupSpec const& group, TriedGroup const& state) const {
        std::vector<std::string> names;
        for (ResourceSpec const& resource : group.resources) {
            if ((resource.type != "service" && resource.type != "process") || !resource.possible[at(context_.self)]) continue;
            bool const repeated =
                state.failures > 0 && std::ranges::count(state.results, resource.name, &TrialStatus::resource) > 0;
            if ((state.requested && !state.only_failed) || repeated || is_automatic(group, resource))
                names.push_back(resource.name);
        }
        return names;
    }

    bool is_automatic(GroupSpec const& group, ResourceSpec const& resource) const {
        GroupDecision const* const decision = Attributes(resource.attributes).yes("trial") ? decided(group) : nullptr;
        return decision != nullptr && decision->wanted_online && !decision->held_offline.contains(resource.name);
    }

    static void forget_outdated(TriedGroup& state, GroupSpec const* was, GroupSpec const& is) {
        if (was != nullptr && was->resources == is.resources) return;
        state.results.clear();
        state.failures = 0;
        state.changed = true;
    }

    void files_changed() {
        if (first_change_ == forever) first_change_ = now();
        Instant const due = std::max(now(), credit_used_until_ - trial_round_credit);
        not_before_ = std::max(not_before_, std::min(now() + trial_quiet_time, first_change_ + longest_trial_delay));
        for (auto& [name, state] : groups_) {
            state.due = std::min(state.due, due);
            state.changed = true;
        }
        schedule();
    }

    void interrupt() {
        if (!job_) return;
        job_.reset();
        not_before_ = now() + trial_quiet_time;
        if (groups_.contains(order_.group)) groups_.at(order_.group).due = now();
    }

    void schedule() {
        timer_.reset();
        if (job_) return;
        auto const due_of = [](auto const& entry) { return entry.second.requested ? long_ago : entry.second.due; };
        auto const next = std::ranges::min_element(groups_, {}, due_of);
        if (next == groups_.end() || !next->second.requested) {
            if (!waiting_.empty()) reply_to_all(results_json());
        } else if (!post_.has_peer()) {
            reply_to_all(Error{"the other node is not connected, or runs an older version"});
        }
        if (next == groups_.end() || due_of(*next) == forever) return changes_.ignore();
        if (post_.has_peer())
            timer_ = context_.loop.at(std::max(due_of(*next), not_before_), [this, name = next->first] { begin(name); });
    }

    void reply_to_all(Result<std::string> const& result) {
        for (auto& [name, state] : groups_) state.requested = false;
        for (DutyReply const& reply : std::exchange(waiting_, {})) reply(result);
    }

    void begin(std::string const& name) {
        TriedGroup& state = groups_.at(name);
        state.due = forever;
        order_ = {.node = name_of(config_->spec, context_.self),
                  .group = name,
                  .resources = resources_to_try(*find_group(config_->spec, name), state)};
        if (order_.resources.empty()) {
            state.requested = false;
            return schedule();
        }
        if (std::exchange(first_change_, forever) != forever)
            credit_used_until_ = std::max(credit_used_until_, now()) + trial_round_cost;
        TrialOrder whole = order_;
        whole.state_dir = context_.options.state_dir;
        whole.xml = config_->xml;
        auto const done = [this](Result<std::string> const& line) { finish(line ? read_trial_report(*line) : line.failure()); };
        job_ = context_.jobs.run("trial", trial_order_json(whole), std::chrono::minutes(9), done, changes_.listen());
    }

    void finish(Result<TrialReport> const& answer) {
        job_.reset();
        TriedGroup& state = groups_.at(order_.group);
        TrialReport report = answer ? *answer : uniform_report(order_, trial_outcome::not_run, answer.error());
        if (report.postponed || report.groups.empty()) {
            state.due = not_before_ = now() + std::chrono::seconds(5);
            reply_to_all(Error{"packages are being installed. Try again afterwards"});
        } else if (!may_have_seen_half_a_change(state, report.groups[0].trials)) {
            record(state, std::move(report.groups[0].trials));
            publish();
        }
        schedule();
    }

    // Only one failure in a row is set aside, so that files that never stop changing do not hide a fault.
    bool may_have_seen_half_a_change(TriedGroup& state, std::vector<TrialStatus> const& results) const {
        return first_change_ != forever && !state.requested && any_trial_is(results, trial_outcome::failed) &&
               state.failures++ == 0;
    }

    void record(TriedGroup& state, std::vector<TrialStatus> results) {
        bool const is_current = !any_trial_is(results, trial_outcome::not_run);
        if (std::exchange(state.is_current, is_current) != is_current) told_.clear();
        for (TrialStatus& result : results) {
            result.node = order_.node;
            result.at = rfc3339(context_.loop.now().wall_ms);
            auto const last = std::ranges::find(state.results, result.resource, &TrialStatus::resource);
            bool const had_failed = last != state.results.end() && last->outcome == trial_outcome::failed;
            if (had_failed && result.outcome == trial_outcome::not_run) result = *last;
            if (result.outcome == trial_outcome::passed && (state.changed || state.requested || had_failed))
                post_.ask(context_.self, {"starts", "passed", fmt::format(R"({{"resource":"{}"}})", result.resource)},
                          std::chrono::seconds(5), [](Result<std::string> const&) {});
        }
        state.failures = any_trial_is(results, trial_outcome::failed) ? state.failures + 1 : 0;
        Duration pause = std::chrono::hours(any_trial_is(results, trial_outcome::not_run) ? 1 : 24);
        if (state.failures > 0) pause = std::chrono::seconds(10) * std::min(state.failures, 6);
        state.due = std::min(state.due, now() + pause);
        state.requested = false;
        state.changed = first_change_ != forever;
        state.results = std::move(results);
    }

    std::string results_json() const {
        TrialReport report;
        for (auto const& [name, state] : groups_)
            if (!state.results.empty()) report.groups.push_back({name, state.results});
        return trial_report_json(report);
    }

    // A mistake in the group's <files> has come from the owner, whose next start would fail too.
    std::string advice_for(GroupSpec const& group) const {
        std::string advice = "Fix the cause on " + name_of(config_->spec, context_.self);
        if (!group.files.empty())
            advice +=
                fmt::format(", or on {} if it is in a copied file, such as one in {} ('clusterctl files log {}' shows the changes)",
                            name_of(config_->spec, other(context_.self)), group.files[0].path, group.files[0].name);
        return advice + ". The trial is repeated automatically, or at once with: clusterctl check-standby --trial";
    }

    void publish() {
        std::string json = results_json();
        if (json == told_) return;
        told_ = std::move(json);
        std::vector<Finding> findings;
        for (auto const& [name, state] : groups_)
            for (TrialStatus const& result : state.results)
                if (result.outcome == trial_outcome::failed)
                    findings.push_back({.cause = Cause::trial_failed,
                                        .message = fmt::format("A trial start of {} failed on {}: {}", result.resource, result.node,
                                                               result.message),
                                        .next = advice_for(*find_group(config_->spec, name)),
                                        .group = name,
                                        .resource = result.resource,
                                        .hinders = context_.self,
                                        .definite = state.is_current});
        post_.report(std::move(findings));
        post_.tell_peer(told_);  // A failback that waits for the results must see the findings first.
    }

    DutyContext const context_;
    DutyPost& post_;
    FileChanges changes_;
    ConfigPtr config_;
    std::map<std::string, TriedGroup> groups_;  // Each is in config_, and this node is its standby.
    std::map<std::string, std::vector<TrialStatus>> peer_results_;
    std::string told_;
    std::vector<DutyReply> waiting_;
    Instant not_before_ = now();
    Instant first_change_ = forever;  // Since the last trial began.
    Instant credit_used_until_ = now();
    TrialOrder order_;  // Of job_, without the XML.
    std::unique_ptr<Job> job_;
    Loop::HandlePtr timer_;
};

}  // namespace

std::unique_ptr<Duty> make_trials(DutyContext const& context, DutyPost& post) {
    return std::make_unique<Trials>(context, post);
}

}  // namespace clusterd

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/duty/trials/name_watch.hpp"
#include "clusterd/features/standby/duty/trials/run_records.hpp"
#include "clusterd/features/standby/duty/trials/trial_verdicts.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "config/attributes.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration trial_quiet_time = std::chrono::seconds(2);  // After a real start or stop.
// Changes cause up to 30 trials of a group in quick succession, and then one each minute.
constexpr Duration trial_round_cost = std::chrono::minutes(1), trial_round_credit = 30 * trial_round_cost;
constexpr Duration run_review_delay = std::chrono::milliseconds(500);
constexpr std::int64_t just_run_ms = 120'000;

// Each includes the resources of the previous one.
enum class TrialRequest : std::uint8_t { none, if_changed, usual, all };

struct TriedGroup {
    Instant due = forever;
    Instant suspected = forever;  // Since then, a file may have changed. A look finds out.
    bool is_outdated = false;     // A look has found a change, and its trial has not ended.
    bool with_copies = false;
    TrialRequest request = TrialRequest::none;
    // A real start can fail for a reason that the sandbox hides, so a pass disproves that failure only after a change.
    std::int64_t changed_ms = 0;
    int failures = 0;
    bool was_patient = false;  // Since it began to fail, a trial has been given the whole timeout.
    bool is_current = true;    // The last trial could be run, so no failure was carried over from an earlier one.
    std::vector<TrialVerdict> verdicts = {};
    Instant credit_used_until = Instant{0};
};

bool has_trial_finding(std::vector<TrialVerdict> const& verdicts) {
    return std::ranges::any_of(verdicts, [](TrialVerdict const& each) { return !each.finding.empty(); });
}

class Trials final : public Duty {
public:
    Trials(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        bool const reconfigured = std::exchange(config_, context_.node.config()) != context_.node.config();
        review_runs();
        std::map<std::string, TriedGroup> kept;
        for (GroupSpec const& group : config_->spec.groups) {
            auto known = groups_.extract(group.name);
            if (!known && resources_to_try(group, {}).empty()) continue;
            if (is_standby_for(group))
                follow_group(group, kept[group.name] = known ? std::move(known.mapped()) : TriedGroup{}, reconfigured);
            else
                names_.forget(group.name);
        }
        groups_ = std::move(kept);
        context_.standby.changes().listen_to_files(!groups_.empty());
        if (reconfigured || !post_.has_peer() || !groups_.contains(task_.order.group)) interrupt();
        if (!post_.has_peer()) peer_.reset();
        publish();
        schedule();
    }

    void see(Event const& event) override {
        if (!std::holds_alternative<event::ResourceChanged>(event) && !std::holds_alternative<event::HealthResult>(event)) return;
        if (records_.see(wall_ms(), event)) review_.run_within(run_review_delay);
    }

    // A stop ends the trial too, because its overlays would keep a filesystem in use that a script unmounts.
    void before(Effect const& effect) override {
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        auto const is = [action](ActionKind kind) { return action != nullptr && action->kind == kind; };
        if (is(ActionKind::start)) records_.note_start(action->resource);
        if (is(ActionKind::start)) started_ms_[action->resource] = wall_ms();
        if (is(ActionKind::stop) && records_.has_good_news()) review_runs();  // A drill's visit is short.
        if (is(ActionKind::start) || is(ActionKind::prepare) || is(ActionKind::stop) || is(ActionKind::kill) ||
            std::holds_alternative<effect::EmergencyStop>(effect))
            interrupt();
    }

    void peer_connected() override {
        told_.clear();
        if (config_) publish();
    }

    void from_peer(std::string_view payload) override {
        auto report = parse_trial_document<StandbyReport>(payload);
        peer_ = report ? std::optional(std::move(*report)) : std::nullopt;
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "run" || verb == "now" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "settle") return settle(request.body, reply);
        if (request.verb != "run" && request.verb != "now" && request.verb != "repeat") return Duty::answer(request, reply);
        follow();
        interrupt();  // A trial in progress may have read the files before the administrator's last change.
        for (auto& [name, state] : groups_)
            if (state.failures > 0 || request.verb == "now") state.request = std::max(state.request, TrialRequest::usual);
        for (GroupSpec const& group : config_->spec.groups) {
            if (request.verb != "run" || !is_standby_for(group) || std::ranges::none_of(group.resources, can_be_tried)) continue;
            follow_group(group, groups_[group.name], false);
            groups_[group.name].request = TrialRequest::all;
        }
        waiting_.push_back(reply);
        schedule();
    }

    void complete(Status& status) const override {
        if (!config_) return;
        StandbyReport const own = report();
        add_takeover_evidence(status, context_.node.spec(), {&own, peer_ ? &*peer_ : nullptr});
    }

private:
    Instant now() const { return context_.loop.now().mono; }
    std::int64_t wall_ms() const { return context_.loop.now().wall_ms; }

    void suspect(TriedGroup& state) const { state.suspected = std::min(state.suspected, now()); }

    void settle(std::string const& body, DutyReply const& reply) {
        auto const order = read_trial_order(body);
        auto const tried = order ? groups_.find(order->group) : groups_.end();
        if (tried == groups_.end() || tried->second.verdicts.empty()) return reply(std::string("{}"));
        TriedGroup& state = tried->second;
        bool const is_its_turn = job_ && task_.order.group == tried->first;
        if (context_.standby.changes().has_untold_events()) suspect(state);
        if (state.suspected == forever && !state.is_outdated && !(is_its_turn && task_.only_looks)) return reply(std::string("{}"));
        if (!is_its_turn || state.suspected != forever) interrupt();
        state.request = std::max(state.request, TrialRequest::if_changed);
        waiting_.push_back(reply);
        schedule();
    }

    GroupRecords load_records() {
        auto stored = parse_trial_document<GroupRecords>(file_.load());
        if (stored) return std::move(*stored);
        review_.run_within(std::chrono::seconds(5));
        is_unsaved_ = true;
        return {.since_ms = context_.node.status(context_.loop.now()).facts.has_state ? wall_ms() : 0};
    }

    void review_runs() {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || !records_.review(wall_ms(), context_.node.spec(), *decision, context_.self)) return;
        is_unsaved_ = true;
        review_.run_within(run_review_delay);
    }

    void keep_records() {
        review_runs();
        if (records_.renew(wall_ms()) || is_unsaved_) file_.save();
        is_unsaved_ = false;
        if (config_) publish();
        review_.finish();
    }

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
            if (!can_be_tried(resource) || !resource.possible[at(context_.self)]) continue;
            auto const is_its = [&resource](TrialVerdict const& each) { return each.status.resource == resource.name; };
            bool const repeated = state.failures > 0 && std::ranges::any_of(state.verdicts, is_its);
            if (state.request == TrialRequest::all || repeated || is_automatic(group, resource)) names.push_back(resource.name);
        }
        return names;
    }

    bool is_automatic(GroupSpec const& group, ResourceSpec const& resource) const {
        GroupDecision const* const decision = Attributes(resource.attributes).yes("trial") ? decided(group) : nullptr;
        return decision != nullptr && decision->wanted_online && !decision->held_offline.contains(resource.name);
    }

    void follow_group(GroupSpec const& group, TriedGroup& state, bool reconfigured) {
        bool const with_copies =
            std::ranges::none_of(group.resources, [](ResourceSpec const& each) { return each.traits.copied; }) ||
            old_storage(group, *context_.node.decision(), context_.self) == nullptr;
        bool is_due = (state.due == forever && !job_) || state.verdicts.size() < resources_to_try(group, {}).size();
        is_due = (!std::exchange(state.with_copies, with_copies) && with_copies) || is_due;
        GroupRecord& record = records_.of(group.name);
        if (std::string const definition = reconfigured || is_due ? definition_of_group(group) : record.tried_as;
            std::exchange(record.tried_as, definition) != definition) {
            record.baselines.clear();
            state = {.with_copies = with_copies, .request = state.request, .changed_ms = reconfigured ? wall_ms() : 0};
            is_due = true;
        }
        if (reconfigured) suspect(state);
        bool const is_being_tried = job_ && task_.order.group == group.name && !task_.only_looks;
        if (is_due && !is_being_tried) state.due = std::min(state.due, now() + trial_quiet_time);
    }

    void suspect_changes() {
        for (auto& [name, state] : groups_) suspect(state);
        if (is_patient_) interrupt();
        schedule();
    }

    void repeat_trial(std::string const& group) {
        if (groups_.contains(group)) groups_.at(group).due = now();
        schedule();
    }

    void interrupt() {
        if (!job_) return;
        job_.reset();
        trying_.finish();
        if (auto const tried = groups_.find(task_.order.group); tried != groups_.end()) {
            suspect(tried->second);
            if (!task_.only_looks) tried->second.due = now() + trial_quiet_time;
        }
        schedule();
    }

    // The groups take turns in the order in which their needs arose, so that a busy one keeps no other waiting.
    static Instant turn_of(TriedGroup const& state) {
        if (state.request != TrialRequest::none) return long_ago;
        return state.is_outdated ? state.due : std::min(state.due, state.suspected);
    }

    Instant start_for(TriedGroup const& state) const {
        return state.request != TrialRequest::none ? long_ago : std::max(not_before_, turn_of(state));
    }

    std::map<std::string, TriedGroup>::iterator next_group() {
        return std::ranges::min_element(groups_, {}, [](auto const& entry) { return turn_of(entry.second); });
    }

    void schedule() {
        if (job_) return;
        auto const next = next_group();
        if (next == groups_.end() || next->second.request == TrialRequest::none) {
            if (!waiting_.empty()) reply_to_all(trial_report_json({report().groups}));
        } else if (!post_.has_peer()) {
            reply_to_all(Error{"the other node is not connected"});
        }
        if (next != groups_.end() && start_for(next->second) != forever && post_.has_peer())
            trying_.run_within(std::max(start_for(next->second), now()) - now());
    }

    void reply_to_all(Result<std::string> const& result) {
        for (auto& [name, state] : groups_) state.request = TrialRequest::none;
        for (DutyReply const& reply : std::exchange(waiting_, {})) reply(result);
    }

    void begin() {
        auto const next = next_group();
        if (next != groups_.end() && start_for(next->second) <= now() && post_.has_peer()) begin_job(next->first, next->second);
        if (job_) return;
        trying_.finish();
        schedule();
    }

    void begin_job(std::string const& name, TriedGroup& state) {
        task_ = {.order = {.node = name_of(config_->spec, context_.self),
                           .group = name,
                           .resources = resources_to_try(*find_group(config_->spec, name), state),
                           .state_dir = context_.paths.state_dir},
                 .only_looks = state.request <= TrialRequest::if_changed && state.due > now() && !state.is_outdated,
                 .with_copies = state.with_copies,
                 .baselines = records_.of(name).baselines};
        state.suspected = forever;
        // A start that has become slow only seems to hang.
        is_patient_ = state.failures > 0 && state.request == TrialRequest::none && !task_.only_looks && !state.is_outdated &&
                      !state.was_patient;
        state.was_patient = state.failures > 0 && (state.was_patient || is_patient_);
        for (TrialBaseline& baseline : task_.baselines) baseline.start_ms = is_patient_ ? 0 : baseline.start_ms;
        if (!task_.only_looks) state.due = forever;
        if (task_.order.resources.empty()) {
            state.request = TrialRequest::none;
            return;
        }
        TrialTask whole = task_;
        whole.order.xml = config_->xml;
        auto const done = [this](Result<std::string> const& line) {
            finish(line ? parse_trial_document<TrialResult>(*line) : line.failure());
        };
        job_ = context_.jobs.run_sharing(context_.standby.changes().watches(), "trial", trial_document_json(whole),
                                         std::chrono::minutes(9), done);
    }

    void finish(Result<TrialResult> const& answer) {
        job_.reset();
        trying_.finish();
        TriedGroup& state = groups_.at(task_.order.group);
        TrialResult result = answer ? *answer : TrialResult{.has_changed = true};
        for (std::string const& resource : answer ? std::vector<std::string>() : task_.order.resources)
            result.attempts.push_back({{resource, trial_outcome::not_run, answer.error()}});
        if (result.postponed) {
            not_before_ = now() + std::chrono::seconds(5);
            suspect(state);
            if (!task_.only_looks) state.due = not_before_;
            reply_to_all(Error{"packages are being installed. Try again afterwards"});
        } else if (result.attempts.empty()) {
            take_look(state, result);
        } else {
            take_trial(state, result);
        }
        publish();
        schedule();
    }

    void take_look(TriedGroup& state, TrialResult const& result) {
        if (result.has_changed || result.has_new_questions) {
            state.is_outdated = true;
            state.due = std::min(state.due, std::max(now(), state.credit_used_until - trial_round_credit));
            state.credit_used_until = std::max(state.credit_used_until, now()) + trial_round_cost;
        } else if (state.request == TrialRequest::if_changed) {
            state.request = TrialRequest::none;
        }
    }

    // The first look after a run has no stamps from before it, so it goes by the times of the files.
    TrialCircumstances compare_with_run(GroupRecord& record, TrialResult const& result) const {
        bool const is_first = !std::exchange(record.is_compared, true);
        if (is_first)
            record.has_changed = result.newest_change_ms == 0 || result.newest_change_ms > record.started_ms;
        else
            record.has_changed = record.has_changed || result.has_changed;
        bool const is_same = !record.has_changed && record.ran_as == record.tried_as;
        return {task_.order.node, is_same && is_first && wall_ms() - record.ran_ms < just_run_ms, is_same, task_.with_copies};
    }

    void take_trial(TriedGroup& state, TrialResult const& result) {
        GroupRecord& record = records_.of(task_.order.group);
        bool const was_compared = record.is_compared;
        TrialCircumstances const circumstances = compare_with_run(record, result);
        GroupRecord judged = record;
        std::vector<TrialVerdict> verdicts = judge_trial(result, circumstances, judged);
        // The first trial after a visit of the group may find a change that is older than that visit.
        if (result.has_changed && (was_compared || record.has_changed))
            state.changed_ms = std::max(state.changed_ms, state.verdicts.empty() ? result.newest_change_ms : wall_ms());
        // The trial may have seen half a change. This is assumed only once, so that files that never rest hide no fault.
        if (result.is_disturbed && has_trial_finding(verdicts) && state.request == TrialRequest::none &&
            std::ranges::none_of(result.attempts, &TrialAttempt::has_hung) && state.failures++ == 0) {
            state.due = now() + trial_quiet_time;
            return;
        }
        record = std::move(judged);
        file_.save();
        names_.watch(record.group, has_trial_finding(verdicts) ? std::vector<LookedUpName>() : record.names, result.name_servers);
        take_verdicts(state, std::move(verdicts));
    }

    void take_verdicts(TriedGroup& state, std::vector<TrialVerdict> verdicts) {
        auto const has_run = [](TrialVerdict const& each) { return each.status.outcome != trial_outcome::not_run; };
        state.is_current = std::ranges::all_of(verdicts, has_run);
        told_.clear();
        for (TrialVerdict& verdict : verdicts) {
            TrialStatus& status = verdict.status;
            status.node = task_.order.node;
            status.at = rfc3339(wall_ms());
            auto const last = std::ranges::find_if(state.verdicts, [&status](TrialVerdict const& each) {
                return each.status.resource == status.resource && !each.finding.empty();
            });
            bool const had_failed = last != state.verdicts.end();
            if (had_failed && !has_run(verdict)) verdict = *last;
            bool const may_be_repaired = state.changed_ms > started_ms_[status.resource] || had_failed;
            if (status.outcome == trial_outcome::passed && (may_be_repaired || state.request == TrialRequest::all))
                post_.ask(context_.self, {"starts", "passed", JsonObject{{"resource", status.resource}}.text()},
                          std::chrono::seconds(5), [](Result<std::string> const&) {});
        }
        state.failures = has_trial_finding(verdicts) ? state.failures + 1 : 0;
        Duration pause = std::chrono::hours(state.is_current ? 24 : 1);
        if (state.failures > 0) pause = std::chrono::seconds(10) * std::min(state.failures, 6);
        state.due = now() + (state.with_copies && !task_.with_copies ? trial_quiet_time : pause);
        state.request = TrialRequest::none;
        state.changed_ms = 0;
        state.is_outdated = false;
        state.verdicts = std::move(verdicts);
    }

    // Only automatic trials watch the files, so all the group's programs must have them.
    bool is_unchanged(GroupRecord const& record) const {
        auto const tried = groups_.find(record.group);
        if (tried == groups_.end() || !tried->second.is_current || tried->second.verdicts.empty()) return false;
        GroupSpec const& group = *find_group(config_->spec, record.group);
        auto const is_watched = [&](ResourceSpec const& each) {
            std::string const unit = Attributes(each.attributes).text("unit");
            bool const is_job = !each.affects_group || unit.ends_with(".timer");
            return is_job || (can_be_tried(each) ? is_automatic(group, each)
                                                 : !(descriptor_of(each).runs_program || descriptor_of(each).is_guest));
        };
        return record.is_compared && !record.has_changed && record.ran_as == record.tried_as &&
               std::ranges::all_of(group.resources, is_watched);
    }

    StandbyReport report() const {
        StandbyReport all{.runs = std::vector<GroupRun>(), .since_ms = records_.since_ms(), .outdated = std::vector<std::string>()};
        for (auto const& [name, state] : groups_) {
            if (state.is_outdated && !state.verdicts.empty()) all.outdated->push_back(name);
            if (!state.verdicts.empty()) all.groups.push_back({name});
            for (TrialVerdict const& verdict : state.verdicts) all.groups.back().trials.push_back(verdict.status);
        }
        for (auto const& [name, record] : records_.all())
            if (record.ran_ms != 0 && !record.is_running) all.runs->push_back({name, record.ran_ms, is_unchanged(record)});
        return all;
    }

    // A mistake in the group's <files> has come from the owner, whose next start would fail too.
    Finding finding_of(GroupSpec const& group, TrialVerdict const& verdict, bool is_current) const {
        std::string next = "Fix the cause on " + name_of(config_->spec, context_.self);
        if (!group.files.empty())
            next += fmt::format(", or on {} if it is in a copied file", name_of(config_->spec, other(context_.self)));
        Advice advice = next + ". To try again now: " + ctl_step("check-standby", First::cause_removed);
        if (!verdict.is_definite)
            advice =
                advice + ". If only the sandbox is to blame, '" + ctl_step("drill " + group.name, First::choice) + "' proves that.";
        return {.cause = Cause::trial_failed,
                .message = fmt::format("A trial start of {} {}", verdict.status.resource, verdict.finding),
                .next = advice.text,
                .group = group.name,
                .resource = verdict.status.resource,
                .hinders = context_.self,
                .definite = is_current && verdict.is_definite,
                .steps = advice.steps};
    }

    void publish() {
        std::string json = trial_document_json(report());
        if (json == told_) return;
        told_ = std::move(json);
        std::vector<Finding> findings;
        for (auto const& [name, state] : groups_)
            for (TrialVerdict const& verdict : state.verdicts)
                if (!verdict.finding.empty())
                    findings.push_back(finding_of(*find_group(config_->spec, name), verdict, state.is_current));
        post_.report(std::move(findings));
        post_.tell_peer(told_);  // A failback that waits for the results must see the findings first.
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    ScheduledTask trying_{context_.scheduler, {.is_heavy = true}, [this] { begin(); }};
    ScheduledTask review_{context_.scheduler, {.interval = std::chrono::hours(1)}, [this] { keep_records(); }};
    StoredDocument file_{context_.loop, context_.paths.state_dir + "/runs.json",
                         [this] { return trial_document_json(records_.document()); }};
    bool is_unsaved_ = false;
    RunRecords records_{load_records()};
    MachineChanges::Subscription changes_{context_.standby.changes(), {.events = true}, [this] { suspect_changes(); }};
    NameWatch names_{context_.loop, context_.scheduler, [this](std::string const& group) { repeat_trial(group); }};
    std::map<std::string, std::int64_t> started_ms_;  // The last real start of each resource on this node.
    std::map<std::string, TriedGroup> groups_;        // Each is in config_, and this node is its standby.
    std::optional<StandbyReport> peer_;
    std::string told_;
    std::vector<DutyReply> waiting_;
    Instant not_before_ = now();
    TrialTask task_;  // Of job_, without the XML.
    bool is_patient_ = false;
    std::unique_ptr<Job> job_;
};

}  // namespace

std::unique_ptr<Duty> make_trials(DutyContext const& context, DutyPost& post) {
    return std::make_unique<Trials>(context, post);
}

}  // namespace clusterd

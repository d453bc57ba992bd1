#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/model/machine_differences.hpp"
#include "clusterd/features/standby/model/suspect_packages.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/programs/worker/standby/takeover_rules.hpp"
#include "clusterd/wire/trial.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration first_survey_delay = std::chrono::seconds(15);
constexpr Duration survey_interval = std::chrono::hours(1);
constexpr Duration trial_result_pace = std::chrono::seconds(10);
constexpr Duration survey_timeout = std::chrono::minutes(1);
// It is longer than MachineChanges::reading_interval, so that a change that is made on both nodes at once is never reported.
constexpr Duration difference_delay = std::chrono::seconds(25);

Finding finding_of_differences(std::vector<machine::Difference> const& differences, Spec const& spec, NodeIndex standby) {
    machine::Difference const& first = differences.front();
    std::string const& here = first.values[at(standby)];
    std::string const& there = first.values[at(other(standby))];
    std::string const& owner = spec.nodes[at(other(standby))].name;
    bool const is_file = machine::has_content(first.kind);
    std::string text =
        is_file || first.kind == machine::FactKind::kernel ? first.name : "the " + kind_word(first.kind) + " " + first.name;
    if (here.empty() || there.empty())
        text += " exists only on " + (here.empty() ? owner : first.standby);
    else if (is_file)
        text += " differs between the nodes";
    else
        text += fmt::format(" has \"{}\" on {}, but \"{}\" on {}", there, owner, here, first.standby);
    if (differences.size() > 1) text += fmt::format(" (the first of {} differences)", differences.size());
    return advised(
        {Cause::machines_differ, fmt::format("{} would not run {} as {} does: {}", first.standby, first.group, owner, text), "",
         first.group, first.resource, standby},
        first.next + " '" + ctl_step("compare") + "' shows the details, and can acknowledge an intended difference.");
}

// They are the second word of a unit's essence.
std::string limits_in_unit(machine::Survey const& survey, std::string const& file) {
    auto const fact = std::ranges::find(survey.facts, file, &machine::Fact::name);
    return fact == survey.facts.end() ? "" : fact->essence.substr(std::min(fact->essence.find(' '), fact->essence.size()));
}

class CompareDuty final : public Duty {
public:
    CompareDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    void follow() override {
        if (!post_.has_peer()) peer_.reset();
        if (own_ && surveyed_ != configuration()) survey_if_connected();
        if (post_.has_peer() && (!own_ || surveyed_ != configuration()))
            surveying_.run_within(background_pause(first_survey_delay));
        judge_after(std::chrono::milliseconds(500));
    }

    void peer_connected() override {
        if (own_) post_.tell_peer(machine::to_json(*own_));
    }

    void from_peer(std::string_view payload) override {
        auto survey = machine::from_json<machine::Survey>(payload);
        peer_ = survey ? std::optional(std::move(*survey)) : std::nullopt;
        judge_after(Duration{0});
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "now") return api::Access::look;
        if (verb == "contents" || verb == "propose" || verb == "include-shares") return api::Access::all;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "now") {
            if (!post_.has_peer()) return reply(Error{"the other node is not connected. See 'clusterctl status'"});
            surveying_.run_now([this, reply] { own_ ? survey_peer(reply) : reply(survey_outcome()); });
        } else if (request.verb == "survey") {
            surveying_.run_now([this, reply] {
                judge(true);
                reply(survey_outcome());
            });
        } else {
            forward_to_job(request, reply);
        }
    }

private:
    std::string configuration() const { return hex_text(context_.node.config()->hash); }
    Instant now() const { return context_.loop.now().mono; }
    void judge_after(Duration delay) {
        judge_timer_ = context_.loop.at(now() + delay, [this] { judge(false); });
    }

    void forward_to_job(DutyRequest const& request, DutyReply const& reply) {
        std::string line = request.verb + " " + request.body;
        std::ranges::replace(line, '\n', ' ');
        other_jobs_.run("compare", line, survey_timeout, [reply](Result<std::string> const& result) {
            reply(!result || result->starts_with('{') ? result : Error{*result});
        });
    }

    void survey_if_connected() {
        if (post_.has_peer()) surveying_.run_within(Duration{0});
    }

    void survey() {
        if (!post_.has_peer() && !surveying_.is_awaited()) {
            own_.reset();
            return surveying_.finish();
        }
        ConfigPtr const config = context_.node.config();
        surveyed_ = configuration();
        std::string const order = machine::to_json(machine::SurveyOrder{config->xml, config->spec.nodes[at(context_.self)].name});
        survey_job_ = context_.jobs.run("compare", "survey " + order, survey_timeout, [this](Result<std::string> const& line) {
            take_survey(line ? machine::from_json<machine::Survey>(*line) : line.failure());
        });
    }

    Result<std::string> survey_outcome() const {
        if (own_) return std::string("{}");
        return Error{context_.node.config()->spec.nodes[at(context_.self)].name + " could not be inspected: " + survey_error_};
    }

    void take_survey(Result<machine::Survey> result) {
        survey_job_.reset();
        own_.reset();
        if (result) {
            own_ = std::move(*result);
            own_->configuration = surveyed_;
            changes_.expect(std::exchange(own_->watched, {}), own_->stamp);
            post_.tell_peer(machine::to_json(*own_));
        } else {
            survey_error_ = result.error();
            surveying_.run_within(survey_timeout);
        }
        judge_after(Duration{0});
        surveying_.finish();
    }

    void survey_peer(DutyReply const& reply) {
        post_.ask(other(context_.self), {"compare", "survey", "{}"}, 2 * survey_timeout,
                  [this, reply](Result<std::string> const& done) {
                      if (!done) return reply(done);
                      auto found = judge(true);
                      if (!found) return reply(Error{"the nodes do not have the same configuration yet. Run the command again"});
                      add_settings(*found);
                      reply(machine::to_json(*found));
                  });
    }

    // The readiness checks find and report these differences.
    void add_settings(machine::Comparison& comparison) const {
        static std::map<std::string, machine::FactKind> const kinds{{Setting::user, machine::FactKind::user},
                                                                    {Setting::group, machine::FactKind::group},
                                                                    {Setting::filesystem, machine::FactKind::disk}};
        for (SettingDifference const& each :
             differing_settings(context_.standby.both(), context_.node.config()->spec, *context_.node.decision())) {
            machine::FactKind const kind = kinds.contains(each.here.kind) ? kinds.at(each.here.kind) : machine::FactKind::setting;
            machine::Difference found{kind_word(kind) + ":" + each.here.name,
                                      kind,
                                      each.here.name,
                                      each.group,
                                      each.resource,
                                      each.standby,
                                      {each.here.value, each.there},
                                      each.breaks_takeover};
            if (each.standby != comparison.nodes[0]) std::swap(found.values[0], found.values[1]);
            if (each.breaks_takeover) found.next = "'clusterctl check-standby' shows the remedy.";
            auto const same = std::ranges::find(comparison.differences, found.id, &machine::Difference::id);
            if (same == comparison.differences.end())
                comparison.differences.push_back(std::move(found));
            else if (each.breaks_takeover)
                *same = std::move(found);
        }
    }

    // While a survey is out of date, the findings stay as they are.
    std::optional<machine::Comparison> judge(bool without_delay) {
        DecisionPtr const decision = context_.node.decision();
        if (!peer_ || !decision) {
            report({}, {}, false);
            return std::nullopt;
        }
        if (!own_ || own_->configuration != configuration() || peer_->configuration != configuration()) return std::nullopt;
        bool const first = at(context_.self) == 0;
        auto found =
            machine::compare_surveys(first ? *own_ : *peer_, first ? *peer_ : *own_, context_.node.config()->spec, *decision);
        if (excuse_tried_units(found.differences)) judge_after(trial_result_pace);
        report(found.differences, warn_of_packages(found, *decision), without_delay);
        return found;
    }

    // It returns the warnings about this node.
    std::vector<Finding> warn_of_packages(machine::Comparison& comparison, Decision const& decision) const {
        std::vector<Finding> findings;
        for (auto const& [group, placed] : decision.groups) {
            NodeIndex const standby = other(placed.owner);
            if (!machine::has_failed_on(placed, comparison.nodes[at(standby)])) continue;
            bool const is_own = standby == context_.self;
            auto warning =
                machine::warn_of_suspect_packages({.group = group, .node = standby, .wall_ms = last_departure(group, placed)},
                                                  is_own ? *own_ : *peer_, is_own ? *peer_ : *own_, comparison);
            if (warning && is_own) findings.push_back(std::move(*warning));
        }
        return findings;
    }

    // The decision forgets a failover after some hours, and the history gets it only when it has ended.
    std::int64_t last_departure(std::string const& group, GroupDecision const& placed) const {
        std::int64_t time = placed.failovers.empty() ? 0 : placed.failovers.back().wall_ms;
        for (FailoverRecord const& move : context_.recorder.history().failovers())
            if (move.group == group) time = std::max(time, move.start_wall_ms);
        return time;
    }

    // Returns whether a difference remains that a later trial may cover.
    bool excuse_tried_units(std::vector<machine::Difference>& differences) const {
        std::optional<Status> status;
        bool remains = false;
        for (machine::Difference& each : differences) {
            if (each.kind != machine::FactKind::unit || !needs_attention(each)) continue;
            if (limits_in_unit(*own_, each.name) != limits_in_unit(*peer_, each.name)) continue;
            if (!status) status = context_.status();
            auto const group = std::ranges::find(status->groups, each.group, &GroupStatus::name);
            each.affects_takeover =
                group == status->groups.end() || std::ranges::none_of(group->trials, [&each](TrialStatus const& trial) {
                    return trial.resource == each.resource && trial.outcome == trial_outcome::passed;
                });
            if (!each.affects_takeover) each.next.clear();
            remains = remains || each.affects_takeover;
        }
        return remains;
    }

    // `findings` replace the ordinary ones of their groups.
    void report(std::vector<machine::Difference> const& differences, std::vector<Finding> findings, bool without_delay) {
        ConfigPtr const config = context_.node.config();
        auto earlier = std::exchange(due_, {});
        std::map<std::string, std::vector<machine::Difference>> by_group;
        Instant next = forever;
        for (machine::Difference const& each : differences) {
            if (!needs_attention(each)) continue;
            Instant const due =
                without_delay ? now() : earlier.emplace(each.id, now() + background_pause(difference_delay)).first->second;
            due_[each.id] = due;
            if (due > now())
                next = std::min(next, due);
            else if (each.standby == config->spec.nodes[at(context_.self)].name)
                by_group[each.group].push_back(each);
        }
        if (next != forever) judge_after(next - now());
        for (auto const& [group, found] : by_group) {
            if (auto const given = std::ranges::find(findings, group, &Finding::group); given != findings.end())
                given->hinders = context_.self;
            else if (findings.size() < 10)
                findings.push_back(finding_of_differences(found, config->spec, context_.self));
        }
        post_.report(std::move(findings));
    }

    DutyContext context_;
    DutyPost& post_;
    std::optional<machine::Survey> own_, peer_;
    std::map<std::string, Instant> due_;  // When each difference is reported.
    std::string surveyed_;                // The configuration of the latest survey.
    std::string survey_error_;
    std::unique_ptr<Job> survey_job_;
    JobSet other_jobs_{context_.jobs};
    ScheduledTask surveying_{context_.scheduler, {.interval = survey_interval, .is_heavy = true}, [this] { survey(); }};
    MachineChanges::Subscription changes_{context_.standby.changes(), {}, [this] { survey_if_connected(); }};
    Loop::HandlePtr judge_timer_;
};

}  // namespace

std::unique_ptr<Duty> make_compare_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<CompareDuty>(context, post);
}

}  // namespace clusterd

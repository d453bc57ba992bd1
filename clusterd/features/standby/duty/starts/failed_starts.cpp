// Connects the StartLedger with the state directory and with status.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/duty/starts/start_ledger.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

constexpr Duration start_review_pace = std::chrono::milliseconds(500);

FailedStarts failed_starts_in(StoredDocument const& file) {
    auto const stored = parse_start_check<FailedStarts>(file.load());
    return stored ? *stored : FailedStarts{};
}

class FailedStartsDuty final : public Duty {
public:
    FailedStartsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (std::exchange(config_, context_.node.config()) != context_.node.config())
            ledger_.configure(config_->spec, context_.self);
        update();
    }
    void see(Event const& event) override {
        if (!std::holds_alternative<event::ResourceChanged>(event) && !std::holds_alternative<event::HealthResult>(event) &&
            !std::holds_alternative<event::CopyObserved>(event))
            return;
        ledger_.see(context_.loop.now().mono, event);
        review_later();
    }
    void before(Effect const& effect) override {
        if (std::holds_alternative<effect::SendHeartbeat>(effect) || std::holds_alternative<effect::Permit>(effect)) return;
        ledger_.before(context_.loop.now().mono, context_.node.spec(), effect);
        if (!ledger_.take_change()) return;
        unsaved_ = true;
        update_ = context_.loop.at(context_.loop.now().mono, [this] { update(); });
    }
    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "passed" && request.verb != "unproven") return Duty::answer(request, reply);
        auto const passed = parse_start_check<PassedStart>(request.body);
        if (!passed) return reply(passed.failure());
        if (request.verb == "unproven") return reply(ledger_.is_unproven(passed->resource) ? request.body : "{}");
        ledger_.forget(passed->resource);
        update();
        reply(std::string("{}"));
    }

private:
    void review_later() {
        if (ledger_.has_news()) review_.run_within(start_review_pace);
    }

    void review() {
        ledger_.review(context_.loop.now().mono, context_.node.spec());
        update();
        review_later();
        review_.finish();
    }

    void update() {
        if (bool const changed = ledger_.take_change(); std::exchange(unsaved_, false) || changed) file_.save();
        std::set<std::string> names;
        for (FailedStart const& start : ledger_.failed().starts) names.insert(start.resource);
        if (names.empty()) return post_.report({});
        ResourcesByName const known = resources_by_name(context_.node.spec(), names);
        std::vector<Finding> findings;
        for (FailedStart const& start : ledger_.failed().starts)
            if (auto const found = known.find(start.resource); found != known.end() && !is_wanted_here(found->second))
                findings.push_back(finding_of(start, found->second));
        post_.report(std::move(findings));
    }

    // Status then shows the resource's present state.
    bool is_wanted_here(Found const& found) const {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || !decision->groups.contains(found.group->name)) return false;
        GroupDecision const& group = decision->groups.at(found.group->name);
        return group.owner == context_.self && group.wanted_online && !group.held_offline.contains(found.resource->name);
    }

    Finding finding_of(FailedStart const& start, Found const& found) const {
        std::string const& node = name_of(context_.node.spec(), context_.self);
        bool const has_trial = found.resource->type == "service" || found.resource->type == "process";
        Advice const trial = has_trial ? "'" + ctl_step("check-standby --trial", First::cause_removed) + "' or " : Advice();
        return advised({.cause = Cause::start_failed,
                        .message = fmt::format("The last start of {} on {} failed: {}.", start.resource, node, start.cause),
                        .group = found.group->name,
                        .resource = start.resource,
                        .hinders = context_.self},
                       advice_from("Fix the cause on {}. Then test the start with {}'{}'.",
                                   {node, trial,
                                    ctl_step("move " + found.group->name + " --to " + node,
                                             has_trial ? First::choice : First::cause_removed)}));
    }

    DutyContext context_;
    DutyPost& post_;
    StoredDocument file_{context_.loop, context_.paths.state_dir + "/failed-starts.json",
                         [this] { return start_check_json(ledger_.failed()); }};
    StartLedger ledger_{failed_starts_in(file_)};
    ConfigPtr config_;
    bool unsaved_ = false;
    Loop::HandlePtr update_;
    ScheduledTask review_{context_.scheduler, {}, [this] { review(); }};
};

}  // namespace

std::unique_ptr<Duty> make_failed_starts_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<FailedStartsDuty>(context, post);
}

}  // namespace clusterd

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/problem_mail.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/worker/duties/own_duties.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <utility>

namespace clusterd {
namespace {

// The status of thousands of resources takes milliseconds, so it is read less often.
constexpr Duration problem_review_period = std::chrono::seconds(2), problem_review_per_resource = std::chrono::milliseconds(3);
constexpr std::size_t most_problems_per_cause = 20;

Severity severity_spelt(std::string_view text) {
    return text == spell(Severity::info) ? Severity::info : text == spell(Severity::warning) ? Severity::warning : Severity::error;
}

class AlertsDuty : public Duty {
public:
    // The second node waits longer, so that a problem that both see is reported once.
    AlertsDuty(DutyContext context, DutyPost& post)
        : context_(std::move(context)), post_(post), ledger_(std::chrono::seconds(at(context_.self) == 0 ? 3 : 7)) {
        ProblemLedger::Open open;
        for (EventRecord const& event : context_.recorder.history().own_events(SIZE_MAX)) {
            if (event.kind == info_of(problem_began).name)
                open[{event.code, event.group, event.resource}] = severity_spelt(event.severity);
            if (event.kind == info_of(problem_ended).name) open.erase({event.code, event.group, event.resource});
        }
        for (auto const& [key, severity] : open) ledger_.resume(key, severity, context_.loop.now().mono);
    }

    void follow() override { task_.set_interval(review_period()); }

    void peer_connected() override { share_open_problems(); }

    void from_peer(std::string_view payload) override {
        of_peer_.clear();
        if (auto const events = parse_events(payload))
            for (EventRecord const& event : *events)
                of_peer_[{event.code, event.group, event.resource}] = severity_spelt(event.severity);
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "test" ? std::optional(api::Access::operate) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "test") return Duty::answer(request, reply);
        context_.recorder.test_alerts(request.user, [reply](AlertTest const& result) { reply(alert_test_json(result)); });
    }

private:
    Duration review_period() const {
        Duration period = problem_review_period;
        for (GroupSpec const& group : context_.node.spec().groups)
            period += problem_review_per_resource * std::ssize(group.resources);
        return period;
    }

    void review() {
        if (!post_.has_peer()) of_peer_.clear();
        Instant const now = context_.loop.now().mono;
        Status const status = without_symptoms_of_new_resources(context_.status());
        Diagnosis const diagnosis = diagnose(status, [](std::int64_t time) { return rfc3339(time); }, most_problems_per_cause);
        auto const changes = ledger_.update(now, diagnosis, of_peer_);
        ProblemLedger::Open reported = ledger_.open();
        reported.insert(of_peer_.begin(), of_peer_.end());
        for (ProblemChange const& overdue : mail_.review(now, status, diagnosis, reported)) send_mail(overdue, overdue.message);
        for (ProblemChange const& change : changes) {
            effect::RecordEvent const event{change.ended ? Severity::info : change.severity, change.key.group, change.key.resource,
                                            change.message, change.ended ? problem_ended : problem_began};
            events_[change.key] = context_.recorder.record_problem(event, change.key.code, change.severity);
            if (auto const text = mail_.text_for(now, change)) send_mail(change, *text);
            if (change.ended) events_.erase(change.key);
        }
        if (!changes.empty()) share_open_problems();
        task_.finish();
    }

    void send_mail(ProblemChange const& change, std::string const& text) {
        EventRecord event = events_[change.key];
        event.message = text;
        context_.recorder.mail(event, change.severity);
    }

    void share_open_problems() {
        std::vector<EventRecord> events;
        for (auto const& [key, severity] : ledger_.open())
            events.push_back({"", 0, "", std::string(spell(severity)), key.group, key.resource, "", "problem", "", key.code});
        post_.tell_peer(events_json(events));
    }

    DutyContext context_;
    DutyPost& post_;
    ProblemLedger ledger_;
    ProblemMail mail_;
    std::map<ProblemKey, EventRecord> events_;  // The latest of each open problem.
    ProblemLedger::Open of_peer_;
    ScheduledTask task_{context_.scheduler, {.interval = review_period()}, [this] { review(); }};
};

}  // namespace

std::unique_ptr<Duty> make_alerts_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<AlertsDuty>(context, post);
}

}  // namespace clusterd

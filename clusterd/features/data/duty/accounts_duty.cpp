#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/machine/accounts/selection.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

using procedures::AccountProblem;

constexpr Duration peers_record_patience = std::chrono::seconds(5), longest_wait_for_accounts = std::chrono::seconds(30);
constexpr Duration accounts_stay_fresh = std::chrono::seconds(2);  // A group's resources start one after the other.
constexpr Duration accounts_job_pause = std::chrono::seconds(2);

class AccountsDuty final : public Duty {
public:
    AccountsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (config_ == context_.node.config() && decision_ == context_.node.decision()) return;
        if (std::exchange(config_, context_.node.config()) != context_.node.config()) configure();
        decision_ = context_.node.decision();
        auto next = configured_;
        for (procedures::AccountSelection& selection : next)
            selection.is_owned = decision_ && decision_->groups.contains(selection.group) &&
                                 decision_->groups.at(selection.group).owner == context_.self;
        // A group's owner is known only with its first decision.
        std::erase_if(next, [this](auto const& selection) { return !decision_ || !decision_->groups.contains(selection.group); });
        if (next == selections_) return;
        selections_ = std::move(next);
        outdate();
        if (!selections_.empty()) return order({});
        end_job();
        post_.report({});
    }

    void peer_connected() override {
        if (!record_.empty()) post_.tell_peer(record_);
    }

    void from_peer(std::string_view payload) override {
        if (payload == peers_record_) return;
        peers_record_ = payload;
        if (job_) order({}, peers_record_);
    }

    // The record on a filesystem can be read only now.
    void see(Event const& event) override {
        auto const* const change = std::get_if<event::ResourceChanged>(&event);
        if (change == nullptr || change->state != ResourceState::online || !filesystems_.contains(change->resource)) return;
        outdate();
        if (job_) order({});
    }

    // The last copy of a move may name a new user, whom the peer must know by then.
    void before(Effect const& effect) override {
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        if (job_ && action != nullptr && action->kind == ActionKind::stop && users_.contains(action->resource)) order({});
    }

    bool holds_back(effect::ResourceAction const& start) override {
        follow();
        if (!users_.contains(start.resource) || now() < fresh_until_) return false;
        if (!deadline_) {
            deadline_ = context_.loop.at(now() + longest_wait_for_accounts, [this] { stop_waiting(); });
            catch_up_for_starts();
        }
        return true;
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "settle" ? std::optional(api::Access::all) : std::nullopt;
    }

    // "record" answers with the record after a new look, and "settle" with the last report after catching up.
    void answer(DutyRequest const& request, DutyReply const& reply) override {
        follow();
        if (request.verb != "record" && request.verb != "settle") return Duty::answer(request, reply);
        if (selections_.empty()) return reply(Error{name_of(context_.node.spec(), context_.self) + " has no <accounts> yet"});
        if (request.verb == "record") return order([this, reply] { reply(procedures::pack(record_)); });
        catch_up([this, reply] { reply(procedures::pack(procedures::AccountsReport{.record = record_, .problems = problems_})); });
    }

private:
    using Next = std::function<void()>;

    Instant now() const { return context_.loop.now().mono; }

    void configure() {
        configured_ = accounts::selections_in(config_->spec);
        users_.clear();
        filesystems_.clear();
        for (procedures::AccountSelection const& selection : configured_)
            for (ResourceSpec const& each : find_group(config_->spec, selection.group)->resources) {
                if (each.type == "filesystem")
                    filesystems_.insert(each.name);
                else if (each.type == "data" || descriptor_of(each).may_use_storage)
                    users_.insert(each.name);
            }
    }

    void outdate() {
        fresh_until_ = long_ago;
        ++generation_;
    }

    void catch_up(Next const& then) {
        // After a takeover, the connection to the lost peer may still seem open.
        if (!post_.has_peer() || context_.node.resume_state().role != Role::joined) return order(then);
        post_.ask(other(context_.self), {"accounts", "record"}, peers_record_patience,
                  [this, then](Result<std::string> const& text) {
                      try {
                          peers_record_ = procedures::unpack<std::string>(procedures::value_or_stop(text));
                      } catch (procedures::Stop const&) {
                          return order(then);
                      }
                      order(then, peers_record_);
                  });
    }

    void catch_up_for_starts() {
        catch_up([this, generation = generation_] {
            if (!deadline_) return;
            generation == generation_ ? release() : catch_up_for_starts();
        });
    }

    void release() {
        fresh_until_ = now() + accounts_stay_fresh;
        post_.release_starts();
        deadline_.reset();
    }

    void stop_waiting() {
        context_.recorder.record(Severity::warning, EventKind::note,
                                 "the accounts are still being changed, and their group starts without waiting longer");
        release();
        fresh_until_ = now() + longest_wait_for_accounts;
    }

    // `then` is called when the job has carried the order out, or has ended.
    void order(Next const& then, std::string record = {}) {
        if (selections_.empty()) return then ? then() : void();
        if (!job_) {
            record = peers_record_;
            job_ = context_.jobs.start(
                "accounts", {[this](std::string const& line) { take(line); }, [this](std::string const& why) { job_ended(why); }});
        }
        Spec const& spec = context_.node.spec();
        job_->send(
            procedures::pack(procedures::AccountsOrder{++last_id_, context_.paths.state_dir, name_of(spec, context_.self),
                                                       name_of(spec, other(context_.self)), selections_, std::move(record)}));
        if (then) waiting_[last_id_] = then;
    }

    void take(std::string const& line) try {
        auto report = procedures::unpack<procedures::AccountsReport>(line);
        if (!report.record.empty()) post_.tell_peer(record_ = std::move(report.record));
        for (std::string const& event : report.events) context_.recorder.record(Severity::info, EventKind::note, event);
        publish(std::move(report.problems));
        while (!waiting_.empty() && waiting_.begin()->first <= report.id) waiting_.extract(waiting_.begin()).mapped()();
    } catch (procedures::Stop const& stop) {
        job_ended(stop.message);
    }

    void publish(std::vector<AccountProblem> problems) {
        problems_ = std::move(problems);
        std::vector<Finding> findings;
        for (AccountProblem const& problem : problems_) {
            Finding finding{Cause::accounts_note, problem.message, problem.next, problem.group, problem.resource};
            if (problem.weight != AccountProblem::Weight::note) {
                finding.cause = Cause::accounts_differ;
                finding.hinders = context_.self;
                finding.definite = problem.weight == AccountProblem::Weight::missing;
            }
            findings.push_back(std::move(finding));
        }
        post_.report(std::move(findings));
    }

    // Stopping a filesystem ends a job that is writing to it, so the first end is no news.
    void job_ended(std::string const& why) {
        if (now() < std::exchange(last_end_, now()) + std::chrono::minutes(1))
            publish({{.weight = AccountProblem::Weight::differs,
                      .message =
                          fmt::format("The accounts on {} do not follow: {}.", name_of(context_.node.spec(), context_.self), why),
                      .next = "Look for the cause with 'journalctl -u clusterd'."}});
        restart_ = context_.loop.at(now() + accounts_job_pause, [this] { order({}); });
        end_job();
    }

    void end_job() {
        job_.reset();
        for (auto const& [id, then] : std::exchange(waiting_, {})) then();
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    DecisionPtr decision_;
    procedures::AccountSelections configured_, selections_;
    std::set<std::string> users_, filesystems_;  // Resources of the groups with <accounts>.
    std::string record_, peers_record_;
    std::vector<AccountProblem> problems_;
    std::unique_ptr<Job> job_;
    std::int64_t last_id_ = 0;
    std::map<std::int64_t, Next> waiting_;  // By order.
    std::int64_t generation_ = 0;           // It rises when catching up must begin again.
    Instant fresh_until_ = long_ago, last_end_ = long_ago;
    Loop::HandlePtr deadline_;  // It exists while starts are held back.
    Loop::HandlePtr restart_;
};

}  // namespace

std::unique_ptr<Duty> make_accounts_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<AccountsDuty>(context, post);
}

}  // namespace clusterd

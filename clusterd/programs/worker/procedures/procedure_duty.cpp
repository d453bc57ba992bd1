#include "clusterd/programs/worker/procedures/procedure_duty.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <deque>

#include "clusterd/core/model/cause.hpp"
#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd {

namespace {

class ProcedureDuty final : public Duty {
public:
    ProcedureDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {
        if (::access(procedures::journal_directory(context.options.state_dir).c_str(), F_OK) == 0) look_after({});
    }

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "perform") return Duty::answer(request, reply);
        procedures::PackedAction action;
        if (auto const bad = procedures::failure_from([&] { action = procedures::unpack<procedures::PackedAction>(request.body); }))
            return reply(Error{bad->message});
        enqueue(action, reply);
        // A request of a user comes from a runner, which is about to change the journal or has just done so.
        if (request.user.empty()) return;
        ++runner_requests_;
        post_.report({});
        look_after(std::chrono::seconds(5));
    }

private:
    // One job runs at a time, so the last action of a runner that was killed cannot overtake its own undo.
    void enqueue(procedures::PackedAction const& action, DutyReply const& reply) {
        waiting_.emplace_back(action, reply);
        if (waiting_.size() == 1) start_next();
    }

    void start_next() {
        procedures::ProcedureJobOrder const order{waiting_.front().first, context_.options.state_dir,
                                                  context_.options.run_dir + "/clusterd.sock"};
        job_ = context_.jobs.run("procedure", pack(order), std::chrono::minutes(9),
                                 [this](Result<std::string> const& line) { ended(line); });
    }

    void ended(Result<std::string> const& line) {
        waiting_.front().second(line);
        waiting_.pop_front();
        if (waiting_.empty()) return job_.reset();
        start_next();
    }

    void look_after(Duration delay) {
        timer_ = context_.loop.at(context_.loop.now().mono + delay, [this] {
            enqueue(packed(procedures::FindProcedures{}), [this, seen = runner_requests_](Result<std::string> const& line) {
                if (seen != runner_requests_) return;
                if (!line || report(*line)) look_after(std::chrono::seconds(5));
            });
        });
    }

    // Returns whether there is anything to watch.
    bool report(std::string const& line) {
        procedures::FindProcedures::Reply found;
        auto const failure = procedures::failure_from([&] {
            auto const answer = procedures::unpack<procedures::ActionAnswer>(line);
            if (!answer.error.empty()) throw procedures::Stop{procedures::exit_failed, answer.error};
            found = procedures::unpack<procedures::FindProcedures::Reply>(answer.reply);
        });
        if (failure)
            post_.report({{Cause::unfinished_procedure, fmt::format("On {}, {}.", context_.options.node, failure->message)}});
        if (failure) return true;
        if (found.unfinished.empty()) post_.report({});
        if (!found.unfinished.empty()) report_unless_peer_runs_it(found.unfinished.front());
        return !found.running.empty() || !found.unfinished.empty();
    }

    // The runner holds a lock only on its own node. If both nodes have the journal, the first one reports it.
    void report_unless_peer_runs_it(std::string const& command) {
        DutyRequest request{"procedure", "perform", pack(packed(procedures::FindProcedures{}))};
        post_.ask(other(context_.self), std::move(request), std::chrono::seconds(30),
                  [this, command, seen = runner_requests_](Result<std::string> const& line) {
                      if (seen != runner_requests_) return;
                      procedures::FindProcedures::Reply peer;
                      if (line)
                          procedures::failure_from([&] {
                              peer = procedures::unpack<decltype(peer)>(procedures::unpack<procedures::ActionAnswer>(*line).reply);
                          });
                      if (!peer.running.empty() || (context_.self == NodeIndex::b && !peer.unfinished.empty()))
                          return post_.report({});
                      post_.report({{Cause::unfinished_procedure, fmt::format("'clusterctl {}' did not finish.", command),
                                     fmt::format("Run 'clusterctl {}' again, with the same options.", command)}});
                  });
    }

    DutyContext const context_;
    DutyPost& post_;
    std::deque<std::pair<procedures::PackedAction, DutyReply>> waiting_;
    std::unique_ptr<Job> job_;
    Loop::HandlePtr timer_;
    unsigned runner_requests_ = 0;  // Each outdates the look that is in progress, and causes another.
};

}  // namespace

std::unique_ptr<Duty> make_procedure_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ProcedureDuty>(context, post);
}

}  // namespace clusterd

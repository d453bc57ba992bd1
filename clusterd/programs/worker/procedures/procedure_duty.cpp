#include "clusterd/programs/worker/duties/own_duties.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/data_requests.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd {

namespace {

enum class ActionTurn : std::uint8_t {
    at_once,
    queued,  // One job runs at a time, so the last action of a runner that was killed cannot overtake its own undo.
    newest,  // A long action. A new request ends the action of an earlier one, whose runner has died or is undoing it.
};

struct ActionRoute {
    std::string_view duty, verb;  // Released versions send these.
    ActionOrder (*order)(DutyContext const& context, std::string const& body);
    char const* job;
    ActionTurn turn;
    Duration timeout;
};

ActionOrder order_procedure_action(DutyContext const& context, std::string const& body) {
    return {pack(procedures::ProcedureJobOrder{procedures::unpack<procedures::PackedAction>(body), context.paths.state_dir,
                                               context.paths.run_dir + "/clusterd.sock"})};
}

constexpr std::array action_routes{
    ActionRoute{"procedure", "perform", order_procedure_action, "procedure", ActionTurn::queued, std::chrono::minutes(9)},
    ActionRoute{"data", "perform", order_data_action, "data", ActionTurn::newest, std::chrono::hours(24 * 7)},
    ActionRoute{"data", "look", order_data_look, "data", ActionTurn::at_once, data_look_patience},
    ActionRoute{"data", "ask", order_data_question, "data", ActionTurn::at_once, std::chrono::minutes(1)},
    ActionRoute{"adoption", "step", order_database_step, "adoption", ActionTurn::at_once, std::chrono::minutes(9)}};

DutyRequest find_procedures_request() {
    return {"procedure", "perform", pack(packed(procedures::FindProcedures{}))};
}

class ProcedureDuty final : public Duty {
public:
    ProcedureDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {
        if (::access(procedures::journal_directory(context.paths.state_dir).c_str(), F_OK) == 0) look_after({});
    }

    bool answers_for(std::string_view duty) const override {
        return std::ranges::count(action_routes, duty, &ActionRoute::duty) > 0;
    }
    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (auto const failure = procedures::failure_from([&] { carry(request, reply); })) reply(Error{failure->message});
    }

private:
    struct Queued {
        ActionRoute route;
        std::string line;
        DutyReply reply;
    };

    struct LongAction {
        std::string id = {};
        std::unique_ptr<Job> job = {};
        Loop::HandlePtr next_try = {};
        std::optional<Result<std::string>> outcome = {};
    };

    void carry(DutyRequest const& request, DutyReply const& reply) {
        if (request.duty == "data" && request.verb == "peer") return describe_peer_data(context_, post_, request.body, reply);
        auto const* const route = std::ranges::find_if(
            action_routes, [&request](ActionRoute const& each) { return each.duty == request.duty && each.verb == request.verb; });
        if (route == action_routes.end()) return Duty::answer(request, reply);
        ActionOrder const order = route->order(context_, request.body);
        if (!order.id.empty() && order.id == newest_.id) return await_newest(reply);
        if (!order.refusal.empty()) return reply(Error{order.refusal});
        if (route->turn == ActionTurn::at_once) return jobs_.run(route->job, order.line, route->timeout, reply);
        if (route->turn == ActionTurn::newest) return replace_newest(*route, order, reply);
        queue_.push_back({*route, order.line, reply});
        if (queue_.size() == 1) start_next();
        // A request of a user comes from a runner, which is about to change the journal or has just done so.
        if (request.user.empty()) return;
        ++runner_requests_;
        post_.report({});
        look_after(std::chrono::seconds(5));
    }

    void start_next() {
        Queued const& next = queue_.front();
        jobs_.run(next.route.job, next.line, next.route.timeout, [this](Result<std::string> const& line) {
            queue_.front().reply(line);
            queue_.pop_front();
            if (!queue_.empty()) start_next();
        });
    }

    void replace_newest(ActionRoute const& route, ActionOrder const& order, DutyReply const& reply) {
        tell(Error{"another command has interrupted the action"});
        newest_ = {order.id};
        begin_newest(route, order);
        await_newest(reply);
    }

    void begin_newest(ActionRoute const& route, ActionOrder const& order) {
        auto const finish = [this](Result<std::string> const& line) {
            newest_.outcome = line;
            tell(line);
            newest_.job.reset();
        };
        Result<bool> const may_begin = order.may_begin();
        if (!may_begin) return finish(may_begin.failure());
        if (*may_begin)
            newest_.job = context_.jobs.run(route.job, order.line, route.timeout, finish);
        else
            newest_.next_try = context_.loop.at(context_.loop.now().mono + std::chrono::milliseconds(100),
                                                [this, route, order] { begin_newest(route, order); });
    }

    // An empty answer makes the caller ask again.
    void await_newest(DutyReply const& reply) {
        if (newest_.outcome) return reply(*newest_.outcome);
        waiting_ = reply;
        waiting_limit_ = context_.loop.at(context_.loop.now().mono + std::chrono::seconds(2),
                                          [this] { tell(pack(procedures::ActionAnswer{})); });
    }

    void tell(Result<std::string> const& line) {
        if (waiting_) std::exchange(waiting_, nullptr)(line);
    }

    void look_after(Duration delay) {
        timer_ = context_.loop.at(context_.loop.now().mono + delay, [this] {
            answer(find_procedures_request(), [this, seen = runner_requests_](Result<std::string> const& line) {
                if (seen != runner_requests_) return;
                if (!line || report(*line)) look_after(std::chrono::seconds(5));
            });
        });
    }

    // Returns whether there is anything to watch.
    bool report(std::string const& line) {
        procedures::FindProcedures::Reply found;
        auto const failure =
            procedures::failure_from([&] { found = procedures::unpack<decltype(found)>(procedures::reply_or_stop(line)); });
        if (failure)
            post_.report({{Cause::unfinished_procedure,
                           fmt::format("On {}, {}.", context_.node.spec().nodes[at(context_.self)].name, failure->message)}});
        if (failure) return true;
        if (found.unfinished.empty()) post_.report({});
        if (!found.unfinished.empty()) report_unless_peer_runs_it(found.unfinished.front());
        return !found.running.empty() || !found.unfinished.empty();
    }

    // The runner holds a lock only on its own node. If both nodes have the journal, the first one reports it.
    void report_unless_peer_runs_it(std::string const& command) {
        post_.ask(
            other(context_.self), find_procedures_request(), std::chrono::seconds(30),
            [this, command, seen = runner_requests_](Result<std::string> const& line) {
                if (seen != runner_requests_) return;
                procedures::FindProcedures::Reply peer;
                if (line)
                    procedures::failure_from([&] { peer = procedures::unpack<decltype(peer)>(procedures::reply_or_stop(*line)); });
                if (!peer.running.empty() || (context_.self == NodeIndex::b && !peer.unfinished.empty())) return post_.report({});
                post_.report(
                    {advised({Cause::unfinished_procedure, fmt::format("'clusterctl {}' did not finish.", command)},
                             "Run '" + ctl_step(command, First::nothing, context_.node.spec().nodes[at(context_.self)].name) +
                                 "' again, with the same options.")});
            });
    }

    DutyContext const context_;
    DutyPost& post_;
    JobSet jobs_{context_.jobs};
    std::deque<Queued> queue_;
    LongAction newest_;
    DutyReply waiting_;  // For the outcome of `newest_`.
    Loop::HandlePtr waiting_limit_, timer_;
    unsigned runner_requests_ = 0;  // Each outdates the look that is in progress, and causes another.
};

}  // namespace

std::unique_ptr<Duty> make_procedure_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ProcedureDuty>(context, post);
}

}  // namespace clusterd

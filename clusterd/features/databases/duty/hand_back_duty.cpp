#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/databases/duty/adoption_file.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/operations/adoption_ledger.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration longest_unit_step = std::chrono::minutes(9);
constexpr Duration longest_hand_back_pause = std::chrono::minutes(1);

Result<UnitReply> unit_reply_in(Result<std::string> const& line) {
    return line ? parse_unit_reply(*line) : line.failure();
}

class HandBackDuty final : public Duty {
public:
    HandBackDuty(DutyContext const& context, DutyPost& post)
        : context_(context),
          post_(post),
          file_(context.loop, context.paths.state_dir),
          published_(file_.load()),
          ledger_(name(context.self), published_) {}

    // follow() may skip a decision, and may come after the first probe of a new resource.
    void see(Event const& event) override {
        ledger_.follow(context_.node.decision());
        if (ledger_.see(event)) wake_after(Duration{0});
    }

    void follow() override {
        ledger_.follow(context_.node.decision());
        if (!post_.has_peer()) ledger_.peer_lost();
        std::vector<AdoptedServer> const servers = ledger_.servers();
        for (AdoptedServer const& server : servers) work_on(server);
        std::erase_if(attempts_, [this](auto const& attempt) {
            return std::ranges::count(ledger_.servers(), attempt.first, &AdoptedServer::resource) == 0;
        });
        if (published_ != ledger_.servers()) publish();
        report();
        if (!attempts_.empty()) wake_after(std::chrono::seconds(1));
    }

    void peer_connected() override {
        ledger_.peer_lost();
        post_.tell_peer(adoption_json(AdoptedServers{ledger_.servers()}));
    }

    void from_peer(std::string_view payload) override {
        if (auto theirs = parse_adopted_servers(payload)) ledger_.take_from_peer(std::move(theirs->servers));
        follow();
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "unit" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        follow();
        if (request.verb == "rollback") return prepare_rollback(ledger_.servers(), reply);
        if (request.verb != "unit") return Duty::answer(request, reply);
        auto const order = parse_unit_request(request.body);
        if (!order) return reply(order.failure());
        if (order->step == UnitStep::inspect) return run(*order, reply);
        if (order->step == UnitStep::retire) return retire(order->server, reply);
        if (order->step != UnitStep::vacate) return reply(Error{"only a rollback enables or starts a unit"});
        AdoptedServer const* const server = ledger_.find(order->server);
        if (is_managed(order->server) || (server != nullptr && keeps(context_.self, *server)))
            return reply(Error{"the cluster has not released the server yet"});
        run(*order, reply);
    }

private:
    struct Attempt {
        std::string problem;
        bool is_running = false;
        Duration pause = std::chrono::milliseconds(500);
        Instant not_before{};
        std::uint64_t revision = 0;  // It was active when a lasting failure was last seen.
    };

    std::string const& name(NodeIndex node) const { return context_.node.spec().nodes[at(node)].name; }
    bool is_managed(ServerIdentity const& server) const { return ops::manages_server(context_.node.spec(), server); }
    bool keeps(NodeIndex node, AdoptedServer const& server) const {
        return std::ranges::count(ops::keepers_of(server), name(node)) != 0;
    }

    void wake_after(Duration delay) {
        timer_ = context_.loop.at(context_.loop.now().mono + delay, [this] { follow(); });
    }

    void publish(std::function<void(Result<Done> const&)> const& stored = {}) {
        published_ = ledger_.servers();
        file_.save(published_, stored);
        post_.tell_peer(adoption_json(AdoptedServers{published_}));
    }

    void run(UnitRequest const& request, DutyReply const& reply) {
        jobs_.run("unit", adoption_json(request), longest_unit_step, reply);
    }

    // The enabled units are stored before they are disabled.
    void retire(ServerIdentity const& identity, DutyReply const& reply) {
        if (!is_managed(identity)) return reply(Error{"the server is not in the configuration"});
        if (ledger_.find(identity) == nullptr) return run({UnitStep::retire, identity}, reply);
        auto const retired = [this, identity, reply](Result<std::string> const& line) {
            AdoptedServer* const server = ledger_.find(identity);
            if (server != nullptr && unit_reply_in(line)) server->stage = std::max(server->stage, AdoptionStage::retired);
            follow();
            reply(line);
        };
        run({UnitStep::inspect, identity}, [this, identity, reply, retired](Result<std::string> const& line) {
            auto const found = unit_reply_in(line);
            if (!found) return reply(line);
            if (AdoptedServer* const server = ledger_.find(identity); server != nullptr && server->enabled.empty())
                server->enabled = found->enabled;
            publish([this, identity, reply, retired](Result<Done> const& stored) {
                if (!stored) return reply(stored.failure());
                if (!is_managed(identity)) return reply(Error{"the server has left the configuration"});
                run({UnitStep::retire, identity}, retired);
            });
        });
    }

    void ask_about(NodeIndex node, UnitStep step, AdoptedServer const& server,
                   std::function<void(std::string const&)> const& done) {
        post_.ask(node, {"hand-back", "unit", adoption_json(UnitRequest{step, server.identity})}, longest_unit_step,
                  [this, node, server, done](Result<std::string> const& line) {
                      auto const found = unit_reply_in(line);
                      if (!found)
                          return done(fmt::format("{} has not confirmed the state of its unit: {}", name(node), found.error()));
                      if (found->starts_at_boot && !keeps(node, server))
                          return done("its unit on " + name(node) + " is still enabled");
                      done(found->installed || !keeps(node, server) ? "" : "no unit on " + name(node) + " could run it");
                  });
    }

    // Both units are disabled, because the data may still move before the rollback takes effect.
    void prepare_rollback(std::vector<AdoptedServer> servers, DutyReply const& reply) {
        std::erase_if(servers, [](AdoptedServer const& each) {
            return each.stage == AdoptionStage::rolled_back || each.runs_on_both || ops::keepers_of(each).empty();
        });
        if (servers.empty()) return reply(std::string("{}"));
        AdoptedServer const server = servers.back();
        servers.pop_back();
        auto const finish = [this, server, servers, reply](std::string const& problem) {
            attempts_[server.resource].problem = problem;
            follow();
            if (problem.empty()) return prepare_rollback(servers, reply);
            reply(
                Error{fmt::format("{} ran before it was added, and cannot be handed back, because {}", server.resource, problem)});
        };
        if (std::string const obstacle = ops::obstacle_to_hand_back(server, context_.status()); !obstacle.empty())
            return finish(obstacle);
        ask_about(other(context_.self), UnitStep::retire, server, [this, server, finish](std::string const& problem) {
            if (!problem.empty()) return finish(problem);
            ask_about(context_.self, UnitStep::retire, server, finish);
        });
    }

    void work_on(AdoptedServer const& server) {
        ops::HandBackTask const task = ledger_.task_for(server);
        if (task == ops::HandBackTask::forget) return ledger_.forget(server.identity);
        DecisionPtr const decision = context_.node.decision();
        if (task == ops::HandBackTask::none || !decision || is_managed(server.identity)) return;
        Attempt& attempt = attempts_[server.resource];
        if (attempt.is_running) return;
        // An operator who changes the configuration has taken over.
        if (attempt.revision != 0 && attempt.revision != decision->origin.revision) return ledger_.forget(server.identity);
        if (task == ops::HandBackTask::await_peer || context_.loop.now().mono < attempt.not_before) return;
        attempt.is_running = true;
        if (task == ops::HandBackTask::enable) return release(server, UnitStep::enable);
        if (server.runs_on_both) return release(server, UnitStep::start);
        ask_about(other(context_.self), UnitStep::vacate, server, [this, server](std::string const& problem) {
            if (problem.empty() || (!post_.has_peer() && ledger_.peer_has_vacated(server))) return release(server, UnitStep::start);
            fail(server, problem);
        });
    }

    void release(AdoptedServer const& server, UnitStep step) {
        if (is_managed(server.identity)) return static_cast<void>(attempts_.erase(server.resource));
        UnitRequest request{step, server.identity, server.enabled};
        auto const& nodes = context_.node.spec().nodes;
        for (LinkSpec const& link : nodes[at(context_.self)].links) request.own_addresses.push_back(link.address);
        for (LinkSpec const& link : nodes[at(other(context_.self))].links) request.peer_addresses.push_back(link.address);
        run(request, [this, server, step](Result<std::string> const& line) {
            if (auto const done = unit_reply_in(line); !done) return fail(server, done.error());
            if (step == UnitStep::start)
                context_.recorder.record(Severity::warning, EventKind::config_reverted,
                                         reasons::server_handed_back(server.resource, name(context_.self)));
            attempts_.erase(server.resource);
            if (!is_managed(server.identity)) ledger_.forget(server.identity);
            follow();
        });
    }

    void fail(AdoptedServer const& server, std::string const& problem) {
        Attempt& attempt = attempts_[server.resource];
        DecisionPtr const decision = context_.node.decision();
        bool const is_lasting = post_.has_peer() && attempt.pause == longest_hand_back_pause;
        attempt = {problem, false, std::min(2 * attempt.pause, longest_hand_back_pause), context_.loop.now().mono + attempt.pause,
                   is_lasting && decision ? decision->origin.revision : 0};
        ledger_.attempt_failed(server);
        follow();
    }

    void report() {
        std::vector<Finding> findings;
        auto const add = [&findings](std::string message, std::string next) {
            findings.push_back({.cause = Cause::hand_back_waits, .message = std::move(message), .next = std::move(next)});
        };
        for (AdoptedServer const& server : ledger_.servers()) {
            std::string const problem = attempts_.contains(server.resource) ? attempts_.at(server.resource).problem : "";
            if (ledger_.task_for(server) == ops::HandBackTask::await_peer)
                add(fmt::format("A rollback has stopped {}, and its hand-back needs {}.", server.resource,
                                name(other(context_.self))),
                    "Start or upgrade that node, which may have the newer data.");
            else if (!problem.empty() && server.stage == AdoptionStage::rolled_back)
                add(fmt::format("A rollback has stopped {}, and {} could not hand it back: {}.", server.resource,
                                name(context_.self), problem),
                    "Remove the cause. clusterd tries again every minute, until the configuration changes.");
            else if (!problem.empty())
                add(fmt::format("The rollback waits, and {} stays in the cluster, because {}.", server.resource, problem),
                    "Remove the cause, or keep the configuration with 'clusterctl confirm'.");
        }
        post_.report(std::move(findings));
    }

    DutyContext const context_;
    DutyPost& post_;
    AdoptionFile file_;
    std::vector<AdoptedServer> published_;  // What the file and the peer have.
    ops::AdoptionLedger ledger_;
    std::map<std::string, Attempt> attempts_;  // By resource.
    JobSet jobs_{context_.jobs};
    Loop::HandlePtr timer_;
};

}  // namespace

std::unique_ptr<Duty> make_hand_back_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<HandBackDuty>(context, post);
}

}  // namespace clusterd

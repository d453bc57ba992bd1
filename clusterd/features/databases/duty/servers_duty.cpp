#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <fmt/format.h>

#include <csignal>
#include <list>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration server_request_patience = std::chrono::seconds(90);
constexpr Duration handover_request_patience = std::chrono::milliseconds(1500);  // A move can be urgent.
constexpr std::size_t most_server_requests = 16;

std::string reloaded_json(bool reloaded) {
    return json_fields::write(boost::json::object{{"reloaded", reloaded}});
}

class ServersDuty final : public Duty {
public:
    ServersDuty(DutyContext const& context, DutyPost& post)
        : context_(context), post_(post), last_id_(context.loop.now().mono.ns) {}

    // A handover only does what is due anyway. If it were refused, the record would show that instead of the refused move.
    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "handover" ? api::Access::look : api::Access::operate;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        auto const name = json_fields::read<std::string>(request.body, "the request",
                                                         [](json_fields::Fields const& in) { return in.text("resource"); });
        if (!name) return reply(name.failure());
        Found const found = find_by_name(context_.node.spec(), *name);
        if (request.verb == "handover" && found.group != nullptr) return hand_over(*found.group, request, reply);
        if (found.resource == nullptr) return reply(Error{"there is no resource '" + *name + "'"});
        bool const is_database = has_engine(*found.resource);
        if (request.verb != "reload" && (request.verb != "restart" || !is_database)) return Duty::answer(request, reply);
        if (!is_database && found.resource->type != "service" && found.resource->type != "process")
            return reply(reloaded_json(false));
        if (!request.user.empty())
            context_.recorder.record({Severity::info, found.group->name, *name,
                                      fmt::format("{} requested a {} of {}", request.user, request.verb, *name), EventKind::note});
        if (request.verb == "restart") return restart_replica(found, reply);
        if (is_database) return ask_driver(*name, request.verb, reply);
        reload_program(found, reply);
    }

    void follow() override { report_unreadable(); }

    void see(Event const& event) override {
        auto const* const seen = std::get_if<event::CopyObserved>(&event);
        if (seen == nullptr) return;
        note_state(seen->resource, seen->state);
        auto const queue = asked_.find(seen->resource);
        if (queue == asked_.end()) return;
        Asked const& first = queue->second.front();
        std::string const response = copy_property(seen->state.attributes, server_response_key);
        if (!response.starts_with(first.id)) return;
        if (response != first.id) return finish(seen->resource, first.id, Error{response.substr(first.id.size())});
        finish(seen->resource, first.id,
               json_fields::write(
                   boost::json::object{{"reloaded", first.verb == "reload"},
                                       {"uncopied", copy_property(seen->state.attributes, uncopied_key)},
                                       {"restart_pending", copy_property(seen->state.attributes, restart_pending_key)}}));
    }

private:
    struct Asked {
        std::string id;  // It ends with a space.
        std::string verb;
        DutyReply reply;
        Loop::HandlePtr patience;
    };

    struct Server {
        CopyRole role = CopyRole::unknown;
        bool takes_orders = false;
        std::string restart_wanted;
        std::string unreadable;
        std::string unreadable_next;
        std::vector<DutyReply> awaiting_stop;
        Loop::HandlePtr order;
    };

    void note_state(std::string const& resource, CopyState const& state) {
        Server& server = servers_[resource];
        server.role = state.role;
        server.takes_orders = state.takes_orders;
        server.unreadable_next = copy_property(state.attributes, unreadable_next_key);
        std::string const unreadable = copy_property(state.attributes, unreadable_key);
        if (std::exchange(server.unreadable, unreadable) != unreadable) report_unreadable();
        std::string const wanted = copy_property(state.attributes, restart_wanted_key);
        if (std::exchange(server.restart_wanted, wanted) != wanted && !wanted.empty()) order_restart(resource);
        if (state.role == CopyRole::replica) return;
        for (DutyReply const& reply : std::exchange(server.awaiting_stop, {}))
            reply(state.role == CopyRole::primary ? Result<std::string>(Error{"the replica was promoted"}) : std::string("{}"));
    }

    void report_unreadable() {
        std::vector<Finding> findings;
        Spec const& spec = context_.node.spec();
        for (auto const& [name, server] : servers_) {
            Found const found = server.unreadable.empty() ? Found{} : find_by_name(spec, name);
            if (found.resource == nullptr) continue;
            findings.push_back({.cause = Cause::standby_not_ready,
                                .message = fmt::format("The replica of {} on {} is not ready to take over: {}.", name,
                                                       spec.nodes[at(context_.self)].name, server.unreadable),
                                .next = server.unreadable_next,
                                .group = found.group->name,
                                .resource = name,
                                .hinders = context_.self,
                                .definite = true});
        }
        post_.report(std::move(findings));
    }

    void order_restart(std::string const& resource) {
        servers_[resource].order = context_.loop.at(context_.loop.now().mono,
                                                    [this, resource] { context_.order(event::ReplicaRestartOrdered{resource}); });
    }

    void restart_replica(Found const& found, DutyReply const& reply) {
        Server& server = servers_[found.resource->name];
        DecisionPtr const decision = context_.node.decision();
        if (server.role != CopyRole::replica || !post_.has_peer() || !decision || !decision->groups.contains(found.group->name))
            return reply(Error{"the server is not the replica of a running primary"});
        if (decision->groups.at(found.group->name).maintenance_until != 0) return reply(Error{"the group is in maintenance"});
        if (server.awaiting_stop.size() >= most_server_requests) return reply(Error{"too many restarts are waiting"});
        server.awaiting_stop.push_back(reply);
        order_restart(found.resource->name);
    }

    static bool has_engine(ResourceSpec const& resource) { return resource.traits.replicated && !resource.traits.agent_replicates; }

    void hand_over(GroupSpec const& group, DutyRequest request, DutyReply const& reply) {
        ResourceSpec const* const resource = replicated_resource(group);
        DecisionPtr const decision = context_.node.decision();
        if (resource == nullptr || !has_engine(*resource) || !decision || !decision->groups.contains(group.name))
            return reply(std::string("{}"));
        bool const was_forwarded = std::exchange(request.user, {}).empty();
        if (was_forwarded || decision->groups.at(group.name).owner == context_.self)
            return ask_driver(resource->name, request.verb, reply);
        post_.ask(other(context_.self), std::move(request), handover_request_patience, reply);
    }

    void ask_driver(std::string const& resource, std::string const& verb, DutyReply const& reply) {
        if (!servers_[resource].takes_orders) return reply(Error{"the resource's driver has not reported yet"});
        std::list<Asked>& queue = asked_[resource];
        if (queue.size() >= most_server_requests) return reply(Error{"too many requests are waiting for the server"});
        std::string const id = fmt::format("{} ", ++last_id_);
        Instant const end = context_.loop.now().mono + (verb == "handover" ? handover_request_patience : server_request_patience);
        auto const give_up = [this, resource, id] { finish(resource, id, Error{"the server did not respond in time"}); };
        queue.push_back({id, verb, reply, context_.loop.at(end, give_up)});
        if (queue.size() == 1) context_.hosts.request_of_server(resource, id + verb);
    }

    // The arguments may belong to the request, which is therefore destroyed last.
    void finish(std::string const& resource, std::string const& id, Result<std::string> const& result) {
        std::list<Asked>& queue = asked_.at(resource);
        std::list<Asked> finished;
        finished.splice(finished.end(), queue, std::ranges::find(queue, id, &Asked::id));
        context_.hosts.request_of_server(resource, queue.empty() ? "" : queue.front().id + queue.front().verb);
        if (queue.empty()) asked_.erase(resource);
        finished.front().reply(result);
    }

    void reload_program(Found const& found, DutyReply const& reply) {
        std::string const& name = found.resource->name;
        if (jobs_.contains(name)) return reply(Error{"an earlier reload has not finished"});
        boost::json::array checks;
        for (FilesSpec const& files : found.group->files)
            if (files.reload == name && !files.validate.empty())
                checks.emplace_back(boost::json::object{{"path", files.path}, {"validate", files.validate}});
        std::string const unit = found.resource->type == "service" ? found.resource->attributes.at("unit") : "";
        auto const done = [this, name, unit, reply](Result<std::string> const& line) {
            reply(line ? conclude_reload(name, unit.empty(), *line) : line);
            auto const ended = jobs_.extract(name);
        };
        jobs_[name] = context_.jobs.run("reload", json_fields::write(boost::json::object{{"unit", unit}, {"checks", checks}}),
                                        server_request_patience, done);
    }

    Result<std::string> conclude_reload(std::string const& name, bool is_process, std::string const& line) const {
        auto const error = json_fields::read<std::string>(line, "the result of the reload",
                                                          [](json_fields::Fields const& in) { return in.text_or_null("error"); });
        if (!error || !error->empty()) return Error{error ? *error : error.error()};
        if (is_process && !context_.guard.signal(name, "main", SIGHUP))
            return Error{"its command does not run, or went into the background"};
        return line;
    }

    DutyContext const context_;
    DutyPost& post_;
    std::int64_t last_id_;                           // A driver may remember an id of the previous worker.
    std::map<std::string, std::list<Asked>> asked_;  // By resource. No list is empty, and the driver sees the first request.
    std::map<std::string, Server> servers_;
    std::map<std::string, std::unique_ptr<Job>> jobs_;
};

}  // namespace

std::unique_ptr<Duty> make_servers_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ServersDuty>(context, post);
}

}  // namespace clusterd

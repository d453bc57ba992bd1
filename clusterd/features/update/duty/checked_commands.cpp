// This duty works on the node on which the command was given.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/features/update/duty/answer_wait.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/features/update/duty/evidence_checks.hpp"
#include "clusterd/features/update/model/proof.hpp"
#include "clusterd/wire/trial.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::ops {
namespace {

constexpr Duration proof_pace = std::chrono::milliseconds(100), proof_pace_per_resource = std::chrono::microseconds(100);
constexpr Duration notable_health_wait = std::chrono::seconds(2);
constexpr Duration longest_evidence_check = std::chrono::seconds(40);  // Each of its questions ends sooner.

struct CheckedCommand {
    Command command;
    Arrival arrival = {};
    std::set<std::string> earlier_moves = {};
    effect::CommandUpdate success = {};
    std::optional<Proof> proof = {};  // It exists once the core has reported success.
    std::shared_ptr<AnswerWait> answers = {};
    std::string stop_warnings = {};
    Instant online_at = forever;
    Duration unhealthy_for{};
    bool is_asking = false, has_announced_wait = false;
    WithheldEvent given = {};  // While it is pending, the core does not have the command.
};

class CheckedCommands final : public Duty {
public:
    CheckedCommands(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void intercept(EventOffer& offer) override {
        if (auto const* const abandoned = std::get_if<event::CommandAbandoned>(&offer.event())) close(abandoned->id);
        auto const* const given = std::get_if<event::CommandGiven>(&offer.event());
        if (given == nullptr) return;
        Command const& command = given->command;
        cancel_overtaken_by(command);
        if (command.prove) open_.emplace(command.id, CheckedCommand{command});
        if (!command.moves_groups() || context_.node.would_refuse(context_.loop.now(), command)) return;
        // A move without its evidence could stop a server that cannot start elsewhere.
        auto const give_up = [this, id = command.id] { cancel(id, "its checks have not ended in time"); };
        check_evidence(command, offer.withhold(longest_evidence_check, give_up));
    }

    bool withholds_update(effect::CommandUpdate const& update) override {
        auto const found = open_.find(update.id);
        if (found == open_.end() || update.outcome == Outcome::running) return false;
        if (update.outcome == Outcome::done)
            begin_proof(found->second, update);
        else
            open_.erase(found);
        return update.outcome == Outcome::done;
    }

    // The command may have been given on the other node.
    void before(Effect const& effect) override {
        auto const* const record = std::get_if<effect::RecordEvent>(&effect);
        if (record == nullptr || record->kind != EventKind::offline_but) return;
        std::string const warning =
            fmt::format("{} on {} {}", record->resource, name_of(context_.node.spec(), context_.self), record->message);
        post_.tell_peer(warning);
        from_peer(warning);
    }

    void from_peer(std::string_view warning) override {
        for (auto& [id, checked] : open_)
            if (checked.arrival.resources.contains(std::string(warning.substr(0, warning.find(' ')))))
                checked.stop_warnings += fmt::format(". {}", warning);
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "holders") return searches_.run("holders", request.body, std::chrono::seconds(5), reply);
        if (request.verb != "test") return Duty::answer(request, reply);
        auto order = read_trial_order(request.body);
        if (!order) return reply(order.failure());
        order->xml = context_.node.config()->xml;
        auto const done = [this, id = ++last_test_, reply](Result<std::string> result) {
            reply(std::move(result));
            auto const finished = tests_.extract(id);
        };
        tests_[last_test_] = context_.jobs.run("restart-test", trial_order_json(*order), std::chrono::seconds(20), done);
    }

private:
    // Otherwise a drain whose evidence is still being gathered would undo a later `resume`.
    void cancel_overtaken_by(Command const& later) {
        std::vector<std::string> overtaken;
        for (auto const& [id, checked] : open_) {
            Command const& earlier = checked.command;
            bool const is_reversed = earlier.verb == Verb::move
                                         ? later.verb == Verb::move && !later.to.empty() && later.to != earlier.to
                                         : later.verb == (earlier.drain ? Verb::resume : Verb::pause);
            if (checked.given.is_pending() && earlier.target == later.target && is_reversed) overtaken.push_back(id);
        }
        for (std::string const& id : overtaken) cancel(id, "a later command has reversed it");
    }

    void cancel(std::string const& id, std::string const& why) {
        close(id);
        context_.tell(update_of(id, Outcome::failed, reasons::move_cancelled(why)));
    }

    void close(std::string const& id) {
        if (auto const entry = open_.extract(id)) entry.mapped().given.settle();
    }

    void check_evidence(Command command, WithheldEvent const& given) {
        close(command.id);  // A client may repeat its request.
        Status const status = context_.status();
        View const view = view_for_duty(context_, status);
        Arrival const arrival = arrival_of(view, *context_.node.decision(), command);
        if (command.verb == Verb::move) command.to = arrival.node;  // The group may fail over during the check.
        CheckedCommand& checked = open_[command.id] = {command, arrival};
        if (command.verb != Verb::move) forget_what_is_down(checked.arrival, status);
        for (FailoverRecord const& move : view.failovers()) checked.earlier_moves.insert(move.id);
        checked.given = given;
        if (auto const owner = find_node(view.spec, view.owner_of(command.target)); owner && command.verb == Verb::move) {
            checked.answers = std::make_shared<AnswerWait>(context_.loop, post_);
            checked.answers->learn_pages(*owner, command.target);
        }
        checks_.run(view, {arrival}, command.force, [this, command, given](Evidence const& evidence) {
            if (!given.is_pending()) return;  // It was abandoned or overtaken.
            if (Reason const refusal = evidence.refusal()) {
                close(command.id);
                return context_.tell(update_of(command.id, Outcome::refused, refusal));
            }
            for (Reason const& warning : evidence.warnings()) context_.tell(update_of(command.id, Outcome::running, warning));
            given.release_as(event::CommandGiven{command});
        });
    }

    void begin_proof(CheckedCommand& checked, effect::CommandUpdate const& success) {
        Status const status = context_.status();
        View const view = view_for_duty(context_, status);
        Arrival& arrival = checked.arrival;
        Command const& command = checked.command;
        if (Found const target = find_by_name(view.spec, command.target); command.prove && target.group != nullptr) {
            arrival.node = view.owner_of(target.group->name);
            if (target.resource != nullptr) arrival.resources = with_dependencies(*target.group, command.target);
            for (ResourceSpec const& resource : target.group->resources)
                if (target.resource == nullptr) arrival.resources.insert(resource.name);
        }
        // Unlike a drain, these commands succeed only if everything is online that should be.
        if (command.prove || command.verb == Verb::move) forget_what_is_down(arrival, status);
        checked.success = success;
        checked.online_at = view.now.mono;
        checked.proof.emplace(view, arrival.node, arrival.resources);
        if (auto const owner = find_node(view.spec, arrival.node);
            owner && checked.answers && success.code == ReasonCode::move_done)
            checked.answers->begin(*owner);
        timer_ = context_.loop.at(view.now.mono, [this] { judge_proofs(); });
    }

    static void forget_what_is_down(Arrival& arrival, Status const& status) {
        for (GroupStatus const& group : status.groups)
            for (ResourceStatus const& resource : group.resources)
                if (resource.report.state != ResourceState::online) arrival.resources.erase(resource.name);
    }

    void judge_proofs() {
        if (std::ranges::none_of(open_, [](auto const& entry) { return entry.second.proof.has_value(); })) return;
        Status const status = context_.status();
        View const view = view_for_duty(context_, status);
        Duration pace = proof_pace;
        for (GroupStatus const& group : status.groups) pace += proof_pace_per_resource * std::ssize(group.resources);
        timer_ = context_.loop.at(view.now.mono + pace, [this] { judge_proofs(); });
        std::vector<effect::CommandUpdate> updates;
        for (auto& [id, checked] : open_)
            if (auto update = checked.proof ? judge(checked, view) : std::nullopt) updates.push_back(std::move(*update));
        for (effect::CommandUpdate const& update : updates) {
            if (update.outcome != Outcome::running) open_.erase(update.id);
            context_.tell(update);
        }
    }

    std::optional<effect::CommandUpdate> judge(CheckedCommand& checked, View const& view) {
        Proof::Verdict const verdict = checked.proof->judge(view);
        if (verdict.failure) return update_of(checked.command.id, Outcome::failed, verdict.failure);
        if (!verdict.unhealthy.empty()) {
            ask_whether_it_works(checked, verdict.unhealthy);
            Duration const before = std::exchange(checked.unhealthy_for, view.now.mono - checked.online_at);
            if (before < notable_health_wait && checked.unhealthy_for >= notable_health_wait)
                return update_of(checked.command.id, Outcome::running,
                                 reasons::awaiting_first_health_check(verdict.unhealthy, checked.arrival.node));
        }
        if (!verdict.is_final) return std::nullopt;
        if (checked.answers && checked.answers->is_waiting()) return announce_wait(checked, view.now.mono);
        bool const was_slow = checked.unhealthy_for >= notable_health_wait;
        if (checked.answers) checked.answers->amend(checked.success, was_slow ? checked.unhealthy_for : Duration{});
        std::string remarks = remarks_on_connections(view, checked.arrival.groups, checked.earlier_moves) + checked.stop_warnings;
        if (was_slow) remarks.insert(0, remark_on_slow_checks(verdict, checked.unhealthy_for));
        if (!remarks.empty() && checked.success.message.ends_with('.')) checked.success.message.pop_back();
        checked.success.message += remarks;
        return checked.success;
    }

    static std::optional<effect::CommandUpdate> announce_wait(CheckedCommand& checked, Instant now) {
        if (now - checked.online_at < notable_health_wait || std::exchange(checked.has_announced_wait, true)) return std::nullopt;
        return update_of(checked.command.id, Outcome::running,
                         reasons::awaiting_usual_answer(checked.command.target, checked.arrival.node));
    }

    void ask_whether_it_works(CheckedCommand& checked, std::string const& resource) {
        if (std::exchange(checked.is_asking, true)) return;
        auto const take = [this, id = checked.command.id, resource](Result<std::string> const& answer) {
            auto const found = open_.find(id);
            if (found == open_.end()) return;
            found->second.is_asking = false;
            if (answer && !parse_start_check<PassedStart>(*answer))
                found->second.proof->accept_degraded(resource, context_.loop.now().mono);
        };
        post_.ask(find_node(context_.node.spec(), checked.arrival.node).value_or(context_.self),
                  {"starts", "unproven", start_check_json(PassedStart{resource})}, std::chrono::seconds(10), take);
    }

    DutyContext const context_;
    DutyPost& post_;
    EvidenceChecks checks_{context_, post_};
    std::map<std::string, CheckedCommand> open_;
    std::map<std::uint64_t, std::unique_ptr<Job>> tests_;
    std::uint64_t last_test_ = 0;
    JobSet searches_{context_.jobs};
    Loop::HandlePtr timer_;
};

}  // namespace

std::unique_ptr<Duty> make_checked_commands_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<CheckedCommands>(context, post);
}

}  // namespace clusterd::ops

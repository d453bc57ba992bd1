#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/client_reach.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/duties/scheduler.hpp"
#include "clusterd/features/standby/duty/clients/back_end_watch.hpp"
#include "clusterd/features/standby/duty/clients/condition_watch.hpp"
#include "clusterd/features/standby/duty/clients/inquirer.hpp"
#include "clusterd/features/standby/duty/clients/survey_job.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"
#include "clusterd/features/standby/duty/duties.hpp"

#include <algorithm>

namespace clusterd::clients {
namespace {

using std::chrono::seconds;
constexpr Duration calm_pause = seconds(36);  // With the time for confirming it, a fault is named within a minute.
constexpr Duration usual_pause = seconds(20), calm_after = seconds(40);
constexpr Duration short_pause = seconds(3);  // After a change, and while a problem is new.
constexpr Duration unhealthy_pause = seconds(8);
constexpr Duration problem_is_new_for = seconds(300), change_is_new_for = seconds(30);
constexpr Duration step_patience = seconds(25);

std::set<std::string> groups_to_serve(DecisionPtr const& decision, NodeIndex self) {
    std::set<std::string> names;
    if (!decision) return names;
    for (auto const& [name, group] : decision->groups)
        if (group.owner == self && group.wanted_online && !group.draining_to && group.maintenance_until == 0) names.insert(name);
    return names;
}

// A service that fails on the owner has a finding of its own.
bool is_healthy_here(Status const& status, Port const& port) {
    auto const group = std::ranges::find(status.groups, port.group, &GroupStatus::name);
    if (group == status.groups.end() || (group->state != GroupState::online && group->state != GroupState::partial_online))
        return false;
    if (port.resource.empty())
        return std::ranges::all_of(group->checks, [&status](GroupCheckStatus const& check) {
            auto const& report = check.nodes[at(status.self)];
            return report && report->state == CheckState::passing;
        });
    auto const resource = std::ranges::find(group->resources, port.resource, &ResourceStatus::name);
    return resource != group->resources.end() && resource->report.state == ResourceState::online && !resource->report.blocked &&
           resource->report.health != Health::failed && resource->report.health != Health::degraded &&
           resource->report.health != Health::unknown;
}

bool fails_its_check(Status const& status, Service const& service) {
    auto const group = std::ranges::find(status.groups, service.group, &GroupStatus::name);
    return group != status.groups.end() && std::ranges::any_of(group->resources, [&service](ResourceStatus const& each) {
               return each.name == service.resource &&
                      (each.report.health == Health::failed || each.report.health == Health::degraded);
           });
}

class ClientsDuty final : public Duty {
public:
    ClientsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post), job_(context_.jobs) {}

    void follow() override {
        if (!post_.has_peer()) forget_visit();
        auto owned = groups_to_serve(context_.node.decision(), context_.self);
        bool const peer_changed = std::exchange(had_peer_, post_.has_peer()) != post_.has_peer();
        if (!peer_changed && owned == owned_ && config_ == context_.node.config()) return;
        if (std::exchange(config_, context_.node.config()) != context_.node.config()) interfaces_.clear();
        owned_ = std::move(owned);
        plan_.reset();
        unhealthy_.clear();
        firewalls_.forget();
        exposures_ = {};
        changed_at_ = now();
        std::erase_if(summary_.ports, [this](PortSummary const& row) { return !had_peer_ || !owned_.contains(row.group); });
        suspicions_.drop_if([this](Finding const& finding) {
            bool const needs_peer = finding.cause == Cause::service_unreachable || finding.cause == Cause::standby_firewall;
            return (needs_peer && !had_peer_) || (!finding.group.empty() && !owned_.contains(finding.group));
        });
        post_.report(findings());
        task_.run_within(seconds(1));
    }

    void see(Event const& event) override {
        auto const* const health = std::get_if<event::HealthResult>(&event);
        if (health != nullptr && health->result != Health::ok && plan_ &&
            std::ranges::count(plan_->survey.servers, health->resource, &Server::resource) > 0)
            task_.run_within(unhealthy_pause);
    }

    void peer_connected() override {
        forget_visit();
        share();
    }

    void from_peer(std::string_view payload) override {
        auto const shared = parse_survey(payload);
        if (!shared) return;
        notes_.merge(shared->notes);
        if (!shared->network.macs.empty()) peer_macs_ = shared->network.macs;
        if (stored_) store_and_share();
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "show") return api::Access::look;
        if (verb == "accept") return api::Access::operate;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "show") return reply(summary_json(summary_));
        if (request.verb == "accept") return reply(accept(request.body));
        if (request.verb == "own-step") return job_.perform(request.body, reply);
        if (request.verb == "compare-firewalls") return compare_firewalls(reply);
        if (request.verb == "visit") return begin_visit(request.body, reply);
        if (request.verb == "count") return end_visit(request.body, reply);
        if (request.verb == "pages")
            return reply(survey_json({.step = Step::await, .inquiry = Inquiry{.questions = inquirer_.good_pages(request.body)}}));
        if (request.verb == "await") return await_pages(request.body, reply);
        Duty::answer(request, reply);
    }

private:
    Instant now() const { return context_.loop.now().mono; }

    // A service that fails gets its possible cause, unless a finding about its condition has named one.
    std::vector<Finding> findings() const {
        std::vector<Finding> all = suspicions_.findings();
        all.append_range(exposures_.findings());
        std::map<std::string, std::string> failing = unhealthy_;
        for (Finding const& each : all)
            if (each.cause == Cause::answer_changed || each.cause == Cause::http_status_changed)
                failing[each.resource] = each.group;
        for (Finding const& each : all)
            if (each.cause == Cause::server_warning || each.cause == Cause::back_end_unreachable) failing.erase(each.resource);
        for (auto const& [resource, group] : failing)
            if (std::string const cause = conditions_.cause_for(resource, now()); !cause.empty())
                all.push_back({.cause = Cause::resource_message,
                               .message = "A possible cause for " + resource + " on " +
                                          config_->spec.nodes[at(context_.self)].name + ": " + cause + ".",
                               .group = group,
                               .resource = resource,
                               .fault = FaultKind::logged_error});
        return all;
    }

    void judge_conditions(Verdicts& verdicts, Status const& status, std::vector<Service> const& services) {
        unhealthy_.clear();
        for (Service const& service : services) {
            conditions_.judge(verdicts, service, is_healthy_here(status, {service.group, service.resource}), now());
            if (fails_its_check(status, service)) unhealthy_[service.resource] = service.group;
        }
    }

    // A move, which wants a reply, may come right after the owner's first rule.
    void compare_firewalls(DutyReply const& reply) {
        if (config_ && !plan_) plan_ = plan_survey(config_->spec, context_.self, owned_);
        bool const may_filter = owner_may_filter_ || (reply && plan_ && !plan_->survey.network.floating.empty());
        bool const is_needed = plan_ && post_.has_peer() && (may_filter || knows_closed_ports(notes_));
        if (is_needed && (!plan_->served.owners.empty() || !plan_->served.ports.empty()))
            return firewalls_.compare(plan_->served, plan_->survey.network.floating, reply);
        if (reply) reply(std::string("{}"));
    }

    void judge_firewalls() {
        if (!plan_ || !stored_) return;
        Verdicts verdicts{.plan = *plan_,
                          .notes = notes_,
                          .self = context_.self,
                          .node = config_->spec.nodes[at(context_.self)].name,
                          .peer = config_->spec.nodes[at(other(context_.self))].name,
                          .firewalls = firewalls_.result()};
        judge_exposures(verdicts);
        exposures_.replace(verdicts.found, now());
        post_.report(findings());
        store_and_share();
    }

    // A socket unit's or a container's port belongs to another process, so only a health check shows it.
    void add_checked_ports(std::vector<Port> const& ports) {
        for (Port const& port : ports) {
            firewalls::ServedPort const served{
                port.group, port.resource, port.number, false, !port.address.contains(':'), port.address.contains(':')};
            if (port.listening && !port.udp && port.claim != Claim::listener && !plan_->replicated.contains(port.resource) &&
                !std::ranges::contains(plan_->served.ports, served))
                plan_->served.ports.push_back(served);
        }
    }

    void begin_round() {
        if (!config_) return task_.finish();
        if (!stored_ && !storing_) store();
        if (!plan_) plan_ = plan_survey(config_->spec, context_.self, owned_);
        Survey survey = plan_->survey;
        add_remembered_ports(survey, notes_);
        survey.round = static_cast<std::uint8_t>(2 * ++rounds_ + at(context_.self));
        survey.with_control = with_control_;
        if (task_.is_awaited()) {
            inquirer_.hurry();
            back_ends_.hurry();
        }
        inquirer_.plan(*survey.inquiry, notes_, post_.has_peer() ? config_->spec.nodes[at(other(context_.self))].name : "", now());
        back_ends_.plan(*survey.inquiry, notes_, now());
        conditions_.plan(*survey.inquiry);
        survey.network.drops = interfaces_;
        survey.network.clients = remembered_clients(notes_);
        survey.network.peer_macs = peer_macs_;
        survey.network.peer_connected = post_.has_peer();
        perform(Step::look, std::move(survey));
    }

    void perform(Step step, Survey survey) {
        survey.step = step;
        bool const here = step == Step::look || step == Step::knock;
        std::string const verb = here ? "own-step" : step == Step::visit ? "visit" : "count";
        NodeIndex const node = here ? context_.self : other(context_.self);
        post_.ask(node, {"clients", verb, survey_json(survey)}, step_patience, [this, node](Result<std::string> const& line) {
            performed(line ? parse_survey(*line) : Error{"on " + config_->spec.nodes[at(node)].name + ", " + line.error()});
        });
    }

    void performed(Result<Survey> survey) {
        if (!survey) return round_failed(survey.error());
        if (survey->step == Step::look) prepare_visit(*survey);
        bool const has_addresses = std::ranges::any_of(survey->ports, [](Port const& port) { return !port.address.empty(); });
        bool const needs_standby = has_addresses || !looked_.back_ends.empty();
        if (survey->step == Step::look && needs_standby && post_.has_peer()) return perform(Step::visit, std::move(*survey));
        if (survey->step == Step::visit) return perform(Step::knock, std::move(*survey));
        if (survey->step == Step::knock) return perform(Step::count, std::move(*survey));
        failures_ = 0;
        inquirer_.count_refused_checks(survey->ports, now());
        // Without a plan, something has changed during the round. Without the stored notes, a fault could pass for the usual state.
        if (!plan_ || !stored_) return end_round(seconds(1));
        bool const is_starting = !judge(*survey) && now() - changed_at_ < change_is_new_for;
        if (suspicions_.any_since(long_ago)) troubled_at_ = now();
        if (is_starting || inquirer_.is_learning() || conditions_.is_curious(now()) ||
            suspicions_.any_since(now() - problem_is_new_for) || exposures_.any_since(now() - problem_is_new_for))
            return end_round(short_pause);
        if (!unhealthy_.empty()) return end_round(unhealthy_pause);
        Duration const pause = now() - std::max(changed_at_, troubled_at_) < calm_after ? usual_pause : calm_pause;
        end_round(has_addresses ? pause : pause + short_pause);  // The peer's visit then comes first.
    }

    // The peer needs nothing of the services themselves.
    void prepare_visit(Survey& survey) {
        owner_may_filter_ = survey.owner_may_filter.value_or(false);
        if (plan_) add_checked_ports(survey.ports);
        compare_firewalls({});
        omit_finishing_groups(survey);
        inquirer_.withhold_refused_checks(survey.ports, now());
        looked_ = survey.inquiry.value_or(Inquiry{});
        if (survey.inquiry) survey.inquiry->services.clear();
    }

    // While connections finish on the peer, its own packets to the group's addresses do not leave it.
    void omit_finishing_groups(Survey& survey) {
        omitted_ports_ = 0;
        auto const may_finish = [](GroupSpec const& group) { return group.finish_connections != Duration{0}; };
        if (std::ranges::none_of(config_->spec.groups, may_finish)) return;
        for (GroupStatus const& group : context_.status().groups)
            if (group.finishing)
                omitted_ports_ += std::erase_if(survey.ports, [&group](Port const& port) { return port.group == group.name; });
    }

    void round_failed(std::string const& why) {
        if (plan_) ++failures_;
        if (failures_ < 5) return end_round(short_pause);
        auto all = findings();
        all.push_back({Cause::other,
                       config_->spec.nodes[at(context_.self)].name + " cannot test whether clients are served: " + why + ".",
                       "See 'journalctl -u clusterd' on both nodes."});
        post_.report(std::move(all));
        end_round(usual_pause);
    }

    void end_round(Duration pause) {
        pause_ = background_pause(pause);
        due_ = now() + pause_;
        task_.set_interval(pause);
        task_.finish();
        end_idle_job();
    }

    // A patient check calls a service degraded whether it is slow or answers nobody. Only its silence adds something to that.
    void judge_answers_of(Verdicts& verdicts, Status const& status, Inquiry inquiry) {
        std::set<std::string> degraded;
        for (GroupStatus const& group : status.groups)
            for (ResourceStatus const& each : group.resources)
                if (group.state == GroupState::online && each.report.health == Health::degraded) degraded.insert(each.name);
        std::erase_if(inquiry.services, [&](Service const& service) {
            return !degraded.contains(service.resource) && !is_healthy_here(status, {service.group, service.resource});
        });
        inquirer_.judge(verdicts, inquiry, now(), context_.loop.now().wall_ms / 1000);
        std::erase_if(verdicts.found, [&degraded](Suspicion const& each) {
            return degraded.contains(each.finding.resource) && each.finding.fault != FaultKind::stalled;
        });
    }

    // Returns the groups with an address that the standby has lost. A node that is known to be cut off has a finding of its own.
    std::set<std::string> judge_lost_addresses(Verdicts& verdicts, Status const& status) const {
        std::set<std::string> groups;
        if (!post_.has_peer()) return groups;
        ClientReach const& reach = context_.node.reach();
        bool const peer_is_cut_off = reach.has_lost_router(other(context_.self)) && !reach.has_lost_router(context_.self);
        for (GroupStatus const& group : status.groups) {
            if (!owned_.contains(group.name)) continue;
            for (ResourceStatus const& each : group.resources) {
                if (each.report.state != ResourceState::online || !reach.is_lost(each.name)) continue;
                groups.insert(group.name);
                if (!each.report.blocked && !peer_is_cut_off) judge_lost_address(verdicts, group.name, each.name);
            }
        }
        return groups;
    }

    // Returns whether all of this node's groups could be judged.
    bool judge(Survey& survey) {
        Status const status = context_.node.status(context_.loop.now());
        NodeStatus const& peer = status.nodes[at(other(context_.self))];
        bool const complete = std::erase_if(survey.ports, [&](Port const& port) { return !is_healthy_here(status, port); }) == 0 &&
                              std::ranges::count(status.groups, GroupState::online_pending, &GroupStatus::state) == 0 &&
                              omitted_ports_ == 0;
        Inquiry inquiry = survey.inquiry.value_or(looked_);
        inquiry.services = std::exchange(looked_, {}).services;
        with_control_ = std::ranges::any_of(survey.ports, needs_control);
        Verdicts verdicts{*plan_,        notes_,
                          context_.self, status.nodes[at(context_.self)].name,
                          peer.name,     peer.state == NodeState::up && !peer.paused && !peer.leaving};
        verdicts.firewalls = firewalls_.result();
        judge_conditions(verdicts, status, inquiry.services);
        auto const is_ill = [&](Service const& service) { return !is_healthy_here(status, {service.group, service.resource}); };
        bool const all_are_up = std::ranges::none_of(inquiry.services, is_ill);
        std::set<std::string> const lost = judge_lost_addresses(verdicts, status);
        for (Port& port : survey.ports)
            if (lost.contains(port.group)) port.to_floating = port.to_standby = port.as_stranger = {};
        summary_.ports = judge_ports(verdicts, survey.ports);
        judge_answers_of(verdicts, status, inquiry);
        std::erase_if(inquiry.services, is_ill);
        back_ends_.judge(verdicts, inquiry, now());
        judge_network(verdicts, survey.network);
        bool const is_heard = peer.state != NodeState::down && peer.state != NodeState::unknown;
        interfaces_ = survey.network.drops;
        flaps_.judge(verdicts, interfaces_, is_heard ? peer.incarnation : 0, now());
        suspicions_.replace(verdicts.found, now());
        post_.report(findings());
        if (std::exchange(macs_, survey.network.macs) != survey.network.macs) share();
        store_and_share();
        return complete && all_are_up;
    }

    void begin_visit(std::string const& survey, DutyReply const& reply) {
        visit_ = context_.loop.at(now() + 2 * step_patience, [this] { forget_visit(); });
        job_.perform(survey, reply);
    }

    // A round of this node that is due soon uses the process that is running anyway.
    void end_visit(std::string const& survey, DutyReply const& reply) {
        if (!visit_ || !job_.is_running()) return reply(Error{"the standby's test was interrupted"});
        job_.perform(survey, [this, reply](Result<std::string> result) {
            reply(std::move(result));
            if (task_.is_running() || due_ >= now() + pause_ * 2 / 3) return forget_visit();
            task_.run_within(Duration{0});
            visit_ = context_.loop.at(now() + seconds(1), [this] { forget_visit(); });
        });
    }

    // It has its own process, because it may take much longer than a round.
    void await_pages(std::string const& survey, DutyReply const& reply) {
        auto const done = [this, id = ++last_wait_, reply](Result<std::string> result) {
            reply(std::move(result));
            auto const finished = waits_.extract(id);
        };
        waits_[last_wait_] = context_.jobs.run("clients", survey, seconds(seconds_for_usual_answers) + step_patience, done);
    }

    void forget_visit() {
        visit_.reset();
        end_idle_job();
    }

    void end_idle_job() {
        if (!task_.is_running() && !visit_) job_.end("the test did not finish in time");
    }

    Result<std::string> accept(std::string const& request) {
        auto const group = parse_acceptance(request);
        if (!group) return group.failure();
        Summary done{.accepted = suspicions_.accept(*group, notes_)};
        done.accepted.append_range(exposures_.accept(*group, notes_));
        post_.report(findings());
        store_and_share();
        return summary_json(done);
    }

    void share() {
        shared_ = notes_.all();
        post_.tell_peer(survey_json({.network = {.macs = macs_}, .notes = shared_}));
    }

    void store_and_share() {
        if (shared_ != notes_.all()) share();
        if (stored_ != notes_.all() && !storing_) store();
    }

    // It also loads the notes, and has its own process because the disk may hang. After a failure, the next round tries again.
    void store() {
        Survey const request{.step = Step::store, .notes_file = context_.paths.state_dir + notes_file_name, .notes = notes_.all()};
        storing_ = context_.jobs.run("clients", survey_json(request), step_patience, [this](Result<std::string> const& line) {
            storing_.reset();
            auto const result = parse_survey(line ? *line : "");
            if (!stored_) stored_.emplace();
            if (!result) return;
            notes_.merge(result->notes);
            if (result->notes_file.empty()) return;
            stored_ = result->notes;
            store_and_share();
        });
    }

    DutyContext context_;
    DutyPost& post_;

    ConfigPtr config_;
    std::set<std::string> owned_;
    bool had_peer_ = false;
    std::optional<SurveyPlan> plan_;  // It is absent from a change of the three above until the next round.
    Instant changed_at_ = long_ago, troubled_at_ = long_ago;

    SurveyJob job_;
    ScheduledTask task_{context_.scheduler, {.is_check = true}, [this] { begin_round(); }};
    Loop::HandlePtr visit_;  // It exists during the peer's round.
    Instant due_ = forever;
    Duration pause_ = usual_pause;
    bool with_control_ = false;
    std::size_t rounds_ = 0, failures_ = 0;
    std::size_t omitted_ports_ = 0;  // In this round.

    Suspicions suspicions_, exposures_;
    FirewallWatch firewalls_{context_, post_, [this] { judge_firewalls(); }};
    bool owner_may_filter_ = false;
    FlapCounter flaps_;
    std::vector<InterfaceDrops> interfaces_;
    Summary summary_;
    Inquirer inquirer_;
    BackEndWatch back_ends_;
    ConditionWatch conditions_;
    std::map<std::string, std::string> unhealthy_;  // The groups of the services that fail their checks, by resource.
    Inquiry looked_;                                // What the step `look` of this round has found.
    std::vector<std::string> macs_, peer_macs_;

    Notes notes_;
    std::vector<Note> shared_;
    std::optional<std::vector<Note>> stored_;  // It is absent until the file has been read.
    std::unique_ptr<Job> storing_;

    std::map<std::uint64_t, std::unique_ptr<Job>> waits_;
    std::uint64_t last_wait_ = 0;
};

}  // namespace

std::unique_ptr<Duty> make_clients_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ClientsDuty>(context, post);
}

}  // namespace clusterd::clients

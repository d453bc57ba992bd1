#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/copies/copy_reports.hpp"
#include "clusterd/features/data/duty/copies/directory_use.hpp"
#include "clusterd/features/data/duty/copies/job_orders.hpp"
#include "clusterd/features/data/duty/copies/peer_positions.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/update/duty/operation_driver.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd::copying {
namespace {

// A permit comes and goes without notice.
constexpr Duration situations_checked_every = std::chrono::seconds(1);

constexpr char not_configured[] = "it is not in the active configuration";

struct TrackedDirectory {
    DirectoryUse use;
    CopyReports reports;
};

std::vector<CopiedGroup> copied_groups(Spec const& spec) {
    std::vector<CopiedGroup> groups;
    for (GroupSpec const& group : spec.groups) {
        CopiedGroup copied{.name = group.name};
        for (ResourceSpec const& resource : group.resources) {
            if (resource.traits.copied)
                copied.directories.push_back(
                    {resource.name, plain_path(resource.attributes.at("path")), has_numeric_owners(resource)});
            if (descriptor_of(resource).runs_program && !resource.traits.replicated) copied.programs.push_back(resource.name);
        }
        if (!copied.directories.empty()) groups.push_back(std::move(copied));
    }
    return groups;
}

class CopiesDuty final : public Duty {
public:
    CopiesDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (config_ != context_.node.config()) configure();
        advance();
    }

    // A start after a failover waits for its mark, so it does not also wait for follow().
    void before(Effect const& /*effect*/) override {
        if (directories_.empty() || decision_ == context_.node.decision()) return;
        decision_ = context_.node.decision();
        timer_ = context_.loop.at(now(), [this] { follow(); });
    }

    void see(Event const& event) override {
        auto const* const storage = std::get_if<event::StorageObserved>(&event);
        if (storage != nullptr && directories_.contains(storage->resource))
            stalled_since_ = storage->fault == StorageFault::stalled ? storage->since : forever;
    }

    void peer_connected() override {
        ++session_;
        if (config_ != context_.node.config()) configure();
        if (!directories_.empty()) positions_.ask(post_, peer(), [this] { follow(); });
        advance();
    }

    void from_peer(std::string_view payload) override {
        if (job_ && payload.starts_with(parcel_tag) && payload.find('\n') == std::string_view::npos) job_->send(payload);
    }

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (config_ != context_.node.config()) configure();
        if (auto const task = JobOrders::task_of(request.verb)) return order(*task, request, reply);
        if (request.verb == "positions") {
            positions_.is_asked(reply);
            return advance();
        }
        auto const asked = parse_copy_json<LeaseRequest>(request.body);
        if (!asked) return reply(asked.failure());
        if (request.verb == "obstacle" || request.verb == "owners-obstacle") return tell_obstacle(request, asked->resource, reply);
        auto const respond = [reply](LeaseAnswer const& answer) { reply(copy_json(answer)); };
        auto const found = directories_.find(asked->resource);
        if (found == directories_.end()) return respond({.error = request.verb == "finish" ? "" : not_configured});
        TrackedDirectory& directory = found->second;
        if (request.verb == "begin")
            directory.use.begin(renew_situation(directory), respond);
        else if (request.verb == "finish")
            directory.use.finish(facts_of(directory), renew_situation(directory), *asked, respond);
        else if (request.verb == "renew")
            respond(directory.use.renew(facts_of(directory), std::chrono::milliseconds(asked->remaining_ms)));
        else
            return Duty::answer(request, reply);
        advance();
    }

    void complete(Status& status) const override {
        for (GroupStatus& group : status.groups)
            for (DataStatus& data : group.data) {
                auto const found = directories_.find(data.resource);
                if (found == directories_.end() || status.old_copies.contains(data.resource)) continue;
                auto const age =
                    group.owner == context_.self ? found->second.use.standby_age(now()) : found->second.reports.received_age(now());
                if (age) data.standby_age_ms = to_ms(*age);
            }
    }

private:
    Instant now() const { return context_.loop.now().mono; }
    NodeIndex peer() const { return other(context_.self); }

    void order(CopyTask task, DutyRequest const& request, DutyReply const& reply) {
        auto const asked = parse_copy_json<GroupRequest>(request.body);
        if (!asked) return reply(asked.failure());
        if (!job_ || std::ranges::count(setup_.groups, asked->group, &CopiedGroup::name) == 0)
            return reply(Error{setup_.node + " copies no directory of that group; see 'clusterctl status'"});
        if (task == CopyTask::choose)
            context_.recorder.record({Severity::warning, asked->group, "",
                                      fmt::format("{} has chosen the copied data on {}", request.user, setup_.node),
                                      EventKind::note});
        advance();
        orders_.give(*job_, asked->group, task, reply);
    }

    // The standby shares the owner's obstacle. Otherwise the group would move there, and so choose a copy by itself.
    void tell_obstacle(DutyRequest const& request, std::string const& resource, DutyReply const& reply) {
        auto const found = directories_.find(resource);
        if (found == directories_.end()) return reply(copy_json(LeaseAnswer{}));
        CopyFacts const facts = facts_of(found->second);
        bool const may_start = facts.is_owner || facts.is_arriving;
        auto const pass_on = [reply](Result<std::string> const& answer) {
            reply(answer && answer->find(not_configured) == std::string::npos ? *answer : copy_json(LeaseAnswer{}));
        };
        if (!may_start && facts.has_peer && request.verb == "obstacle")
            return post_.ask(peer(), {"copies", "owners-obstacle", request.body}, std::chrono::milliseconds(400), pass_on);
        LeaseAnswer answer;
        for (auto& [name, each] : directories_)
            if (may_start && answer.error.empty() && each.reports.names().group == found->second.reports.names().group)
                answer.error = each.reports.obstacle();
        reply(copy_json(answer));
    }

    KnownPositions own_positions() {
        KnownPositions own;
        for (auto& [resource, directory] : directories_) {
            auto const& condition = directory.reports.condition();
            own.is_awaited |= !condition;
            if (condition) own.directories.push_back({directory.reports.names().path, condition->known});
        }
        return own;
    }

    void configure() {
        config_ = context_.node.config();
        Spec const& spec = config_->spec;
        CopySetup setup{context_.paths.run_dir,       std::string(data_copies_directory),
                        name_of(spec, context_.self), name_of(spec, peer()),
                        copied_groups(spec),          context_.paths.state_dir};
        std::map<std::string, TrackedDirectory> kept;
        for (CopiedGroup const& group : setup.groups)
            for (CopiedDirectory const& each : group.directories) {
                Duration const max_loss = Attributes(find_by_name(spec, each.resource).resource->attributes)
                                              .duration("max-loss", std::chrono::seconds(30));
                CopyReports::Names names{group.name, each.resource, each.path, setup.node, setup.peer, peer()};
                if (auto const known = directories_.find(each.resource);
                    known != directories_.end() && known->second.reports.names().path == each.path)
                    kept.insert(directories_.extract(known));
                auto const [entry, is_new] =
                    kept.emplace(each.resource, TrackedDirectory{{max_loss, orders_for(each.resource)}, CopyReports(names)});
                entry->second.use.bound().set_limit(max_loss);
                entry->second.reports.names() = names;
            }
        for (auto& [resource, removed] : directories_) removed.use.advance({.now = now()});
        directories_ = std::move(kept);
        if (std::exchange(setup_, setup) == setup) return;
        positions_.forget();
        start_job();
    }

    DirectoryUse::Orders orders_for(std::string const& resource) {
        auto const give = [this, resource](bool marks, std::string to, std::string why) {
            Command command{.id = "copy-" + ops::random_id() + ops::random_id(),
                            .verb = Verb::outdate,
                            .target = resource,
                            .to = std::move(to),
                            .user = "clusterd",
                            .on = marks,
                            .reason = std::move(why)};
            commands_.push_back(command);
            return command.id;
        };
        return {[this, give](std::string const& why) { return give(true, setup_.peer, why); },
                [give](std::string const& mark) { give(false, mark, ""); }};
    }

    void start_job() {
        job_.reset();
        told_.clear();
        orders_.job_has_ended();
        if (setup_.groups.empty()) return;
        job_ = context_.jobs.start(
            "copies", {[this](std::string const& line) { take(line); }, [this](std::string const& why) { job_ended(why); }});
        job_->send(copy_json(setup_));
    }

    void job_ended(std::string const& why) {
        bool const repeats = now() < last_end_ + std::chrono::minutes(1);
        last_end_ = now();
        job_failure_ = repeats ? why : "";
        restart_ = context_.loop.at(now() + std::chrono::seconds(repeats ? 3 : 0), [this] {
            if (!job_) start_job();
            advance();
        });
        job_.reset();
    }

    void take(std::string const& line) {
        if (line.starts_with(parcel_tag)) return post_.tell_peer(line);
        auto const note = parse_copy_json<CopyNote>(line);
        if (!note) return;
        job_failure_.clear();
        if (note->news == CopyNews::done) return orders_.finish(*note);
        for (auto& [resource, directory] : directories_) {
            if (note->resource.empty() ? directory.reports.names().group != note->group : resource != note->resource) continue;
            bool const was_preparing = directory.use.is_preparing();
            directory.use.take(facts_of(directory), *note);
            bool const has_started = was_preparing && !directory.use.is_preparing();
            Now const time = context_.loop.now();
            bool const has_peer_left = has_started && context_.recorder.history().stopped_at(directory.reports.names().peer) != 0;
            if (auto const event =
                    has_started ? directory.reports.started(time, *note, has_peer_left) : directory.reports.take(time, *note))
                context_.recorder.record(*event);
        }
        advance();
    }

    CopyFacts facts_of(TrackedDirectory& directory) const {
        CopyFacts facts{.now = now(), .has_permit = context_.node.permit_end() > now(), .has_peer = post_.has_peer()};
        DecisionPtr const decision = context_.node.decision();
        CopyReports::Names const& names = directory.reports.names();
        // A new worker's resources keep running while it has no decision to act on yet.
        DecisionPtr const& known = decision ? decision : context_.node.stored();
        if (!known || !known->groups.contains(names.group)) return facts;
        GroupDecision const& group = known->groups.at(names.group);
        facts.is_owner = group.owner == context_.self;
        facts.is_arriving = group.draining_to == context_.self;
        facts.is_leaving = group.draining_to == peer();
        facts.storage_is_abandoned = context_.node.abandons_storage(names.group);
        facts.stalled_since = stalled_since_;
        if (OldCopy const* const mark = mark_of(names.resource); mark != nullptr && mark->node == peer())
            facts.peer_mark = mark->mark;
        return facts;
    }

    OldCopy const* mark_of(std::string const& resource) const {
        DecisionPtr const decision = context_.node.decision();
        return decision && decision->old_copies.contains(resource) ? &decision->old_copies.at(resource) : nullptr;
    }

    std::int64_t renew_situation(TrackedDirectory& directory) {
        told_.erase(directory.reports.names().group);
        return serial_ + 1;
    }

    // Only a permit's holder with the current copy sends, and nothing overwrites the only current copy.
    CopySituation situation_of(CopiedGroup const& group) {
        CopySituation situation{.group = group.name, .session = session_, .of_peer = positions_.of_peer()};
        CopyFacts facts;
        bool is_outdated = false;
        for (CopiedDirectory const& each : group.directories) {
            TrackedDirectory& directory = directories_.at(each.resource);
            facts = facts_of(directory);
            situation.peer_is_outdated |= facts.peer_mark.has_value();
            is_outdated |= mark_of(each.resource) != nullptr && !facts.peer_mark;
            if (directory.use.is_in_use()) situation.in_use.push_back(each.resource);
        }
        if (!facts.has_peer || !facts.has_permit || !context_.node.decision()) return situation;
        if (facts.is_owner && !is_outdated) situation.part = CopyPart::sender;
        if (!facts.is_owner && !situation.peer_is_outdated && situation.in_use.empty()) situation.part = CopyPart::receiver;
        return situation;
    }

    void tell_situation(CopiedGroup const& group) {
        CopySituation situation = situation_of(group);
        if (situation.part != CopyPart::sender)
            for (CopiedDirectory const& each : group.directories) directories_.at(each.resource).reports.stop_sending();
        CopySituation& told = told_[group.name];
        if (!job_ || situation == told) return;
        told = situation;
        situation.serial = ++serial_;
        job_->send(copy_json(situation));
    }

    void advance() {
        std::vector<Finding> findings;
        Instant next = directories_.empty() ? forever : now() + situations_checked_every;
        for (auto& [resource, directory] : directories_) next = std::min(next, directory.use.advance(facts_of(directory)));
        for (CopiedGroup const& group : setup_.groups) tell_situation(group);
        for (auto& [resource, directory] : directories_) {
            directory.reports.follow_peer(context_.loop.now(), post_.has_peer());
            directory.reports.add_findings(context_.loop.now(), facts_of(directory).is_owner, findings);
        }
        if (!job_failure_.empty() && !directories_.empty())
            findings.push_back({Cause::data_not_copied, fmt::format("{} does not copy data: {}.", setup_.node, job_failure_)});
        post_.report(std::move(findings));
        positions_.offer(own_positions());
        timer_ = next == forever ? nullptr : context_.loop.at(next, [this] { follow(); });
        for (Command& command : std::exchange(commands_, {})) context_.order(event::CommandGiven{std::move(command)});
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    DecisionPtr decision_;
    CopySetup setup_;
    std::map<std::string, TrackedDirectory> directories_;  // By resource.
    std::map<std::string, CopySituation> told_;            // By group, and without the serial.
    std::vector<Command> commands_;                        // They are given last, because the core may call back.
    std::int64_t session_ = 0, serial_ = 0;
    PeerPositions positions_;
    JobOrders orders_;
    std::unique_ptr<Job> job_;
    std::string job_failure_;
    Instant last_end_ = long_ago, stalled_since_ = forever;
    Loop::HandlePtr timer_, restart_;
};

}  // namespace

std::unique_ptr<Duty> make_copies_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<CopiesDuty>(context, post);
}

}  // namespace clusterd::copying

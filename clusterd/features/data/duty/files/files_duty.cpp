#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/duty/files/file_users.hpp"
#include "clusterd/features/data/duty/files/handovers.hpp"
#include "clusterd/features/data/duty/files/recent_copies.hpp"
#include "clusterd/features/data/duty/files/shared_changes.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/address_lists.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace clusterd {
namespace files {
namespace {

using std::chrono::seconds;

constexpr std::size_t most_offered_secrets = 256;

void add_what_a_standby_lacks(Spec const& spec, std::string const& node, SetSetup& set) {
    set.addresses = set.mounts = std::vector<std::string>();
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.traits.floating_address)
                set.addresses->push_back(without_prefix_lengths(addresses_on(resource.attributes.at("address"), node)));
            auto const mount = resource.attributes.find("mount");
            if (mount != resource.attributes.end() && mount->second.starts_with('/'))
                set.mounts->push_back(plain_path(mount->second));
        }
    }
}

class FilesDuty final : public Duty {
public:
    FilesDuty(DutyContext const& context, DutyPost& post)
        : context_(context), post_(post), users_(context, post), handovers_(context.loop, post), shared_(context, post) {}

    void follow() override {
        if (config_ != context_.node.config()) configure();
        if (!post_.has_peer()) handovers_.peer_lost();
        DecisionPtr const decision = context_.node.decision();
        if (decision && decision->config == config_ && decision->unconfirmed.until_wall_ms == 0) remove_former_keys();
        if (!job_ || !decision) return;
        JobRoles roles{.session = post_.has_peer() ? session_ : 0};
        for (SetSetup const& set : sets_) {
            auto const group = decision->groups.find(set.group);
            if (group == decision->groups.end() && !set.group.empty()) return;
            if (seeded_.contains(set.name)) continue;
            if (set.group.empty() || group->second.owner == context_.self) roles.owned.push_back(set.name);
        }
        if (std::exchange(roles_, roles) != roles) job_->send(tag::roles + json_of(roles));
    }

    void peer_connected() override { ++session_; }

    void from_peer(std::string_view payload) override {
        if (job_ && payload.starts_with(tag::peer) && payload.find('\n') == std::string_view::npos) job_->send(payload);
        handovers_.from_peer(payload);
        if (!payload.starts_with(tag::note)) return;
        auto const note = from_json<JobNote>(payload.substr(1));
        if (SetSetup const* const set = note ? find_set(note->name) : nullptr)
            recent_.add(set->group, set->name, note->text, in({}));
    }

    void complete(Status& status) const override { recent_.complete(status, in({})); }

    void see(Event const& event) override {
        users_.see(event);
        shared_.see(event);
    }

    // A move can be over before follow() is called.
    void before(Effect const& /*effect*/) override {
        if (!job_ || !post_.has_peer() || decision_ == context_.node.decision()) return;
        decision_ = context_.node.decision();
        if (!decision_) return;
        for (SetSetup const& set : sets_) {
            auto const group = decision_->groups.find(set.group);
            if (group != decision_->groups.end() && group->second.owner == context_.self && group->second.draining_to)
                ask_job({.verb = "deliver", .order = {.name = set.name}}, handovers_.announce(set.name));
        }
    }

    bool holds_back(effect::ResourceAction const& start) override {
        if (!config_) follow();
        return users_.holds_back(start.resource) || handovers_.holds_back(context_.node.spec(), start.resource);
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "list" || verb == "log") return api::Access::look;
        if (verb == "diff" || verb == "push" || verb == "revert" || verb == "offer" || verb == "seed") return api::Access::all;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        auto order = from_json<Order>(request.body);
        if (!order) return reply(order.failure());
        follow();
        if (request.verb == "list") return reply(list());
        if (request.verb == "offer" || request.verb == "seed" || request.verb == "expect" || request.verb == "expect-seed")
            return offer(request, *order, reply);
        if (!needs(request.verb)) return Duty::answer(request, reply);
        if (!order->from) order->from = node_name(context_.self);
        if (order->from != node_name(NodeIndex::a) && order->from != node_name(NodeIndex::b))
            return reply(Error{fmt::format("there is no node '{}'; the nodes are {} and {}", *order->from, node_name(NodeIndex::a),
                                           node_name(NodeIndex::b))});
        if ((request.verb == "diff" || request.verb == "push") && context_.self != NodeIndex::a && post_.has_peer())
            return post_.ask(NodeIndex::a, {request.duty, request.verb, json_of(*order), request.user}, std::chrono::minutes(9),
                             reply);
        if (!job_ || find_set(order->name.value_or("")) == nullptr || replies_.size() > 2 * most_offered_secrets)
            return reply(not_ready());
        ask_job({.verb = request.verb, .user = request.user, .order = *order}, reply);
    }

private:
    std::string const& node_name(NodeIndex node) const { return context_.node.spec().nodes[at(node)].name; }
    Instant in(Duration time) const { return context_.loop.now().mono + time; }

    void ask_job(JobRequest request, DutyReply const& reply) {
        request.id = ++last_id_;
        replies_[request.id] = reply;
        job_->send(tag::request + json_of(request));
    }

    SetSetup const* find_set(std::string const& name) const {
        auto const found = std::ranges::find(sets_, name, &SetSetup::name);
        return found == sets_.end() ? nullptr : &*found;
    }

    std::string not_ready() const {
        return json_of(SetReport{.message = node_name(context_.self) + " is not copying these files yet"});
    }

    std::string list() const {
        SetReports all;
        for (SetSetup const& set : sets_)
            if (!seeded_.contains(set.name)) all.sets.push_back({.name = set.name, .path = set.path, .group = set.group});
        return json_of(all);
    }

    void configure() {
        config_ = context_.node.config();
        std::vector<FileSet> wanted = file_sets(*config_);
        for (std::string const& path : offered_)
            if (std::ranges::none_of(wanted, [&path](FileSet const& set) { return covers(set.files, path); }))
                wanted.push_back(secret_file_set(path));
        users_.configure(config_);
        std::vector<SetSetup> sets;
        for (auto const& [files, group] : wanted)
            sets.push_back({files.name, files.path, group, files.validate, files.exclude, !files.reload.empty(),
                            users_.unit_to_reload(files.name)});
        for (SetSetup& set : sets)
            if (!set.validate.empty()) add_what_a_standby_lacks(config_->spec, node_name(context_.self), set);
        std::ranges::sort(sets, {}, &SetSetup::name);
        if (sets == sets_) return;
        sets_ = std::move(sets);
        std::erase_if(findings_, [this](auto const& each) { return find_set(each.first) == nullptr; });
        report();
        start_job();
    }

    // A change that may still be rolled back removes nothing.
    void remove_former_keys() {
        std::string const& state = context_.paths.state_dir;
        if (std::exchange(tidied_, sets_) == sets_ || ::access((state + "/files").c_str(), F_OK) != 0) return;
        tidying_ = context_.jobs.run("former-files", json_of(JobSetup{.state_directory = state, .sets = sets_}), seconds(60),
                                     [this](auto const&) { tidying_.reset(); });
    }

    void end_job() {
        job_.reset();
        roles_.reset();
        for (auto const& [id, reply] : std::exchange(replies_, {})) reply(not_ready());
    }

    void start_job() {
        end_job();
        users_.release_all();
        if (sets_.empty()) return;
        job_ = context_.jobs.start(
            "files", {[this](std::string const& line) { take(line); }, [this](std::string const& why) { job_ended(why); }});
        job_->send(tag::setup + json_of(JobSetup{context_.paths.state_dir,
                                                 context_.self == NodeIndex::a,
                                                 {node_name(NodeIndex::a), node_name(NodeIndex::b)},
                                                 sets_}));
        for (SetSetup const& set : sets_) users_.set_writing(set.name, true);
    }

    void job_ended(std::string const& why) {
        bool const repeats = in({}) < last_end_ + std::chrono::minutes(1);
        last_end_ = in({});
        if (repeats)
            findings_[""] = {{Cause::files_failing, fmt::format("{} does not copy files: {}", node_name(context_.self), why)}};
        report();
        restart_ = context_.loop.at(in(seconds(repeats ? 10 : 0)), [this] {
            if (!job_) start_job();
            follow();
        });
        end_job();
        // After a single failure, the next job begins at once and completes an interrupted change.
        if (repeats) users_.release_all();
    }

    void take(std::string_view line) {
        if (line.starts_with(tag::peer)) return post_.tell_peer(line);
        auto const note = from_json<JobNote>(line.substr(line.empty() ? 0 : 1));
        SetSetup const* const set = note ? find_set(note->name) : nullptr;
        if (set == nullptr) return;
        switch (note->kind) {
            case NoteKind::findings:
                return take_findings(*set, note->findings);
            case NoteKind::writing:
            case NoteKind::whole:
                return users_.set_writing(set->name, note->kind == NoteKind::writing);
            case NoteKind::event:
                recent_.add(set->group, set->name, note->text, in({}));
                post_.tell_peer(line);
                return context_.recorder.record({Severity::info, set->group, "", note->text, EventKind::note});
            case NoteKind::reload:
                return users_.reload(set->name);
            case NoteKind::answer:
                if (auto const waiting = replies_.extract(note->id)) waiting.mapped()(note->text);
        }
    }

    void take_findings(SetSetup const& set, std::vector<Finding> const& found) {
        findings_.erase("");
        auto& list = findings_[set.name] = found;
        for (Finding& each : list) {
            each.group = set.group;
            if (each.hinders) each.resource = users_.main_user(set.name);
        }
        report();
    }

    void report() {
        std::vector<Finding> all;
        for (auto const& [name, list] : findings_)
            if (!seeded_.contains(name)) all.insert(all.end(), list.begin(), list.end());
        post_.report(std::move(all));
    }

    // A new configuration needs its secret files on both nodes before it is applied. For a minute, both treat them as sets.
    // With `seed`, neither node owns them, so only a missing file is copied, and each node may then change its own.
    void offer(DutyRequest const& request, Order const& order, DutyReply const& reply) {
        std::vector<std::string> paths = order.paths.value_or(std::vector<std::string>());
        if (paths.size() + offered_.size() > most_offered_secrets) return reply(Error{"too many secret files at once"});
        for (std::string& path : paths) path = plain_path(path);
        std::erase_if(paths, [](std::string const& path) { return !path.starts_with('/') || objection_to_path(path); });
        if (paths.empty() || !post_.has_peer()) return reply(std::string("{}"));
        if (request.verb.ends_with("seed")) seeded_.insert(paths.begin(), paths.end());
        offered_.insert(paths.begin(), paths.end());
        configure();
        follow();
        offer_end_ = context_.loop.at(in(std::chrono::minutes(1)), [this] {
            offered_.clear();
            seeded_.clear();
            configure();
            follow();
        });
        if (request.verb.starts_with("expect")) return reply(std::string("{}"));
        std::erase_if(paths, [this](std::string const& path) { return find_set(path) == nullptr; });
        post_.ask(other(context_.self), {request.duty, request.verb == "seed" ? "expect-seed" : "expect", request.body}, seconds(5),
                  [this, paths, reply](Result<std::string> const&) { await_comparisons(paths, in(seconds(5)), reply); });
    }

    void await_comparisons(std::vector<std::string> const& paths, Instant deadline, DutyReply const& reply) {
        if (paths.empty() || in({}) >= deadline || !post_.has_peer()) return reply(std::string("{}"));
        post_.ask(NodeIndex::a, {"files", "diff", json_of(Order{.name = paths.back()})}, deadline - in({}),
                  [this, left = paths, deadline, reply](Result<std::string> const& answered) mutable {
                      auto const compared = from_json<SetReport>(answered ? *answered : "");
                      if (!compared || compared->state != SetState::unknown) left.pop_back();
                      std::int64_t const id = ++last_id_;
                      pauses_[id] = context_.loop.at(in(std::chrono::milliseconds(20)), [this, id, left, deadline, reply] {
                          auto const ended = pauses_.extract(id);
                          await_comparisons(left, deadline, reply);
                      });
                  });
    }

    DutyContext context_;
    DutyPost& post_;
    FileUsers users_;
    Handovers handovers_;
    SharedChanges shared_;
    RecentCopies recent_;
    DecisionPtr decision_;
    ConfigPtr config_;
    std::set<std::string> offered_, seeded_;
    std::vector<SetSetup> sets_;
    std::unique_ptr<Job> job_, tidying_;
    std::optional<std::vector<SetSetup>> tidied_;
    std::optional<JobRoles> roles_;
    std::int64_t session_ = 1, last_id_ = 0;
    std::map<std::int64_t, DutyReply> replies_;
    std::map<std::string, std::vector<Finding>> findings_;  // By set. The job's own failure has the empty name.
    Instant last_end_ = long_ago;
    Loop::HandlePtr restart_, offer_end_;
    std::map<std::int64_t, Loop::HandlePtr> pauses_;
};

}  // namespace
}  // namespace files

std::unique_ptr<Duty> make_files_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<files::FilesDuty>(context, post);
}

}  // namespace clusterd

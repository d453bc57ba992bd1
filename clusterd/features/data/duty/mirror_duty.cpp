#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/duty/mirror_keeper.hpp"
#include "clusterd/features/data/duty/mirror_positions.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/data/model/messages/mirror_watch.hpp"
#include "clusterd/features/data/model/mirror_differences.hpp"
#include "clusterd/features/tunnel/duty/tunnel_keeper.hpp"
#include "clusterd/features/tunnel/model/replication_flows.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <sys/utsname.h>
#include <algorithm>
#include <list>
#include <map>

namespace clusterd {
namespace {

constexpr Duration longest_position_check = std::chrono::seconds(3);

class MirrorDuty final : public Duty {
public:
    MirrorDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    void follow() override {
        for (auto const& [name, keeper] : keepers_) keeper->follow();
        if (followed_ == context_.node.config()) return;
        followed_ = context_.node.config();
        mirrors_.clear();
        for (GroupSpec const& group : context_.node.spec().groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.mirrored) mirrors_[resource.name] = resource.attributes.at("drbd");
        std::erase_if(keepers_, [this](auto const& keeper) { return !is_configured(keeper.first); });
        for (auto const& [resource, name] : mirrors_)
            if (!keepers_.contains(name))
                keepers_[name] = std::make_shared<MirrorKeeper>(context_, post_, name, [this] { report(); });
        follow_tunnel();
        host_name_.reset();
        start_under_host_name();
        report();
    }

    void peer_connected() override {
        if (!mirrors_.empty()) positions_.consult_peer([] {});
    }

    // The half may have been overwritten since the last comparison. Only this node's disk is read.
    bool holds_back(effect::ResourceAction const& action) override {
        auto const mirror = mirrors_.find(action.resource);
        if (mirror == mirrors_.end() || !positions_.knows(mirror->second)) return false;
        HeldStart& held = held_[mirror->second];
        if (std::exchange(held.action, action.action) != action.action) {
            held.limit = context_.loop.at(boot_now() + longest_position_check, [this, name = mirror->second] { release(name); });
            recheck(mirror->second, [this, name = mirror->second](auto const&) { release(name); });
        }
        return held.limit != nullptr;
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "refusal") return api::Access::look;
        return verb == "step" || verb == "accept" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "recall") return answer_recall(positions_.hear_peer(request.body), reply);
        if (request.verb == "carried") {
            tunnelled_ = tunnel::tunnel_message_or_empty<procedures::Texts>(request.body);
            follow_tunnel();
            return reply(std::string("{}"));
        }
        if (request.verb == "test") return test_for_peer(request.body, reply);
        if (request.verb == "read") return positions_.read_for_peer(request.body, reply);
        if (!needs(request.verb) && request.verb != "prove") return Duty::answer(request, reply);
        auto step = parse_mirror_request(request.body);
        if (!step) return reply(step.failure());
        if (request.verb == "prove") return prove(step->record.name, reply);
        if (request.verb == "refusal")
            return reply(mirror_json(failures_.contains(step->record.name) ? failures_.at(step->record.name) : MirrorReply{}));
        if (request.verb == "accept") positions_.begin_anew(step->record.name, true);
        bool const replaces_data =
            step->step == MirrorStep::make_source || step->step == MirrorStep::remove || !step->filesystem.empty();
        if (replaces_data && is_configured(step->record.name))
            return reply(Error{fmt::format("the mirror {} is part of the cluster's configuration", step->record.name)});
        enqueue(std::move(*step), reply);
    }

private:
    using DoneWithHalf = std::function<void(MirrorReply const&)>;

    struct Queued {
        MirrorRequest request;
        DutyReply reply;
    };

    struct HeldStart {
        std::uint64_t action = 0;
        Loop::HandlePtr limit;
    };

    struct FollowedVerification {
        std::int64_t different_bytes = 0;
        Loop::HandlePtr next_look;
    };

    struct KeptFile {
        std::string failure;
        Loop::HandlePtr next_filling;
    };

    bool is_configured(std::string const& name) const { return group_of_mirror(context_.node.spec(), name) != nullptr; }

    MirrorSurroundings surroundings() const {
        Spec const& spec = context_.node.spec();
        MirrorSurroundings around{.permit_ms = to_ms(spec.timing.permit)};
        auto const& own = spec.nodes[at(context_.self)].links;
        auto const& peer = spec.nodes[at(other(context_.self))].links;
        for (std::size_t link = 0; link < std::min(own.size(), peer.size()); ++link)
            around.links.push_back({own[link].address, peer[link].address});
        if (spec.quorum_disk) around.reserved_devices.push_back(*spec.quorum_disk);
        for (GroupSpec const& group : spec.groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.attributes.contains("device")) around.reserved_devices.push_back(resource.attributes.at("device"));
        return around;
    }

    // drbdadm refuses to work unless its file has the present name of the host.
    void start_under_host_name() {
        utsname names{};
        ::uname(&names);
        if (std::exchange(host_name_, std::string(names.nodename)) != names.nodename)
            for (auto const& [resource, name] : mirrors_) start(name);
        if (!mirrors_.empty())
            host_name_check_ = context_.loop.at(boot_now() + std::chrono::seconds(2), [this] { start_under_host_name(); });
    }

    void test_for_peer(std::string const& body, DutyReply const& reply) {
        auto const order = parse_mirror_order(body);
        if (!order || !keepers_.contains(order->mirror)) return reply(Error{"the mirror is unknown"});
        keepers_.at(order->mirror)->test_for_peer(reply);
    }

    void prove(std::string const& name, DutyReply const& reply) {
        positions_.compare_halves(name, [this, name, reply](std::optional<NodeIndex> behind) {
            if (behind != other(context_.self)) return reply(mirror_json(MirrorReply{}));
            std::string const error = fmt::format("The disk of the mirror {} on {} lacks data that was written to it.", name,
                                                  context_.node.spec().nodes[at(*behind)].name);
            reply(mirror_json(MirrorReply{.error = error, .went_backwards = true}));
        });
    }

    // The steps run one at a time, so that an undo waits for the step that was interrupted.
    void enqueue(MirrorRequest request, DutyReply reply) {
        queue_.push_back({std::move(request), std::move(reply)});
        run_next();
    }

    void run_next() {
        if (is_busy_ || queue_.empty()) return;
        MirrorRequest const& request = queue_.front().request;
        bool const may_attach = (request.step == MirrorStep::start && !request.recheck) || request.step == MirrorStep::prepare;
        if (may_attach && must_await_peer()) {
            awaiting_quorum_ = context_.loop.at(boot_now() + std::chrono::milliseconds(200), [this] { run_next(); });
            return;
        }
        is_busy_ = true;
        if (!may_attach) return run_job();
        positions_.consult_peer([this] {
            is_busy_ = !must_await_peer();
            is_busy_ ? await_tunnel() : run_next();
        });
    }

    void follow_tunnel() {
        for (auto const& [name, keeper] : keepers_) keeper->set_tunnelled(std::ranges::contains(tunnelled_, name));
    }

    void tell_tunnel(std::string verb, MirrorRecord const& record, bool is_new, DutyReply reply) {
        std::vector<MirrorLink> const links = surroundings().links;
        auto const link = std::ranges::find(links, record.link);
        procedures::ReplicationFlow const flow{.resource = record.name,
                                               .port = record.port,
                                               .link = static_cast<std::uint16_t>(link == links.end() ? 0 : link - links.begin()),
                                               .is_mirror = true,
                                               .is_only_for_nodes = true,
                                               .is_new = is_new};
        post_.ask(context_.self, {"tunnel", std::move(verb), procedures::pack(flow)}, std::chrono::minutes(1), std::move(reply));
    }

    // DRBD must not connect before its port is routed through the tunnel.
    void await_tunnel() {
        MirrorRequest const& request = queue_.front().request;
        bool const is_new = request.step == MirrorStep::prepare;
        tell_tunnel(is_new ? "cover" : "await", request.record, is_new, [this](Result<std::string> const& answer) {
            auto const refusal = tunnel::tunnel_message_or_empty<procedures::Texts>(answer);
            refusal.empty() ? run_job() : finish(mirror_json(MirrorReply{.error = refusal.front()}));
        });
    }

    // If the whole machine was restored, only the peer knows. DRBD would overwrite the peer's half as soon as it connects.
    bool must_await_peer() const {
        return positions_.knows(queue_.front().request.record.name) && !post_.has_peer() &&
               context_.node.status(context_.loop.now()).permit != PermitSource::alone;
    }

    // The peer attaches its halves after this answer, so those that this node has attached alone are checked first.
    void answer_recall(std::vector<std::string> doubted, DutyReply const& reply) {
        if (doubted.empty()) return reply(positions_.recall());
        std::string const name = doubted.back();
        doubted.pop_back();
        recheck(name, [this, name, doubted, reply](MirrorReply const& half) {
            if (half.went_backwards && half.has_disk()) positions_.note_going_on_alone(name);
            answer_recall(doubted, reply);
        });
    }

    void recheck(std::string const& name, DoneWithHalf const& done) {
        enqueue({.step = MirrorStep::start, .record = {.name = name}, .recheck = true},
                [this, name, done](Result<std::string> const& line) {
                    MirrorReply const half = reply_in(line);
                    if (half.went_backwards && !half.has_disk()) failures_[name] = half;
                    report();
                    done(half);
                });
    }

    static bool makes_new_half(MirrorRequest const& request) {
        return request.step == MirrorStep::prepare && request.overwrite != MirrorOverwrite::nothing;
    }

    void run_job() {
        MirrorRequest& request = queue_.front().request;
        request.surroundings = surroundings();
        request.required = makes_new_half(request) ? MirrorPosition{} : positions_.required(request.record.name);
        job_ = context_.jobs.run("mirror", mirror_json(request), std::chrono::minutes(9),
                                 [this](Result<std::string> const& line) { finish(line); });
    }

    void finish(Result<std::string> const& line) {
        MirrorRequest const& request = queue_.front().request;
        if (makes_new_half(request) && reply_in(line).error.empty()) positions_.begin_anew(request.record.name, false);
        if (MirrorReply const reply = reply_in(line); reply.verification || request.step == MirrorStep::follow_verification)
            follow_verification(request.record.name, reply);
        if (request.step == MirrorStep::remove && reply_in(line).error.empty())
            tell_tunnel("release", request.record, false, [](auto const&) {});
        queue_.front().reply(line);
        queue_.pop_front();
        job_.reset();
        is_busy_ = false;
        run_next();
    }

    // The command that has begun it may be gone when it ends.
    void follow_verification(std::string const& name, MirrorReply const& reply) {
        std::int64_t const different = reply.verification.value_or(MirrorVerification{}).different_bytes;
        if (reply.error.empty() && std::exchange(verifications_[name].different_bytes, different) != different) report();
        if (!reply.verification && reply.error.empty()) return;
        verifications_[name].next_look = context_.loop.at(boot_now() + std::chrono::seconds(5), [this, name] {
            enqueue({.step = MirrorStep::follow_verification, .record = {.name = name}}, [](auto const&) {});
        });
    }

    static MirrorReply reply_in(Result<std::string> const& line) {
        auto const reply = line ? parse_mirror_reply(*line) : line.failure();
        return reply ? *reply : MirrorReply{reply.error()};
    }

    void release(std::string const& name) {
        post_.release_starts();
        held_[name].limit.reset();
    }

    void start(std::string const& name) {
        enqueue({.step = MirrorStep::start, .record = {.name = name}, .reconnect = failures_.contains(name)},
                [this, name](Result<std::string> const& line) {
                    MirrorReply const reply = reply_in(line);
                    failures_[name] = reply;
                    if (!reply.record && reply.error.empty()) hand_written_.insert(name);
                    if (reply.record) hand_written_.erase(name);
                    if (reply.record) tell_tunnel("cover", *reply.record, false, [](auto const&) {});
                    if (reply.record) positions_.watch(name, reply.record->number);
                    if (reply.record && reply.record->file_bytes && files_.try_emplace(name).second) fill_holes(name);
                    report();
                });
    }

    // A request to write zeros can make a hole in a mirror's file, and a full disk could later refuse a write there.
    void fill_holes(std::string const& name) {
        enqueue({.step = MirrorStep::reserve, .record = {.name = name}}, [this, name](Result<std::string> const& line) {
            files_[name] = {reply_in(line).error,
                            context_.loop.at(boot_now() + std::chrono::minutes(1), [this, name] { fill_holes(name); })};
            if (!is_configured(name)) files_.erase(name);
            report();
        });
    }

    Advice choices_for_old_half(std::string const& name) const {
        std::string const& node = context_.node.spec().nodes[at(context_.self)].name;
        return advice_from(
            "It is kept, and not used. To replace it with the other node's data, run '{}'. If no better copy is left, run '{}' on "
            "{}.",
            {ctl_step("mirror restore " + name + " --erase " + node, First::choice),
             ctl_step("mirror accept-loss " + name, First::peer_lost, node), node});
    }

    Advice conversion_of(std::string const& name, MirrorReply const& failure) const {
        if (!failure.needs_conversion) return {};
        std::string const& node = context_.node.spec().nodes[at(context_.self)].name;
        return advice_from("Run '{}' on {}, which keeps the data, or boot the earlier version of DRBD again.",
                           {ctl_step("mirror convert " + name, First::choice, node), node});
    }

    void report() {
        std::erase_if(failures_,
                      [this](auto const& failure) { return failure.second.error.empty() || !is_configured(failure.first); });
        Spec const& spec = context_.node.spec();
        std::vector<Finding> findings;
        for (auto const& [name, failure] : failures_)
            findings.push_back(advised({.cause = Cause::mirror_not_started,
                                        .message = fmt::format("{} cannot start the mirror {}: {}.",
                                                               spec.nodes[at(context_.self)].name, name, failure.error),
                                        .group = group_of_mirror(spec, name)->name},
                                       failure.went_backwards ? choices_for_old_half(name) : conversion_of(name, failure)));
        for (auto const& [name, file] : files_)
            if (!file.failure.empty() && is_configured(name))
                findings.push_back({.cause = Cause::storage_filling,
                                    .message = fmt::format("On {}, the mirror {} may lose its disk: {}.",
                                                           spec.nodes[at(context_.self)].name, name, file.failure),
                                    .next = "Check that file, and the free space of its filesystem.",
                                    .group = group_of_mirror(spec, name)->name});
        for (auto const& [name, each] : verifications_)
            if (each.different_bytes > 0 && is_configured(name))
                findings.emplace_back(different_halves(name, each.different_bytes)).group = group_of_mirror(spec, name)->name;
        for (std::string const& name : hand_written_)
            if (is_configured(name) && !tunnel::tunnel_links(spec, context_.self).empty())
                findings.push_back(
                    {.cause = Cause::older_protection,
                     .message = fmt::format("The hand-written DRBD resource {} does not use the encrypted tunnel.", name),
                     .next = "Keep it on a cable that nobody else can reach, or make a new mirror with 'clusterctl add mirror'.",
                     .group = group_of_mirror(spec, name)->name});
        for (auto const& [name, keeper] : keepers_) std::ranges::copy(keeper->findings(), std::back_inserter(findings));
        post_.report(std::move(findings));
        if (failures_.empty()) return;
        retry_ = context_.loop.at(boot_now() + std::chrono::seconds(10), [this] {
            for (auto const& failure : failures_) start(failure.first);
        });
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr followed_;
    std::map<std::string, std::string> mirrors_;  // DRBD's names, by resource.
    MirrorPositions positions_{context_, post_, [this](std::string const& name) { recheck(name, [](auto const&) {}); }};
    std::map<std::string, std::shared_ptr<MirrorKeeper>> keepers_;
    procedures::Texts tunnelled_;
    std::set<std::string> hand_written_;
    std::optional<std::string> host_name_;
    Loop::HandlePtr host_name_check_;
    std::map<std::string, HeldStart> held_;
    std::list<Queued> queue_;
    bool is_busy_ = false;  // The first of the queue is being performed.
    Loop::HandlePtr awaiting_quorum_;
    std::unique_ptr<Job> job_;
    std::map<std::string, MirrorReply> failures_;
    std::map<std::string, KeptFile> files_;  // The mirrors that are in files.
    std::map<std::string, FollowedVerification> verifications_;
    Loop::HandlePtr retry_;
};

}  // namespace

std::unique_ptr<Duty> make_mirror_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<MirrorDuty>(context, post);
}

}  // namespace clusterd

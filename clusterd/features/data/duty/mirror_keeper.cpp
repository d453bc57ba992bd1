#include "clusterd/features/data/duty/mirror_keeper.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/model/messages/mirror_watch.hpp"
#include "clusterd/features/data/model/slow_standby.hpp"
#include "clusterd/features/update/duty/operation_driver.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration unsettled_mirror_pace = std::chrono::milliseconds(250);
constexpr Duration mirror_watch_restart_pause = std::chrono::seconds(2);
constexpr Duration standby_test_patience = std::chrono::seconds(4);

// The test's request and answer must need full-size packets, also with jumbo frames.
std::string in_large_packets(std::string json) {
    json.insert(1, R"("padding":")" + std::string(20'000, ' ') + "\",");
    return json;
}

}  // namespace

MirrorKeeper::MirrorKeeper(DutyContext const& context, DutyPost& post, std::string mirror, std::function<void()> findings_changed)
    : context_(context), post_(post), mirror_(std::move(mirror)), findings_changed_(std::move(findings_changed)) {
    start_job();
}

void MirrorKeeper::start_job() {
    auto const ended = [this](std::string const& /*why*/) {
        sight_ = {};
        course_.note_sight(sight_);
        ordered_ = MirrorAct::look;
        restart_ = context_.loop.at(context_.loop.now().mono + mirror_watch_restart_pause, [this] { start_job(); });
    };
    job_ = context_.jobs.start("mirror-watch", {[this](std::string const& line) { take(line); }, ended});
    order(MirrorAct::look);
}

void MirrorKeeper::order(MirrorAct act) {
    ordered_ = act;
    job_->send(mirror_json(MirrorOrder{mirror_, context_.paths.state_dir, act}));
}

void MirrorKeeper::take(std::string const& line) {
    auto const sight = parse_mirror_sight(line);
    if (!sight) return;
    // An inspection during the resynchronisation has found this node unready.
    if (sight_.has_disk && !sight_.has_current_disk && sight->has_current_disk) context_.standby.look();
    sight_ = *sight;
    course_.note_sight(sight_);
    std::optional<MirrorAct> const done = sight_.is_answer ? std::exchange(ordered_, std::nullopt) : std::nullopt;
    if (done == MirrorAct::test_disk)
        peers_test_(in_large_packets(line));
    else if (done && std::exchange(last_error_, sight_.error) != sight_.error && !last_error_.empty())
        note(Severity::warning, last_error_);
    else if (done == MirrorAct::discard && last_error_.empty())
        note(Severity::info, "this former owner gives up its last writes, none of which was acknowledged");
    follow();
}

void MirrorKeeper::note(Severity severity, std::string const& text) const {
    context_.recorder.record({.severity = severity, .message = fmt::format("mirror {}: {}", mirror_, text)});
}

void MirrorKeeper::follow() {
    timer_ = context_.loop.at(context_.loop.now().mono, [this] { advance(); });
}

void MirrorKeeper::advance() {
    GroupSpec const* const group = group_of_mirror(context_.node.spec(), mirror_);
    if (group == nullptr) return;
    Instant const now = context_.loop.now().mono;
    MirrorFacts const facts = facts_of(*group);
    bool const writes_wait = sight_.is_primary && (sight_.is_suspended || sight_.waited > Duration{});
    suspended_since_ = sight_.is_primary && sight_.is_suspended ? std::min(suspended_since_, now) : forever;
    bool const is_settled = !sight_.stands_alone && (!sight_.is_primary || sight_.is_mirrored == facts.peers_mark.empty());
    if (writes_wait || !is_settled) timer_ = context_.loop.at(now + unsettled_mirror_pace, [this] { advance(); });
    MirrorSteps const steps = ordered_ ? MirrorSteps{} : course_.next(now, sight_, facts);
    if (steps.act == MirrorAct::disconnect && facts.link_is_silent && sight_.is_primary && !facts.is_frozen)
        note(Severity::info, fmt::format("its link between {} is silent, so the writes continue without the other half",
                                         fmt::join(sight_.addresses, " and ")));
    if (steps.act) order(*steps.act);
    if (steps.tests_standby) test_standby();
    std::vector<Finding> found = describe(*group);
    if (!sight_.settings_fault.empty()) found.push_back(describe_settings(*group));
    if (std::exchange(findings_, found) != found) findings_changed_();
    if (writes_wait) context_.order(event::WritesWait{group->name});
    if (steps.marks_peer) give_command(true, name_of(context_.node.spec(), other(context_.self)));
    if (!steps.withdrawn_mark.empty()) give_command(false, steps.withdrawn_mark);
}

MirrorFacts MirrorKeeper::facts_of(GroupSpec const& group) const {
    Node const& node = context_.node;
    DecisionPtr const decision = node.decision();
    if (!decision || !decision->groups.contains(group.name)) return {};
    GroupDecision const& placed = decision->groups.at(group.name);
    auto const mark = decision->old_copies.find(mirror_);
    bool const has_mark = mark != decision->old_copies.end();
    bool const guard_stops_all = std::ranges::count(group.resources, "zfs", &ResourceSpec::type) == 0;
    return {.is_committed = node.may_start(),
            .is_owner = placed.owner == context_.self,
            .peers_mark = has_mark && mark->second.node != context_.self ? mark->second.mark : "",
            .is_marked = has_mark && mark->second.node == context_.self,
            .has_peer = post_.has_peer(),
            .link_is_silent = sight_.waited_for_any > Duration{} && is_link_silent(),
            .users_are_killed = node.has_leftovers() && guard_stops_all,
            .is_frozen = node.is_frozen(group.name),
            .is_in_maintenance = placed.maintenance_until != 0,
            .suspect = node.timing().suspect,
            .permit = node.timing().permit};
}

// A hand-written resource may use a link without heartbeats.
bool MirrorKeeper::is_link_silent() const {
    if (!context_.node.hears_peer()) return true;
    if (is_tunnelled_) return false;
    Status const status = context_.status();
    return std::ranges::any_of(status.nodes[at(other(context_.self))].links, [this](LinkStatus const& link) {
        return !link.up && std::ranges::count(sight_.addresses, link.address) > 0;
    });
}

void MirrorKeeper::give_command(bool marks, std::string const& to) {
    context_.order(event::CommandGiven{Command{.id = "mirror-" + ops::random_id() + ops::random_id(),
                                               .verb = Verb::outdate,
                                               .target = mirror_,
                                               .to = to,
                                               .user = "clusterd",
                                               .on = marks}});
}

void MirrorKeeper::test_standby() {
    Instant const late = context_.loop.now().mono + standby_test_patience / 2;
    auto const judge = [keeper = weak_from_this(), late](Result<std::string> const& answer) {
        auto const self = keeper.lock();
        if (!self || !self->post_.has_peer() || self->context_.loop.now().mono > late) return;
        // A request that failed says nothing about the disk.
        if (auto const sight = parse_mirror_sight(answer ? *answer : ""); !sight || sight->error.empty())
            self->course_.note_healthy_standby();
        else
            self->course_.note_failed_test(self->context_.loop.now().mono);
    };
    post_.ask(other(context_.self), {"mirror", "test", in_large_packets(mirror_json(MirrorOrder{mirror_}))}, standby_test_patience,
              judge);
}

void MirrorKeeper::test_for_peer(DutyReply const& reply) {
    if (ordered_) return reply(mirror_json(MirrorSight{.error = "the mirror is busy"}));
    peers_test_ = reply;
    order(MirrorAct::test_disk);
}

Finding MirrorKeeper::describe_settings(GroupSpec const& group) const {
    std::string const& node = name_of(context_.node.spec(), context_.self);
    return {.cause = Cause::config_advice,
            .message = fmt::format("DRBD's files on {} have an error, so the mirror {} keeps its last good settings: {}.", node,
                                   mirror_, sight_.settings_fault),
            .next = fmt::format("Correct the file. 'drbdadm dump' on {} tests it.", node),
            .group = group.name,
            .node = node};
}

std::vector<Finding> MirrorKeeper::describe(GroupSpec const& group) const {
    Spec const& spec = context_.node.spec();
    if (sight_.is_primary && sight_.is_suspended_by_user)
        return {{.cause = Cause::storage_stalled,
                 .message = fmt::format("Somebody has suspended the writes to the mirror {} on {}.", mirror_,
                                        name_of(spec, context_.self)),
                 .next = fmt::format("When they may continue, run there: drbdadm resume-io {}", mirror_),
                 .group = group.name,
                 .node = name_of(spec, context_.self),
                 .fault = FaultKind::writes_suspended}};
    // Every loss of the standby suspends the writes for about a permit.
    if (suspended_since_ < context_.loop.now().mono - (context_.node.timing().permit + std::chrono::seconds(8)))
        return {{.cause = Cause::storage_stalled,
                 .message = fmt::format("Writes to the mirror {} wait, because {} may not continue without the other half yet.",
                                        mirror_, name_of(spec, context_.self)),
                 .next = "Restore the contact between the nodes, or the third vote. The writes then continue.",
                 .group = group.name,
                 .node = name_of(spec, context_.self),
                 .fault = FaultKind::writes_suspended}};
    if (course_.pace() != StandbyPace::normal && context_.node.hears_peer())
        return {slow_standby(course_.pace(), name_of(spec, other(context_.self)), group.name, "the mirror " + mirror_)};
    if (!course_.is_split()) return {};
    std::string const& node = name_of(spec, context_.self);
    std::string next = fmt::format("See 'dmesg' on {}.", node);
    if (facts_of(group).is_marked)  // Only a mark says which half may be given up.
        next += fmt::format(
            " Back up that half, and then discard its changes on {}: drbdadm connect "
            "--discard-my-data {}",
            node, mirror_);
    return {{.cause = Cause::mirror_split,
             .message =
                 fmt::format("DRBD refuses to connect the halves of {}, because both have changed (split brain). The half on {} is "
                             "kept, because it may have writes that exist nowhere else.",
                             mirror_, node),
             .next = next,
             .group = group.name}};
}

}  // namespace clusterd

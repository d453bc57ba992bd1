#include "clusterd/features/update/duty/evidence_checks.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/update/model/holder_search.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/trial.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

// After these times, the earlier evidence counts.
constexpr Duration longest_repeated_inspection = std::chrono::seconds(10), longest_repeated_test = std::chrono::seconds(25);
constexpr Duration evidence_pace = std::chrono::milliseconds(50);

// The standby's checks say nothing about the node on which a resource runs, so that node tests it now.
TrialOrder order_to_test_on_owner(View const& view, Arrival const& arrival) {
    TrialOrder order{.node = arrival.node};
    if (!arrival.groups.empty()) return order;
    for (auto const& [name, found] : resources_by_name(view.spec, arrival.resources)) {
        std::string const& type = found.resource->type;
        if (type != "service" && type != "process" && type != "postgres") continue;
        order.group = found.group->name;
        order.resources.emplace_back(name);
    }
    return order;
}

bool has_automatic_trials(GroupSpec const* group) {
    return group != nullptr &&
           std::ranges::any_of(group->resources, [](ResourceSpec const& each) { return Attributes(each.attributes).yes("trial"); });
}

}  // namespace

View view_for_duty(DutyContext const& context, Status const& status) {
    return {context.loop.now(), status, context.node.spec(), context.readiness,
            [&context] { return context.recorder.history().failovers(); }};
}

void EvidenceChecks::run(View const& view, std::vector<Arrival> arrivals, bool force, Done done) {
    Evidence known = weigh_evidence(view, arrivals);
    if (force) {
        known.overrule();
        return done(known);
    }
    Check& check = checks_.emplace_back(Check{std::move(arrivals), std::move(done), view.now.mono + longest_repeated_inspection});
    for (Arrival const& arrival : check.arrivals)
        if (TrialOrder const order = order_to_test_on_owner(view, arrival); !order.resources.empty())
            ask(check, arrival.node, {"moves", "test", trial_order_json(order)});
    for (Arrival const& arrival : check.arrivals)
        for (std::string const& name : arrival.groups) {
            GroupSpec const* const group = find_group(view.spec, name);
            if (has_automatic_trials(group))
                ask(check, arrival.node, {"trials", "settle", trial_order_json({.node = arrival.node, .group = name})});
            prove_data(check, view, group, arrival.node);
            examine_mounts(check, view, group);
        }
    compare_firewalls(check, view);
    std::set<std::string> tried;
    for (Finding const& failure : known.failures) {
        if (failure.cause == Cause::trial_failed && tried.insert(failure.node).second)
            ask(check, failure.node, {"trials", "repeat"});
        if (!failure.hinders && !check.old_rounds.contains(failure.node))
            check.old_rounds[failure.node] = view.readiness_of(failure.node).value_or(Readiness{}).round;
    }
    if (!check.old_rounds.empty()) context_.standby.look_on_both();
    if (check.awaited_answers > 0 || !check.old_rounds.empty()) return finish_checks();
    Done const at_once = std::move(check.done);
    checks_.pop_back();
    at_once(known);
}

void EvidenceChecks::compare_firewalls(Check& check, View const& view) {
    std::set<std::string> owners;
    for (Arrival const& arrival : check.arrivals)
        for (std::string const& name : arrival.groups) owners.insert(view.owner_of(name));
    for (std::string const& owner : owners)
        if (!owner.empty() && post_.has_peer()) ask(check, owner, {"clients", "compare-firewalls"});
}

// A repeated trial changes the node's findings, which arrive before the answer.
void EvidenceChecks::ask(Check& check, std::string const& node, DutyRequest request) {
    ++check.awaited_answers;
    auto const take = [&check, node, is_test = request.verb == "test"](Result<std::string> const& answer) {
        --check.awaited_answers;
        auto const report = read_trial_report(answer && is_test ? *answer : "");
        if (!report) return;
        for (GroupTrial const& group : report->groups)
            for (TrialStatus const& failed : group.trials)
                check.on_owner.push_back({.message = as_sentence(fmt::format("{} could not start again on {}: {}", failed.resource,
                                                                             node, failed.message)),
                                          .node = node});
    };
    post_.ask(find_node(context_.node.spec(), node).value_or(context_.self), std::move(request), longest_repeated_test, take);
}

// Something that the owner writes now must reach the target. Without an answer, the other evidence decides.
void EvidenceChecks::prove_data(Check& check, View const& view, GroupSpec const* group, std::string const& target) {
    auto const has_data = [](ResourceSpec const& each) { return each.traits.copied || each.traits.mirrored; };
    if (group == nullptr || !post_.has_peer() || std::ranges::none_of(group->resources, has_data)) return;
    std::string const owner = view.owner_of(group->name);
    if (owner.empty() || owner == target) return;
    if (std::ranges::any_of(group->resources, [](ResourceSpec const& each) { return each.traits.copied; }))
        ask(check, owner, {"copies", "prove", JsonObject{{"group", group->name}}.text()});
    auto const take = [&check, target](Result<std::string> const& answer) {
        --check.awaited_answers;
        if (auto const reply = parse_mirror_reply(answer ? *answer : ""); reply && reply->went_backwards)
            check.on_owner.push_back({.message = reply->error, .node = target});
    };
    for (ResourceSpec const& resource : group->resources) {
        if (!resource.traits.mirrored) continue;
        ++check.awaited_answers;
        post_.ask(find_node(view.spec, owner).value_or(context_.self),
                  {"mirror", "prove", mirror_json(MirrorRequest{.record = {resource.attributes.at("drbd")}})},
                  longest_repeated_test, take);
    }
}

// The owner must be able to unmount the group's filesystems, and the target must see the same disks.
void EvidenceChecks::examine_mounts(Check& check, View const& view, GroupSpec const* group) {
    auto const owner = group != nullptr && post_.has_peer() ? find_node(view.spec, view.owner_of(group->name)) : std::nullopt;
    if (!owner) return;
    HolderSearch const search = holder_search_for(*group, name_of(view.spec, *owner));
    if (search.points.empty()) return;
    if (std::ranges::count(group->resources, "filesystem", &ResourceSpec::type) > 0)
        ask(check, search.node, {"disk-positions", "prove"});
    ++check.awaited_answers;
    auto const take = [&check](Result<std::string> const& answer) {
        --check.awaited_answers;
        auto const found = parse_holder_search(answer ? *answer : "");
        if (!found) return;
        for (std::string const& text : found->obstacles) check.on_owner.push_back({.message = text, .node = found->node});
        for (std::string const& text : found->remarks) check.remarks.push_back({.message = text, .node = found->node});
    };
    post_.ask(*owner, {"moves", "holders", holders_json(search)}, longest_repeated_inspection, take);
}

void EvidenceChecks::finish_checks() {
    Instant const now = context_.loop.now().mono;
    Readinesses const both = context_.standby.both();
    auto const is_complete = [&](Check const& check) {
        auto const is_old = [&check](std::optional<Readiness> const& last) {
            return last && check.old_rounds.contains(last->node) && check.old_rounds.at(last->node) == last->round;
        };
        return check.awaited_answers == 0 && (now >= check.inspection_deadline || (!is_old(both.own) && !is_old(both.peer)));
    };
    if (!checks_.empty()) timer_ = context_.loop.at(now + evidence_pace, [this] { finish_checks(); });
    auto const complete = std::ranges::find_if(checks_, is_complete);
    if (complete == checks_.end()) return;
    Check const check = std::move(*complete);
    checks_.erase(complete);
    Status const status = context_.status();
    Evidence evidence = weigh_evidence(view_for_duty(context_, status), check.arrivals);
    evidence.failures.insert(evidence.failures.end(), check.on_owner.begin(), check.on_owner.end());
    evidence.doubts.insert(evidence.doubts.end(), check.remarks.begin(), check.remarks.end());
    check.done(evidence);
}

}  // namespace clusterd::ops

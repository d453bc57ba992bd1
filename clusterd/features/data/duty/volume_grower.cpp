#include "clusterd/features/data/duty/volume_grower.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/wire/actions/call.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

constexpr int quick_rise_percent = 3;  // Between two measurements, which are at most 10 s apart.
constexpr Duration usual_catching_up = std::chrono::seconds(10);
constexpr Duration pause_after_no_growth = std::chrono::minutes(1), longest_growth = std::chrono::minutes(45);
// A measurement follows each 5 %, so it may miss the moment in which a write fails.
constexpr int percent_of_overrun = 95;
constexpr Duration warning_after_overrun = std::chrono::hours(1);

}  // namespace

ResourceSpec const* mirror_of_volume(GroupSpec const& group, ResourceSpec const& filesystem) {
    auto const found = std::ranges::find_if(group.resources, [&filesystem](ResourceSpec const& each) {
        return each.traits.mirrored &&
               filesystem.attributes.at("mount") == std::string(mirror_mounts_directory) + each.attributes.at("drbd");
    });
    return found == group.resources.end() ? nullptr : &*found;
}

std::optional<Finding> VolumeGrower::follow(FilesystemSpace const& space) {
    Found const found = find_by_name(context_.node.spec(), space.resource);
    ResourceSpec const* const mirror = found.resource != nullptr ? mirror_of_volume(*found.group, *found.resource) : nullptr;
    DecisionPtr const decision = context_.node.decision();
    if (mirror == nullptr || !decision || !decision->groups.contains(found.group->name)) return std::nullopt;
    GroupDecision const& placed = decision->groups.at(found.group->name);
    Instant const now = context_.loop.now().mono;
    Attempts& volume = volumes_[space.resource];
    bool const is_apart = post_.has_peer() && decision->old_copies.contains(mirror->attributes.at("drbd"));
    if (!is_apart && volume.apart_since != forever) volume = {};
    if (is_apart) volume.apart_since = std::min(volume.apart_since, now);
    int const before = std::exchange(last_percent_.try_emplace(space.resource, 100).first->second, space.percent());
    int const threshold = space.percent() >= before + quick_rise_percent ? percent_for_early_growth : percent_for_growth;
    bool const needs_room = space.grows && space.percent() >= threshold;
    if (!needs_room && volume.apart_since > now - usual_catching_up) {
        volume = {.apart_since = volume.apart_since, .obstacle = {}};
    } else if (!post_.has_peer() || placed.maintenance_until != 0) {
        volume = {.obstacle = post_.has_peer() ? "its group is in maintenance" : "the other node is not connected"};
    } else if (!job_ && !placed.draining_to && (now >= volume.next || space.percent() >= volume.percent + 5)) {
        volume.percent = space.percent();
        attempt(space.resource, threshold);
    }
    if (job_ && resource_of_job_ == space.resource && space.percent() > before)
        fullest_in_job_ = std::max(fullest_in_job_, space.percent());
    return describe(space, found.group->name);
}

void VolumeGrower::attempt(std::string const& resource, int percent) {
    std::string const order =
        procedures::pack(procedures::Texts{context_.paths.run_dir + "/clusterd.sock", resource, std::to_string(percent)});
    resource_of_job_ = resource;
    fullest_in_job_ = 0;
    job_ = context_.jobs.run("grow", order, longest_growth, [this, resource](Result<std::string> const& line) {
        finish(resource, line ? parse_growth_outcome(*line) : GrowthOutcome{procedures::exit_failed, line.error()});
        job_.reset();
    });
}

void VolumeGrower::finish(std::string const& resource, GrowthOutcome const& outcome) {
    Attempts& volume = volumes_[resource];
    bool const has_grown = outcome.code == 0 && !outcome.message.empty();
    volume.next = context_.loop.now().mono + (has_grown ? Duration{0} : pause_after_no_growth);
    volume.obstacle = outcome.code == 0 ? "" : outcome.message;
    volume.failures = outcome.code == 0 || outcome.code == procedures::exit_refused ? 0 : volume.failures + 1;
    if (outcome.code != procedures::exit_refused && fullest_in_job_ >= percent_of_overrun)
        overruns_[resource] = {fullest_in_job_, context_.loop.now().mono + warning_after_overrun};
    if (has_grown) context_.recorder.record({.severity = Severity::info, .message = outcome.message});
}

std::optional<Finding> VolumeGrower::describe(FilesystemSpace const& space, std::string const& group) const {
    Attempts const& volume = volumes_.at(space.resource);
    if (!volume.obstacle.empty() && (volume.failures >= 2 || (space.grows && space.percent() >= percent_for_warning)))
        return advised({Cause::storage_filling,
                        fmt::format("The filesystem {} is {} % full, and cannot grow by itself: {}.", space.resource,
                                    space.percent(), volume.obstacle),
                        "", group, space.resource},
                       "Remove that obstacle, or enlarge the filesystem now: " + ctl_step("grow " + space.resource, First::choice));
    auto const overrun = overruns_.find(space.resource);
    if (overrun == overruns_.end() || context_.loop.now().mono >= overrun->second.shown_until) return std::nullopt;
    return Finding{Cause::storage_filling,
                   fmt::format("The filesystem {} filled faster than it could grow, and was {} % full. Writes may have failed with "
                               "\"No space left on device\".",
                               space.resource, overrun->second.percent),
                   "Check the last restore or upload, and repeat it if it has failed. This warning ends after an hour.", group,
                   space.resource};
}

}  // namespace clusterd

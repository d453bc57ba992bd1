#include "clusterd/features/data/command/mirrors/group_volume.hpp"

#include "clusterd/features/data/command/mirrors/creation.hpp"

#include <algorithm>

namespace clusterd::tool {
namespace {

constexpr std::int64_t smallest_volume = 32 << 20;

std::int64_t rounded_up(std::int64_t bytes, std::int64_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

}  // namespace

std::string obstacle_to_volume(procedures::MachinePair& pair) {
    MirrorRecord trial{.name = "trial-of-a-volume", .id = std::string(16, '0'), .secret = "none", .link = {"none", "none"}};
    trial.keep_in_files(mirror_file_unit);
    auto const failure = pair.attempt([&] {
        for (auto const& node : pair.nodes) {
            require_mirror_files(*node);
            node->perform(procedures::InspectMirrorRoom{trial});
        }
    });
    if (!failure) return {};
    std::string_view const prefix = "refused: ";
    return failure->message.substr(failure->message.starts_with(prefix) ? prefix.size() : 0);
}

std::int64_t volume_size_for(std::int64_t data_bytes) {
    constexpr std::int64_t gibibyte = 1 << 30;
    return rounded_up(std::max(2 * data_bytes + gibibyte / 4, gibibyte), gibibyte);
}

VolumePlan plan_volume(DaemonPair& pair, VolumeOptions const& requested) {
    if (requested.bytes < smallest_volume) throw Stop{exit_usage, "a mirrored volume needs a --size of at least 32M"};
    MirrorOptions mirror;
    mirror.dry_run = true;  // No unfinished procedure is continued.
    mirror.group = requested.group;
    mirror.name = requested.group.empty() ? "volume" : requested.group.substr(0, 40) + "-volume";
    mirror.file_bytes = rounded_up(requested.bytes, mirror_file_unit);
    MirrorSurvey const survey = survey_mirrors(pair, mirror);
    for (auto const& node : pair.nodes) require_mirror_files(*node);
    MirrorPlan plan = plan_mirror(pair, survey, mirror);
    // The journal, the inodes and ext4's own reserve take a larger share of a small filesystem.
    std::int64_t const usable = plan.bytes / 100 * (plan.bytes < 8 * smallest_volume ? 75 : 85);
    return {plan.filesystem, plan.record.mount, usable, std::move(plan.edit), std::move(plan.procedure)};
}

}  // namespace clusterd::tool

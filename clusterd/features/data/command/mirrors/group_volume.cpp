#include "clusterd/features/data/command/mirrors/group_volume.hpp"

#include "clusterd/features/data/command/mirrors/creation.hpp"
#include "clusterd/features/data/command/mirrors/mirror_tools.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

constexpr std::int64_t smallest_volume = 32 << 20;
constexpr std::int64_t bytes_per_inode = 8192;  // As the job "mirror" formats a volume.

std::int64_t rounded_up(std::int64_t bytes, std::int64_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

procedures::InspectMirrorRoom trial_in(std::string const& place, std::int64_t bytes) {
    MirrorRecord trial{.name = "a-new-mirror", .id = std::string(16, '0'), .secret = "none", .link = {"none", "none"}};
    trial.keep_in(place, rounded_up(bytes, mirror_file_unit));
    return {trial};
}

}  // namespace

std::string take_volume_place(std::string& storage) {
    constexpr std::string_view prefix = "mirror:";
    if (!storage.starts_with(prefix)) return {};
    std::string place = plain_mount_point(storage.substr(prefix.size()));
    if (!is_mirror_place(place))
        throw Stop{
            exit_usage,
            "--storage: expected mirror:/DIRECTORY, mirror:VOLUME-GROUP or mirror:/dev/DISK, without spaces or special characters"};
    storage = "mirror";
    return place;
}

std::string volume_place_text(std::string const& place) {
    if (place.empty()) return "in a file";
    return (place.starts_with("/dev/") ? "on the empty disk "
            : place.starts_with('/')   ? "in a file in "
                                       : "in the volume group ") +
           place;
}

void require_volume_place(procedures::MachinePair& pair, std::string const& place, std::int64_t bytes, Spec const& spec,
                          procedures::Texts directories) {
    for (GroupSpec const& group : spec.groups) {
        for (FilesSpec const& files : group.files) directories.push_back(files.path);
        for (ResourceSpec const& each : group.resources)
            directories.push_back(Attributes(each.attributes).text(each.type == "lvm" ? "volume-group" : "mount"));
    }
    for (std::string const& directory : directories)
        if (!directory.empty() && lies_within(place, directory))
            throw mirror_refusal(
                fmt::format("{} would follow a group, so it cannot hold a mirror. Choose another place", directory));
    for (auto const& node : pair.nodes)
        if (auto failure = pair.attempt([&] { node->perform(trial_in(place, bytes)); })) {
            if (place.empty())
                failure->message += ". '--storage mirror:PLACE' uses another directory, a volume group or an empty disk";
            throw Stop{*failure};
        }
}

std::string obstacle_to_volume(procedures::MachinePair& pair, std::string const& place) {
    auto const failure = pair.attempt([&] {
        for (auto const& node : pair.nodes) {
            require_drbd(*node);
            if (place.empty()) node->perform(trial_in(place, mirror_file_unit));
        }
        MirrorTools(pair).require_installable(pair);
    });
    if (!failure) return {};
    std::string_view const prefix = "refused: ";
    return failure->message.substr(failure->message.starts_with(prefix) ? prefix.size() : 0);
}

std::int64_t volume_size_for(std::int64_t data_bytes, std::int64_t entries) {
    constexpr std::int64_t gibibyte = 1 << 30;
    return rounded_up(std::max(2 * std::max(data_bytes, entries * bytes_per_inode) + gibibyte / 4, gibibyte), gibibyte);
}

VolumeSize default_volume_size(procedures::MachinePair& pair, std::string const& place, std::int64_t needed) {
    procedures::MeasureMirrorRoom const question{trial_in(place, needed).record};
    if (!question.record.can_be_enlarged()) return {needed};
    MirrorRoom const room = common_room(pair.nodes[0]->perform(question), pair.nodes[1]->perform(question));
    return {first_volume_size(needed, room, question.record.file_bytes.has_value()), std::max(needed, room.ceiling)};
}

std::string ceiling_text(std::int64_t ceiling) {
    return ceiling == 0
               ? ""
               : fmt::format("It grows by itself up to {}, which it shares with any other mirror.", disk_size_text(ceiling));
}

VolumePlan plan_volume(DaemonPair& pair, VolumeOptions const& requested) {
    if (requested.bytes < smallest_volume) throw Stop{exit_usage, "a mirrored volume needs a --size of at least 32M"};
    MirrorOptions mirror;
    mirror.group = requested.group;
    mirror.name = requested.group.empty() ? "volume" : requested.group.substr(0, 40) + "-volume";
    mirror.grows = requested.grows;
    mirror.place = requested.place;
    mirror.volume_bytes = rounded_up(requested.bytes, mirror_file_unit);
    MirrorSurvey const survey{std::nullopt, pair.nodes[0]->status(), parsed_configuration(pair.nodes[0]->configuration())};
    for (auto const& node : pair.nodes) require_drbd(*node);
    MirrorPlan plan = plan_mirror(pair, survey, mirror);
    bool const is_disk = requested.place.starts_with("/dev/");
    std::int64_t const bytes = is_disk ? plan.bytes : mirror.volume_bytes;
    if (std::int64_t const inodes = bytes / bytes_per_inode; inodes - inodes / 20 < requested.entries)
        throw mirror_refusal(fmt::format("the data has {} files, but a mirror of {} has inodes for only {}. Choose a larger {}",
                                         requested.entries, disk_size_text(bytes), inodes - inodes / 20,
                                         is_disk ? "disk" : "--size"));
    // The journal, the inodes and ext4's own reserve take a larger share of a small filesystem.
    std::int64_t const usable = plan.bytes / 100 * (plan.bytes < 8 * smallest_volume ? 75 : 85);
    return {plan.filesystem,
            plan.record.mount,
            usable,
            std::move(plan.edit),
            std::move(plan.procedure),
            mirror_link_text(plan.record),
            bytes};
}

std::string link_of_first_volume(Spec const& spec) {
    return mirror_link_text(
        {.port = first_mirror_port, .link = {spec.nodes[0].links.at(0).address, spec.nodes[1].links.at(0).address}});
}

}  // namespace clusterd::tool

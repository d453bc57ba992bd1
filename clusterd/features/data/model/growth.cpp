#include "clusterd/features/data/model/growth.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

Stop growth_refusal(std::string const& why) {
    return {exit_refused, "refused: " + why};
}

ResourceSpec const* mirror_below(GroupSpec const& group, ResourceSpec const& resource) {
    std::set<std::string> const needed = with_dependencies(group, resource.name);
    ResourceSpec const* mirror = nullptr;
    for (ResourceSpec const& each : group.resources) {
        if (!needed.contains(each.name)) continue;
        if (each.type == "lvm" || each.type == "luks")
            throw growth_refusal(fmt::format("{} is on the {} volume {}. Enlarge both with their own tools on the group's owner",
                                             resource.name, each.type, each.name));
        if (each.traits.mirrored && mirror != nullptr)
            throw growth_refusal(resource.name + " depends on several mirrors. Give the name of one of them");
        if (each.traits.mirrored) mirror = &each;
    }
    return mirror;
}

// A filesystem that also depends on another mirror may be on that one.
ResourceSpec const* filesystem_above(GroupSpec const& group, ResourceSpec const& mirror) {
    auto const found = std::ranges::find_if(group.resources, [&](ResourceSpec const& each) {
        if (each.type != "filesystem" || !each.attributes.at("device").starts_with("/dev/drbd")) return false;
        std::set<std::string> const needed = with_dependencies(group, each.name);
        return std::ranges::all_of(group.resources, [&](ResourceSpec const& below) {
            return !below.traits.mirrored || needed.contains(below.name) == (&below == &mirror);
        });
    });
    return found == group.resources.end() ? nullptr : &*found;
}

std::string online_owner(Status const& status, std::string const& resource) {
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& each : group.resources)
            if (each.name == resource && group.owner && each.report.state == ResourceState::online)
                return status.nodes[at(*group.owner)].name;
    throw growth_refusal(resource + " is not online. Bring its group online first");
}

// Either node may have to mount the filesystem next, and cannot if it sees a smaller disk.
void require_one_disk_size(MachinePair& pair, std::string const& device) {
    std::array const bytes{pair.nodes[0]->perform(RescanDisk{device}).bytes, pair.nodes[1]->perform(RescanDisk{device}).bytes};
    if (bytes[0] == bytes[1]) return;
    std::size_t const smaller = bytes[0] < bytes[1] ? 0 : 1;
    throw growth_refusal(fmt::format("{} has {} on {}, but only {} on {}. Make the new size visible there, and repeat the command",
                                     device, disk_size_text(bytes[1 - smaller]), pair.nodes[1 - smaller]->name,
                                     disk_size_text(bytes[smaller]), pair.nodes[smaller]->name));
}

void survey_files(MachinePair& pair, GrowthSurvey& survey, MirrorRecord const& record, std::int64_t smallest, std::int64_t largest,
                  std::int64_t wanted) {
    if (wanted != 0 && wanted < largest)
        throw growth_refusal(fmt::format("the mirror already has {}, and cannot shrink", disk_size_text(largest)));
    survey.without_growth = fmt::format("The mirror's halves have {}.{}", disk_size_text(largest),
                                        wanted == 0 ? " To enlarge them, give a larger --size." : "");
    // A logical volume may be larger because of its extents, or by the user's choice.
    if (std::max(wanted, largest) == smallest || (wanted == 0 && !record.file_bytes)) return;
    survey.plan.file_bytes = std::max(wanted, largest);
    for (Machine* const node : growing_nodes(pair, survey.plan))
        require_room_for(*node, record, survey.plan.file_bytes, exit_refused);
}

std::array<MirrorSizes, 2> sizes_of_halves(MachinePair& pair, StorageGrowth const& plan, MirrorReply const& own) {
    if (plan.is_alone) {
        if (!own.record || !own.record->can_be_enlarged() || own.connected)
            throw growth_refusal("this mirror needs both nodes to grow. Start clusterd on the other node");
        MirrorSizes const sizes{own.record->own_bytes(), own.disk.bytes};
        return {sizes, sizes};
    }
    std::array const sizes{pair.nodes[0]->perform(MeasureMirror{plan.mirror}), pair.nodes[1]->perform(MeasureMirror{plan.mirror})};
    if (!sizes[0].is_synchronised || !sizes[1].is_synchronised)
        throw growth_refusal(fmt::format("the mirror {} is not synchronised. See 'clusterctl status'", plan.mirror));
    return sizes;
}

void survey_mirror(MachinePair& pair, GrowthSurvey& survey, std::int64_t file_bytes) {
    StorageGrowth& plan = survey.plan;
    MirrorReply const own = pair.node(plan.owner).perform(ReadMirror{plan.mirror});
    std::array const sizes = sizes_of_halves(pair, plan, own);
    auto const [smallest, largest] = std::minmax(sizes[0].disk, sizes[1].disk);
    auto const& record = own.record;
    if (record && record->can_be_enlarged())
        survey_files(pair, survey, *record, smallest, largest, file_bytes);
    else if (file_bytes != 0)
        throw Stop{exit_usage,
                   "--size is only for a mirror in files or a volume group. Enlarge both disks, and repeat the command without it"};
    else
        survey.without_growth =
            fmt::format("The mirror's disks have {} on {} and {} on {}. To get more space, enlarge both first.",
                        disk_size_text(sizes[0].disk), pair.nodes[0]->name, disk_size_text(sizes[1].disk), pair.nodes[1]->name);
    std::int64_t const capacity = mirror_capacity(std::max(smallest, plan.file_bytes));
    // The metadata of a mirror that was made by hand may be larger than ours.
    std::int64_t const expected = record ? capacity : capacity - capacity / 1000;
    if (expected > std::min(sizes[0].usable, sizes[1].usable)) plan.mirror_bytes = expected;
}

// On a connected primary, DRBD 8.4 would wait for the writes in flight with a lock that is needed to end that wait.
void resize_from_standby(MachinePair& pair, std::string const& owner, ResizeMirror resize) {
    resize.by_standby = true;
    pair.node(owner).perform(resize);
    pair.nodes[pair.nodes[0]->name == owner ? 1 : 0]->perform(resize);
}

// A write behind the standby's end would break the connection, so both nodes must have the new size.
void resize_mirror(MachinePair& pair, StorageGrowth const& plan) {
    ResizeMirror const resize{plan.mirror, plan.file_bytes != 0 ? std::optional(plan.file_bytes) : std::nullopt, plan.is_alone};
    if (plan.is_alone)
        pair.node(plan.owner).perform(resize);
    else
        resize_from_standby(pair, plan.owner, resize);
    for (Machine* const node : growing_nodes(pair, plan))
        pair.await(
            std::chrono::minutes(1),
            [&] {
                MirrorSizes const sizes = node->perform(MeasureMirror{plan.mirror});
                if (sizes.usable >= plan.mirror_bytes) return "";
                if (!sizes.is_synchronised) throw Stop{exit_failed, "the mirror is not synchronised. See 'clusterctl status'"};
                return "DRBD has not enlarged the mirror. See 'dmesg' on both nodes";
            },
            exit_failed);
}

}  // namespace

std::vector<Machine*> growing_nodes(MachinePair& pair, StorageGrowth const& storage) {
    if (storage.is_alone) return {&pair.node(storage.owner)};
    return {pair.nodes[0].get(), pair.nodes[1].get()};
}

void require_room_for(Machine& node, MirrorRecord record, std::int64_t bytes, int code) try {
    if (record.file_bytes) {
        record.file_bytes = bytes;
        node.perform(InspectMirrorRoom{record});
    } else if (std::int64_t const limit = node.perform(MeasureMirrorRoom{record}).limit; bytes > limit) {
        throw growth_refusal(
            fmt::format("{} on {} can reach only {}. Extend its volume group", record.disk, node.name, disk_size_text(limit)));
    }
} catch (Stop& stop) {
    if (stop.code == exit_refused) stop.code = code;
    throw;
}

StorageGrowth storage_named(Spec const& spec, Status const& status, std::string const& name) {
    Found found = find_by_name(spec, name);
    if (found.resource != nullptr && found.resource->type == "data") {
        if (found.resource->traits.copied)
            throw growth_refusal(name + " is copied. Enlarge the filesystem that holds /var/lib/clusterd-data on each node");
        found = find_by_name(spec, found.resource->attributes.at("storage"));
    }
    if (found.resource == nullptr || (found.resource->type != "filesystem" && !found.resource->traits.mirrored))
        throw growth_refusal(name + " is not a <data>, <filesystem> or <mirror>. 'clusterctl show config' lists them");
    ResourceSpec const* const mirror = mirror_below(*found.group, *found.resource);
    ResourceSpec const* const filesystem = found.resource == mirror ? filesystem_above(*found.group, *mirror) : found.resource;
    StorageGrowth storage{.subject = name, .owner = online_owner(status, (filesystem != nullptr ? filesystem : mirror)->name)};
    if (mirror != nullptr) storage.mirror = mirror->attributes.at("drbd");
    if (filesystem == nullptr) return storage;
    auto const& attributes = filesystem->attributes;
    std::string const& type = attributes.at("type");
    if (type == "ext3" || type == "ext4" || type == "xfs")
        storage.filesystem = {attributes.at("device"), attributes.at("mount"), type};
    else if (filesystem == found.resource)
        throw growth_refusal(fmt::format("{} has the type {}. Only ext3, ext4 and xfs can be enlarged", filesystem->name, type));
    return storage;
}

GrowthSurvey survey_growth(MachinePair& pair, StorageGrowth storage, std::int64_t file_bytes) {
    GrowthSurvey survey{std::move(storage)};
    StorageGrowth& plan = survey.plan;
    if (!plan.mirror.empty())
        survey_mirror(pair, survey, file_bytes);
    else if (file_bytes != 0)
        throw Stop{exit_usage, "--size is only for a mirror in files. Enlarge the disk, and repeat the command without it"};
    else
        require_one_disk_size(pair, plan.filesystem.device);
    if (!plan.filesystem.mount.empty()) {
        FilesystemSizes const sizes = pair.node(plan.owner).perform(MeasureFilesystem{plan.filesystem});
        std::int64_t const least = plan.mirror.empty() || plan.mirror_bytes != 0 ? mirror_file_unit / 2 : unusable_end_bytes;
        if (std::int64_t const room = std::max(sizes.device, plan.mirror_bytes); room - sizes.occupied >= least)
            plan.filesystem_bytes = room;
        if (plan.mirror.empty())
            survey.without_growth = fmt::format("The filesystem fills {} ({}). To get more space, enlarge that disk first.",
                                                plan.filesystem.device, disk_size_text(sizes.device));
    }
    if (plan.file_bytes != 0 || plan.mirror_bytes != 0 || plan.filesystem_bytes != 0) survey.without_growth.clear();
    return survey;
}

Procedure growth_procedure(StorageGrowth const& plan) {
    Procedure procedure{.kind = "grow",
                        .command = "grow " + plan.subject,
                        .plan = pack(plan),
                        .undone = "Whatever was enlarged stays so, and the data is unchanged. Repeat the command to finish."};
    ProcedureSteps& steps = procedure.steps;
    if (plan.file_bytes != 0) {
        steps.push_back({"reserve the space", "", "Reserving the space", [=](MachinePair& pair) {
                             for (Machine* const node : growing_nodes(pair, plan))
                                 node->perform(ReserveMirrorRoom{plan.mirror, plan.file_bytes}, ReserveMirrorRoom{plan.mirror, 0});
                         }});
        steps.push_back(
            {"enlarge the files",
             fmt::format("Enlarge the mirror's half on {} to {}.{}", plan.is_alone ? plan.owner : "each node",
                         disk_size_text(plan.file_bytes),
                         plan.is_alone ? " The other node needs that space too, or it cannot catch up when it returns." : ""),
             "", [=](MachinePair& pair) {
                 for (Machine* const node : growing_nodes(pair, plan))
                     node->perform(EnlargeMirrorFile{plan.mirror, plan.file_bytes});
             }});
    }
    if (plan.mirror_bytes != 0)
        steps.push_back({"enlarge the mirror",
                         fmt::format("Enlarge the mirror {} to {}.{}", plan.mirror, disk_size_text(plan.mirror_bytes),
                                     plan.file_bytes != 0 ? "" : " The group cannot fail over while DRBD copies a new part."),
                         "Enlarging the mirror", [=](MachinePair& pair) { resize_mirror(pair, plan); }});
    if (plan.filesystem_bytes != 0)
        steps.push_back({"enlarge the filesystem",
                         fmt::format("Enlarge the filesystem on {} to {}. It stays in use, and cannot shrink again.",
                                     plan.filesystem.mount, disk_size_text(plan.filesystem_bytes)),
                         "Enlarging the filesystem", [=](MachinePair& pair) {
                             if (plan.mirror.empty()) require_one_disk_size(pair, plan.filesystem.device);
                             pair.node(plan.owner).perform(GrowFilesystem{plan.filesystem});
                         }});
    return procedure;
}

}  // namespace clusterd::procedures

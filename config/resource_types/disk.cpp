// The descriptor of the resource type <disk>.
#include "clusterd/core/model/names.hpp"
#include "config/resource_types/shared_storage.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_disk(ElementValidation const& element) {
    if (element.given.given("protection") && element.given.text("protection") == "permit")
        element.file.note(accepts_permit_note(element.resource.name));
}

struct DiskInGroup {
    ResourceSpec const& disk;
    GroupSpec const& group;
};

// The filesystem on a disk must move with that disk, and should wait for it.
void validate_user_of_disk(GroupSpec const& group, ResourceSpec const& user, DiskInGroup const& used, Validation& file) {
    std::string const disk = quoted(used.disk.name);
    if (group.name != used.group.name)
        file.error(user, "the filesystem's disk " + disk + " at " + file.place(used.disk.line) +
                             " is in another group; put a disk and its filesystem in the same group");
    else if (!with_dependencies(group, user.name).contains(used.disk.name))
        file.warning(user, "the filesystem is on the disk " + disk + " but does not depend on the disk; add depends=" + disk);
}

void validate_disks(Spec& spec, Validation& file) {
    std::map<std::string, DiskInGroup> by_device;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& disk : group.resources) {
            std::string const device = device_of(disk);
            if (disk.type != "disk" || device.empty()) continue;
            refuse_quorum_disk(spec, disk, file);
            file.require_unique("disk " + device, device, {tag_of(disk), disk.line});
            by_device.emplace(device, DiskInGroup{disk, group});
        }
    }
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& user : group.resources) {
            auto const used = by_device.find(device_of(user));
            if (user.type == "filesystem" && used != by_device.end()) validate_user_of_disk(group, user, used->second, file);
        }
    }
}

}  // namespace

TypeInfo disk_type() {
    std::vector<Attribute> attributes{
        {.name = "device",
         .kind = AttributeKind::path,
         .description =
             "the block device; use a path that refers to the same disk on both nodes, such as a path in /dev/disk/by-id",
         .required = true},
        {.name = "uuid",
         .kind = AttributeKind::uuid,
         .description = "the expected UUID of the disk's filesystem (ext2/3/4 or xfs) or partition table (GPT); a disk with a "
                        "different UUID is refused"},
        {.name = "size",
         .kind = AttributeKind::integer,
         .description = "the expected size in bytes, as printed by blockdev --getsize64; a disk with a different size is refused",
         .min = "512",
         .max = "9223372036854775807"},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between test reads while the resource is online",
         .default_value = "5s",
         .min = "100ms",
         .max = "1d"},
        {.name = "check-timeout",
         .kind = AttributeKind::duration,
         .description = "the time limit for a test read; the resource fails if the read takes longer",
         .default_value = "10s",
         .min = "10ms",
         .max = "1h"},
        {.name = "protection",
         .kind = AttributeKind::choice,
         .description = "how a failed node is prevented from writing to the disk. reservation: the disk rejects the node's writes; "
                        "fence: the node is fenced before the takeover; permit: the node stops writing when the node's permit to "
                        "run resources expires",
         .default_value = "permit",
         .choices = {"reservation", "fence", "permit"},
         .planned = {"watchdog"}},
    };
    return {
        .name = "disk",
        .description =
            "a shared disk; clusterd verifies the disk's identity, monitors the disk, and can reserve the disk for the node that "
            "owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<disk name="web-disk" device="/dev/disk/by-id/wwn-1" protection="reservation"/>)",
        .traits = {.on_shared_disk = true, .reservable = true},
        .may_be_provided = true,
        .stop_is_verifiable = [](ResourceSpec const&) { return true; },
        .validate = validate_disk,
        .validate_file = validate_disks,
    };
}

}  // namespace clusterd

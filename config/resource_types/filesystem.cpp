// The descriptor of the resource type <filesystem>.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "config/shared_storage.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>

namespace clusterd {
namespace {

void validate_mount_point(ElementValidation const& element) {
    std::string point = element.given.text("mount");
    while (point.size() > 1 && point.back() == '/') point.pop_back();
    bool const plain = std::none_of(point.begin(), point.end(), [](unsigned char c) { return c <= ' ' || c == '\\' || c == 0x7f; });
    bool const canonical = point.find("//") == std::string::npos && (point + "/").find("/./") == std::string::npos;
    std::string const message =
        element.tag + ": attribute 'mount': " + quoted(point) +
        " cannot be a mount point; use a directory other than / whose path has no spaces, backslashes, //, . or ..";
    if (!plain || point == "/" || point.find("/..") != std::string::npos)
        element.file.problems().error(element.given.line("mount"), message);
    else if (!canonical)
        element.file.problems().newer_rule(element.given.line("mount"), message);
    element.require_unique("mount", "mount " + point, "attribute 'mount': " + quoted(point));
}

void validate_filesystem(ElementValidation const& element) {
    std::string const device = element.given.text("device");
    if (!device.empty()) element.require_unique("device", "filesystem " + device, "attribute 'device': " + quoted(device));
    if (element.given.given("mount")) validate_mount_point(element);
}

// Either something stops the writes of a hung node, or the administrator has stated that the permit is enough.
bool has_write_protection(GroupSpec const& group, ResourceSpec const& filesystem, Validation const& file) {
    if (filesystem.attributes.contains("protection") || waits_for_fence(group)) return true;
    if (rests_on_reservation(group, filesystem) || rests_on_mirror(group, filesystem)) return true;
    auto const needed = with_dependencies(group, filesystem.name);
    return std::any_of(needed.begin(), needed.end(),
                       [&](std::string const& name) { return file.noted(accepts_permit_note(name)); });
}

void validate_filesystems(Spec& spec, Validation& file) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& filesystem : group.resources) {
            if (filesystem.type != "filesystem") continue;
            refuse_quorum_disk(spec, filesystem, file);
            if (has_write_protection(group, filesystem, file)) continue;
            file.error(filesystem,
                       "only the expiry of the permit to run resources would stop a hung node from writing to this filesystem. "
                       "Make the filesystem depend on a <disk> with "
                       "protection=\"reservation\" or \"fence\", or accept the risk with protection=\"permit\"");
        }
    }
}

}  // namespace

TypeInfo filesystem_type() {
    std::vector<Attribute> attributes{
        {.name = "device",
         .kind = AttributeKind::path,
         .description = "the block device; use a path that refers to the same device on both nodes",
         .required = true},
        {.name = "mount",
         .kind = AttributeKind::path,
         .description = "the mount point; the directory must exist on both nodes",
         .required = true},
        {.name = "type",
         .kind = AttributeKind::choice,
         .description = "the filesystem type; other types are not supported, because clusterd cannot shut down other types "
                        "immediately when the permit to run resources expires",
         .required = true,
         .choices = {"ext4", "xfs"}},
        {.name = "options", .kind = AttributeKind::text, .description = "mount options, as for mount -o, such as noatime"},
        {.name = "fsck",
         .kind = AttributeKind::choice,
         .description = "when to check an ext4 filesystem. auto: run e2fsck -p before each mount (e2fsck skips a clean "
                        "filesystem); always: force a full check (-f); never: do not check",
         .default_value = "auto",
         .choices = {"auto", "always", "never"}},
        {.name = "protection",
         .kind = AttributeKind::choice,
         .description = "how a failed node is prevented from writing to the filesystem; this attribute is not needed if the "
                        "filesystem depends on a disk with protection=\"reservation\" or \"fence\"",
         .choices = {"permit", "fence"},
         .planned = {"watchdog"}},
    };
    return {
        .name = "filesystem",
        .description = "a filesystem on a shared disk, mounted only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<filesystem name="data" device="/dev/disk/by-id/wwn-1" mount="/srv/data" type="ext4" )"
                   R"(protection="permit"/>)",
        .traits = {.on_shared_disk = true},
        .max_per_node = config_max_filesystems,
        .may_use_storage = true,
        .holds_shared_data = true,
        .may_be_provided = true,
        .has_settings = true,
        .validate = validate_filesystem,
        .validate_file = validate_filesystems,
    };
}

}  // namespace clusterd

// The descriptor of the resource type <zfs>.
#include "config/resource_types/storage_rules.hpp"

namespace clusterd {
namespace {

void validate_zfs(ElementValidation const& element) {
    validate_object_name(element, "pool", "_.:-");
    std::string const pool = element.given.text("pool");
    if (!pool.empty()) element.require_unique("pool", "pool " + pool, "attribute 'pool': " + quoted(pool));
}

void validate_zfs_pools(Spec& spec, Validation& file) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& pool : group.resources) {
            if (pool.type != "zfs" || is_protected_from_outside(group, pool)) continue;
            file.error(pool,
                       "a ZFS pool keeps writing after the permit to run resources has expired, and two nodes that write to a pool "
                       "destroy the pool. Make the pool depend on a <disk> with protection=\"reservation\" for each of the pool's "
                       "disks, or add fence devices and protection=\"fence\"");
        }
    }
}

}  // namespace

TypeInfo zfs_type() {
    std::vector<Attribute> attributes{
        {.name = "pool", .kind = AttributeKind::text, .description = "the name of the pool", .required = true},
        {.name = "device-directory",
         .kind = AttributeKind::path,
         .description = "the directory in which zpool import searches for the pool's disks, such as /dev/disk/by-id"},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between checks of the pool's health while the resource is online",
         .default_value = "5s",
         .min = "100ms",
         .max = "1h"},
        {.name = "protection",
         .kind = AttributeKind::choice,
         .description = "fence: a lost node is fenced before the takeover. This attribute is not needed if the pool depends on a "
                        "mirror or on reserved disks. The value permit is not enough for a pool",
         .choices = {"fence", "permit"}},
    };
    return {
        .name = "zfs",
        .description = "a ZFS pool on shared disks, imported only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<disk name="tank-disk" device="/dev/disk/by-id/wwn-1" protection="reservation"/>)"
                   "\n"
                   R"(<zfs name="tank" pool="tank" depends="tank-disk"/>)",
        .traits = {.on_shared_disk = true},
        .may_be_provided = true,
        .provides_volume = true,
        .server_units = {"zfs-fuse.service", "zfs-zed.service"},
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_zfs,
        .validate_file = validate_zfs_pools,
    };
}

}  // namespace clusterd

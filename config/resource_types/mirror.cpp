// The descriptor of the resource type <mirror>.
#include "config/types.hpp"

namespace clusterd {

TypeInfo mirror_type() {
    std::vector<Attribute> attributes{
        {.name = "drbd",
         .kind = AttributeKind::name,
         .description = "the name of the DRBD resource in /etc/drbd.d; the name must be the same on both nodes",
         .required = true},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between checks of DRBD's state while the resource is online",
         .default_value = "5s",
         .min = "1s",
         .max = "1h"},
        {.name = "grow",
         .kind = AttributeKind::yes_no,
         .description = "yes: a group's mirror in files or in a volume group is enlarged when it is half full",
         .on_change = OnChange::adjust_driver},
    };
    return {
        .name = "mirror",
        .description = "a disk that DRBD replicates between the two nodes; the node that owns the group is the DRBD primary",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<mirror name="web-disk" drbd="r0"/>)"
                   "\n"
                   R"(<filesystem name="web-data" device="/dev/drbd0" mount="/srv/web" type="ext4" depends="web-disk"/>)",
        .traits = {.mirrored = true, .may_freeze = true},
        .may_be_provided = true,
        .server_units = {"drbd.service"},
    };
}

}  // namespace clusterd

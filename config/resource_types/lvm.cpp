// The descriptor of the resource type <lvm>.
#include "config/attributes.hpp"
#include "config/resource_types/storage_rules.hpp"

#include <map>

namespace clusterd {
namespace {

constexpr std::size_t most_lvm_resources = 32;

void validate_lvm(ElementValidation const& element) {
    validate_object_name(element, "volume-group", "_.+-");
    validate_object_name(element, "logical-volume", "_.+-");
}

// LVM's metadata has no lock between the nodes, so a volume group is never split.
void validate_volume_groups(Spec& spec, Validation& file) {
    struct FirstUse {
        GroupSpec const* group;
        ResourceSpec const* resource;
    };
    std::map<std::string, FirstUse> first_uses;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            std::string const name = Attributes(resource.attributes).text("volume-group");
            if (resource.type != "lvm" || name.empty()) continue;
            std::string const volume = Attributes(resource.attributes).text("logical-volume");
            auto const [first, is_first] = first_uses.emplace(name, FirstUse{&group, &resource});
            ResourceSpec const& other = *first->second.resource;
            std::string const used =
                "the volume group " + quoted(name) + " is also used by " + quoted(other.name) + " at " + file.place(other.line);
            if (first->second.group != &group)
                file.error(resource, used + ". A volume group is active on only one node; put both resources in the same group");
            else if (!is_first && (volume.empty() || !other.attributes.contains("logical-volume")))
                file.error(resource, used + "; remove one resource, or give each resource its own logical-volume");
            else if (!volume.empty())
                file.require_unique("lvm " + name + "/" + volume, name + "/" + volume, {tag_of(resource), resource.line});
        }
    }
    require_protection(spec, "lvm", "this volume group", file);
    validate_users_of_devices(spec, "lvm", file);
}

}  // namespace

TypeInfo lvm_type() {
    std::vector<Attribute> attributes{
        {.name = "volume-group", .kind = AttributeKind::text, .description = "the name of the volume group", .required = true},
        {.name = "logical-volume",
         .kind = AttributeKind::text,
         .description = "the only logical volume to activate; by default, all volumes of the volume group are activated"},
        protection_attribute(),
    };
    return {
        .name = "lvm",
        .description = "an LVM volume group on shared disks, active only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<lvm name="volumes" volume-group="shared" protection="permit"/>)",
        .traits = {.on_shared_disk = true},
        .max_per_node = most_lvm_resources,
        .may_be_provided = true,
        .provides_volume = true,
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_lvm,
        .validate_file = validate_volume_groups,
    };
}

}  // namespace clusterd

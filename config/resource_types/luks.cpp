// The descriptor of the resource type <luks>.
#include "config/resource_types/shared_storage.hpp"
#include "config/resource_types/storage_rules.hpp"

namespace clusterd {
namespace {

constexpr std::size_t most_luks_resources = 32;

void validate_luks(ElementValidation const& element) {
    validate_object_name(element, "mapping", "_.+-");
    std::string const mapping = element.given.text("mapping");
    std::string const device = element.given.text("device");
    if (!mapping.empty()) element.require_unique("mapping", "mapping " + mapping, "attribute 'mapping': " + quoted(mapping));
    if (!device.empty()) element.require_unique("device", "filesystem " + device, "attribute 'device': " + quoted(device));
}

void validate_luks_volumes(Spec& spec, Validation& file) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == "luks" && !device_of(resource).empty()) refuse_quorum_disk(spec, resource, file);
    require_protection(spec, "luks", "this encrypted volume", file);
    validate_users_of_devices(spec, "luks", file);
}

}  // namespace

TypeInfo luks_type() {
    std::vector<Attribute> attributes{
        {.name = "device",
         .kind = AttributeKind::path,
         .description = "the encrypted block device; use a path that refers to the same device on both nodes",
         .required = true},
        {.name = "mapping",
         .kind = AttributeKind::text,
         .description = "the name of the decrypted device in /dev/mapper",
         .required = true},
        {.name = "key-file",
         .kind = AttributeKind::path,
         .description = "the file that holds the key; every byte of the file is part of the key, including a final newline",
         .required = true,
         .secret_file = true},
        protection_attribute(),
    };
    return {
        .name = "luks",
        .description = "a LUKS-encrypted volume, opened only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<luks name="vault" device="/dev/disk/by-id/wwn-1" mapping="vault" key-file="/etc/clusterd/vault.key" )"
                   R"(protection="permit"/>)",
        .traits = {.on_shared_disk = true},
        .max_per_node = most_luks_resources,
        .may_be_provided = true,
        .provides_volume = true,
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_luks,
        .validate_file = validate_luks_volumes,
    };
}

}  // namespace clusterd

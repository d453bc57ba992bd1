// The descriptor of the resource type <vm>.
#include "config/resource_types/storage_rules.hpp"

namespace clusterd {
namespace {

constexpr std::size_t most_virtual_machines = 64;

void validate_vm(ElementValidation const& element) {
    validate_object_name(element, "domain", "_.+:-");
    std::string const domain = element.given.text("domain");
    if (!domain.empty()) element.require_unique("domain", "domain " + domain, "attribute 'domain': " + quoted(domain));
    std::string const uri = element.given.text("uri");
    if (uri != "qemu:///system" && uri != "qemu+unix:///system")
        element.attribute_error("uri",
                                "only qemu:///system is supported, because clusterd must kill the machine's process on this node "
                                "when the permit to run resources expires. For another hypervisor, use "
                                "<ocf agent=\"heartbeat:VirtualDomain\" protection=\"fence\">");
}

void validate_virtual_machines(Spec& spec, Validation& file) {
    require_protection(spec, "vm", "the disks of this virtual machine", file);
}

}  // namespace

TypeInfo vm_type() {
    std::vector<Attribute> attributes{
        {.name = "domain", .kind = AttributeKind::text, .description = "the name of the libvirt domain", .required = true},
        {.name = "config",
         .kind = AttributeKind::path,
         .description = "the domain's XML file; without this attribute, the domain must be defined in libvirt on both nodes"},
        {.name = "uri",
         .kind = AttributeKind::text,
         .description = "the connection to libvirt; only the system's local QEMU driver is supported",
         .default_value = "qemu:///system"},
        {.name = "stop-timeout",
         .kind = AttributeKind::duration,
         .description = "how long a stop waits for the guest to shut down before the machine is powered off",
         .default_value = "2min",
         .min = "1s",
         .max = "1h"},
        protection_attribute(),
    };
    return {
        .name = "vm",
        .description = "a QEMU/KVM virtual machine of libvirt that runs only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<vm name="mail" domain="mail" protection="permit"/>)",
        .traits = {.on_shared_disk = true},
        .max_per_node = most_virtual_machines,
        .may_use_storage = true,
        .is_guest = true,
        .server_units = {"libvirtd.service", "virtqemud.service", "libvirt-guests.service"},
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_vm,
        .validate_file = validate_virtual_machines,
    };
}

}  // namespace clusterd

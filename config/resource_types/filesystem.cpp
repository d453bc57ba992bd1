// The descriptor of the resource type <filesystem>.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/shared_storage.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "config/safeguards.hpp"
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

// Empty if the text is what the type takes as its device.
std::string wanted_source(std::string const& type, std::string const& source) {
    std::size_t const export_path = source.find(":/");
    bool const nfs = export_path != std::string::npos && export_path > 0 && !source.starts_with('/') && !source.starts_with('-');
    std::size_t const share = source.find('/', 2);
    bool const cifs = source.starts_with("//") && share != std::string::npos && share > 2 && share + 1 < source.size();
    if (type == "cifs") return cifs ? "" : "an SMB share; write //SERVER/SHARE";
    if (is_network_filesystem(type)) return nfs ? "" : "an NFS export; write SERVER:/PATH";
    if (source.starts_with('/') || type.empty()) return "";
    return nfs ? "a block device; for an NFS export, set type=\"nfs\"" : "an absolute path";
}

void validate_mount_options(ElementValidation const& element, std::string const& type) {
    std::string const options = "," + element.given.text("options");
    if (element.given.given("credentials-file") && type != "cifs")
        element.attribute_error("credentials-file", "only type=\"cifs\" takes credentials; remove the attribute");
    if (element.given.text("credentials-file").find(',') != std::string::npos)
        element.attribute_error("credentials-file", "mount.cifs cannot take a path with a comma; rename the file");
    if (!is_network_filesystem(type)) return;
    if (options.find(",pass=") != std::string::npos || options.find(",password") != std::string::npos)
        element.attribute_error("options", "secrets are not allowed in the configuration; use credentials-file=");
    if ((options + ",").find(",bg,") != std::string::npos)
        element.attribute_error("options", "remove bg: the mount must be complete before the dependent resources start");
}

void validate_filesystem(ElementValidation const& element) {
    std::string const device = element.given.text("device");
    std::string const type = element.given.text("type");
    if (std::string const wanted = wanted_source(type, device); !device.empty() && !wanted.empty())
        element.attribute_error("device", quoted(device) + " isn't " + wanted);
    if (!device.empty() && type != "bind" && !is_network_filesystem(type))
        element.require_unique("device", "filesystem " + device, "attribute 'device': " + quoted(device));
    if (element.given.given("mount")) validate_mount_point(element);
    validate_mount_options(element, type);
    if (element.given.given("uuid") && !type.empty() && !can_be_shut_down(type))
        element.attribute_error("uuid", "only the UUID of ext3, ext4 and xfs is checked; remove the attribute");
    if (element.given.text("quota") == "yes" && type != "ext4" && type != "xfs")
        element.attribute_error("quota", "only ext4 and xfs have this setting; for ext3, use the mount option usrquota");
}

// The guard cuts off the device below the filesystem.
bool is_on_mapped_device(GroupSpec const& group, ResourceSpec const& filesystem) {
    return std::any_of(group.resources.begin(), group.resources.end(),
                       [&](ResourceSpec const& other) { return provides_device(other, device_of(filesystem)); });
}

// Either something stops the writes of a hung node, or the administrator has stated that the permit is enough. Empty if so.
std::string missing_protection(GroupSpec const& group, ResourceSpec const& filesystem, Validation const& file) {
    std::string const type = Attributes(filesystem.attributes).text("type");
    std::string const only_permit =
        "only the expiry of the permit to run resources would stop a hung node from writing to this filesystem. ";
    if (is_network_filesystem(type)) {
        if (filesystem.attributes.contains("protection") || waits_for_fence(group)) return {};
        return only_permit + "Add fence devices and protection=\"fence\", or accept the risk with protection=\"permit\"";
    }
    if (type == "bind" || is_protected_from_outside(group, filesystem)) return {};
    if (type == "btrfs" && !is_on_mapped_device(group, filesystem))
        return "btrfs cannot be shut down, so it may keep writing after the permit to run resources has expired. Make the "
               "filesystem "
               "depend on a <disk> with protection=\"reservation\" or \"fence\", or put it on an <lvm> or <luks> volume";
    if (accepts_permit(group, filesystem, file)) return {};
    return only_permit +
           "Make the filesystem depend on a <disk> with protection=\"reservation\" or \"fence\", or accept the risk with "
           "protection=\"permit\"";
}

// A bind mount that starts first would show the empty directory below the source's mount point.
void validate_bind_source(GroupSpec const& group, ResourceSpec const& bind, Validation& file) {
    for (ResourceSpec const& source : group.resources) {
        std::string point = Attributes(source.attributes).text("mount");
        if (source.type != "filesystem" || &source == &bind || point.empty()) continue;
        if (!point.ends_with('/')) point += '/';
        if ((device_of(bind) + "/").starts_with(point) && !with_dependencies(group, bind.name).contains(source.name))
            file.error(bind,
                       "the source directory is on the filesystem " + quoted(source.name) + "; add depends=" + quoted(source.name));
    }
}

void validate_filesystems(Spec& spec, Validation& file) {
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& filesystem : group.resources) {
            if (filesystem.type != "filesystem") continue;
            if (Attributes(filesystem.attributes).yes("seal", false) && !can_seal_mount_point(spec, filesystem))
                file.error(filesystem,
                           "attribute 'seal': a system directory, or a directory in another mount of the cluster, cannot be "
                           "sealed; remove the attribute");
            if (!device_of(filesystem).empty()) refuse_quorum_disk(spec, filesystem, file);
            if (Attributes(filesystem.attributes).text("type") == "bind") {
                filesystem.traits.on_shared_disk = false;  // It is only another name for a directory.
                validate_bind_source(group, filesystem, file);
            }
            if (std::string const missing = missing_protection(group, filesystem, file); !missing.empty())
                file.error(filesystem, missing);
        }
    }
}

std::vector<Attribute> filesystem_attributes() {
    return {
        {.name = "device",
         .kind = AttributeKind::text,
         .description = "the block device, by a path that refers to the same device on both nodes; SERVER:/PATH for NFS; "
                        "//SERVER/SHARE for CIFS; the source directory for a bind mount",
         .required = true},
        {.name = "mount",
         .kind = AttributeKind::path,
         .description = "the mount point; the directory must exist on both nodes",
         .required = true},
        {.name = "type",
         .kind = AttributeKind::choice,
         .description = "the filesystem type; cluster filesystems such as GFS2 and OCFS2 are not supported",
         .required = true,
         .choices = {"ext4", "xfs", "ext3", "btrfs", "nfs", "nfs4", "cifs", "bind"}},
        {.name = "options", .kind = AttributeKind::text, .description = "mount options, as for mount -o, such as noatime"},
        {.name = "credentials-file",
         .kind = AttributeKind::path,
         .description = "for CIFS, a file with the lines username=NAME and password=SECRET",
         .secret_file = true},
        {.name = "fsck",
         .kind = AttributeKind::choice,
         .description = "when to check an ext3 or ext4 filesystem. auto: run e2fsck -p before each mount (e2fsck skips a clean "
                        "filesystem); always: force a full check (-f); never: do not check",
         .default_value = "auto",
         .choices = {"auto", "always", "never"}},
        {.name = "quota",
         .kind = AttributeKind::choice,
         .description = "yes: enforce the quotas of users and groups on ext4 or xfs; no: do not turn quotas on. By default, they "
                        "are enforced if the mount options or ext4's quota feature ask for them",
         .choices = {"yes", "no"}},
        {.name = "protection",
         .kind = AttributeKind::choice,
         .description = "how a failed node is prevented from writing to the filesystem; this attribute is not needed if the "
                        "filesystem depends on a disk with protection=\"reservation\" or \"fence\"",
         .choices = {"permit", "fence"},
         .planned = {"watchdog"}},
        {.name = "uuid",
         .kind = AttributeKind::uuid,
         .description = "the only ext3, ext4 or xfs filesystem that may be mounted; the default is the one that was mounted first"},
        {.name = "seal",
         .kind = AttributeKind::yes_no,
         .description = "whether every access to the mount point fails where the filesystem is not mounted; the default is yes",
         .on_change = OnChange::adjust_driver},
    };
}

}  // namespace

TypeInfo filesystem_type() {
    return {
        .name = "filesystem",
        .description =
            "a filesystem on a shared disk or a file server, or a bind mount, mounted only on the node that owns the group",
        .needs_root = true,
        .attributes = filesystem_attributes(),
        .example = R"(<filesystem name="data" device="/dev/disk/by-id/wwn-1" mount="/srv/data" type="ext4" )"
                   R"(protection="permit"/>)",
        .derived = {{"group-storage", OnChange::adjust_driver}},
        .traits = {.on_shared_disk = true, .may_freeze = true},
        .max_per_node = config_max_filesystems,
        .may_use_storage = true,
        .may_be_provided = true,
        .has_settings = true,
        .mounts = true,
        .stop_is_verifiable =
            [](ResourceSpec const& filesystem) {
                std::string const type = Attributes(filesystem.attributes).text("type");
                return type == "ext4" || type == "xfs";
            },
        .validate = validate_filesystem,
        .validate_file = validate_filesystems,
    };
}

}  // namespace clusterd

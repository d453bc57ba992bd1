// The descriptor of the resource type <file-share>.
#include "clusterd/core/model/names.hpp"
#include "config/resource_types/shares.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// Both nodes may offer all shares at once, so the names that clients use must be unique for each protocol.
void validate_share_name(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    ResourceSpec const& share = element.resource;
    std::string const name = share_name(share.attributes, share.name);
    if (given.text("protocol") == "smb") {
        auto const problem = given.given("share") ? std::nullopt : why_no_share({{"protocol", "smb"}, {"share", name}}, "share");
        if (problem)
            element.file.problems().newer_rule(given.line("name"), element.tag +
                                                                       ": the resource's name cannot be used as the share name (" +
                                                                       *problem + "); set the attribute 'share'");
        element.require_unique("share", "smb " + smb_folded(name), "the share name " + quoted(name));
        return;
    }
    if (!given.given("clients"))
        element.file.problems().newer_rule(
            given.line("name"), element.tag +
                                    ": an NFS export needs the attribute 'clients'; name the hosts and networks that may mount it, "
                                    "as in clients=\"10.0.0.0/24\", or write clients=\"*\" for every host");
    element.require_unique("share", "nfs " + name,
                           (given.text("server") == "kernel" ? "the path " : "the export name ") + quoted(name));
    std::string const id = std::to_string(export_id(share.attributes, share.name));
    element.require_unique("export-id", "export-id " + id,
                           "export-id " + id + (given.given("export-id") ? "" : " (derived from the resource's name)"));
}

void validate_share(ElementValidation const& element) {
    if (!element.given.given("protocol") || !element.given.given("path")) return;
    for (Attribute const& attribute : descriptor_of(element.resource).attributes) {
        std::string const name(attribute.name);
        if (!element.given.given(name)) continue;
        auto problem = why_not_of_share(element.resource.attributes, name);
        if (!problem) problem = why_no_share(element.resource.attributes, name);
        if (problem) element.attribute_error(name, *problem);
    }
    validate_share_name(element);
}

// An OCF agent or a script may mount anything, so it gets the benefit of the doubt.
bool share_depends_on_its_storage(GroupSpec const& group, ResourceSpec const& share) {
    auto needed = with_dependencies(group, share.name);
    for (ResourceSpec const& data : group.resources)
        if (data.type == "data" && data.attributes.contains("storage")) needed.insert(data.attributes.at("storage"));
    return std::any_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& other) {
        // The dependency on a <data> is added later.
        if (other.type == "data" && other.attributes.contains("path") &&
            lies_in(share.attributes.at("path"), other.attributes.at("path")))
            return true;
        if (!needed.contains(other.name)) return false;
        if (other.type == "ocf" || other.type == "script") return true;
        return other.type == "filesystem" && other.attributes.contains("mount") &&
               lies_in(share.attributes.at("path"), other.attributes.at("mount"));
    });
}

// A stored export may lack the attribute. The driver of an SMB share has it too, and would restart without it.
void fill_in_clients(GroupSpec& group) {
    for (ResourceSpec& share : group.resources)
        if (share.type == "file-share" && !share.attributes.contains("clients")) share.attributes["clients"] = "*";
}

void validate_share_dependencies(Spec& spec, Validation& file) {
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& share :
             group.resources)  // The kernel may serve it, and an NFS server that is thawed has no grace period.
            if (share.type == "file-share" && share.attributes.contains("protocol") && share.attributes.at("protocol") != "smb")
                share.traits.may_freeze = false;
        fill_in_clients(group);
        bool const has_address = std::any_of(group.resources.begin(), group.resources.end(), [](ResourceSpec const& other) {
            return other.traits.floating_address || other.type == "ocf";
        });
        for (ResourceSpec const& share : group.resources) {
            if (share.type != "file-share" || !share.attributes.contains("path")) continue;
            if (!share_depends_on_its_storage(group, share))
                file.warning(share, "the share does not depend on a filesystem that contains " + share.attributes.at("path") +
                                        ". If a node hangs, clusterd can stop a share only by shutting down the share's filesystem "
                                        "and blocking the share's IP address. Add the filesystem to the attribute 'depends'");
            if (!has_address)
                file.warning(share,
                             "the share's group has no ip-address. Clients that use a node's own address lose the share when the "
                             "group moves, and a hung node keeps responding to the clients. Add an <ip-address> to the group");
        }
    }
}

std::vector<Attribute> file_share_attributes() {
    return {
        {.name = "protocol",
         .kind = AttributeKind::choice,
         .description = "smb for a Samba share, or nfs for an NFS export",
         .required = true,
         .choices = {"smb", "nfs"}},
        {.name = "path", .kind = AttributeKind::path, .description = "the directory to share", .required = true},
        {.name = "share",
         .kind = AttributeKind::text,
         .description = "the name that clients use; by default, the resource's name (for NFS, the path /NAME)"},
        {.name = "read-only", .kind = AttributeKind::yes_no, .description = "whether clients can only read", .default_value = "no"},
        {.name = "comment",
         .kind = AttributeKind::text,
         .description = "SMB: the comment that appears in the list of shares",
         .on_change = OnChange::adjust_driver},
        {.name = "browseable",
         .kind = AttributeKind::yes_no,
         .description = "SMB: whether the share appears in the list of shares",
         .default_value = "yes"},
        {.name = "guest",
         .kind = AttributeKind::yes_no,
         .description = "SMB: whether clients can connect without a password",
         .default_value = "no"},
        {.name = "valid-users",
         .kind = AttributeKind::text,
         .description = "SMB: the users and @groups that may connect; by default, every user who can log in"},
        {.name = "server",
         .kind = AttributeKind::choice,
         .description = "NFS: the server to use, nfs-ganesha or the kernel's NFS server",
         .default_value = "ganesha",
         .choices = {"ganesha", "kernel"}},
        {.name = "clients",
         .kind = AttributeKind::text,
         .description = "NFS: the addresses, networks and host names that may mount the export, separated by spaces; it is "
                        "required, and * means every host"},
        {.name = "squash",
         .kind = AttributeKind::choice,
         .description = "NFS: which client users are mapped to the user 'nobody'",
         .default_value = "root",
         .choices = {"root", "all", "none"}},
        {.name = "export-id",
         .kind = AttributeKind::integer,
         .description = "NFS: the export's number in file handles; by default, the number is derived from the resource's name. "
                        "With the kernel's NFS server, 0 makes the export the NFSv4 root",
         .min = "0",
         .max = "65535"},
        {.name = "grace",
         .kind = AttributeKind::yes_no,
         .description = "nfs-ganesha: whether a grace period begins when the resource starts. During the grace period, clients "
                        "reclaim their locks. The server uses the recovery records on the share's filesystem",
         .default_value = "no"},
        {.name = "options",
         .kind = AttributeKind::text,
         .description = "additional settings. Samba and nfs-ganesha: NAME = VALUE pairs, separated by semicolons; kernel server: "
                        "options from exports(5)"},
    };
}

}  // namespace

TypeInfo file_share_type() {
    return {
        .name = "file-share",
        .description =
            "an SMB share or NFS export; clusterd adds the share to a running Samba or NFS server, only on the node that owns the "
            "group",
        .needs_root = true,
        .attributes = file_share_attributes(),
        .example = R"(<filesystem name="data" device="/dev/disk/by-id/wwn-1" mount="/srv/data" type="ext4" )"
                   R"(protection="permit"/>)"
                   "\n"
                   R"(<file-share name="docs" protocol="smb" path="/srv/data/docs" valid-users="@office" )"
                   R"(depends="data files-ip"/>)"
                   "\n"
                   R"(<ip-address name="files-ip" address="10.0.0.100/24" interface="eth0"/>)",
        .derived = {{"group-storage", OnChange::adjust_driver}, {"server-checked", OnChange::adjust_driver}},
        .traits = {.shares_data = true, .may_freeze = true},
        .repairable = true,
        .may_use_storage = true,
        .may_be_provided = true,
        .has_settings = true,
        .serves_any_mount = true,
        .server_units = {"smbd.service", "smb.service", "nmbd.service", "winbind.service", "nfs-ganesha.service",
                         "nfs-server.service", "nfs-mountd.service", "rpcbind.service"},
        .validate = validate_share,
        .validate_file = validate_share_dependencies,
    };
}

}  // namespace clusterd

#include "config/credential_files.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/types.hpp"

#include <algorithm>
#include <map>

namespace clusterd {
namespace {

std::vector<std::string> cluster_mount_prefixes(Spec const& spec) {
    std::vector<std::string> prefixes;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (auto const mount = resource.attributes.find("mount"); mount != resource.attributes.end())
                prefixes.push_back(std::string(trim_end(mount->second, "/")) + "/");
    return prefixes;
}

bool has_mount_prefix(std::vector<std::string> const& prefixes, std::string const& path) {
    return std::ranges::any_of(prefixes, [&](std::string const& prefix) { return path.starts_with(prefix); });
}

struct CredentialList {
    std::map<std::string, bool> may_differ;

    void add(std::string const& path, bool own_file = false) {
        // Files in these places are made at each boot, or are kept off the node's disk on purpose.
        for (char const* const place : {"/run/", "/var/run/", "/dev/", "/proc/", "/sys/", "/media/", "/mnt/"})
            if (path.starts_with(place)) return;
        if (!path.empty() && path != "/etc/clusterd/key") may_differ[path] |= own_file;
    }

    // Outside clusterd's directory, such a file may belong to a package.
    void add_authority(std::string const& path) { add(path, !path.starts_with("/etc/clusterd/")); }

    void add_attributes(TypeInfo const& type, AttributeMap::Map const& given) {
        for (auto const& [name, value] : given) {
            if (name.starts_with("param-file:")) add(value);
            if (name == "ca-file") add_authority(value);
        }
        for (Attribute const& attribute : type.attributes) {
            auto const value = attribute.secret_file ? given.find(std::string(attribute.name)) : given.end();
            // LUKS has several key slots, and a keytab or an environment may identify the machine.
            if (value != given.end())
                add(value->second, type.name == "luks" || attribute.name == "gss-keytab" || attribute.name == "environment-file");
        }
    }

    void add_group(GroupSpec const& group) {
        for (GroupCheckSpec const& check : group.checks) add_attributes(descriptor_of(check.health), check.health.attributes);
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.possible[0] || !resource.possible[1]) continue;
            add_attributes(descriptor_of(resource), resource.attributes);
            for (HealthSpec const& check : resource.health) add_attributes(descriptor_of(check), check.attributes);
        }
    }
};

}  // namespace

std::vector<CredentialFile> credential_files(Spec const& spec, Telling const& telling) {
    CredentialList list;
    list.add(spec.witness.header_file);
    list.add(spec.witness.s3_key_file);
    list.add_authority(spec.witness.ca_file);
    list.add(spec.witness.certificate_file, true);
    list.add(spec.witness.certificate_key_file, true);
    for (AlertSpec const& alert : telling.alerts) {
        list.add(alert.webhook_file);
        list.add(alert.header_file);
        list.add(alert.mail.password_file);
        list.add(alert.mail.ca_file, true);
    }
    for (FenceSpec const& fence : spec.fences) list.add_attributes(descriptor_of(fence.device), fence.device.attributes);
    for (GroupSpec const& group : spec.groups)
        if (group.possible[0] && group.possible[1]) list.add_group(group);
    std::vector<std::string> const mounts = cluster_mount_prefixes(spec);
    std::vector<CredentialFile> files;
    for (auto const& [path, may_differ] : list.may_differ)
        if (!has_mount_prefix(mounts, path)) files.push_back({path, may_differ});
    return files;
}

bool is_on_cluster_mount(Spec const& spec, std::string const& path) {
    return has_mount_prefix(cluster_mount_prefixes(spec), path);
}

}  // namespace clusterd

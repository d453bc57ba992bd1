// Rules that the descriptors of filesystems, volumes and guests share: names, protection, and the order of stacked storage.
#pragma once

#include "config/types.hpp"
#include "config/validation.hpp"

#include <string>
#include <string_view>

namespace clusterd {

// The attribute `protection` of a type that has no reservation of its own.
Attribute protection_attribute();

// Reports a name that has other characters than letters, digits and `punctuation`, or that a program could take for an option.
void validate_object_name(ElementValidation const& element, std::string const& attribute, std::string_view punctuation);

// Whether a reservation, a fence device or a mirror stops the writes of a lost node, even if the node's guard does not.
bool is_protected_from_outside(GroupSpec const& group, ResourceSpec const& resource);

// Whether the resource, or a resource that it depends on, was given protection="permit".
bool accepts_permit(GroupSpec const& group, ResourceSpec const& resource, Validation const& file);

// Reports each resource of the type that is neither protected from outside nor accepts the permit. `noun` names the resource.
void require_protection(Spec const& spec, std::string_view type, std::string const& noun, Validation& file);

// Whether `device` is a path by which the <lvm> or <luks> resource `provider` offers a block device.
bool provides_device(ResourceSpec const& provider, std::string const& device);

// Each resource whose device comes from a resource of the type must be in the same group, and should depend on that resource.
void validate_users_of_devices(Spec const& spec, std::string_view type, Validation& file);

// A device-mapper name holds an LVM name with each hyphen doubled.
std::string device_mapper_spelling(std::string_view lvm_name);

inline bool is_network_filesystem(std::string_view type) {
    return type == "nfs" || type == "nfs4" || type == "cifs";
}

// The filesystems that the guard shuts down by their block device. The guard knows all others by their mount point.
inline bool can_be_shut_down(std::string_view type) {
    return type != "btrfs" && type != "bind" && !is_network_filesystem(type);
}

}  // namespace clusterd

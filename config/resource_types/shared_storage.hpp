// Validation that the descriptors of <disk> and <filesystem> share.
#pragma once

#include "config/validation.hpp"

namespace clusterd {

// Empty if the attribute is missing or invalid.
inline std::string device_of(ResourceSpec const& resource) {
    auto const device = resource.attributes.find("device");
    return device == resource.attributes.end() ? std::string() : device->second;
}

// The key for Validation::note() of a disk whose element has protection="permit". That value is also the default, so the
// resource's attributes do not show whether the administrator has chosen it.
inline std::string accepts_permit_note(std::string const& disk_name) {
    return "accepts-permit " + disk_name;
}

inline void refuse_quorum_disk(Spec const& spec, ResourceSpec const& resource, Validation& file) {
    if (device_of(resource) == spec.quorum_disk)
        file.error(resource, device_of(resource) + " is the quorum disk, which cannot hold data; use a different disk");
}

}  // namespace clusterd

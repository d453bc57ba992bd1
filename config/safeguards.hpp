// The defaults of every resource, so that hand-written XML is as safe as what `protect` writes. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <string_view>

namespace clusterd {

inline constexpr char usual_patience[] = "30s";

// Whether a check of this type waits for a server or a program, and so has `patience` unless its timeout is written.
bool is_patient_by_default(std::string_view check_type);

// False for a directory that each node needs for itself, and for one that the configuration's other mounts provide.
bool can_seal_mount_point(Spec const& spec, ResourceSpec const& filesystem);

// Adds dependencies. The written ones must be valid.
void order_after_filesystems(Spec& spec);
// Adds attributes. The attribute `group-storage` cannot be written: see is_on_group_storage().
void add_safeguards(Spec& spec);

}  // namespace clusterd

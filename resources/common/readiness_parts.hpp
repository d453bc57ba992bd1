// The parts of inspect_resource() (readiness.hpp) that have files of their own. Each adds what it finds to `found`.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/readiness.hpp"

namespace clusterd {

using InspectionPart = void(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found);

InspectionPart inspect_filesystem;    // readiness_filesystem.cpp
InspectionPart inspect_ocf_agent;     // readiness_ocf.cpp
InspectionPart inspect_ports;         // readiness_ports.cpp
InspectionPart inspect_space;         // readiness_space.cpp
InspectionPart inspect_samba;         // readiness_samba.cpp
InspectionPart inspect_ganesha;       // readiness_nfs.cpp
InspectionPart inspect_kernel_nfs;    // readiness_nfs.cpp
InspectionPart inspect_print_server;  // readiness_cups.cpp

}  // namespace clusterd

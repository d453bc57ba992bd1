// Translates one resource to a primitive of Pacemaker. Every attribute that the translation does not use gets a note.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/export/cib.hpp"
#include "config/export/export_result.hpp"

#include <optional>

namespace clusterd::exporting {

struct TranslatedResource {
    enum class Runs { on_owner, everywhere, promotable };
    CibPrimitive primitive;
    Runs runs = Runs::on_owner;
    std::string copy_command;  // If it is set, the resource must not start on a new node until this command has run there.
    bool replicates_through_group = false;  // The replicas connect to the group's address, which must outlast the primary.
};

struct ResourceSurroundings {
    std::vector<std::string> nodes;  // The new nodes are included.
    std::string address;             // This is the group's first virtual IP address that is the same on all nodes, or empty.
};

// The result is empty if Pacemaker has no equivalent. A note then says what to do.
std::optional<TranslatedResource> translate_resource(ResourceSpec const& resource, ResourceSurroundings const& surroundings,
                                                     ExportResult& result);

CibPrimitive translate_fence_device(FenceSpec const& fence, std::string const& node, ExportResult& result);

// A duration as Pacemaker writes it.
std::string cib_duration(Duration duration);

}  // namespace clusterd::exporting

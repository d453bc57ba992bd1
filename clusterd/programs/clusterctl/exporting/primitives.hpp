// Translates one resource to a primitive of Pacemaker. Every attribute that the translation does not use gets a note.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/exporting/cib.hpp"
#include "clusterd/programs/clusterctl/exporting/export_result.hpp"

#include <optional>

namespace clusterd::exporting {

struct TranslatedResource {
    enum class Runs { on_owner, everywhere, promotable };
    CibPrimitive primitive;
    Runs runs = Runs::on_owner;
};

// The result is empty if Pacemaker has no equivalent. A note then says what to do.
std::optional<TranslatedResource> translate_resource(ResourceSpec const& resource, ExportResult& result);

CibPrimitive translate_fence_device(FenceSpec const& fence, std::string const& node, ExportResult& result);

// A duration as Pacemaker writes it.
std::string cib_duration(Duration duration);

}  // namespace clusterd::exporting

// Accounts for what is written in the configuration's text, but is not seen by the translation of its Spec.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/export/cib.hpp"
#include "config/export/export_result.hpp"

#include <string_view>

namespace clusterd::exporting {

// Copies descriptions into the CIB, and adds a note for each element or attribute that the export does not know.
void export_leftovers(std::string_view xml, Spec const& spec, Cib& cib, ExportResult& result);

}  // namespace clusterd::exporting

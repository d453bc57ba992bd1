// `clusterctl add printer`: protects CUPS, and creates a queue in it (docs/types/print-queue.md).
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_printer_addition(Syntax const& add, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool

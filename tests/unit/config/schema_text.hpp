// Generates config/cluster.xsd from the descriptors.
#pragma once

#include <string>

namespace clusterd::test {

std::string schema_text();

}  // namespace clusterd::test

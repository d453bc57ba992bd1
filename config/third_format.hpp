// Tells whether version 0.3.0 can run a configuration. first_format.hpp says why that matters.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <optional>
#include <string>

namespace clusterd {

// The first addition that `spec` uses, such as "<data> in line 5".
std::optional<std::string> addition_to_third_format(Spec const& spec);

}  // namespace clusterd

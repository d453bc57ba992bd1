// What <cluster defaults="..."> changes. A released set never changes again, so XML keeps its meaning in every later version.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <vector>

namespace clusterd {

inline constexpr Defaults newest_defaults = Defaults::v0_7;

// The attribute's value.
std::string name_of_defaults(Defaults defaults);

struct DefaultChange {
    std::string subject;  // A resource.
    std::string effect;
};

// What is different for the resources of `spec` because it has other defaults than `before`.
std::vector<DefaultChange> changes_by_defaults(Defaults before, Spec const& spec);

struct MissingSafeguard {
    std::string consequence;
    std::vector<std::string> resources;
};
// What the newest defaults would prevent. `spec` was made of `xml`.
std::vector<MissingSafeguard> missing_safeguards(std::string const& xml, Spec const& spec);

// `xml` is valid in these two.
bool names_defaults(std::string const& xml);
std::string with_newest_defaults(std::string const& xml);

}  // namespace clusterd

// Tells whether a configuration needs a newer release. A pair upgrades one node at a time, and a peer that cannot read a
// configuration stores no decision that names it, so the worker refuses to apply one until both nodes are upgraded.
//
// The member `since` of a descriptor says which release has introduced the element or attribute.
#pragma once

#include "config/release.hpp"

#include <optional>
#include <string>

namespace clusterd {

// The first part of `xml` that `release` cannot read, such as "the attribute 'order' of <group> in line 5".
// `xml` is valid standard text.
std::optional<std::string> addition_after(Release release, std::string const& xml);

}  // namespace clusterd

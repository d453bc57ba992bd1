// Tells which releases a configuration needs. A pair upgrades one node at a time, and a peer that cannot read a configuration
// stores no decision that names it, so the worker refuses to apply one until both nodes are upgraded.
//
// The descriptors say since when an element or attribute exists. Only later values and combinations are listed here.
#pragma once

#include "config/release.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// For each release after the first, its first addition that `xml` uses, such as "the attribute 'order' of <group> in line 5".
// `xml` is valid standard text.
std::map<Release, std::string> additions_in(std::string const& xml);
// One of them that `release` cannot read.
std::optional<std::string> addition_after(Release release, std::string const& xml);

// The release that first accepted this value, if that is later than the attribute itself. Otherwise it is the first release.
Release release_of_value(std::string_view tag, std::string_view attribute, std::string_view value);

}  // namespace clusterd

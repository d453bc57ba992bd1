// The marker defaults="0.7" in a configuration's stored text (docs/internals/protocol.md). Pure.
//
// Version 0.7.0 gives a text without the marker another meaning. The daemon therefore adds the marker to the text that it stores,
// and takes it out again before it shows that text.
#pragma once

#include <string>

namespace clusterd {

inline constexpr char marker_attribute[] = "defaults", marker_value[] = "0.7";

// The text with the marker, or without it. `xml` is valid. In both results, version 0.7.0 reads no older rules than in `xml`, apart
// from those that need the marker.
std::string with_marker(std::string xml, bool has_marker);

// The text without a marker that with_marker() has added. An attribute that the user has written stays.
std::string without_added_marker(std::string stored);

// The whole translation between a user's valid text and the stored one: the marker, and the values of default_access.hpp.
std::string stored_text(std::string xml, bool has_marker);
std::string users_text(std::string stored);

}  // namespace clusterd

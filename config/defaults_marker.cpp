#include "config/defaults_marker.hpp"

#include "config/default_access.hpp"
#include "config/edit/xml_text.hpp"

#include <string_view>
#include <utility>

namespace clusterd {
namespace {

// The unusual spaces tell the added marker from a user's own attribute.
constexpr std::string_view plain_root = "<cluster", marked_root = "<cluster defaults = '0.7'";

}  // namespace

std::string with_marker(std::string xml, bool has_marker) {
    xml = without_added_marker(std::move(xml));
    editing::ElementText const cluster = editing::outline_of(xml);
    editing::AttributeText const* const written = cluster.attribute(marker_attribute);
    if (written == nullptr) return has_marker ? xml.replace(cluster.begin, plain_root.size(), marked_root) : xml;
    if (has_marker == (written->value == marker_value)) return xml;
    return xml.replace(written->quote + 1, written->end - written->quote - 2, has_marker ? marker_value : "0.6");
}

std::string without_added_marker(std::string stored) {
    if (std::size_t const found = stored.find(marked_root); found != std::string::npos)
        stored.replace(found, marked_root.size(), plain_root);
    return stored;
}

std::string stored_text(std::string xml, bool has_marker) {
    return with_marker(with_private_access(std::move(xml)), has_marker);
}

std::string users_text(std::string stored) {
    return with_former_access(without_added_marker(std::move(stored)));
}

}  // namespace clusterd

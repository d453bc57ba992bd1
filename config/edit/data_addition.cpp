// Adds a <data> to the text of a configuration.
#include "config/edit/edits.hpp"
#include "config/edit/storage_addition.hpp"

namespace clusterd::editing {

Result<Edit> with_data(std::string const& xml, std::string const& group, Attributes const& attributes) {
    std::vector<std::string> const lines{start_tag("data", attributes, true)};
    auto const changed = with_storage_lines(xml, group, lines);
    if (!changed) return changed.failure();
    return Edit{.xml = *changed, .added = lines, .notes = {}, .group = group};
}

}  // namespace clusterd::editing

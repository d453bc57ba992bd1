// Replaces the generated tables in a Markdown page, and leaves the prose around them as it is.
#pragma once

#include "config/types.hpp"

#include <string>
#include <vector>

namespace clusterd::test {

class ReferencePage {
public:
    explicit ReferencePage(std::string const& text);
    std::string text() const;
    bool has_section(std::string const& heading) const;
    void append(std::string const& text);
    // Replaces a table in the section that starts with the line `heading`. Tables are recognized by the first cell of their
    // header, in any case; `skip` counts those to pass over. Returns false if the section has no such table.
    bool replace_table(std::string const& heading, std::string const& table, int skip = 0);

private:
    std::vector<std::string> lines_;
};

enum class TableOf : std::uint8_t { resource, other };
std::string attribute_table_text(std::vector<Attribute> const& attributes, TableOf subject = TableOf::other);
// The list of all resource types, with links to their pages.
std::string type_table_text();
// A first version of a type's page or a check's section: heading, description, attributes and example.
std::string first_section_text(std::string const& heading, TypeInfo const& type);

}  // namespace clusterd::test

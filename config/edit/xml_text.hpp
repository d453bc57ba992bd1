// Edits the text of a configuration in place, so that all other comments, spaces and quotes stay as the user wrote them. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd::editing {

// All positions are offsets into the text.
struct AttributeText {
    std::string name;
    std::string value;      // Entities are replaced.
    std::size_t begin = 0;  // The first of the spaces before the name.
    std::size_t quote = 0;  // The opening quote.
    std::size_t end = 0;
};

struct ElementText {
    std::string tag;
    std::vector<AttributeText> attributes;
    std::vector<ElementText> children;
    std::size_t begin = 0;
    std::size_t closing = 0;  // The "</" of the end tag, or the "/>" of an element that has no end tag.
    std::size_t end = 0;

    AttributeText const* attribute(std::string_view name) const;
    std::string value(std::string_view name) const;  // Empty if the attribute is missing.
};

// The root element. The text must have passed parse_config(), which limits its size (4 MiB) and its depth.
ElementText outline_of(std::string_view xml);

using Attributes = std::vector<std::pair<std::string, std::string>>;
// The values are escaped. The tag and the attributes' names must be plain names.
std::string start_tag(std::string_view tag, Attributes const& attributes, bool empty_element);

// Collects changes that do not overlap, and makes them all at once.
class TextEditor {
public:
    explicit TextEditor(std::string_view xml) : xml_(xml) {}

    // Adds lines as the last content of `parent`. Each tab at the start of a line is one more level of indentation.
    void append(ElementText const& parent, std::vector<std::string> const& lines);
    // Also removes the element's line if nothing else is in that line.
    void remove(ElementText const& element);
    // The element has other attributes, but not this one. The value is a plain name.
    void add(ElementText const& element, std::string const& name, std::string const& value);
    // An empty value removes the attribute.
    void change(AttributeText const& attribute, std::string const& value);
    // Puts another attribute in its place.
    void replace(AttributeText const& attribute, std::string const& name, std::string const& value);

    std::string result() const;

private:
    struct Replacement {
        std::size_t begin = 0;
        std::size_t end = 0;
        std::string text;
    };
    std::size_t indentation_start(std::size_t position) const;
    bool starts_line(std::size_t position) const;
    std::string indentation_of(std::size_t position) const;

    std::string_view xml_;
    std::vector<Replacement> replacements_;
};

}  // namespace clusterd::editing

#include "config/edit/xml_text.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/xml_escape.hpp"

#include <tinyxml2.h>
#include <algorithm>
#include <stdexcept>

namespace clusterd::editing {
namespace {

constexpr std::size_t nowhere = std::string_view::npos;

std::size_t found(std::size_t position) {
    if (position == nowhere) throw std::runtime_error("the configuration's text cannot be edited. Use 'clusterctl edit'");
    return position;
}

// The next start tag or end tag. Comments and the XML declaration are skipped.
std::size_t next_tag(std::string_view xml, std::size_t position) {
    while (true) {
        position = found(xml.find('<', position));
        if (xml.substr(position).starts_with("<!--"))
            position = found(xml.find("-->", position + 4));
        else if (xml.substr(position).starts_with("<?"))
            position = found(xml.find("?>", position + 2));
        else
            return position;
    }
}

std::string unquoted_value(std::string_view quoted) {
    if (quoted.find('&') == nowhere) return std::string(quoted.substr(1, quoted.size() - 2));
    tinyxml2::XMLDocument document;
    document.Parse(("<e v=" + std::string(quoted) + "/>").c_str());
    return document.RootElement() != nullptr ? document.RootElement()->Attribute("v") : "";
}

// Reads the start tag at `begin`. `closing` and `end` are set as if the element had no content.
ElementText read_start_tag(std::string_view xml, std::size_t begin) {
    ElementText element;
    element.begin = begin;
    std::size_t const tag = found(xml.find_first_not_of(white_space, begin + 1));
    std::size_t position = found(xml.find_first_of(" \t\r\n/>", tag));
    element.tag = xml.substr(tag, position - tag);
    while (true) {
        std::size_t const next = found(xml.find_first_not_of(white_space, position));
        if (xml[next] == '/' || xml[next] == '>') {
            element.closing = next;
            element.end = found(xml.find('>', next)) + 1;
            return element;
        }
        std::size_t const quote = found(xml.find_first_of("\"'", next));
        std::size_t const end = found(xml.find(xml[quote], quote + 1)) + 1;
        element.attributes.push_back({std::string(trim_end(xml.substr(next, quote - next), " \t\r\n=")),
                                      unquoted_value(xml.substr(quote, end - quote)), position, quote, end});
        position = end;
    }
}

std::string quoted_value(std::string_view value, char quote = '"') {
    std::string text = quote + xml_escaped(value, ">\t\n\r", quote);
    // Unescaped spaces at the end of a path would be dropped when the configuration is next read from a file.
    if (text.ends_with(' ')) text.replace(text.size() - 1, 1, "&#32;");
    return text + quote;
}

}  // namespace

AttributeText const* ElementText::attribute(std::string_view name) const {
    auto const named = std::ranges::find(attributes, name, &AttributeText::name);
    return named == attributes.end() ? nullptr : &*named;
}

std::string ElementText::value(std::string_view name) const {
    AttributeText const* const named = attribute(name);
    return named != nullptr ? named->value : std::string();
}

ElementText outline_of(std::string_view xml) {
    std::vector<ElementText> open;
    for (std::size_t position = 0;;) {
        position = next_tag(xml, position);
        bool const ends = xml.substr(position).starts_with("</") && !open.empty();
        if (ends) {
            open.back().closing = position;
            open.back().end = found(xml.find('>', position)) + 1;
        } else {
            open.push_back(read_start_tag(xml, position));
        }
        position = open.back().end;
        if (!ends && xml[open.back().closing] != '/') continue;
        ElementText complete = std::move(open.back());
        open.pop_back();
        if (open.empty()) return complete;
        open.back().children.push_back(std::move(complete));
    }
}

std::string start_tag(std::string_view tag, Attributes const& attributes, bool empty_element) {
    std::string text = "<" + std::string(tag);
    for (auto const& [name, value] : attributes) text += " " + name + "=" + quoted_value(value);
    return text + (empty_element ? "/>" : ">");
}

std::size_t TextEditor::indentation_start(std::size_t position) const {
    return trim_end(xml_.substr(0, position), " \t").size();
}

bool TextEditor::starts_line(std::size_t position) const {
    std::size_t const start = indentation_start(position);
    return start == 0 || xml_[start - 1] == '\n';
}

std::string TextEditor::indentation_of(std::size_t position) const {
    std::size_t const line = xml_.rfind('\n', position) + 1;
    return std::string(xml_.substr(line, xml_.find_first_not_of(" \t", line) - line));
}

void TextEditor::append(ElementText const& parent, std::vector<std::string> const& lines) {
    std::string const line_end = xml_.find("\r\n") == nowhere ? "\n" : "\r\n";
    std::string const outer = indentation_of(parent.begin);
    std::string level = outer.empty() ? "  " : outer;
    if (!parent.children.empty() && starts_line(parent.children.back().begin))
        if (std::string const inner = indentation_of(parent.children.back().begin); inner.starts_with(outer))
            level = inner.substr(outer.size());
    std::string text;
    for (std::string const& line : lines) {
        std::size_t const depth = line.find_first_not_of('\t');
        text += outer;
        for (std::size_t count = 0; count <= depth; ++count) text += level;
        text += line.substr(depth) + line_end;
    }
    std::size_t const position = indentation_start(parent.closing);
    if (xml_[parent.closing] == '/')
        replacements_.push_back({position, parent.end, ">" + line_end + text + outer + "</" + parent.tag + ">"});
    else if (starts_line(parent.closing))
        replacements_.push_back({position, position, text});
    else
        replacements_.push_back({position, parent.closing, line_end + text + outer});
}

void TextEditor::remove(ElementText const& element) {
    std::size_t const next = xml_.find_first_not_of(" \t\r", element.end);
    if (starts_line(element.begin) && next != nowhere && xml_[next] == '\n')
        replacements_.push_back({indentation_start(element.begin), next + 1, ""});
    else
        replacements_.push_back({element.begin, std::min(xml_.find_first_not_of(" \t", element.end), xml_.size()), ""});
}

void TextEditor::add(ElementText const& element, std::string const& name, std::string const& value) {
    std::size_t const end = element.attributes.back().end;
    replacements_.push_back({end, end, " " + name + "=\"" + value + "\""});
}

void TextEditor::change(AttributeText const& attribute, std::string const& value) {
    if (value.empty())
        replacements_.push_back({attribute.begin, attribute.end, ""});
    else
        replacements_.push_back({attribute.quote, attribute.end, quoted_value(value, xml_[attribute.quote])});
}

void TextEditor::replace(AttributeText const& attribute, std::string const& name, std::string const& value) {
    replacements_.push_back(
        {xml_.find_first_not_of(white_space, attribute.begin), attribute.end, name + "=\"" + xml_escaped(value, "") + '"'});
}

std::string TextEditor::result() const {
    std::vector<Replacement> ordered = replacements_;
    std::ranges::sort(ordered, {}, &Replacement::begin);
    std::string text;
    std::size_t copied = 0;
    for (Replacement const& replacement : ordered) {
        text += xml_.substr(copied, replacement.begin - copied);
        text += replacement.text;
        copied = replacement.end;
    }
    return text += xml_.substr(copied);
}

}  // namespace clusterd::editing

// Reads the CIB's XML. See pacemaker_syntax.hpp.
#include "clusterd/core/model/text.hpp"
#include "config/import/pacemaker_syntax.hpp"
#include "config/import/pasted_text.hpp"
#include "config/text/characters.hpp"
#include "config/text/encoding.hpp"
#include "config/text/scan.hpp"

#include <tinyxml2.h>

namespace clusterd::importing {
namespace {

// Removes prompts, and indentation that is not ASCII.
std::string without_pasted_margins(std::string_view text) {
    std::string kept;
    while (!text.empty()) {
        std::string_view line = trim(pop_line(text));
        while (!line.empty() && character_at(line, 0).kind >= CharacterClass::space)
            line = trim(line.substr(character_at(line, 0).bytes));
        if (line.starts_with('<') || !(after_prompt(line) || is_one_of(line, "#* ```*"))) kept += line;
        kept += '\n';
    }
    return decode_config(kept).text;
}

class CibReader {
public:
    explicit CibReader(std::string path) : path_(std::move(path)) {}

    void read_section(tinyxml2::XMLElement const& element) {
        std::string_view const name = element.Name();
        // The status is the cluster's record of what is running, and not a part of the configuration.
        if (name == "status") return;
        if (!is_one_of(name, "cib configuration crm_config nodes resources constraints fencing-topology alerts tags acls")) {
            Statement statement = convert(element);
            root.children.push_back(std::move(statement));
            return;
        }
        for (auto const* child = element.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
            read_section(*child);
    }

    Statement root;

private:
    Place place_of(tinyxml2::XMLElement const& element) const { return {path_, element.GetLineNum()}; }

    static std::string attribute(tinyxml2::XMLElement const& element, char const* name) {
        char const* const value = element.Attribute(name);
        return value != nullptr ? value : "";
    }

    Statement convert(tinyxml2::XMLElement const& element) {
        Statement statement{place_of(element), element.Name(), {attribute(element, "id")}, {}, Fate::pending};
        bool const is_set = is_one_of(statement.keyword, "instance_attributes meta_attributes cluster_property_set utilization");
        std::string const prefix = is_set ? "$" : "";
        for (auto const* each = element.FirstAttribute(); each != nullptr; each = each->Next())
            if (std::string_view(each->Name()) != "id")
                statement.add({path_, each->GetLineNum()}, prefix + each->Name(), {each->Value()});
        add_children(element, prefix, statement);
        return statement;
    }

    void add_children(tinyxml2::XMLElement const& element, std::string const& prefix, Statement& statement) {
        for (auto const* child = element.FirstChildElement(); child != nullptr; child = child->NextSiblingElement()) {
            std::string_view const name = child->Name();
            if (name == "nvpair" && child->Attribute("name") != nullptr && child->Attribute("id-ref") == nullptr) {
                Statement& pair = statement.add(place_of(*child), attribute(*child, "name"));
                if (child->Attribute("value") != nullptr) pair.words = {attribute(*child, "value")};
            } else if (name == "operations" && child->Attribute("id-ref") == nullptr) {
                add_children(*child, prefix, statement);
            } else if (is_one_of(name, "primitive group") && is_one_of(statement.keyword, "group clone master")) {
                statement.add(place_of(*child), "member", {attribute(*child, "id")});
                read_section(*child);
            } else {
                statement.children.push_back(convert(*child));
                statement.children.back().keyword.insert(0, prefix);
            }
        }
    }

    std::string path_;
};

}  // namespace

Statement parse_cib(InputFile const& file) {
    std::string const text = scan_xml(file.text) ? without_pasted_margins(file.text) : file.text;
    // The scan enforces the limits before tinyxml2, which recurses, sees the text.
    if (auto const problem = scan_xml(text)) throw Refusal{{file.path, problem->line}, problem->message};
    tinyxml2::XMLDocument document;
    if (document.Parse(text.data(), text.size()) != tinyxml2::XML_SUCCESS || document.RootElement() == nullptr)
        throw Refusal{{file.path, document.ErrorLineNum()}, "the file is not well-formed XML"};
    tinyxml2::XMLElement const& top = *document.RootElement();
    if (!is_one_of(top.Name(), "cib configuration") || top.NextSiblingElement() != nullptr)
        throw Refusal{{file.path, top.GetLineNum()}, "one <cib> element is expected. Save the output of 'cibadmin --query'"};
    CibReader reader(file.path);
    reader.read_section(top);
    return std::move(reader.root);
}

}  // namespace clusterd::importing

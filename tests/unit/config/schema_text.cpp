// See schema_text.hpp.
#include "tests/unit/config/schema_text.hpp"

#include "config/parse.hpp"
#include "config/types.hpp"

#include <fmt/format.h>
#include <boost/algorithm/string/replace.hpp>

#include <map>

namespace clusterd::test {
namespace {

constexpr char const* schema_head = R"(<?xml version="1.0" encoding="UTF-8"?>
<!--
  The schema of a clusterd configuration, for editors and xmllint.
  `clusterctl check` finds more errors, such as dependency cycles, duplicate addresses, invalid timing and secrets.
  This file is generated. Do not edit it: see docs/internals/adding-a-type.md.
-->
<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema" elementFormDefault="qualified">
)";

constexpr char const* schema_tail = R"(
  <xs:element name="cluster" type="cluster">
    <xs:unique name="names"><xs:selector xpath="node|fence|group|group/*"/><xs:field xpath="@name"/></xs:unique>
    <xs:unique name="network-names"><xs:selector xpath="network"/><xs:field xpath="@name"/></xs:unique>
    <xs:key name="node-names"><xs:selector xpath="node"/><xs:field xpath="@name"/></xs:key>
    <xs:keyref name="preferred-node" refer="node-names"><xs:selector xpath="group"/><xs:field xpath="@preferred"/></xs:keyref>
    <xs:key name="group-names"><xs:selector xpath="group"/><xs:field xpath="@name"/></xs:key>
    <xs:keyref name="apart-group" refer="group-names"><xs:selector xpath="group"/><xs:field xpath="@apart"/></xs:keyref>
    <xs:keyref name="with-group" refer="group-names"><xs:selector xpath="group"/><xs:field xpath="@with"/></xs:keyref>
    <xs:keyref name="after-group" refer="group-names"><xs:selector xpath="group"/><xs:field xpath="@after"/></xs:keyref>
  </xs:element>
</xs:schema>
)";

// The facets of each kind of value, by kind_name(). Integers and choices are written out at each attribute instead.
constexpr std::pair<char const*, char const*> kind_facets[] = {
    {"name", R"x(<xs:pattern value="[A-Za-z0-9][A-Za-z0-9._\-]{0,62}"/>)x"},
    {"names", R"x(<xs:pattern value="\s*[A-Za-z0-9][A-Za-z0-9._\-]*(\s+[A-Za-z0-9][A-Za-z0-9._\-]*)*\s*"/>)x"},
    {"text", R"x(<xs:minLength value="1"/><xs:maxLength value="4096"/>)x"},
    {"escaped-text", R"x(<xs:pattern value="([^\\]|\\[rnt0\\]|\\x[0-9A-Fa-f]{2})+"/>)x"},
    {"command", R"x(<xs:pattern value="\s*\S(.|\s)*"/>)x"},
    {"environment", R"x(<xs:pattern value="\s*[^\s=]+=(.|\s)*|\s+"/>)x"},
    {"duration", R"x(<xs:pattern value="[0-9]+(us|ms|s|min|h|d)"/>)x"},
    {"yes-no", R"x(<xs:enumeration value="yes"/><xs:enumeration value="no"/>)x"},
    {"path", R"x(<xs:pattern value="/.*"/>)x"},
    {"address", R"x(<xs:pattern value="[0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:]*(:[0-9.]+)?"/>)x"},
    {"addresses", R"x(<xs:pattern value="\s*[0-9A-Fa-f.:]+(\s+[0-9A-Fa-f.:]+)*\s*"/>)x"},
    {"address-prefix", R"x(<xs:pattern value="\s*(([A-Za-z0-9._\-]+=)?([0-9]{1,3}(\.[0-9]{1,3}){3}/[0-9]{1,2}|)x"
                       R"x([0-9A-Fa-f]*:[0-9A-Fa-f:.]*/[0-9]{1,3})\s*)+"/>)x"},
    {"network-prefix", R"x(<xs:pattern value="[0-9]{1,3}(\.[0-9]{1,3}){3}/[0-9]{1,2}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]*/[0-9]{1,3}"/>)x"},
    {"gateway", R"x(<xs:pattern value="\s*[0-9A-Fa-f.:]+(\s+[0-9A-Fa-f.:]+)*\s*"/>)x"},
    {"listen", R"x(<xs:pattern value="[0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:]*(:[0-9.]+)?"/>)x"},
    {"interface", R"x(<xs:pattern value="[^\s/:]{1,15}|[A-Za-z0-9._\-]+=[^\s/:]{1,15}\s+[A-Za-z0-9._\-]+=[^\s/:]{1,15}"/>)x"},
    {"dns-name", R"x(<xs:maxLength value="254"/><xs:pattern value="[A-Za-z0-9_]([A-Za-z0-9_\-]{0,61}[A-Za-z0-9_])?(\.[A-Z)x"
                 R"x(a-z0-9_]([A-Za-z0-9_\-]{0,61}[A-Za-z0-9_])?)+\.?"/>)x"},
    {"dns-zone", R"x(<xs:maxLength value="254"/><xs:pattern value="[A-Za-z0-9_]([A-Za-z0-9_\-]{0,61}[A-Za-z0-9_])?(\.[A-Z)x"
                 R"x(a-z0-9_]([A-Za-z0-9_\-]{0,61}[A-Za-z0-9_])?)*\.?"/>)x"},
    {"uuid", R"x(<xs:pattern value="[0-9A-Fa-f]{8}-[0-9A-Fa-f]{4}-[0-9A-Fa-f]{4}-[0-9A-Fa-f]{4}-[0-9A-Fa-f]{12}"/>)x"},
    {"unit", R"x(<xs:pattern value="[A-Za-z0-9:_\\@\-][A-Za-z0-9:_.\\@\-]*\.(service|timer|socket)"/>)x"},
    {"ocf-agent", R"x(<xs:pattern value="(ocf:)?[A-Za-z0-9_\-][A-Za-z0-9._\-]*:[A-Za-z0-9_\-][A-Za-z0-9._\-]*"/>)x"},
    {"url", R"x(<xs:pattern value="https?://[^\s/?#@]+([/?#]\S*)?"/>)x"},
    {"status-range", R"x(<xs:pattern value="[1-5][0-9]{2}(-[1-5][0-9]{2})?"/>)x"},
    {"header", R"x(<xs:pattern value="[^\s:]+:.*"/>)x"},
    {"times", R"x(<xs:pattern value="[0-9]{1,6}|always"/>)x"},
    {"ready", R"x(<xs:pattern value="started|tcp:[0-9]{1,5}|http:[0-9]{1,5}/\S*|file:/.*"/>)x"},
    {"depends", R"x(<xs:pattern value="[A-Za-z0-9._\-\s()]+"/>)x"},
    {"failback", R"x(<xs:pattern value="never|immediate|([01][0-9]|2[0-3]):[0-5][0-9]-([01][0-9]|2[0-3]):[0-5][0-9]"/>)x"},
};

// Any number of <health> and <param>, with at most one <restart> among them.
constexpr char const* resource_children = R"(    <xs:sequence>
      <xs:choice minOccurs="0" maxOccurs="unbounded">
        <xs:element name="health" type="health"/>
        <xs:element name="param" type="param"/>
        <xs:element name="real-server" type="real-server"/>
      </xs:choice>
      <xs:sequence minOccurs="0">
        <xs:element name="restart" type="restart"/>
        <xs:choice minOccurs="0" maxOccurs="unbounded">
          <xs:element name="health" type="health"/>
          <xs:element name="param" type="param"/>
          <xs:element name="real-server" type="real-server"/>
        </xs:choice>
      </xs:sequence>
    </xs:sequence>
)";

std::string documentation_line(std::string_view description) {
    std::string text(description);
    boost::replace_all(text, "&", "&amp;");
    boost::replace_all(text, "<", "&lt;");
    return "    <xs:annotation><xs:documentation>" + text + "</xs:documentation></xs:annotation>\n";
}

std::string attribute_declaration(Attribute const& attribute, std::string const& indent) {
    bool const is_integer = attribute.kind == AttributeKind::integer;
    bool const has_named_type = !is_integer && attribute.kind != AttributeKind::choice;
    std::string text = fmt::format(R"({}<xs:attribute name="{}")", indent, attribute.name);
    if (has_named_type) text += fmt::format(R"( type="{}")", kind_name(attribute.kind));
    if (attribute.required) text += R"( use="required")";
    if (!attribute.default_value.empty()) text += fmt::format(R"( default="{}")", attribute.default_value);
    if (has_named_type) return text + "/>\n";
    text += fmt::format("><xs:simpleType><xs:restriction base=\"xs:{}\">\n", is_integer ? "integer" : "string");
    auto const add_facet = [&](char const* facet, std::string_view value) {
        if (!value.empty()) text += fmt::format("{}  <xs:{} value=\"{}\"/>\n", indent, facet, value);
    };
    add_facet("minInclusive", attribute.min);
    add_facet("maxInclusive", attribute.max);
    for (std::string_view const choice : attribute.choices) add_facet("enumeration", choice);
    return text + indent + "</xs:restriction></xs:simpleType></xs:attribute>\n";
}

std::string attribute_declarations(std::vector<Attribute> const& attributes, std::string const& indent) {
    std::string text;
    for (Attribute const& attribute : attributes) text += attribute_declaration(attribute, indent);
    return text;
}

std::string child_element(std::string_view name, std::string const& occurrence = "") {
    return fmt::format("      <xs:element name=\"{0}\" type=\"{0}\"{1}/>\n", name, occurrence);
}

std::string children_of_element(std::string_view name) {
    auto const sequence = [](std::string const& child) { return "    <xs:sequence>\n" + child + "    </xs:sequence>\n"; };
    if (name == "resource") return resource_children;
    if (name == "node") return sequence(child_element("link", fmt::format(R"( maxOccurs="{}")", config_max_links)));
    if (name == "fence") return sequence(child_element("param", R"( minOccurs="0" maxOccurs="unbounded")"));
    std::string choices;
    if (name == "group") {
        for (TypeInfo const& type : resource_types()) choices += child_element(type.name);
        choices += child_element("health") + child_element("hook") + child_element("files");
    }
    for (ElementInfo const& child : elements()) {
        if (name == "cluster" && child.parents == "<cluster>") choices += child_element(child.name);
    }
    if (choices.empty()) return "";
    return fmt::format("    <xs:choice{} maxOccurs=\"unbounded\">\n{}    </xs:choice>\n",
                       name == "group" ? R"( minOccurs="0")" : "", choices);
}

std::string complex_type(std::string_view name, std::string_view description, std::string const& content) {
    return fmt::format("\n  <xs:complexType name=\"{}\">\n{}{}  </xs:complexType>\n", name, documentation_line(description),
                       content);
}

// All health checks share one <health> element, so the schema can neither require their attributes nor give them defaults.
// If two checks allow different values for an attribute of the same name, the schema accepts any text for it.
std::string health_check_attributes() {
    std::map<std::string_view, std::string> declarations;
    for (TypeInfo const& agent : agents()) {
        for (Attribute attribute : agent.attributes) {
            attribute.required = false;
            attribute.default_value = {};
            std::string const declaration = attribute_declaration(attribute, "    ");
            std::string& known = declarations.emplace(attribute.name, declaration).first->second;
            if (known != declaration) known = attribute_declaration({.name = attribute.name, .description = {}}, "    ");
        }
    }
    std::string text = "\n  <xs:attributeGroup name=\"agent\">\n" + documentation_line("the attributes of all health checks");
    for (auto const& [name, declaration] : declarations) text += declaration;
    return text + "  </xs:attributeGroup>\n";
}

}  // namespace

std::string schema_text() {
    std::string text = schema_head;
    text += "\n  <!-- Kinds of values -->\n";
    for (auto const& [name, facets] : kind_facets) {
        text += fmt::format(
            "  <xs:simpleType name=\"{}\"><xs:restriction base=\"xs:string\">\n    {}\n  </xs:restriction></xs:simpleType>\n", name,
            facets);
    }
    text += "\n  <!-- Elements -->";
    for (ElementInfo const& info : elements()) {
        std::string content = children_of_element(info.name) + attribute_declarations(info.attributes, "    ");
        if (info.name == "health") content += "    <xs:attributeGroup ref=\"agent\"/>\n";
        text += complex_type(info.name, info.description, content);
    }
    text += health_check_attributes();
    text += "\n  <!-- Resource types -->";
    for (TypeInfo const& type : resource_types()) {
        text += complex_type(type.name, type.description,
                             "    <xs:complexContent><xs:extension base=\"resource\">\n" +
                                 attribute_declarations(type.attributes, "      ") + "    </xs:extension></xs:complexContent>\n");
    }
    return text + schema_tail;
}

}  // namespace clusterd::test

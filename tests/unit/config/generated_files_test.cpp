// config/cluster.xsd and the tables of the reference pages are generated from the descriptors. These tests compare the files
// with what would be generated now. With CLUSTERD_WRITE_PAGES=1 they rewrite the files first.
#include "tests/unit/config/files.hpp"
#include "tests/unit/config/reference_page.hpp"
#include "tests/unit/config/schema_text.hpp"

#include <gtest/gtest.h>

#include <cstdlib>

namespace clusterd::test {
namespace {

std::string read_source_file(std::string const& name) {
    return read(source_dir() + "/" + name);
}

void expect_generated(std::string const& name, std::string const& text) {
    if (std::getenv("CLUSTERD_WRITE_PAGES") != nullptr) std::ofstream(source_dir() + "/" + name) << text;
    EXPECT_EQ(read_source_file(name), text) << name << " differs from the descriptors; run this test with CLUSTERD_WRITE_PAGES=1";
}

TEST(GeneratedFiles, Schema) {
    expect_generated("config/cluster.xsd", schema_text());
}

TEST(GeneratedFiles, ConfigurationPage) {
    ReferencePage page(read_source_file("docs/reference/configuration.md"));
    for (ElementInfo const& info : elements()) {
        if (info.name == "param") continue;  // It is on the page of <ocf>.
        std::string const heading =
            info.name == "resource" ? "### What every resource takes" : "### `<" + std::string(info.name) + ">`";
        TableOf const subject = info.name == "resource" ? TableOf::resource : TableOf::other;
        EXPECT_TRUE(page.replace_table(heading, attribute_table_text(info.attributes, subject)))
            << "no attribute table below " << heading;
    }
    EXPECT_TRUE(page.replace_table("## Resource types", type_table_text()));
    expect_generated("docs/reference/configuration.md", page.text());
}

TEST(GeneratedFiles, TypePages) {
    for (TypeInfo const& type : resource_types()) {
        std::string const name = "docs/reference/types/" + std::string(type.name) + ".md";
        std::string const heading = "# " + std::string(type.name);
        std::string const existing = read_source_file(name);
        ReferencePage page(existing.empty() ? first_section_text(heading, type) : existing);
        EXPECT_TRUE(page.replace_table(heading, attribute_table_text(type.attributes, TableOf::resource)))
            << name << " has no attribute table";
        if (type.takes_parameters) {
            EXPECT_TRUE(page.replace_table(heading, attribute_table_text(element("param").attributes), 1))
                << name << " has no table for <param>";
        }
        expect_generated(name, page.text());
    }
}

TEST(GeneratedFiles, HealthCheckPage) {
    ReferencePage page(read_source_file("docs/reference/health-checks.md"));
    for (TypeInfo const& agent : agents()) {
        std::string const heading = "## " + std::string(agent.name);
        if (!page.has_section(heading)) page.append("\n" + first_section_text(heading, agent));
        EXPECT_TRUE(page.replace_table(heading, attribute_table_text(agent.attributes))) << "no attribute table below " << heading;
    }
    expect_generated("docs/reference/health-checks.md", page.text());
}

TEST(ReferencePage, ReplacesOnlyTheRequestedTableOfTheSection) {
    std::string const before = "## a\n| attribute | x |\n## b\n```\n# code\n| attribute | code |\n```\n| other |\n\n";
    std::string const after = "\nProse.\n## c\n";
    ReferencePage page(before + "| attribute | old |\n| row |\n" + after);
    EXPECT_FALSE(page.replace_table("## a", "| Attribute | new |\n", 1));
    EXPECT_FALSE(page.replace_table("## c", "| Attribute | new |\n"));
    EXPECT_FALSE(page.replace_table("## d", "| Attribute | new |\n"));
    EXPECT_TRUE(page.replace_table("## b", "| Attribute | new |\n"));
    EXPECT_EQ(page.text(), before + "| Attribute | new |\n" + after);
}

TEST(ReferencePage, EscapesMarkdownInDescriptions) {
    std::string const table = attribute_table_text({{.name = "a", .description = R"(x | y \n <param> *)"}});
    EXPECT_TRUE(table.ends_with("| `a` |  | text | x \\| y \\\\n `<param>` \\* |\n")) << table;
}

}  // namespace
}  // namespace clusterd::test

// The manual pages as man(1) shows them: no complaint, and every verb, option, element and attribute is there.
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/types.hpp"
#include "tool_process.hpp"
#include "tests/paths.hpp"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <sstream>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

// As on a terminal with 80 columns; what man complains of fails the test.
std::vector<std::string> rendered(std::string const& page) {
    std::string const file = binary_dir() + "/packaging/man/" + page;
    EXPECT_TRUE(std::filesystem::exists(file)) << file;
    std::string const command = "MANWIDTH=80 MANROFFOPT= LC_ALL=C.UTF-8 TERM=dumb man --warnings=w -E UTF-8 -P cat -l " + file + " 2>&1 | col -bx";
    std::FILE* const pipe = popen(command.c_str(), "r");
    std::string text;
    std::array<char, 4096> buffer;
    for (std::size_t n = 0; (n = std::fread(buffer.data(), 1, buffer.size(), pipe)) > 0;) text.append(buffer.data(), n);
    EXPECT_EQ(pclose(pipe), 0);
    std::vector<std::string> lines;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
        EXPECT_EQ(line.find("warning:"), std::string::npos) << line;
        EXPECT_EQ(line.find("error:"), std::string::npos) << line;
        lines.push_back(line);
    }
    EXPECT_GT(lines.size(), 20U) << "is man-db installed? sudo packaging/install-deps\n" << text;
    return lines;
}

// Whether a line begins with these words, however far it is indented, within the section of that heading (empty: anywhere).
bool has_entry(std::vector<std::string> const& lines, std::string const& heading, std::string const& words) {
    bool within = heading.empty();
    for (std::string const& line : lines) {
        std::size_t const indent = line.find_first_not_of(' ');
        if (indent == std::string::npos) continue;
        if (!heading.empty() && indent <= 3) within = line.substr(indent) == heading;
        if (!within || line.compare(indent, words.size(), words) != 0) continue;
        std::size_t const end = indent + words.size();
        if (end == line.size() || line[end] == ' ' || line[end] == ',') return true;
    }
    return false;
}

void expect_verbs(std::vector<std::string> const& lines, CLI::App const& verb, std::string const& name) {
    auto const below = verb.get_subcommands([](CLI::App const*) { return true; });
    for (CLI::App const* each : below) expect_verbs(lines, *each, (name.empty() ? "" : name + " ") + each->get_name());
    if (below.empty()) {
        EXPECT_TRUE(has_entry(lines, "", name)) << "clusterctl(8) lacks the verb " << name;
    }
    for (CLI::Option const* option : verb.get_options()) {
        for (std::string const& each : option->get_lnames()) {
            bool found = has_entry(lines, "", "--" + each);
            for (std::string const& letter : option->get_snames()) found = found || has_entry(lines, "", "-" + letter + ", --" + each);
            EXPECT_EQ(found, !option->get_group().empty()) << "clusterctl(8) lacks, or shows the hidden, --" << each << " of " << name;
        }
    }
}

TEST(ManPages, ClusterctlHasEveryVerbAndOption) {
    CLI::App app;
    tool::Options options;
    tool::Chosen chosen;
    tool::describe(app, options, chosen);
    auto const lines = rendered("clusterctl.8");
    expect_verbs(lines, app, "");
    EXPECT_TRUE(has_entry(lines, "", "Cut the power of a lost node"));  // `fence NODE`, which also has subcommands
}

TEST(ManPages, ClusterXmlHasEveryElementTypeAgentAndAttribute) {
    auto const lines = rendered("cluster.xml.5");
    auto const expect_rows = [&](std::string const& heading, std::vector<Attribute> const& rows) {
        EXPECT_TRUE(has_entry(lines, "", heading)) << "cluster.xml(5) lacks " << heading;
        for (Attribute const& row : rows) EXPECT_TRUE(has_entry(lines, heading, std::string(row.name))) << "cluster.xml(5) lacks " << row.name << " of " << heading;
    };
    for (ElementInfo const& info : elements()) {
        std::string const name(info.name);
        bool const of_a_type = info.parents.starts_with('<') && find_type(info.parents.substr(1, info.parents.size() - 2)) != nullptr;
        expect_rows(name == "resource" ? "Attributes of every resource" : of_a_type ? std::string(info.parents) : "<" + name + ">", info.attributes);
    }
    for (TypeInfo const& type : resource_types()) expect_rows("<" + std::string(type.name) + ">", type.attributes);
    for (TypeInfo const& agent : agents()) expect_rows("<health type=\"" + std::string(agent.name) + "\">", agent.attributes);
}

TEST(ManPages, ClusterdHasEveryOptionOfItsHelp) {
    auto const lines = rendered("clusterd.8");
    for (char const* option : {"--node", "--config", "--state-dir", "--run-dir", "--key", "--log-format"}) EXPECT_TRUE(has_entry(lines, "", option)) << option;
}

}  // namespace
}  // namespace clusterd

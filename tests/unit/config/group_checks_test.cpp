// The <health> and <hook> elements of a group, the attribute `with`, <api-address>, and GSS-TSIG.
#include "config/advice/advice.hpp"
#include "config/with_defaults.hpp"
#include "typed_files.hpp"

#include <gmock/gmock.h>

namespace clusterd::test {
namespace {

std::string problems_of_groups(std::string const& groups) {
    std::string all;
    ParseResult const parsed = parse_config(cluster(groups), "f.xml");
    for (Problem const& problem : parsed.spec ? advice_on(*parsed.spec) : parsed.problems) all += problem.message + "\n";
    return all;
}

TEST(GroupElements, ChecksAndHooksAreRead) {
    std::string const xml = group(
        "<health type='command' command='/bin/pidof haproxy' rise='3'/><health type='command' command='pidof x' weight='5'/>"
        "<hook on='shutdown start' command='/x' arguments='keepalived' priority='101'/><dummy name='d'/>");
    auto const spec = parse_config(xml, "f.xml").spec;
    ASSERT_TRUE(spec);
    GroupSpec const& read = spec->groups.at(0);
    auto const fields = [&](std::size_t index) {
        GroupCheckSpec const& check = read.checks.at(index);
        return std::tuple(check.label, check.rise, check.weight, check.is_fault);
    };
    EXPECT_EQ(fields(0), std::tuple("pidof", 3, 100, true));
    EXPECT_EQ(fields(1), std::tuple("pidof-2", 1, 5, false));
    EXPECT_EQ(read.hooks.at(0).events, (std::array{true, false, false, true}));
    EXPECT_EQ(read.hooks.at(0).instance, read.name);
    EXPECT_EQ(parse_config(with_defaults(xml), "f.xml").spec, spec);
    EXPECT_THAT(with_defaults(xml), testing::HasSubstr("timeout=\"10s\""));
}

TEST(GroupElements, MistakesAreNamed) {
    auto const in_group = [](std::string const& children) { return "<group name='g'>" + children + "</group>"; };
    auto const two = [](std::string const& first, std::string const& second) {
        return "<group name='g' " + first + "><dummy name='d'/></group><group name='h' " + second + "><dummy name='e'/></group>";
    };
    std::string const name = "<network-name name='n' dns-name='a.example.com' server='10.0.0.53' address='10.0.0.9' ";
    for (auto const& [xml, expected] : std::vector<std::pair<std::string, std::string>>{
             {in_group("<health type='exec' command='pidof haproxy'/>"), "does not look like a monitoring plugin"},
             {in_group("<health type='process'/>"), "must be inside a resource"},
             {in_group("<health type='load' label='l'/><health type='load' label='l'/>"), "another check"},
             {in_group("<dummy name='d'><health type='load' weight='3'/></dummy>"), "applies only to a check of a group"},
             {in_group("<hook on='master' command='/x'/>"), "isn't an event"},
             {in_group("<hook command='/x' instance='VI_1'/>"), "needs arguments="},
             {in_group(name + "/>"), "exactly one of the attributes 'key-file'"},
             {in_group(name + "gss-keytab='/k'/>"), "gss-principal"},
             {in_group(
                  "<api-address name='x' address='192.0.2.1' assign='/x'/><api-address name='y' address='192.0.2.1' assign='/x'/>"),
              "192.0.2.1"},
             {two("with='nobody'", ""), "isn't a group"},
             {two("with='g'", ""), "cannot refer to itself"},
             {two("with='h'", "with='g'"), "forms a cycle: g -> h -> g"},
             {two("with='h'", "apart='g'"), "Remove one of the two attributes"},
             {two("with='h' preferred='alpha'", ""), "attribute 'preferred' cannot be combined with 'with'"},
             {two("with='h' follows-replica='e'", ""), "attribute 'follows-replica' cannot be combined with 'with'"},
             {"<group name='g' with='h'><dummy name='d' possible='alpha'/></group><group name='h'><dummy name='e' "
              "possible='beta'/></group>",
              "no node is allowed to run all the groups"}}) {
        EXPECT_THAT(problems_of_groups(xml), testing::HasSubstr(expected)) << xml;
    }
}

TEST(GroupElements, CompanionsShareTheirPossibleNodes) {
    std::string const groups =
        "<group name='g' with='h'><dummy name='d' possible='beta'/></group><group name='h'><dummy name='e'/></group>";
    auto const spec = parse_config(cluster(groups), "f.xml").spec;
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->groups.at(1).possible, (std::array{false, true}));
}

}  // namespace
}  // namespace clusterd::test

// What `clusterctl rehearse` finds: planted flaws of a configuration with the fewest faults that show them, and nothing in a good one.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/simulation/rehearsal.hpp"
#include "config/parse.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

namespace {

using namespace clusterd;
using namespace clusterd::sim;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string const nodes = R"(<node name="alpha"><link address="192.0.2.1"/></node><node name="beta"><link address="192.0.2.2"/></node>)";
std::string const disk = R"(<quorum disk="/dev/quorum"/>)";

ConfigPtr config_of(std::string const& xml) {
    auto parsed = parse_config(xml, "test.xml");
    std::string problems;
    for (auto const& p : parsed.problems) problems += format(p, "test.xml") + "\n";
    if (!parsed.spec) throw std::runtime_error(problems);
    auto config = std::make_shared<Config>();
    config->xml = xml;
    config->spec = std::move(*parsed.spec);
    config->hash[0] = 1;
    return config;
}
ConfigPtr with(std::string const& groups, std::string const& quorum = disk) { return config_of("<cluster name=\"t\">" + nodes + quorum + groups + "</cluster>"); }

// The shortest finding of each group under the first `count` schedules.
std::map<std::string, sim::Finding> findings(ConfigPtr const& config, std::size_t count) {
    std::map<std::string, sim::Finding> found;
    std::uint64_t seed = 0;
    for (auto const& s : schedules(config->spec, count, 1)) {
        std::set<std::string> settled;
        for (auto const& [name, f] : found) settled.insert(name);
        Verdict o = rehearse(config, s, ++seed, settled);
        EXPECT_EQ(o.broken, "");
        for (auto& f : o.findings) found.emplace(f.group, std::move(f));
    }
    return found;
}

std::string told(sim::Finding const& f, Spec const& spec) {
    std::string all;
    for (auto const& t : f.schedule) all += (all.empty() ? "" : "; ") + describe(t, spec);
    return all;
}

TEST(Rehearsal, AGroupWithOnePossibleNodeIsFoundByTheLossOfThatNode) {
    auto const config = with(R"(<group name="web"><dummy name="web-server" possible="alpha"/></group><group name="mail"><dummy name="mail-server"/></group>)");
    auto const found = findings(config, 60);
    ASSERT_EQ(found.size(), 1U);
    sim::Finding const& f = found.at("web");
    EXPECT_EQ(f.schedule.size(), 1U);
    EXPECT_THAT(told(f, config->spec), HasSubstr("alpha loses power"));
    EXPECT_EQ(f.healthy, NodeIndex::b);
    EXPECT_THAT(f.because, HasSubstr("web-server may run only on alpha"));
}

TEST(Rehearsal, AGroupWithAnAddressForEachSiteSurvives) {
    auto const config = with(R"(<group name="web"><ip-address name="a" address="10.0.0.9/24" possible="alpha"/>
        <ip-address name="b" address="10.1.0.9/24" possible="beta"/><dummy name="app" depends="a or b"/></group>)");
    EXPECT_TRUE(findings(config, 10).empty());
}

TEST(Rehearsal, APairWithoutAQuorumDiskIsFoundByTheLossOfEitherNode) {
    auto const config = with(R"(<group name="web"><dummy name="web-server"/></group>)", "");
    auto const found = findings(config, 20);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found.at("web").schedule.size(), 1U);
    EXPECT_THAT(found.at("web").because, HasSubstr("only one of two votes"));
}

TEST(Rehearsal, AGroupThatMayNeverFailOverIsFoundByItsResourcesFailure) {
    auto const config = with(R"(<group name="web" preferred="alpha" failover-limit="0"><dummy name="web-server" retry-after="1h"/></group>)");
    auto const found = findings(config, 40);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_THAT(told(found.at("web"), config->spec), HasSubstr("web-server fails on alpha"));
    EXPECT_THAT(found.at("web").because, HasSubstr("failover-limit=\"0\""));
}

TEST(Rehearsal, WhatIsFoundByManyFaultsIsToldWithFew) {
    auto const config = with(R"(<group name="web"><dummy name="web-server" possible="alpha"/></group>)");
    Trouble const lost{Trouble::Kind::power_lost, NodeIndex::a, {}, 0};
    Schedule const many{{Trouble::Kind::dies, {}, "web-server", 0}, {Trouble::Kind::disk_lost, NodeIndex::a, {}, 500 * ms}, lost};
    Verdict o = rehearse(config, many, 1, {});
    ASSERT_EQ(o.findings.size(), 1U);
    sim::Finding const f = shortest(config, o.findings[0], 1);
    EXPECT_EQ(f.schedule, Schedule{lost});
}

TEST(Rehearsal, TwoVotesLostAreNoFlawOfTheConfiguration) {
    auto const config = with(R"(<group name="web"><dummy name="web-server"/></group>)");
    Trouble const lost{Trouble::Kind::power_lost, NodeIndex::a, {}, 0}, no_disk{Trouble::Kind::disk_lost, {}, {}, 0};
    EXPECT_THAT(rehearse(config, {no_disk, lost}, 1, {}).findings, IsEmpty());
}

TEST(Rehearsal, EachFaultAloneComesFirst) {
    auto const config = with(R"(<group name="web"><dummy name="web-server"/></group>)");
    auto const all = schedules(config->spec, 500, 1);
    ASSERT_EQ(all.size(), 500U);
    auto const longer = std::find_if(all.begin(), all.end(), [](Schedule const& s) { return s.size() > 1; });
    EXPECT_EQ(longer - all.begin(), 11) << "2 nodes x lost or stopped, links, disk of either or both, the resource dead or broken on either";
    EXPECT_EQ(all, schedules(config->spec, 500, 1)) << "the same seed means the same schedules";
}

class Example : public ::testing::TestWithParam<std::string> {};
TEST_P(Example, StaysOnlineWhereverANodeCouldRunIt) {
    std::ifstream in(source_dir() + "/config/examples/" + GetParam() + ".xml");
    std::stringstream text;
    text << in.rdbuf();
    auto const config = config_of(text.str());
    // A replicated resource has servers and a client to simulate, which makes each schedule many times slower.
    auto const is_replicated = [](GroupSpec const& g) { return replicated_resource(g) != nullptr; };
    bool const slow = std::any_of(config->spec.groups.begin(), config->spec.groups.end(), is_replicated);
    for (auto const& [group, f] : findings(config, slow ? 50 : 150)) ADD_FAILURE() << group << ": " << told(f, config->spec) << ": " << f.because;
}
std::vector<std::string> examples() {
    std::vector<std::string> names;
    for (auto const& entry : std::filesystem::directory_iterator(source_dir() + "/config/examples"))
        if (entry.path().extension() == ".xml") names.push_back(entry.path().stem());
    std::sort(names.begin(), names.end());
    return names;
}
INSTANTIATE_TEST_SUITE_P(Shipped, Example, ::testing::ValuesIn(examples()), [](auto const& example) {
    std::string name = example.param;
    std::replace(name.begin(), name.end(), '-', '_');
    return name;
});

}  // namespace

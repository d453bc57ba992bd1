// `clusterctl export pacemaker`. The suite `export` runs an export under the real Pacemaker.
#include "config/export/pacemaker_export.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::export_test {
namespace {

using ::testing::Contains;
using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

Result<exporting::ExportResult> exported(std::string const& elements, std::vector<std::string> const& nodes = {"gamma=10.0.0.3"}) {
    std::string const xml = R"(<cluster name="shop"><node name="alpha"><link address="10.0.0.1"/></node>)"
                            R"(<node name="beta"><link address="10.0.0.2"/></node><quorum disk="/dev/q"/>)" +
                            elements + "</cluster>";
    auto const parsed = parse_config(xml, "shop.xml");
    return exporting::export_pacemaker(parsed.spec.value(), parsed.telling, xml, nodes);
}

std::vector<std::string> notes_of(exporting::ExportResult const& result) {
    std::vector<std::string> notes;
    for (auto const& note : result.notes) notes.push_back(note.subject + ": " + note.text);
    return notes;
}

TEST(ExportPacemaker, MembersAreListedAfterWhatTheyDependOn) {
    auto const result = exported(R"(<group name="web"><service name="server" unit="nginx.service" depends="ip"/>)"
                                 R"(<ip-address name="ip" address="10.0.0.100/24" interface="eth0"/></group>)");
    EXPECT_THAT(result->files.at("cib.xml"),
                ContainsRegex(R"(id="ip" class="ocf" provider="heartbeat" type="IPaddr2".*)"
                              R"(name="ip" value="10.0.0.100".*id="server" class="systemd" type="nginx")"));
    EXPECT_THAT(result->files.at("corosync.conf"), ContainsRegex("name: gamma\n +nodeid: 3\n +ring0_addr: 10.0.0.3\n"));
    EXPECT_THAT(result->files.at("corosync.conf"), Not(HasSubstr("two_node")));
    EXPECT_TRUE(result->stopped_groups.empty());
}

TEST(ExportPacemaker, ADescriptionIsKeptAndAnyOtherSettingIsListed) {
    auto const result = exported(R"(<group name="web" description="The shop" ride-out="2s">)"
                                 R"(<dummy name="a" description="A &amp; B" isolate="yes"/></group>)");
    EXPECT_THAT(result->files.at("cib.xml"), ContainsRegex(R"(description="The shop".*description="A &amp; B")"));
    EXPECT_THAT(notes_of(*result), Contains(HasSubstr("web: The attribute ride-out")));
    EXPECT_THAT(notes_of(*result), Contains(HasSubstr("a: The attribute isolate")));
}

TEST(ExportPacemaker, TheAddressFollowsThePromotedServer) {
    auto const result = exported(R"(<group name="db"><redis name="cache" data="/var/lib/redis"/>)"
                                 R"(<ip-address name="ip" address="10.0.0.100/24" depends="cache"/></group>)");
    EXPECT_THAT(result->files.at("cib.xml"),
                HasSubstr(R"(rsc="db" score="INFINITY" with-rsc="cache__clone" with-rsc-role="Promoted")"));
    EXPECT_THAT(result->files.at("cib.xml"),
                HasSubstr(R"(first="cache__clone" first-action="promote" kind="Mandatory" then="db")"));
    EXPECT_THAT(result->files.at("cib.xml"), HasSubstr(R"(node="gamma" role="Promoted" rsc="cache__clone" score="-INFINITY")"));
}

std::string postgres_group(std::string const& attributes) {
    return R"(<group name="db"><postgres name="pg" password-file="/etc/pg" )" + attributes +
           R"(/><ip-address name="ip" address="10.0.0.100/24" depends="pg"/></group>)";
}

TEST(ExportPacemaker, PostgresReplicatesFromTheGroupsAddressAndStaysOffAnEmptyNode) {
    auto const result = exported(postgres_group(R"(cluster="15/main" replication="strict")"));
    EXPECT_TRUE(result->stopped_groups.empty());
    for (char const* const part : {R"(name="master_ip" value="10.0.0.100")", R"(name="node_list" value="alpha beta gamma")",
                                   R"(name="rep_mode" value="sync")", R"(name="pgdata" value="/var/lib/postgresql/15/main")",
                                   R"(id="pg__empty-gamma" node="gamma" rsc="pg__clone" score="-INFINITY")"})
        EXPECT_THAT(result->files.at("cib.xml"), HasSubstr(part));
    EXPECT_THAT(result->files.at("cluster-pg.sh"), HasSubstr("\npassword_file='/etc/pg'\n"));
    EXPECT_THAT(notes_of(*result), Contains(HasSubstr(R"(replication="strict" does not carry over)")));
}

TEST(ExportPacemaker, TheAddressOfPostgresStopsAfterTheDemotion) {
    std::string const cib = exported(postgres_group(R"(cluster="15/main")"))->files.at("cib.xml");
    EXPECT_THAT(cib, HasSubstr(R"(first-action="promote" kind="Mandatory" symmetrical="false" then="db" then-action="start")"));
    EXPECT_THAT(cib, HasSubstr(R"(first-action="demote" kind="Optional" symmetrical="false" then="db" then-action="stop")"));
}

TEST(ExportPacemaker, AReplicatedServerIsNeverLeftWithoutFencing) {
    std::string const redis = R"(<group name="db"><redis name="cache" data="/var/lib/redis"/></group>)";
    for (std::string const& group : {postgres_group(R"(cluster="15/main")"), redis}) {
        auto const result = exported(group);
        EXPECT_THAT(result->files.at("cib.xml"), HasSubstr(R"(name="stonith-enabled" value="true")"));
        EXPECT_THAT(notes_of(*result), Contains(HasSubstr("until you add a fence device for each node")));
    }
}

TEST(ExportPacemaker, PostgresIsNotExportedIfTheAgentCouldNotRunIt) {
    std::pair<std::string, char const*> const cases[] = {
        {postgres_group(R"(data="/srv/pg")"), "Set the attribute 'programs'"},
        {postgres_group(R"(data="/srv/it's;id" programs="/opt/pg")"), "special characters"},
        {R"(<group name="db"><postgres name="pg" cluster="15/main" password-file="/etc/pg"/></group>)", "Add an <ip-address>"}};
    for (auto const& [group, advice] : cases) {
        auto const result = exported(group);
        EXPECT_THAT(result->stopped_groups, ElementsAre("db"));
        EXPECT_THAT(notes_of(*result), Contains(HasSubstr(advice)));
        EXPECT_FALSE(result->files.contains("cluster-pg.sh"));
    }
}

TEST(ExportPacemaker, AGroupThatLacksAResourceDoesNotStart) {
    auto const result = exported(R"(<group name="print"><print-queue name="laser" device="ipp://10.0.0.20/ipp/print"/>)"
                                 R"(<ip-address name="ip" address="10.0.0.100/24" probe-conflict="no"/></group>)");
    EXPECT_THAT(result->stopped_groups, ElementsAre("print"));
    EXPECT_THAT(result->files.at("cib.xml"), HasSubstr(R"(name="target-role" value="Stopped")"));
    EXPECT_THAT(notes_of(*result), Contains(HasSubstr("laser: This resource is not exported")));
    EXPECT_THAT(notes_of(*result), Contains(R"(ip: The attribute probe-conflict="no" does not carry over.)"));
}

TEST(ExportPacemaker, SharedStorageIsNeverLeftWithoutFencing) {
    auto const storage = exported(R"(<group name="g"><filesystem name="f" device="/dev/sdb" mount="/srv" type="ext4" )"
                                  R"(protection="permit"/></group>)");
    EXPECT_THAT(storage->files.at("cib.xml"), HasSubstr(R"(name="stonith-enabled" value="true")"));
    EXPECT_THAT(exported("")->files.at("cib.xml"), HasSubstr(R"(name="stonith-enabled" value="false")"));
}

TEST(ExportPacemaker, ACommandStaysTextInItsUnit) {
    auto const result = exported(R"(<group name="g"><process name="p" command="/bin/echo '50% $A' ';' 'a&quot;\b'" )"
                                 R"(environment="B='$1 %h'"/></group>)");
    EXPECT_THAT(result->files.at("cluster-p.service"), HasSubstr(R"(ExecStart="/bin/echo" "50%% $$A" ";" "a\"\\b")"));
    EXPECT_THAT(result->files.at("cluster-p.service"), HasSubstr(R"(Environment="B=$1 %%h")"));
}

TEST(ExportPacemaker, AWrongNodeIsNamedWithItsCause) {
    EXPECT_THAT(exported("", {"gamma"}).error(), HasSubstr("write NAME=ADDRESS"));
    EXPECT_THAT(exported("", {"beta=10.0.0.3"}).error(), HasSubstr("already has this node"));
    EXPECT_THAT(exported("", {"gamma=10.0.0.2"}).error(), HasSubstr("beta already has this address"));
    EXPECT_THAT(exported("", {"gamma=10.0.0.3,10.1.0.3"}).error(), HasSubstr("one address for each"));
    EXPECT_FALSE(exported("", {"a\n}=10.0.0.3"}));
    EXPECT_THAT(exported("", {})->files.at("corosync.conf"), HasSubstr("two_node: 1"));
}

}  // namespace
}  // namespace clusterd::export_test

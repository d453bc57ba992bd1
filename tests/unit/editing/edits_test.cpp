// What `clusterctl add` and `clusterctl remove` do to a configuration's text.
#include "config/edit/edits.hpp"

#include "config/parse.hpp"
#include "config/profiles/shipped.hpp"

#include <gmock/gmock.h>

namespace clusterd::editing {
namespace {

using testing::HasSubstr;
using testing::Not;
using Kind = Addition::Kind;

std::string cluster(std::string const& groups) {
    return "<?xml version='1.0'?>\n<!-- <group name=\"web\"> is ours -->\n<cluster name='shop'>\n"
           "  <node name='alpha'><link address='10.0.0.11'/></node>\n  <node name='beta'><link address='10.0.0.12'/></node>\n"
           "  <quorum disk='/dev/quorum'/>\n" +
           groups + "</cluster>\n";
}

std::string web_group(std::string const& more = "") {
    return "  <group name='web' description='a > b'>\n    <ip-address name='web-ip' address='10.0.0.100/24'/>  <!-- </group> -->\n"
           "    <filesystem name='data' device='/dev/sdb' mount='/srv' type='ext4' protection='permit'/>\n" +
           more + "  </group>\n";
}

std::string dummies(std::string const& resources) {
    return cluster("  <group name='g'>\n" + resources + "  </group>\n");
}

// The new text, which must be valid, or the refusal.
std::string outcome_of(Result<Edit> const& edit) {
    if (!edit) return "refused: " + edit.error();
    ParseResult const parsed = parse_config(edit->xml, "");
    EXPECT_TRUE(parsed.spec) << edit->xml << parsed.problems.front().message;
    return edit->xml;
}

std::string added(std::string const& xml, Addition addition) {
    if (addition.subject == "nginx") addition.profile = shipped_profiles().at("nginx.xml");
    return outcome_of(with_addition(xml, parse_config(xml, "").spec.value(), addition));
}

std::string removed(std::string const& xml, std::string const& name, Dependents dependents = Dependents::refuse) {
    return outcome_of(with_removal(xml, name, dependents));
}

TEST(Add, AServiceJoinsTheOnlyGroupAndNothingElseChanges) {
    EXPECT_EQ(added(cluster(web_group()), {.subject = "nginx"}),
              cluster(web_group("    <service name=\"nginx\" unit=\"nginx.service\" stop-signal=\"TERM\" "
                                "depends=\"web-ip data\"/>\n")));
}

TEST(Add, AServiceWithANewAddressGetsItsOwnGroup) {
    EXPECT_EQ(added(cluster(web_group()), {.subject = "nginx", .address = "10.0.0.101", .health_url = "http://10.0.0.101/?a&b"}),
              cluster(web_group() + R"(  <group name="nginx">
    <ip-address name="nginx-ip" address="10.0.0.101/24"/>
    <service name="nginx-server" unit="nginx.service" stop-signal="TERM" depends="nginx-ip">
      <health type="http" url="http://10.0.0.101/?a&amp;b"/>
    </service>
  </group>
)"));
}

TEST(Add, AProfileSuppliesTheCheckAndTheStopUnlessTheUserDoes) {
    std::string const xml = cluster(web_group());
    Addition shop{.subject = "shop", .listeners = {{"", 22}, {"", 8080}}};
    shop.profile = *parse_profile(R"(<application units="shop.service"><stop signal="INT" timeout="2min"/>
        <health type="http" url="http://{address}:8080/up" body="ok"/></application>)");
    EXPECT_THAT(added(xml, shop), HasSubstr(R"(stop-signal="INT" offline-timeout="2min" depends="web-ip data">
      <health type="http" url="http://10.0.0.100:8080/up" body="ok" every="15s"/>
    </service>)"));
    shop.address = "fd00::1/64";
    EXPECT_THAT(added(xml, shop), HasSubstr("http://[fd00::1]:8080/up"));
    shop.port = 22;
    shop.attributes = {{"stop-signal", "QUIT"}};
    EXPECT_THAT(added(xml, shop), testing::AllOf(HasSubstr(R"(port="22")"), Not(HasSubstr("/up")), Not(HasSubstr("INT"))));
}

TEST(Add, AProfilesCheckWithoutAPortComesInAddition) {
    std::string const xml = cluster(web_group());
    Addition names{.subject = "names", .listeners = {{"", 853}}};
    names.profile = *parse_profile(R"(<application units="names.service"><health type="dns" name="a.test"/></application>)");
    EXPECT_THAT(added(xml, names), testing::AllOf(HasSubstr(R"(type="dns" address="10.0.0.100")"), HasSubstr(R"(port="853")")));
    names.port = 0;
    EXPECT_THAT(added(xml, names), Not(HasSubstr("<health")));
}

TEST(Add, AmongSeveralGroupsTheAddressOrTheUserChooses) {
    std::string const other = "  <group name='mail'><dummy name='d'/></group>\n";
    std::string const xml = cluster(web_group() + other);
    EXPECT_THAT(added(xml, {.subject = "nginx"}), HasSubstr("--group (web, mail)"));
    EXPECT_THAT(added(xml, {.subject = "nginx", .address = "10.0.0.100"}),
                HasSubstr("depends=\"web-ip data\"/>\n  </group>\n" + other));
    EXPECT_THAT(added(xml, {.subject = "nginx", .group = "mail", .address = "10.0.0.100"}),
                HasSubstr("needs web-ip of the group web"));
    EXPECT_THAT(added(xml, {.subject = "postfix@-", .group = "mail"}),
                HasSubstr("<dummy name='d'/>\n    <service name=\"postfix\" unit=\"postfix@-.service\"/>\n  </group>"));
}

TEST(Add, AShareKeepsItsDirectorysLettersAndCanBeRemovedAgain) {
    std::string const xml =
        added(cluster(web_group()), {.kind = Kind::share, .subject = "/srv/Büro Daten", .attributes = {{"protocol", "smb"}}});
    EXPECT_THAT(xml, HasSubstr(R"(name="B-ro-Daten" path="/srv/Büro Daten" protocol="smb" share="Büro Daten")"));
    EXPECT_THAT(xml, HasSubstr(R"(depends="B-ro-Daten")"));
    EXPECT_THAT(removed(xml, "B-ro-Daten"), testing::AllOf(HasSubstr("name='web-ip'"), Not(HasSubstr("Daten"))));
    EXPECT_THAT(removed(xml, "data"), HasSubstr("data is still needed"));
}

TEST(Add, AShareDependsOnTheFilesystemThatHoldsIt) {
    Addition share{.kind = Kind::share, .subject = "/srv/data/", .attributes = {{"protocol", "smb"}}, .address = "10.0.0.102"};
    EXPECT_EQ(added(cluster(web_group()), share),
              cluster(web_group(R"(    <file-share name="data-share" path="/srv/data" protocol="smb" share="data" depends="data"/>
    <ip-address name="web-ip-2" address="10.0.0.102/24" depends="data-share"/>
)")));
    share.subject = "/srv2/docs";
    std::string const xml = cluster(web_group());
    EXPECT_THAT(with_addition(xml, *parse_config(xml, "").spec, share)->notes.at(0),
                HasSubstr("is on no filesystem of the cluster"));
}

TEST(Add, TheNextServiceBuildsOnAMirror) {
    std::string xml = added(cluster(web_group()), {.kind = Kind::mirror,
                                                   .subject = "/var/git",
                                                   .group = "git",
                                                   .attributes = {{"device", "/dev/drbd0"}, {"type", "ext4"}},
                                                   .drbd = "git"});
    EXPECT_THAT(xml, HasSubstr(R"(name="git-data" mount="/var/git" device="/dev/drbd0" type="ext4" depends="git-disk")"));
    xml = added(xml, {.subject = "gitea", .address = "10.0.0.102"});
    EXPECT_THAT(xml, HasSubstr(R"(unit="gitea.service" depends="git-data git-ip")"));
    EXPECT_THAT(added(xml, {.subject = "cups", .address = "10.0.0.103"}), HasSubstr(R"(<group name="cups">)"));
}

TEST(Add, TheAddressOfADatabaseFollowsThePrimary) {
    for (std::string const server : {"postgres", "mariadb", "redis"}) {
        Addition database{
            .kind = Kind::database, .subject = server, .attributes = {{"password-file", "/p"}}, .address = "10.0.0.103"};
        if (server == "postgres") database.attributes.emplace_back("cluster", "15/main");
        std::string const xml = added(cluster(web_group()), database);
        EXPECT_THAT(xml, HasSubstr("<group name=\"" + server + "\">"));
        EXPECT_THAT(xml, HasSubstr("address=\"10.0.0.103/24\" depends=\"" + server + "-db\""));
        EXPECT_EQ(added(xml, database), xml);
    }
}

TEST(Add, AnAddressTakesItsPrefixLengthFromAKnownSubnet) {
    Addition address{.kind = Kind::address, .subject = "192.168.7.9"};
    EXPECT_THAT(added(cluster(""), address), HasSubstr("Add the prefix length"));
    address.local_subnets = {*parse_address_prefix("192.168.4.1/22")};
    EXPECT_THAT(added(cluster(""), address), HasSubstr("<ip-address name=\"main-ip\" address=\"192.168.7.9/22\"/>"));
}

TEST(Add, ARepetitionChangesNothingAndOtherSettingsAreRefused) {
    Addition service{.subject = "nginx", .address = "10.0.0.101"};
    std::string const xml = added(cluster(web_group()), service);
    EXPECT_EQ(added(xml, service), xml);
    service.attributes = {{"stop-signal", "INT"}};
    EXPECT_THAT(added(xml, service), HasSubstr("with other settings"));
    EXPECT_THAT(added(xml, {.subject = "other", .name = "alpha"}), HasSubstr("already in use"));
    EXPECT_THAT(added(xml, {.subject = "other", .group = "data"}), HasSubstr("is not a group"));
}

TEST(Add, AServiceIsCheckedOnItsLowestPortAtItsAddress) {
    std::string const xml = cluster(web_group());
    EXPECT_THAT(added(xml, {.subject = "nginx", .listeners = {{"", 443}, {"", 80}}}),
                HasSubstr(R"(url="http://10.0.0.100/" status="200-599")"));
    Addition service{.subject = "slapd", .listeners = {{"127.0.0.1", 25}, {"0.0.0.0", 389}, {"", 40000}}};
    EXPECT_THAT(added(xml, service), HasSubstr(R"(type="tcp" address="10.0.0.100" port="389")"));
    EXPECT_THAT(added(xml, {.subject = "a", .address = "fd00::9/64", .listeners = service.listeners}), Not(HasSubstr("<health")));
    service.depends = "";
    EXPECT_THAT(added(xml, service), Not(HasSubstr("<health")));
    EXPECT_THAT(added(xml, {.subject = "a", .port = 0, .listeners = {{"", 80}}}), Not(HasSubstr("<health")));
    EXPECT_THAT(added(xml, {.subject = "a", .listeners = {{"", 40000}}}), Not(HasSubstr("<health")));
}

TEST(Add, ARepetitionAcceptsAServiceOfAnEarlierVersion) {
    std::string const xml = cluster(web_group("<service name='nginx' unit='nginx.service' depends='web-ip data'/>"));
    EXPECT_EQ(added(xml, {.subject = "nginx", .preferred = "beta", .listeners = {{"", 80}}}), xml);
    EXPECT_THAT(added(xml, {.subject = "nginx", .port = 80}), HasSubstr("with other settings"));
}

TEST(Add, UserTextStaysText) {
    std::string const text = "/srv/a\"/><dummy name='x'/>&amp; --> $(id) ";
    std::string const xml =
        added(cluster(web_group()), {.kind = Kind::share, .subject = text, .attributes = {{"protocol", "smb"}, {"share", "s"}}});
    auto const resources = parse_config(xml, "").spec.value().groups.at(0).resources;
    ASSERT_EQ(resources.size(), 3U);
    EXPECT_EQ(resources.back().attributes.at("path"), text);
    EXPECT_THAT(added(xml, {.subject = "a", .attributes = {{"x='1' y", "2"}}}), HasSubstr("--set cannot set"));
}

TEST(Add, TabsAndWindowsLineEndsAreKept) {
    EXPECT_THAT(added(cluster("\t<group name='g'>\r\n\t\t<dummy name='d'/>\r\n\t</group>\r\n"), {.subject = "a"}),
                HasSubstr("<dummy name='d'/>\r\n\t\t<service name=\"a\" unit=\"a.service\"/>\r\n\t</group>\r\n"));
}

TEST(Remove, UndoesAnAddition) {
    std::string const xml = cluster(web_group());
    EXPECT_EQ(removed(added(xml, {.subject = "nginx", .health_url = "http://10.0.0.100/"}), "nginx"), xml);
    EXPECT_EQ(removed(added(xml, {.subject = "nginx", .address = "10.0.0.101"}), "nginx"), xml);
    EXPECT_THAT(removed(xml, "web-ip"), HasSubstr("'a > b'>\n    <!-- </group> -->\n"));
    EXPECT_THAT(removed(xml, "alpha"), HasSubstr("there is no group or resource"));
}

TEST(Remove, DependentsAreNamedKeptOrRemoved) {
    std::string const xml = dummies(
        "    <dummy name='a'/>\n    <dummy name='b' depends='a'/>\n    <dummy name='c' depends='b'/>\n"
        "    <dummy name='d' depends='a and (c or a)'/>\n");
    EXPECT_THAT(removed(xml, "b"), HasSubstr("the resource c has depends=\"b\""));
    EXPECT_EQ(
        removed(xml, "b", Dependents::keep),
        dummies("    <dummy name='a'/>\n    <dummy name='c' depends='a'/>\n    <dummy name='d' depends='a and (c or a)'/>\n"));
    EXPECT_EQ(removed(xml, "b", Dependents::remove), dummies("    <dummy name='a'/>\n    <dummy name='d' depends='a'/>\n"));
    EXPECT_THAT(removed(xml, "a", Dependents::keep), HasSubstr("<dummy name='b'/>"));
    EXPECT_EQ(removed(xml, "a", Dependents::remove), cluster(""));
}

TEST(Remove, AlternativesKeepTheirParentheses) {
    std::string const xml = dummies(
        "<dummy name='a'/><dummy name='b'/><dummy name='c'/><dummy name='d'/>"
        "<dummy name='e' depends='d (a or b or c)'/>\n");
    EXPECT_THAT(removed(xml, "a", Dependents::keep), HasSubstr("depends='d (b or c)'"));
}

TEST(Remove, AnotherGroupOnlyLosesItsRelation) {
    std::string const xml = cluster(web_group() + "  <group name='mail' after='web'><dummy name='d'/></group>\n");
    EXPECT_THAT(removed(xml, "web"), HasSubstr("the group mail has after=\"web\""));
    EXPECT_EQ(removed(xml, "web", Dependents::remove), cluster("  <group name='mail'><dummy name='d'/></group>\n"));
    EXPECT_THAT(removed(xml, "d"), Not(HasSubstr("mail")));
}

}  // namespace
}  // namespace clusterd::editing

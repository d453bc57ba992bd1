#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::safeguard_tests {
namespace {

using testing::ElementsAre;

std::string pair_with(std::string const& resources) {
    return R"(<cluster name="c"><node name="a"><link address="10.0.0.1"/></node><node name="b"><link address="10.0.0.2"/></node>
              <quorum disk="/dev/q"/><group name="g"><ip-address name="ip" address="10.0.0.9/24"/>)" +
           resources + "</group></cluster>";
}

std::string filesystem_at(std::string const& name, std::string const& mount, std::string const& more = "") {
    return R"(<filesystem type="ext4" protection="permit" name=")" + name + R"(" device="/dev/)" + name + R"(" mount=")" + mount +
           "\" " + more + "/>";
}

struct Parsed {
    explicit Parsed(std::string const& resources) : result(parse_config(pair_with(resources), "f")), spec(result.spec.value()) {}

    ResourceSpec const& operator[](std::string const& name) const { return *find_by_name(spec, name).resource; }
    std::string value(std::string const& name, std::string const& attribute) const {
        return Attributes((*this)[name].attributes).text(attribute);
    }
    std::set<std::string> needs(std::string const& name) const {
        std::set<std::string> names = with_dependencies(spec.groups[0], name);
        names.erase(name);
        return names;
    }

    ParseResult result;
    Spec spec;
};

std::string short_resources() {
    return filesystem_at("fs", "/srv/x") + R"(<data name="d" path="/var/lib/d" storage="fs"/>
        <service name="s" unit="s.service"><health type="tcp" address="127.0.0.1" port="1"/></service>
        <file-share name="share" protocol="smb" path="/srv/x/share"/>)";
}

TEST(Safeguards, ShortXmlGetsThemAll) {
    Parsed const parsed(short_resources());
    EXPECT_TRUE(parsed.result.problems.empty());
    EXPECT_TRUE(can_be_held(parsed["s"]));
    EXPECT_TRUE(stays_with_its_fault(parsed["s"]));
    EXPECT_EQ(parsed["s"].health[0].attributes.at("patience"), "30s");
    EXPECT_EQ(parsed.value("d", "seal"), "yes");
    EXPECT_EQ(parsed.value("fs", "seal"), "yes");
    EXPECT_TRUE(is_on_group_storage(parsed["share"]));
    EXPECT_TRUE(parsed["share"].traits.only_delays_address);
}

TEST(Safeguards, DoNotDependOnTheAttributeDefaults) {
    for (std::string const value : {"0.5", "0.6", "0.7"}) {
        std::string const xml = pair_with(short_resources()).insert(std::size("<cluster"), "defaults='" + value + "' ");
        EXPECT_EQ(parse_config(xml, "f").spec, Parsed(short_resources()).spec) << value;
    }
}

TEST(Safeguards, WrittenValuesWin) {
    Parsed const parsed(filesystem_at("fs", "/srv/x", R"(seal="no")") + R"(
        <service name="s" unit="s.service" manual-stop="undo" fault-follows="move">
          <health type="tcp" address="127.0.0.1" port="1" timeout="300ms"/></service>)");
    EXPECT_FALSE(can_be_held(parsed["s"]) || stays_with_its_fault(parsed["s"]));
    EXPECT_FALSE(parsed["s"].health[0].attributes.contains("patience"));
    EXPECT_EQ(parsed.value("fs", "seal"), "no");
}

TEST(Safeguards, UsersStartAfterTheirFilesystem) {
    Parsed const parsed(filesystem_at("inner", "/srv/x/inner") + filesystem_at("x", "/srv/x") + filesystem_at("xy", "/srv/xy") + R"(
        <service name="silent" unit="silent.service"/><service name="chosen" unit="chosen.service" depends="xy"/>
        <service name="samba" unit="smbd.service"/><process name="named" command="/bin/p --dir=/srv/x/p"/>
        <file-share name="share" protocol="smb" path="/srv/xy/share"/>)");
    EXPECT_THAT(parsed.needs("inner"), ElementsAre("x"));
    EXPECT_THAT(parsed.needs("silent"), ElementsAre("inner", "x", "xy"));
    EXPECT_THAT(parsed.needs("chosen"), ElementsAre("xy"));
    EXPECT_THAT(parsed.needs("named"), ElementsAre("x"));
    EXPECT_THAT(parsed.needs("share"), ElementsAre("xy"));
    EXPECT_THAT(parsed.needs("samba"), ElementsAre());
}

TEST(Safeguards, UsersAlsoWaitForTheFilesystemsBelowTheirPath) {
    Parsed const parsed(filesystem_at("x", "/srv/x") + filesystem_at("inner", "/srv/x/docs/inner") +
                        filesystem_at("optional", "/srv/x/docs/optional", R"(affects-group="no")") + R"(
        <file-share name="above" protocol="smb" path="/srv/x/docs"/><file-share name="beside" protocol="smb" path="/srv/x/doc"/>
        <process name="named" command="/bin/p --root=/srv/x/docs/ -v"/><process name="elsewhere" command="/bin/p /srv/x/docs/a"/>
        <service name="chosen" unit="chosen.service" depends="x"/>)");
    for (char const* const name : {"above", "named", "chosen"}) EXPECT_THAT(parsed.needs(name), ElementsAre("inner", "x")) << name;
    for (char const* const name : {"beside", "elsewhere"}) EXPECT_THAT(parsed.needs(name), ElementsAre("x")) << name;
}

TEST(Safeguards, WhatProvidesAFilesystemDoesNotWaitForOne) {
    Parsed const parsed(R"(<service name="iscsi" unit="login.service"/>)" + filesystem_at("x", "/srv/x", R"(depends="iscsi")") +
                        filesystem_at("y", "/srv/y"));
    EXPECT_THAT(parsed.needs("iscsi"), ElementsAre());
}

TEST(Safeguards, OnlyAnApplicationsOwnOutermostMountPointIsSealed) {
    Parsed const parsed(filesystem_at("x", "/srv/x") + filesystem_at("inner", "/srv/x/inner") + filesystem_at("homes", "/home") +
                        filesystem_at("volume", "/var/lib/clusterd-data/volumes/g"));
    EXPECT_EQ(parsed.value("x", "seal"), "yes");
    for (char const* const name : {"inner", "homes", "volume"}) EXPECT_EQ(parsed.value(name, "seal"), "") << name;
    EXPECT_FALSE(parse_config(pair_with(filesystem_at("homes", "/home", R"(seal="yes")")), "f").spec);
}

TEST(Safeguards, TheOrderOfFilesystemsNeverRefusesAWrittenOrder) {
    Parsed const parsed(filesystem_at("inner", "/srv/a/b") + R"(<data name="d" path="/var/lib/x" storage="inner"/>)" +
                        filesystem_at("outer", "/srv/a", R"(depends="d")"));
    EXPECT_TRUE(parsed["inner"].depends.children.empty());
}

TEST(Safeguards, ALineBreakSeparatesTheSettingsOfAShare) {
    std::string const share = filesystem_at("fs", "/srv/x") +
                              R"(<file-share name="share" protocol="smb" path="/srv/x" depends="fs" options="create mask = 0660
                                 veto files = /a/
                                   /b/;
                                 hide dot files = no"/>)";
    EXPECT_EQ(Parsed(share).value("share", "options"), "create mask = 0660; veto files = /a/ /b/; hide dot files = no");

    std::string const refused =
        pair_with("<file-share name='share' protocol='smb' path='/srv' options='hide files = a\npath = /b'/>");
    EXPECT_FALSE(parse_config(refused, "f").spec);
    auto const stored = parse_config(refused, "f", Standing::counts).spec;
    ASSERT_TRUE(stored);
    EXPECT_EQ(find_by_name(*stored, "share").resource->attributes.at("options"), "hide files = a path = /b");
}

}  // namespace
}  // namespace clusterd::safeguard_tests

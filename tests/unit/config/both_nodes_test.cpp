// The rules for clones, replicated resources and follows-replica.
#include "clusterd/core/model/warm.hpp"
#include "files.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

using testing::HasSubstr;

std::string problems_of_groups(std::string const& groups) {
    return test::told(parse_config(test::cluster(groups), "f.xml"));
}

std::string problems_of_group(std::string const& resources) {
    return problems_of_groups("<group name='g'>" + resources + "</group>");
}

std::string replicated_server(std::string const& name, std::string const& more = {}) {
    std::string const port = std::to_string(6000 + name.size());
    return "<redis name='" + name + "' data='/srv/" + name + "' port='" + port + "' " + more + "/>";
}

TEST(BothNodes, EveryTypeThatRunsAProgramCanBeAClone) {
    auto const result = parse_config(test::group("<process name='p' command='/bin/a' runs='both'/>"
                                                 "<service name='u' unit='a.service' runs='both' depends='p'/>"
                                                 "<script name='s' start='/a' stop='/b' status='/c' runs='both'/>"
                                                 "<ocf name='o' agent='heartbeat:Dummy' runs='both'/>"
                                                 "<dummy name='d' runs='both'/>"),
                                     "f.xml");
    ASSERT_TRUE(result.spec) << test::told(result);
    for (ResourceSpec const& resource : result.spec->groups[0].resources) EXPECT_TRUE(is_clone(resource)) << resource.name;
}

TEST(BothNodes, AResourceWithoutTheAttributeKeepsItsAttributes) {
    auto const spec = parse_config(test::group("<dummy name='d'/><dummy name='e' runs='owner'/>"), "f.xml").spec;
    ASSERT_TRUE(spec);
    EXPECT_FALSE(spec->groups[0].resources[0].attributes.contains("runs"));
    EXPECT_FALSE(is_clone(spec->groups[0].resources[1]));
}

TEST(BothNodes, ACloneDependsOnlyOnClones) {
    std::string const address = "<ip-address name='ip' address='10.0.0.9/24' interface='eth0'";
    EXPECT_EQ(problems_of_group(address + " depends='c'/><dummy name='c' runs='both'/>"), "");
    std::string const on_address =
        problems_of_group(address + "/><dummy name='c' runs='both' depends='ip'/><dummy name='d' depends='c'/>");
    EXPECT_THAT(on_address, HasSubstr("the resource depends on \"ip\" (ip-address)"));
    EXPECT_EQ(std::ranges::count(on_address, '\n'), 1) << on_address;
    EXPECT_THAT(problems_of_group("<process name='w' command='/a' warm='yes'/><dummy name='c' runs='both' depends='w'/>"),
                HasSubstr("may depend only on"));
    EXPECT_THAT(problems_of_groups("<group name='g' order='listed'><dummy name='d'/><dummy name='c' runs='both'/></group>"),
                HasSubstr("list this resource first"));
}

TEST(BothNodes, AGroupHasOneReplicatedResourceAndMayHaveMirrors) {
    EXPECT_EQ(problems_of_group(replicated_server("db") + "<dummy name='d' depends='db'/><dummy name='c' runs='both'/>"), "");
    EXPECT_THAT(problems_of_group(replicated_server("db") + replicated_server("db2")), HasSubstr("can have only one"));
    EXPECT_EQ(problems_of_group(replicated_server("db") + "<mirror name='m' drbd='r0'/>"), "");
    EXPECT_THAT(problems_of_groups("<group name='g'>" + replicated_server("r0") +
                                   "</group><group name='h'><mirror name='m' drbd='r0'/></group>"),
                HasSubstr("also the DRBD name"));
}

TEST(BothNodes, AReplicatedResourceHasNoDependencyAndAnExistingLink) {
    EXPECT_THAT(problems_of_group("<dummy name='d'/>" + replicated_server("db", "depends='d'")),
                HasSubstr("cannot depend on \"d\""));
    EXPECT_THAT(problems_of_group(replicated_server("db", "link='2'")), HasSubstr("there is no link 2"));
    EXPECT_THAT(problems_of_group(replicated_server("db") + "<process name='w' command='/a' warm='yes' depends='db'/>"),
                HasSubstr("which is not warm"));
}

TEST(BothNodes, AGroupFollowsAReplicatedResourceOfAnotherGroup) {
    auto const with_follower = [](std::string const& attributes, std::string const& resource = "<dummy name='d'/>") {
        return "<group name='reads' " + attributes + ">" + resource + "</group><group name='g'>" + replicated_server("cache") +
               "</group>";
    };
    auto const result = parse_config(test::cluster(with_follower("follows-replica='cache'")), "f.xml");
    ASSERT_EQ(test::told(result), "");
    EXPECT_EQ(result.spec->groups[0].follows_replica, "cache");
    EXPECT_THAT(problems_of_groups(with_follower("follows-replica='cach'")), HasSubstr("did you mean \"cache\""));
    EXPECT_THAT(problems_of_groups(with_follower("follows-replica='g'")), HasSubstr("is not a replicated resource"));
    EXPECT_THAT(problems_of_groups(with_follower("follows-replica='db'", replicated_server("db"))), HasSubstr("is in this group"));
    EXPECT_THAT(problems_of_groups(with_follower("follows-replica='cache'", replicated_server("db"))), HasSubstr("of its own"));
    EXPECT_THAT(problems_of_groups(with_follower("follows-replica='cache' preferred='beta'")),
                HasSubstr("Remove the attribute 'preferred'"));
}

}  // namespace
}  // namespace clusterd

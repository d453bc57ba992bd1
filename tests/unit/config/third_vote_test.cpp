// The element <quorum> with etcd, fence devices or a gateway, and the attribute shares-data.
#include "clusterd/core/model/third_vote.hpp"

#include "config/parse.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

constexpr char address_group[] = "<group name='web'><ip-address name='ip' address='192.0.2.100/24' interface='eth0'/></group>";
constexpr char fence_for_alpha[] = "<fence name='fa' node='alpha' agent='fence_ipmilan'/>";
constexpr char fence_for_beta[] = "<fence name='fb' node='beta' agent='fence_ipmilan'/>";

ParseResult pair_with_vote(std::string const& elements) {
    return parse_config(
        "<cluster name='c'><node name='alpha'><link address='192.0.2.1'/></node>"
        "<node name='beta'><link address='192.0.2.2'/></node>" +
            elements + "</cluster>",
        "f.xml");
}

std::string vote_problems(std::string const& elements) {
    std::string all;
    for (Problem const& problem : pair_with_vote(elements).problems) all += format(problem, "f.xml") + "\n";
    return all;
}

ThirdVote parsed_vote(std::string const& elements) {
    return third_vote_of(pair_with_vote(elements).spec.value());
}

TEST(ThirdVote, EachKindIsRecognised) {
    EXPECT_EQ(parsed_vote(""), ThirdVote::none);
    EXPECT_EQ(parsed_vote("<quorum disk='/dev/q'/>"), ThirdVote::disk);
    EXPECT_EQ(parsed_vote("<quorum url='https://w/c'/>"), ThirdVote::witness);
    EXPECT_EQ(parsed_vote("<quorum gateway='192.0.2.254'/>"), ThirdVote::gateway);
    EXPECT_EQ(parsed_vote(std::string("<quorum fence='yes'/>") + fence_for_alpha + fence_for_beta), ThirdVote::fence);
    EXPECT_EQ(pair_with_vote("<quorum etcd=' http://a:2379  http://b:2379'/>").spec.value().quorum_disk,
              "etcd:http://a:2379 http://b:2379");
}

TEST(ThirdVote, MistakesAreNamed) {
    using ::testing::HasSubstr;
    EXPECT_THAT(vote_problems("<quorum fence='yes' gateway='192.0.2.254'/>"), HasSubstr("set exactly one"));
    EXPECT_THAT(vote_problems(std::string("<quorum fence='yes'/>") + fence_for_alpha), HasSubstr("add <fence node=\"beta\""));
    EXPECT_THAT(
        vote_problems(std::string("<quorum fence='yes'/><fence name='s' node='beta' agent='fence_scsi'/>") + fence_for_alpha),
        HasSubstr("cuts only storage access"));
    EXPECT_THAT(vote_problems(std::string("<quorum gateway='192.0.2.254'/>") + fence_for_alpha), HasSubstr("cannot be combined"));
    EXPECT_THAT(vote_problems("<quorum gateway='192.0.2.2'/>"), HasSubstr("is an address of this cluster"));
    EXPECT_THAT(vote_problems(std::string("<quorum gateway='192.0.2.100'/>") + address_group), HasSubstr("is an address of this"));
    EXPECT_THAT(vote_problems("<quorum etcd='http://a http://a'/>"), HasSubstr("listed twice"));
    EXPECT_THAT(vote_problems("<quorum etcd='http://a http://u:secret@b'/>"),
                ::testing::AllOf(HasSubstr("attribute 'etcd'"), ::testing::Not(HasSubstr("u:secret"))));
}

TEST(ThirdVote, OnlyGroupsWithAnAddressAndWithoutDataFailOverOnTheGateway) {
    std::string const elements =
        std::string("<quorum gateway='192.0.2.254'/>") + address_group +
        "<group name='db' shares-data='yes'><ip-address name='db-ip' address='192.0.2.101/24' interface='eth0'/></group>"
        "<group name='job'><dummy name='work'/></group>";
    Spec const spec = pair_with_vote(elements).spec.value();
    EXPECT_TRUE(fails_over_on_gateway(spec.groups[0]));
    EXPECT_FALSE(fails_over_on_gateway(spec.groups[1]));
    EXPECT_FALSE(fails_over_on_gateway(spec.groups[2]));
    EXPECT_THAT(vote_problems(elements), ::testing::HasSubstr("<group name=\"job\">: with a gateway as the third vote"));
    EXPECT_THAT(vote_problems(elements), ::testing::Not(::testing::HasSubstr("<group name=\"db\">")));
}

TEST(ThirdVote, OcfAgentsThatWriteSharedDataDoNotFailOverOnTheGateway) {
    auto const fails_over = [](std::string const& attributes) {
        std::string const elements =
            "<quorum gateway='192.0.2.254'/><group name='g'><ip-address name='ip' address='192.0.2.100/24' interface='eth0'/><ocf "
            "name='o' " +
            attributes + "/></group>";
        bool const result = fails_over_on_gateway(pair_with_vote(elements).spec.value().groups[0]);
        EXPECT_EQ(vote_problems(elements).find("uses shared or replicated data") == std::string::npos, result) << attributes;
        return result;
    };
    for (char const* agent : {"Filesystem", "LVM-activate", "exportfs", "iSCSITarget", "VirtualDomain", "sg_persist", "pgsql"})
        EXPECT_FALSE(fails_over(std::string("agent='heartbeat:") + agent + "'")) << agent;
    EXPECT_FALSE(fails_over("agent='heartbeat:Filesystem' protection='permit'"));
    EXPECT_FALSE(fails_over("agent='site:unknown' protection='permit'"));
    EXPECT_TRUE(fails_over("agent='heartbeat:Route' protection='permit'"));
    EXPECT_TRUE(fails_over("agent='heartbeat:nginx'"));
}

}  // namespace
}  // namespace clusterd

#include "clusterd/features/tunnel/model/link_silence.hpp"
#include "clusterd/features/tunnel/model/replication_flows.hpp"
#include "clusterd/features/tunnel/model/tunnel_course.hpp"
#include "clusterd/features/tunnel/model/tunnel_rules.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::tunnel::tests {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Both nodes have a database and a mirror in clear text, whose tests have passed.
struct TunnelCourse : testing::Test {
    void exchange() {
        for (int round = 0; round < 4; ++round) {
            advance(alpha, beta, facts);
            advance(beta, alpha, facts);
            facts.trial_is_over = false;
        }
    }

    TunnelState alpha{.flows = {{.resource = "db", .port = 5432}, {.resource = "disk", .port = 7789, .is_mirror = true}},
                      .device = TunnelDevice::kernel,
                      .passed = {5432, 7789}};
    TunnelState beta = alpha;
    CourseFacts facts{.has_all_votes = true};
};

TEST_F(TunnelCourse, OnePortIsTriedAtATime) {
    exchange();
    EXPECT_EQ(alpha.trying, 5432);
    EXPECT_EQ(beta.trying, 5432);
    EXPECT_THAT(alpha.encrypted, IsEmpty());
    facts.trial_is_over = true;
    exchange();
    EXPECT_THAT(beta.encrypted, ElementsAre(5432));
    EXPECT_EQ(alpha.trying, 7789);
    EXPECT_EQ(beta.trying, 7789);
}

TEST_F(TunnelCourse, NothingIsTriedWithoutAllVotes) {
    facts.has_all_votes = false;
    exchange();
    EXPECT_EQ(alpha.trying, 0);
}

TEST_F(TunnelCourse, AResourceInMaintenanceOrWithAnOutdatedCopyWaits) {
    facts.in_maintenance = {"db"};
    facts.outdated = {"disk"};
    exchange();
    EXPECT_EQ(alpha.trying, 0);
    facts.outdated.clear();
    exchange();
    EXPECT_EQ(alpha.trying, 7789);
}

TEST_F(TunnelCourse, BothTestsMustHavePassed) {
    beta.passed = {7789};
    exchange();
    EXPECT_EQ(alpha.trying, 7789);
}

TEST_F(TunnelCourse, AFailedTrialReturnsOnBothNodesAndIsNotRepeated) {
    exchange();
    advance(alpha, beta, {.outdated = {"db"}});
    exchange();
    EXPECT_THAT(alpha.returned, ElementsAre(5432));
    EXPECT_THAT(beta.returned, ElementsAre(5432));
    EXPECT_EQ(alpha.trying, 7789);
    EXPECT_EQ(beta.trying, 7789);
}

TEST_F(TunnelCourse, ANewPortNeedsNoTrial) {
    alpha.flows[1].is_new = true;
    beta.flows.pop_back();
    facts.has_all_votes = false;
    exchange();
    EXPECT_THAT(alpha.encrypted, ElementsAre(7789));
    EXPECT_THAT(beta.encrypted, ElementsAre(7789));
}

TEST_F(TunnelCourse, AMirrorNeverUsesAProcess) {
    beta.device = TunnelDevice::userspace;
    for (ReplicationFlow& flow : alpha.flows) flow.is_new = true;
    exchange();
    EXPECT_THAT(alpha.encrypted, ElementsAre(5432));
    EXPECT_EQ(alpha.trying, 0);
    EXPECT_FALSE(alpha.flows[1].is_new);
}

TEST_F(TunnelCourse, ANewDatabaseWaitsForAMissingDevice) {
    beta.device = TunnelDevice::missing;
    alpha.flows[0].is_new = beta.flows[0].is_new = true;
    exchange();
    EXPECT_THAT(alpha.encrypted, ElementsAre(5432));
    EXPECT_THAT(beta.encrypted, ElementsAre(5432));
}

TEST_F(TunnelCourse, ANewDatabaseNeedsNoDeviceOnAPrivateLinkOrBesideAnOlderNode) {
    alpha.flows[0].is_new = true;
    TunnelState beside_older = alpha;
    advance(beside_older, {.device = TunnelDevice::older}, facts);
    advance(alpha, {.device = TunnelDevice::missing}, {.private_links = {0}});
    for (TunnelState const& state : {alpha, beside_older}) {
        EXPECT_THAT(state.encrypted, IsEmpty());
        EXPECT_FALSE(state.flows[0].is_new);
    }
}

TEST_F(TunnelCourse, AnEncryptedPortOutlastsThePeerAndTheDeviceButNotItsResource) {
    alpha.encrypted = {5432, 7789};
    beta = {.device = TunnelDevice::missing};
    facts.outdated = {"db", "disk"};
    exchange();
    EXPECT_THAT(beta.encrypted, ElementsAre(5432, 7789));
    alpha.flows.pop_back();
    exchange();
    EXPECT_THAT(alpha.encrypted, ElementsAre(5432));
    EXPECT_THAT(beta.encrypted, ElementsAre(5432));
}

struct TunnelLinks : testing::Test {
    void hear(std::initializer_list<int> links, Duration time) {
        for (Instant const end = now + time; now < end; now = now + std::chrono::milliseconds(50))
            if (links.size() > 0)
                silence.hear([links](int link) { return std::ranges::contains(links, link); }, now, std::chrono::milliseconds(300));
    }

    LinkSilence silence{2};
    Instant now = Instant{} + std::chrono::hours(1);
};

TEST_F(TunnelLinks, ALinkThatWasSilentIsAvoidedUntilItIsSteadyOrTheOnlyOne) {
    hear({0, 1}, std::chrono::seconds(1));
    EXPECT_THAT(silence.avoided(), IsEmpty());
    hear({1}, std::chrono::seconds(1));
    hear({0, 1}, std::chrono::seconds(5));
    EXPECT_THAT(silence.avoided(), ElementsAre(0));
    hear({0}, std::chrono::seconds(1));
    EXPECT_THAT(silence.avoided(), ElementsAre(1));
    hear({0, 1}, std::chrono::seconds(11));
    EXPECT_THAT(silence.avoided(), IsEmpty());
}

TEST_F(TunnelLinks, APeersRebootBlamesNoLink) {
    hear({0, 1}, std::chrono::seconds(1));
    hear({}, std::chrono::seconds(30));
    hear({1}, std::chrono::milliseconds(50));
    hear({0, 1}, std::chrono::seconds(1));
    EXPECT_THAT(silence.avoided(), IsEmpty());
}

TEST(TunnelRules, EachFamilyHasItsOwnAndAPrivateLinkHasNoGuard) {
    procedures::TunnelOrder const order{
        .links = {{.own = "10.0.0.1", .peer = "10.0.0.2", .is_private = true}, {.own = "fd00::1", .peer = "fd00::2"}},
        .routed = {5432},
        .guarded = {5432}};
    EXPECT_THAT(rule_selectors(order, true),
                ElementsAre("from fd00::1 to fd00::2 ipproto 6 sport 5432", "from fd00::1 to fd00::2 ipproto 6 sport 7784",
                            "to fd00::2 ipproto 6 dport 5432", "to fd00::2 ipproto 6 dport 7784"));
    EXPECT_THAT(rule_selectors(order, false), Contains("to 10.0.0.2 ipproto 6 dport 5432"));
    EXPECT_THAT(guard_chains(order),
                HasSubstr(R"(iifname != "clusterd0" ip6 saddr fd00::2 ip6 daddr fd00::1 tcp dport { 5432 } drop)"));
    EXPECT_THAT(guard_chains(order), Not(HasSubstr("10.0.0.2")));
}

ParseResult shard_on(std::string const& alphas_link, std::string const& betas_link) {
    return parse_config("<cluster name='c'><node name='a'><link " + alphas_link + "/></node><node name='b'><link " + betas_link +
                            "/></node><quorum disk='/q'/><group name='g'><redis name='r' data='/var/lib/r' port='7001' "
                            "cluster-slots='0-16383' password-file='/etc/clusterd/secrets/r'/></group></cluster>",
                        "f.xml");
}

TEST(TunnelFlows, RedisClusterAlsoHasItsBusAndIsNewUntilItHasACopy) {
    Spec const spec = shard_on("address='10.0.0.1'", "address='10.0.0.2'").spec.value();
    EXPECT_THAT(configured_flows(spec, {}, {}),
                ElementsAre(ReplicationFlow{.resource = "r", .port = 7001, .is_new = true},
                            ReplicationFlow{.resource = "r", .port = 17001, .is_only_for_nodes = true, .is_new = true}));
    Decision decision;
    decision.copies["r"].ids = {1, 0};
    EXPECT_FALSE(configured_flows(spec, decision, {}).at(0).is_new);
    EXPECT_EQ(tunnel_links(spec, NodeIndex::b).at(0).peer, "10.0.0.1");
}

TEST(TunnelFlows, ALinkIsPrivateAtBothEndsOrAtNeither) {
    ParseResult const half = shard_on("address='10.0.0.1' private='yes'", "address='10.0.0.2'");
    EXPECT_FALSE(half.spec);
    EXPECT_THAT(format(half.problems.at(0), "f.xml"), HasSubstr("on both ends of a link"));
    Spec const spec = shard_on("address='10.0.0.1' private='yes'", "address='10.0.0.2' private='yes'").spec.value();
    EXPECT_THAT(tunnel_links(spec, NodeIndex::a), IsEmpty());
}

}  // namespace
}  // namespace clusterd::tunnel::tests

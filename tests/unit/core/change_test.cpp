// Another configuration while the cluster runs: what differs.
#include "clusterd/core/model/change.hpp"
#include "tests/unit/core/policy_world.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(Change, LinesAndNothingElseAreNoDifference) {
    Spec const was = policy::web_spec();
    Spec is = was;
    for (auto& g : is.groups) {
        g.line = g.line + 10;
        for (auto& r : g.resources) r.line = r.line + 10;
    }
    is.version = 2;
    EXPECT_TRUE(compare(was, is).nothing());
}

TEST(Change, WhatIsStartedOtherwiseMakesWay) {
    Spec const was = policy::web_spec();
    Spec is = was;
    policy::spec_of(is, "disk").attributes["device"] = "/dev/sdb";
    policy::spec_of(is, "data").type = "process";
    policy::spec_of(is, "ip").isolate = true;
    policy::spec_of(is, "docs").depends = policy::needs("ip");
    auto const change = compare(was, is);
    EXPECT_THAT(change.replaced, ElementsAre("data", "disk", "docs", "ip"));
    EXPECT_THAT(change.adjusted, IsEmpty());
    EXPECT_THAT(change.groups, ElementsAre("web"));
}

TEST(Change, WhatIsOnlyLookedAfterOtherwiseGoesOn) {
    Spec const was = policy::web_spec();
    Spec is = was;
    policy::spec_of(is, "disk").restart.limit = 9;
    policy::spec_of(is, "data").health.push_back({});
    policy::spec_of(is, "ip").offline_timeout = std::chrono::seconds(1);
    policy::spec_of(is, "server").possible = {true, false};
    auto const change = compare(was, is);
    EXPECT_THAT(change.makes_way(), IsEmpty());
    EXPECT_THAT(change.adjusted, ElementsAre("data", "disk", "ip", "server"));
}

TEST(Change, AGroupsOwnAttributesTouchNoResource) {
    Spec const was = policy::web_spec();
    Spec is = was;
    is.groups[0].priority = 3;
    auto const change = compare(was, is);
    EXPECT_THAT(change.groups, ElementsAre("web"));
    EXPECT_THAT(change.adjusted, IsEmpty());
    EXPECT_FALSE(change.nothing());
}

TEST(Change, DroppedAddedAndInAnotherGroup) {
    Spec const was = policy::web_spec();
    Spec is = was;
    std::erase_if(is.groups[0].resources, [](ResourceSpec const& r) { return r.name == "docs" || r.name == "server"; });
    is.groups.push_back(policy::group("mail", {policy::resource("server"), policy::resource("box")}));
    auto const change = compare(was, is);
    EXPECT_THAT(change.dropped, ElementsAre("docs"));
    EXPECT_THAT(change.added, ElementsAre("box"));
    EXPECT_THAT(change.replaced, ElementsAre("server"));
    EXPECT_THAT(change.makes_way(), ElementsAre("docs", "server"));
    EXPECT_THAT(change.groups, ElementsAre("mail", "web"));
}

TEST(Change, WhatThePairIsBuiltOnIsFixed) {
    Spec const was = policy::web_spec();
    Spec is = was;
    is.cluster = "other";
    is.nodes[1].name = "gamma";
    is.nodes[0].links[0].port = 1;
    is.quorum_disk = "/dev/sdc";
    is.timing.permit *= 2;
    EXPECT_THAT(compare(was, is).fixed, ElementsAre("the cluster's name", "the name of node beta"));
    EXPECT_TRUE(compare(was, is).other_links && compare(was, is).other_quorum && compare(was, is).other_timing);
    EXPECT_TRUE(compare(was, was).fixed.empty());
}

}  // namespace

// The pure parts of a cut-over. The suite `cutover` runs the command.
#include "clusterd/features/setup/model/cutover/pacemaker_state.hpp"
#include "clusterd/features/setup/model/cutover/stages.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd::procedures {
namespace {

constexpr char const* cutover_sample = R"(<cluster name="shop">
  <node name="alpha"><link address="10.0.0.11"/></node>
  <node name="beta"><link address="10.0.0.12"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="web" after="db"><dummy name="server" depends="cache"/><dummy name="cache"/></group>
  <group name="db"><dummy name="store"/></group>
  <group name="front" preferred="alpha" failback="immediate">
    <ip-address name="address" address="10.0.0.100/24"/>
    <hook on="stop" command="/bin/true"/>
  </group>
</cluster>)";

TEST(CutoverStages, RelatedGroupsChangeTogetherAndInOrder) {
    Spec const spec = parse_config(cutover_sample, "sample").spec.value();
    EXPECT_EQ(handover_batches(spec), (std::vector<GroupNames>{GroupNames{"front"}, GroupNames{"db", "web"}}));
    std::string order;
    for (ResourceSpec const& resource : in_start_order(spec, {"db", "web"})) order += resource.name + " ";
    EXPECT_EQ(order, "store cache server ");
    EXPECT_EQ(in_stop_order(spec, {"db", "web"}).front(), "web");
}

TEST(CutoverStages, AGroupStartsWhereItRan) {
    std::string const xml = without_hooks(with_only_groups(with_owners(cutover_sample, {{"front", "beta"}}), {"front"}));
    Spec const spec = parse_config(xml, "stage").spec.value();
    ASSERT_EQ(spec.groups.size(), 1U);
    EXPECT_EQ(spec.groups[0].preferred, NodeIndex::b);
    EXPECT_EQ(spec.groups[0].failback.kind, FailbackSpec::Kind::never);
    EXPECT_TRUE(spec.groups[0].hooks.empty());
}

TEST(CutoverState, PacemakerReportsInstancesAndTroubles) {
    auto const state = parse_pacemaker_state(R"(<pacemaker-result>
      <nodes><node name="alpha.example.org" online="true"/><node name="beta" online="false"/></nodes>
      <resources><resource id="power" resource_agent="stonith:fence_ipmilan"><node name="alpha"/></resource>
      <clone><resource id="db:0" resource_agent="ocf:x:y" role="Master" managed="true"><node name="alpha.example.org"/></resource>
      </clone></resources></pacemaker-result>)");
    ASSERT_TRUE(state);
    EXPECT_EQ(state->running, (std::vector<OldResource>{{"db", "alpha", "ocf:x:y", true}}));
    EXPECT_EQ(state->troubles, std::vector<std::string>{"the node beta is not online"});
    EXPECT_FALSE(parse_pacemaker_state("<pacemaker-result/>"));
}

TEST(CutoverState, ARecordNeedsBothNodes) {
    CutoverRecord record{.manager = "keepalived", .nodes = {{.name = "alpha", .units = {"keepalived.service"}}}};
    EXPECT_FALSE(parse_cutover_record(record_json(record)));
    record.nodes.push_back({.name = "beta", .units = {"keepalived.service"}});
    EXPECT_TRUE(parse_cutover_record(record_json(record)));
}

}  // namespace
}  // namespace clusterd::procedures

// protection="fence" on <ocf>, from the XML to the takeover.
#include "clusterd/simulation/cluster.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

Setup pair_with_container(std::string const& protection) {
    auto config = std::make_shared<Config>();
    config->xml = R"(<cluster name="t"><quorum disk="/dev/quorum"/>
        <node name="alpha"><link address="192.0.2.1"/></node><node name="beta"><link address="192.0.2.2"/></node>
        <fence name="fa" node="alpha" agent="fence_ipmilan"/><fence name="fb" node="beta" agent="fence_ipmilan"/>
        <group name="g" preferred="alpha"><ocf name="app" agent="heartbeat:docker" protection=")" +
                  protection + R"("/></group></cluster>)";
    config->spec = parse_config(config->xml, "test.xml").spec.value();
    config->hash[0] = 1;
    return {.config = config};
}

bool container_runs_on(Cluster const& pair, NodeIndex node) {
    return pair.machine(node).running.at("app").truth == Truth::on;
}

void freeze_owner_while_fencing_fails(Cluster& pair) {
    pair.power_on(NodeIndex::a);
    pair.power_on(NodeIndex::b);
    pair.run_until(10'000 * ms);
    ASSERT_TRUE(container_runs_on(pair, NodeIndex::a));
    pair.conditions.fence_fails = 1;
    pair.freeze(NodeIndex::a, false);
    pair.run_until(70'000 * ms);
}

TEST(OcfBehindAFence, IsTakenOverOnlyAfterTheOwnerIsFenced) {
    Cluster pair(pair_with_container("fence"));
    freeze_owner_while_fencing_fails(pair);
    EXPECT_FALSE(container_runs_on(pair, NodeIndex::b));
    pair.conditions.fence_fails = 0;
    pair.run_until(200'000 * ms);
    EXPECT_TRUE(container_runs_on(pair, NodeIndex::b));
}

TEST(OcfBehindAFence, IsTakenOverAtThePermitsEndIfTheRiskIsAccepted) {
    Cluster pair(pair_with_container("permit"));
    freeze_owner_while_fencing_fails(pair);
    EXPECT_TRUE(container_runs_on(pair, NodeIndex::b));
}

}  // namespace
}  // namespace clusterd::sim

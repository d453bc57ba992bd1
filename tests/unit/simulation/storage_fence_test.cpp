// A fence device that cuts only storage, from the XML to the takeover. The simulator throws if a resource runs on both nodes.
#include "clusterd/simulation/cluster.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

Setup pair_with_fence_scsi(std::uint64_t seed) {
    auto config = std::make_shared<Config>();
    config->xml = R"(<cluster name="t"><quorum disk="/dev/quorum"/><timing profile="wan"/>
        <node name="alpha"><link address="192.0.2.1"/></node><node name="beta"><link address="192.0.2.2"/></node>
        <fence name="fa" node="alpha" agent="fence_scsi"/><fence name="fb" node="beta" agent="fence_scsi"/>
        <group name="g" preferred="alpha">
          <ip-address name="ip" address="192.0.2.100/24" interface="eth0"/>
          <disk name="data" device="/dev/data" protection="fence"/>
        </group>
        <!-- With more groups online, beta claims the quorum disk at once, long before alpha's permit expires. -->
        <group name="h" preferred="beta"><dummy name="one"/></group>
        <group name="i" preferred="beta"><dummy name="two"/></group></cluster>)";
    config->spec = parse_config(config->xml, "test.xml").spec.value();
    config->hash[0] = 1;
    return {.config = config, .seed = seed};
}

TEST(StorageFence, TheOldOwnersAddressIsSilentBeforeTheTakeover) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Cluster pair(pair_with_fence_scsi(seed));
        auto const runs = [&](NodeIndex node, char const* name) { return pair.machine(node).running.at(name).truth == Truth::on; };
        pair.power_on(NodeIndex::a);
        pair.power_on(NodeIndex::b);
        pair.run_until(60'000 * ms);
        ASSERT_TRUE(runs(NodeIndex::a, "ip"));
        pair.conditions.fence = {50 * ms, 500 * ms};
        pair.freeze(NodeIndex::a, false);
        pair.run_until(120'000 * ms);
        EXPECT_TRUE(runs(NodeIndex::b, "ip"));
        EXPECT_TRUE(runs(NodeIndex::b, "data"));
        EXPECT_TRUE(pair.machine(NodeIndex::a).powered);
    }
}

}  // namespace
}  // namespace clusterd::sim

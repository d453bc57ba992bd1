#include "clusterd/features/standby/duty/clients/heartbeat_loss.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"

#include <gtest/gtest.h>

namespace clusterd::clients {
namespace {

class RemoteClients : public testing::Test {
protected:
    bool warns_of_way(std::string const& node, WayKind kind, std::string const& gateway = {}) {
        Verdicts verdicts{plan, notes, NodeIndex::a, node, node == "alpha" ? "beta" : "alpha"};
        Routing routing{.has_default = true};
        routing.ways.push_back({.client = "192.168.7.9", .kind = kind, .static_gateway = gateway});
        judge_network(verdicts, {.routing = {routing}});
        return !verdicts.found.empty();
    }

    bool warns_of(Port port) {
        Verdicts verdicts{plan, notes};
        port.address = "10.0.0.100";
        port.to_floating = {Response::open, true};
        judge_ports(verdicts, {port});
        return !verdicts.found.empty();
    }

    bool warns_of_firewall(bool admits_known, bool admits_anyone) {
        Port port;
        port.owner_admits = {{"192.168.7.9", admits_known, admits_known}, {any_client, admits_anyone, admits_anyone}};
        return warns_of(port);
    }

    SurveyPlan plan{.tests_routes = true};
    Notes notes;
};

TEST_F(RemoteClients, ARouteIsJudgedByWhatHasWorked) {
    EXPECT_FALSE(warns_of_way("beta", WayKind::direct));
    EXPECT_FALSE(warns_of_way("alpha", WayKind::gateway));
    EXPECT_TRUE(warns_of_way("beta", WayKind::direct));
    EXPECT_TRUE(warns_of_way("beta", WayKind::discarded));
    EXPECT_FALSE(warns_of_way("beta", WayKind::elsewhere));
    EXPECT_TRUE(warns_of_way("alpha", WayKind::elsewhere));
}

TEST_F(RemoteClients, ANewGatewayIsUsualOnceBothNodesHaveIt) {
    EXPECT_FALSE(warns_of_way("alpha", WayKind::gateway, "10.0.0.1"));
    EXPECT_FALSE(warns_of_way("beta", WayKind::gateway, "10.0.0.1"));
    EXPECT_TRUE(warns_of_way("beta", WayKind::gateway, "10.0.0.2"));
    EXPECT_FALSE(warns_of_way("alpha", WayKind::gateway, "10.0.0.2"));
    EXPECT_FALSE(warns_of_way("beta", WayKind::gateway, "10.0.0.2"));
}

TEST_F(RemoteClients, AFirewallMayBeNarrowedToTheKnownClients) {
    EXPECT_FALSE(warns_of_firewall(false, false));
    EXPECT_FALSE(warns_of_firewall(true, true));
    EXPECT_FALSE(warns_of_firewall(true, false));
    EXPECT_TRUE(warns_of_firewall(false, true));
}

TEST_F(RemoteClients, APageMayHaveBeenEmptyFromTheStart) {
    EXPECT_FALSE(warns_of({.owner_status = 200, .page_size = 0}));
    EXPECT_FALSE(warns_of({.owner_status = 200, .page_size = 9}));
    EXPECT_TRUE(warns_of({.owner_status = 200, .page_size = 0}));
}

// Every fifth heartbeat is missing at first.
bool is_loss_reported(int missing_until, int now, bool were_sent) {
    SentHeartbeats sent;
    ReceivedHeartbeats received;
    for (int ms = 100; ms < now * 1000; ms += 100) {
        bool const is_missing = ms % 500 == 0 && ms < missing_until * 1000;
        if (!is_missing || were_sent) sent.add(ms);
        if (!is_missing) received.add(ms, 100);
    }
    return received.are_lasting(sent.with_losses(received.gaps()));
}

TEST(HeartbeatLoss, IsReportedOnlyWhileItLastsAndNotForASlowSender) {
    EXPECT_TRUE(is_loss_reported(25, 25, true));
    EXPECT_FALSE(is_loss_reported(25, 25, false));
    EXPECT_FALSE(is_loss_reported(15, 25, true));
    EXPECT_FALSE(is_loss_reported(25, 42, true));
}

}  // namespace
}  // namespace clusterd::clients

// The parts of <ocf promotable="yes"> that need no server. The lab scenarios in ocf_promotable.py run the real agents.
#include "clusterd/platform/os/clock.hpp"
#include "config/parse.hpp"
#include "resources/replication/ocf/agent_actions.hpp"
#include "resources/replication/ocf/monitor_schedule.hpp"
#include "tests/unit/resources/local_guard.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace clusterd {
namespace {

using testing::Contains;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

// The boards of alpha and beta, and a cluster that passes their reports on and commits their properties.
class PromotableBoards : public testing::Test {
protected:
    DriverContext context_of(std::size_t node) {
        return {.guard = guard,
                .events = guard.hub,
                .changed = {},
                .copy_observed = [this, node](Instant, CopyState const& state) { reported.at(node) = state; },
                .copy_view =
                    [this, node] {
                        return CopyView{node == 0, joined ? std::optional(reported.at(1 - node)) : std::nullopt, properties};
                    }};
    }

    // The cluster makes one step each time that a request waits.
    KeepWaiting cluster_steps() {
        return [this, left = 5]() mutable {
            if (beta_answers) beta.refresh();
            for (auto const& [key, value] : has_quorum ? reported[0].properties : std::map<std::string, std::string>()) {
                properties[key] = value;
                if (value.empty()) properties.erase(key);
            }
            return --left > 0;
        };
    }

    CrmReply call(AgentBoard& board, std::string line) {
        std::replace(line.begin(), line.end(), ' ', '\0');
        return board.serve(line + '\0', cluster_steps());
    }

    LocalGuard guard;
    std::array<CopyState, 2> reported;
    std::map<std::string, std::string> properties;
    bool joined = true;
    bool has_quorum = true;
    bool beta_answers = true;
    AgentBoard alpha{{"db", "heartbeat:pgsql", "alpha", "Beta"}, context_of(0)};
    AgentBoard beta{{"db", "heartbeat:pgsql", "Beta", "alpha"}, context_of(1)};
};

TEST_F(PromotableBoards, TheScoreDecidesWhetherAReplicaCanBePromoted) {
    alpha.set_role(CopyRole::replica);
    EXPECT_EQ(reported[0].id, 0U);
    EXPECT_THAT(reported[0].message, HasSubstr("has not set a promotion score"));
    for (auto const& [score, id] :
         std::map<std::string, CopyId>{{"0", 1}, {"INFINITY", 1}, {"-1", 0}, {"-INFINITY", 0}, {"x", 0}}) {
        EXPECT_EQ(call(alpha, "crm_attribute -p -v " + score).exit_code, 0);
        EXPECT_EQ(reported[0].id, id) << score;
    }
    call(alpha, "crm_master --lifetime forever --update 1001");
    EXPECT_EQ(reported[0].id, 0U) << "the transient score overrides the permanent one";
    call(alpha, "crm_master -l reboot -D");
    EXPECT_EQ(reported[0].id, 1U);
    alpha.set_role(CopyRole::stopped);
    EXPECT_EQ(reported[0].id, 0U);
}

TEST_F(PromotableBoards, TheStandbyLetsAStartingOwnerGoFirst) {
    alpha.set_role(CopyRole::starting);
    beta.set_role(CopyRole::replica);
    call(beta, "crm_attribute -p -v 100");
    EXPECT_EQ(reported[1].id, 0U);
    alpha.set_role(CopyRole::primary);
    EXPECT_EQ(beta.refresh().own.id, 1U);
    alpha.set_role(CopyRole::starting);
    EXPECT_EQ(beta.refresh().own.id, 1U) << "a failover does not wait for the old primary";
}

TEST_F(PromotableBoards, APermanentAttributeIsCommittedBeforeTheCallReturns) {
    EXPECT_EQ(call(alpha, "crm_attribute -l forever -N beta -n db-data-status -v STREAMING|SYNC").exit_code, 0);
    EXPECT_TRUE(reported[0].properties.empty());
    EXPECT_EQ(call(beta, "crm_attribute -l forever -n db-data-status -G -q").text, "STREAMING|SYNC\n");
    has_quorum = false;
    EXPECT_EQ(call(alpha, "crm_attribute -l forever -N beta -n db-data-status -v DISCONNECT").exit_code, CrmReply::timed_out);
    EXPECT_TRUE(reported[0].properties.empty());
}

TEST_F(PromotableBoards, AChangeOfThePeersScoreIsInEffectBeforeTheCallReturns) {
    alpha.set_role(CopyRole::primary);
    beta.set_role(CopyRole::replica);
    EXPECT_EQ(call(alpha, "crm_attribute -l reboot -N beta -n master-db -v 100").exit_code, 0);
    EXPECT_EQ(reported[1].id, 1U);
    beta_answers = false;
    EXPECT_EQ(call(alpha, "crm_attribute -l reboot -N beta -n master-db -v -INFINITY").exit_code, CrmReply::timed_out);
    joined = has_quorum = false;
    EXPECT_EQ(call(alpha, "crm_attribute -l reboot -N beta -n master-db -v -INFINITY").exit_code, CrmReply::timed_out);
    has_quorum = true;
    EXPECT_EQ(call(alpha, "crm_attribute -l reboot -N beta -n master-db -v -INFINITY").exit_code, 0);
}

TEST_F(PromotableBoards, ThePeersVoteStaysReadableDuringAPromotion) {
    call(beta, "attrd_updater --private --lifetime reboot --name lsn --update 1#42");
    alpha.keep_peer_attributes(true);
    joined = false;
    EXPECT_EQ(call(alpha, "attrd_updater --name lsn --query --node Beta").text, "name=\"lsn\" host=\"Beta\" value=\"1#42\"\n");
    alpha.keep_peer_attributes(false);
    EXPECT_EQ(call(alpha, "attrd_updater --name lsn --query --node Beta").exit_code, CrmReply::no_such_object);
}

TEST_F(PromotableBoards, TheStatusMatchesThePatternsOfTheAgents) {
    alpha.set_role(CopyRole::replica);
    beta.set_role(CopyRole::primary);
    call(beta, "attrd_updater -n note -U <\"&>");
    std::string status = call(alpha, "crm_mon -1 --output-as=xml").text;
    EXPECT_THAT(status, ContainsRegex("<node name=\"Beta\" [^\n]* online=\"true\""));
    EXPECT_THAT(status, ContainsRegex("<resource id=\"db\" [^\n]* role=\"Promoted\" active=\"true\" orphaned=\"false\""));
    EXPECT_THAT(status, HasSubstr("&lt;&quot;&amp;&gt;"));
    EXPECT_EQ(call(alpha, "crm_node --partition").text, "Beta alpha\n");
    joined = false;
    EXPECT_THAT(call(alpha, "crm_mon --as-xml").text, Not(HasSubstr("\"Promoted\"")));
    EXPECT_EQ(call(alpha, "crm_node -p").text, "alpha\n");
}

TEST_F(PromotableBoards, UnsupportedCallsAreRefusedWithTheirCause) {
    std::pair<std::string, char const*> const cases[] = {
        {"crm_resource -B -r db", "'-B' is not supported"},
        {"cibadmin --erase", "'--erase' is not supported"},
        {"stonith_admin --reboot beta", "tool is not supported"},
        {"crm_attribute -n", "-n needs a value"},
        {"crm_attribute -v 1", "--name needs"},
        {"crm_attribute -n a -v 1 -D", "only one of"},
        {"crm_attribute -n a -l soon", "reboot or forever"},
        {"crm_attribute -n a -N gamma", "no node 'gamma'"},
        {"crm_attribute -n a -v 1\n2", "control characters"},
        {"crm_attribute -n a -v " + std::string(513, 'x'), "at most 512"},
        {"crm_attribute -n " + std::string(5000, 'x'), "longer than 4096"},
        {"crm_master -r other -v 1", "only the score of the resource db"},
    };
    for (auto const& [line, cause] : cases) {
        CrmReply const reply = call(alpha, line);
        EXPECT_NE(reply.exit_code, 0) << line;
        EXPECT_THAT(reply.text, HasSubstr(cause));
    }
}

TEST_F(PromotableBoards, TheNumberOfAttributesIsLimited) {
    for (std::string const lifetime : {"reboot", "forever"}) {
        std::string const update = "crm_attribute -l " + lifetime + " -v 1 -n a";
        for (std::size_t i = 0; i < max_crm_attributes; ++i) EXPECT_EQ(call(alpha, update + std::to_string(i)).exit_code, 0);
        EXPECT_THAT(call(alpha, update).text, HasSubstr("already 24 attributes"));
        EXPECT_EQ(call(alpha, update + "0").exit_code, 0);
    }
}

TEST_F(PromotableBoards, ANotificationReachesThePeerOnceAndFromItsPointOfView) {
    std::vector<Notification> delivered;
    auto const deliver = [&](Notification const& notification) {
        delivered.push_back(notification);
        return true;
    };
    auto const answer = alpha.notify_peer({"pre", "promote", {.unpromoted = {true, true}, .promote = only_self}}, [&] {
        beta.take_notification(deliver);
        beta.take_notification(deliver);
        return true;
    });
    EXPECT_TRUE(answer && *answer);
    ASSERT_EQ(delivered.size(), 1U);
    auto const environment = transition_environment(delivered[0].transition, beta.refresh().names);
    EXPECT_THAT(environment, Contains("OCF_RESKEY_CRM_meta_notify_promote_uname=alpha"));
    EXPECT_THAT(environment, Contains("OCF_RESKEY_CRM_meta_notify_slave_resource=db db"));
    EXPECT_THAT(environment, Contains("OCF_RESKEY_CRM_meta_notify_master_uname= "));
}

int monitors_in_ten_minutes(CopyId own_id, CopyRole peer_role) {
    CrmCluster cluster;
    cluster.own.role = CopyRole::replica;
    cluster.own.id = own_id;
    cluster.view.peer.emplace().role = peer_role;
    MonitorSchedule schedule;
    schedule.postpone({});
    int runs = 0;
    for (Instant now{}; now <= Instant{} + std::chrono::minutes(10); now = now + std::chrono::milliseconds(100)) {
        if (!schedule.is_due(now, cluster, std::chrono::seconds(60))) continue;
        schedule.note_run(now);
        ++runs;
    }
    return runs;
}

TEST(PromotableMonitor, RunsMoreOftenOnlyForAWhileAndOnlyWithoutAScore) {
    EXPECT_EQ(monitors_in_ten_minutes(1, CopyRole::primary), 10);
    EXPECT_EQ(monitors_in_ten_minutes(0, CopyRole::starting), 10);
    // There are 8 quick runs, 5 after pauses of 2 to 32 s, and 8 at the interval.
    EXPECT_EQ(monitors_in_ten_minutes(0, CopyRole::replica), 21);
}

TEST(PromotableAgentOutput, ExitReasonsArePreferredToLogLines) {
    EXPECT_EQ(explanation_in("May 1 ERROR: noise\nocf-exit-reason:locked\nocf-exit-reason:locked\nocf-exit-reason:no"),
              "locked; no");
    EXPECT_EQ(explanation_in("May 1 ERROR: no port\nMay 1 INFO: done"), "no port");
    EXPECT_EQ(explanation_in("first\nlast"), "last");
}

TEST(PromotableConfiguration, OnlyAPromotableAgentIsReplicated) {
    auto const parsed = parse_config(R"(<cluster name="c"><node name="a"><link address="192.0.2.1"/></node>
        <node name="b"><link address="192.0.2.2"/></node><quorum disk="/dev/q"/><group name="g">
        <ocf name="db" agent="heartbeat:redis" promotable="yes"/><ocf name="plain" agent="heartbeat:Dummy"/></group></cluster>)",
                                     "f");
    auto const resources = parsed.spec.value_or(Spec{}).groups.at(0).resources;
    EXPECT_TRUE(resources.at(0).traits.replicated && resources.at(0).traits.agent_replicates);
    EXPECT_FALSE(resources.at(1).traits.replicated);
    EXPECT_THAT(check_against(OcfMetadata{}, resources.at(0)), Contains(HasSubstr("does not offer the action 'promote'")));
}

}  // namespace
}  // namespace clusterd

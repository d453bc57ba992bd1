// `clusterctl restart`: which commands it gives, and that the start follows the stop however the command ends.
// The fake daemon has no operations, like a released version, so clusterctl runs the steps itself.
#include "clusterd/features/update/model/restart_plan.hpp"
#include "config/parse.hpp"
#include "shop_daemon.hpp"

#include <csignal>

namespace clusterd::restart_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::ShopDaemon;

// db needs ip; app and cron need db. All are online except those in `states`.
ops::RestartPlan plan_for(std::string const& name, std::map<std::string, ResourceState> const& states = {}) {
    std::string xml = testing::shop_xml("srv");
    xml.insert(xml.find("</cluster>"),
               "<group name='g'><dummy name='ip'/><dummy name='db' depends='ip'/>"
               "<dummy name='app' depends='db'/><dummy name='cron' depends='db'/></group>");
    GroupSpec const group = parse_config(xml, "f.xml").spec.value().groups[1];
    GroupStatus status;
    for (ResourceSpec const& resource : group.resources) {
        status.resources.push_back({resource.name, resource.type, {}});
        status.resources.back().report.state = states.contains(resource.name) ? states.at(resource.name) : ResourceState::online;
    }
    return ops::plan_restart(group, status, name);
}

TEST(RestartPlan, DependentsComeBack) {
    EXPECT_THAT(plan_for("ip").start, ElementsAre("app", "cron"));
    EXPECT_THAT(plan_for("app").start, ElementsAre("app"));
    EXPECT_THAT(plan_for("g").start, ElementsAre("g"));
}

TEST(RestartPlan, AResourceThatWasTakenOfflineStaysOffline) {
    for (char const* name : {"db", "g"}) {
        auto const plan = plan_for(name, {{"cron", ResourceState::offline}});
        EXPECT_THAT(plan.start, ElementsAre("app"));
        EXPECT_THAT(plan.left_offline, ElementsAre("cron"));
    }
}

TEST(RestartPlan, DependentsOfAHangingStartAreNotLeftOffline) {
    using enum ResourceState;
    EXPECT_THAT(plan_for("db", {{"db", online_pending}, {"app", offline}, {"cron", offline}}).start, ElementsAre("app", "cron"));
}

TEST(RestartPlan, AFailedResourceIsOnlyStarted) {
    using enum ResourceState;
    auto const plan = plan_for("db", {{"db", failed}, {"app", offline}, {"cron", offline}});
    EXPECT_FALSE(plan.stop_first);
    EXPECT_THAT(plan.start, ElementsAre("db"));
}

TEST(Restart, StopsAndThenStarts) {
    ShopDaemon shop;
    play(shop, {{Outcome::done, "done"}});
    EXPECT_EQ(shop.type("restart web-ip").code, 0);
    EXPECT_THAT(shop.commands(), ElementsAre("offline web-ip", "online web-server"));
    EXPECT_EQ(last_given(shop).reason, "restart of web-ip");
}

TEST(Restart, ARefusedStopIsNotFollowedByAStart) {
    ShopDaemon shop;
    play(shop, {{Outcome::refused, "in maintenance"}});
    EXPECT_EQ(shop.type("restart web").code, 5);
    EXPECT_THAT(shop.commands(), ElementsAre("offline web"));
}

TEST(Restart, TheStartIsGivenAfterATimeout) {
    ShopDaemon shop;
    EXPECT_EQ(shop.type("restart web --timeout 100ms").code, 4);
    EXPECT_THAT(shop.commands(), ElementsAre("offline web", "online web"));
}

TEST(Restart, TheStartIsGivenAfterASignal) {
    for (int const signal : {SIGINT, SIGHUP}) {
        ShopDaemon shop;
        play(shop, {{Outcome::running, "stopping"}});
        Process process({"restart", "web"}, "", shop.environment());
        ASSERT_TRUE(process.says("stopping"));
        process.signal(signal);
        Ran const ran = process.end();
        EXPECT_THAT(shop.commands(), ElementsAre("offline web", "online web")) << signal;
        EXPECT_EQ(ran.code, 130);
    }
}

TEST(Restart, AFailedStartNamesTheCommandToRun) {
    ShopDaemon shop;
    shop.on_loop([&] {
        shop.backend.on_submit = [&](Command const& command) {
            shop.update(command.id, command.verb == Verb::offline ? Outcome::done : Outcome::refused, "in maintenance");
        };
    });
    Ran const ran = shop.type("restart web");
    EXPECT_EQ(ran.code, 5);
    EXPECT_THAT(ran.err, HasSubstr("web may now be offline. To start the resource or group, run: clusterctl start web"));
}

}  // namespace
}  // namespace clusterd::restart_test

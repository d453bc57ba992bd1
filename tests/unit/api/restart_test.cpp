// The plan of `clusterctl restart`: which resources it stops and starts.
#include "clusterd/features/update/model/restart_plan.hpp"
#include "config/parse.hpp"
#include "shop_daemon.hpp"

namespace clusterd::restart_test {
namespace {

using ::testing::ElementsAre;

// db needs ip; app and cron need db. All are online except those in `states`.
ops::RestartPlan plan_for(std::string const& name, std::map<std::string, ResourceState> const& states = {},
                          std::string const& held = {}) {
    std::string xml = testing::shop_xml("srv");
    xml.insert(xml.find("</cluster>"),
               "<group name='g'><dummy name='ip'/><dummy name='db' depends='ip'/>"
               "<dummy name='app' depends='db'/><dummy name='cron' depends='db'/></group>");
    GroupSpec const group = parse_config(xml, "f.xml").spec.value().groups[1];
    GroupStatus status;
    for (ResourceSpec const& resource : group.resources) {
        status.resources.push_back({resource.name, resource.type, {}});
        status.resources.back().report.state = states.contains(resource.name) ? states.at(resource.name) : ResourceState::online;
        status.resources.back().held_offline = resource.name == held;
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
        auto const plan = plan_for(name, {{"cron", ResourceState::offline}}, "cron");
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

}  // namespace
}  // namespace clusterd::restart_test

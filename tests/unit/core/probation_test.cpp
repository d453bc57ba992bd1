// Resources that are added to a running group, on two whole simulated nodes.
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/model/companions.hpp"
#include "tests/unit/core/applying.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

ResourceSpec& add_newcomer(GroupSpec& group, std::string const& name = "app") {
    ResourceSpec& resource = group.resources.emplace_back();
    resource.name = name;
    resource.type = "process";
    resource.attributes["command"] = name;
    resource.retry_after = std::chrono::seconds(5);
    resource.offline_timeout = std::chrono::seconds(3);
    return resource;
}

struct NewResource : testing::Test, Applying {
    ConfigPtr edited(std::function<void(Spec&)> const& edit) { return changed(c.machine(a).node->config(), ++revision, edit); }
    Outcome add(Ns wait = 2 * s) {
        return apply(a, edited([](Spec& spec) { add_newcomer(spec.groups[0]); }), wait);
    }
    void add_broken() {
        c.conditions.cannot_run = {{{"app"}, {"app"}}};
        ASSERT_EQ(add(), Outcome::failed);
    }
    void remove_until_rollback(std::string const& name) {
        Command command{"", Verb::apply};
        command.config =
            edited([&](Spec& spec) { std::erase_if(spec.groups[0].resources, [&](auto& each) { return each.name == name; }); });
        command.confirm_ms = 2000;
        ASSERT_EQ(order(a, command), Outcome::done);
    }
    // No action concerns the group's server, while the new resource is tried again.
    void expect_undisturbed_on(NodeIndex node) {
        auto const serial = c.machine(node).running.at("web-server").serial;
        run(12 * s);
        EXPECT_TRUE(web_on(node));
        EXPECT_EQ(c.machine(node).running.at("web-server").serial, serial);
        EXPECT_TRUE(web(node).failovers.empty());
    }
    std::uint8_t revision = 0;
};

TEST_F(NewResource, FailsWithoutMovingItsGroup) {
    add_broken();
    expect_undisturbed_on(a);
    EXPECT_EQ(web_resources(b).back().report.probation, Probation::failed);
}

TEST_F(NewResource, StaysOnProbationThroughRestartsMovesAndTakeovers) {
    add_broken();
    for (NodeIndex const node : {a, b}) {
        c.kill_worker(node, 10 * ms);
        run(2 * s);
    }
    expect_undisturbed_on(a);
    order(a, Verb::move, "web", "beta");
    expect_undisturbed_on(b);
    c.power_cut(b);
    run(5 * s);
    c.power_on(b);
    expect_undisturbed_on(a);
}

TEST_F(NewResource, StaysOnProbationWhenItIsEdited) {
    add_broken();
    apply(b, edited([](Spec& spec) { policy::spec_of(spec, "app").attributes["command"] = "another typo"; }));
    expect_undisturbed_on(a);
    remove_until_rollback("app");
    expect_undisturbed_on(a);
}

TEST_F(NewResource, HasNotWorkedIfItExitsAtOnce) {
    add(0);
    for (int start = 0; start < 4; ++start) {
        run(500 * ms);
        ASSERT_TRUE(on(a, "app"));
        c.resource_dies(a, "app");
    }
    expect_undisturbed_on(a);
    EXPECT_EQ(c.memory.commands.at("1").outcome, Outcome::failed);
}

TEST_F(NewResource, HasNotWorkedBeforeItsCheckPasses) {
    c.conditions.healthy = {false, false};
    apply(a, edited([](Spec& spec) {
              add_newcomer(spec.groups[0]).health = {{.type = "tcp", .attributes = {}, .start_period = 2 * probation_time}};
              add_newcomer(spec.groups[0], "helper").depends = {Dependency::Kind::name, "app", {}};
          }),
          20 * s);
    expect_undisturbed_on(a);
    EXPECT_EQ(web().on_probation, (std::set<std::string>{"app", "helper"}));
}

TEST_F(NewResource, WaitsWithoutMovingItsGroup) {
    c.conditions.blocked[at(a)] = {"app"};
    EXPECT_EQ(add(), Outcome::failed);
    expect_undisturbed_on(a);
}

TEST_F(NewResource, DoesNotPreventTheFailoverOfAnOlderResource) {
    c.conditions.blocked[at(b)] = {"app"};
    add_broken();
    c.resource_breaks(a, "web-server");
    run(5 * s);
    EXPECT_TRUE(web_on(b));
}

TEST_F(NewResource, FailsOverOnceItHasWorked) {
    ASSERT_EQ(add(7 * s), Outcome::done);
    EXPECT_TRUE(web().on_probation.empty());
    c.resource_breaks(a, "app");
    run(5 * s);
    EXPECT_TRUE(web_on(b) && on(b, "app"));
}

TEST_F(NewResource, FailsOverIfAnOlderResourceNeedsIt) {
    c.conditions.cannot_run[at(a)] = {"app"};
    apply(a, edited([](Spec& spec) {
              add_newcomer(spec.groups[0]);
              policy::spec_of(spec, "web-server").depends.children.push_back({Dependency::Kind::name, "app", {}});
          }));
    EXPECT_TRUE(web_on(b) && on(b, "app"));
}

TEST_F(NewResource, KeepsItsDependentsOffline) {
    add_broken();
    apply(a, edited([](Spec& spec) { add_newcomer(spec.groups[0], "user").depends = {Dependency::Kind::name, "app", {}}; }));
    expect_undisturbed_on(a);
    EXPECT_FALSE(on(a, "user"));
}

TEST_F(NewResource, IsNotExcusedAFailedStop) {
    add();
    c.resource_sticks(a, "app", c.now + 600 * s);
    run(60 * s);
    EXPECT_FALSE(c.permitted(a));
    EXPECT_TRUE(web_on(b));
}

TEST_F(NewResource, IsNotARenamedOne) {
    c.conditions.cannot_run[at(a)] = {"www"};
    apply(a, edited([](Spec& spec) { policy::spec_of(spec, "web-server").name = "www"; }));
    EXPECT_TRUE(on(b, "www"));
}

TEST_F(NewResource, IsNotOneThatARollbackBringsBack) {
    c.conditions.cannot_run[at(a)] = {"web-server"};
    remove_until_rollback("web-server");
    EXPECT_TRUE(web_on(b));
}

TEST_F(NewResource, FailsOverInAGroupOfItsOwn) {
    c.conditions.cannot_run[at(a)] = {"app"};
    apply(a, edited([](Spec& spec) {
              add_newcomer(spec.groups.emplace_back());
              spec.groups.back().name = "apps";
          }));
    EXPECT_TRUE(on(b, "app"));
}

TEST_F(NewResource, DoesNotMoveTheCompanionOfItsNewGroup) {
    c.conditions.cannot_run[at(a)] = {"app"};
    apply(a, edited([](Spec& spec) {
              add_newcomer(spec.groups.emplace_back());
              spec.groups.back().name = "apps";
              spec.groups.back().with = "web";
              link_companions(spec);
          }));
    expect_undisturbed_on(a);
}

}  // namespace
}  // namespace clusterd::sim

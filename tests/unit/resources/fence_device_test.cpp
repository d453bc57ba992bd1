// The fence device driver with Debian's fence_dummy, whose power switch is a file, and with scripts of the test's own.
#include "resources/commands/fence_device.hpp"

#include "tests/unit/resources/driver_world.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

using testing::HasSubstr;

class FenceAgents : public testing::Test {
protected:
    void SetUp() override {
        if (access("/usr/sbin/fence_dummy", X_OK) != 0) GTEST_SKIP() << "the package fence-agents is needed";
        world.write("power", "on");
    }
    Driver& dummy(std::map<std::string, std::string> attributes = {}) {
        attributes.insert({{"agent", "fence_dummy"}, {"action", "off"}, {"param:status_file", world.dir + "/power"}});
        return world.make(make_fence_device_driver, attributes);
    }
    // An agent that appends its input to the file `input`, and lists `actions` if it is asked for its metadata.
    Driver& script(std::string const& actions, std::map<std::string, std::string> attributes = {}) {
        std::string const metadata = "[ \"$2\" = metadata ] && echo 'a warning <actions>" + actions + "</actions>' && exit\n";
        world.write("agent", "#!/bin/sh\n" + (actions.empty() ? "" : metadata) + "cat >>" + world.dir + "/input\n", 0755);
        attributes.insert({{"agent", world.dir + "/agent"}, {"action", "reboot"}});
        return world.make(make_fence_device_driver, attributes);
    }
    // An agent whose default method is `cycle`. It logs each action, and then runs the matching branch of `cases`.
    Driver& cycling(std::string const& cases, std::map<std::string, std::string> attributes = {}) {
        world.write("agent", "#!/bin/sh\ncd " + world.dir + R"sh(
[ "$2" = metadata ] && echo '<parameter name="method"><content default="cycle"/></parameter>' && exit
action=$(sed -n s/^action=//p); printf '%s ' $action >>log
case $action in )sh" + cases + " esac\n",
                    0755);
        world.write("log", "");
        attributes.insert({{"agent", world.dir + "/agent"}, {"action", "reboot"}});
        return world.make(make_fence_device_driver, attributes);
    }
    DriverWorld world;
};

TEST_F(FenceAgents, ActionParameterDoesNotMakeTheRoutineCheckPowerOffThePeer) {
    world.write("secret", "off\n", 0600);
    std::map<std::string, std::string> const parameters{
        {"param:action", "off"}, {"param-file:action", world.dir + "/secret"}, {"param:type", "file\naction=off"}};
    for (auto const& parameter : parameters) {
        EXPECT_EQ(dummy({parameter}).probe(in(60s)).state, ResourceState::offline) << parameter.first;
        EXPECT_EQ(world.read("power"), "on") << parameter.first;
    }
}

TEST_F(FenceAgents, NoParameterMakesFencingSucceedWhileThePeerStaysOn) {
    std::map<std::string, std::string> const parameters{{"param:action", "status"}, {"param:help", "1"}, {"param:version", "no"}};
    for (auto const& parameter : parameters) {
        world.write("power", "on");
        EXPECT_EQ(dummy({parameter}).start(in(60s)).state, ResourceState::online) << parameter.first;
        EXPECT_EQ(world.read("power"), "off") << parameter.first;
    }
}

TEST_F(FenceAgents, OurActionIsTheOnlyOneAndComesLast) {
    script("", {{"param:Action", "off"}, {"param:option", "off"}, {"param:operation", "off"}, {"param:version", "2c"}})
        .start(in(60s));
    EXPECT_EQ(world.read("input"), "version=2c\naction=reboot\n");
}

TEST_F(FenceAgents, CycleRunsAsOffVerifyOn) {
    Driver& device = cycling("status) grep -q 'status status' log && exit 2; exit 0;;");
    device.probe(in(60s));
    EXPECT_EQ(device.start(in(60s)).state, ResourceState::online);
    EXPECT_EQ(world.read("log"), "monitor off status status on ");
    EXPECT_EQ(cycling("", {{"param:method", "onoff"}}).start(in(60s)).state, ResourceState::online);
    EXPECT_EQ(world.read("log"), "reboot ");
}

TEST_F(FenceAgents, CycleFailsIfThePowerStaysOnButNotIfItStaysOff) {
    EXPECT_EQ(cycling("", {{"param:method", "cycle"}}).start(in(1s)).state, ResourceState::failed);
    DriverOutcome const outcome = cycling("status) exit 2;; on) exit 1;;", {{"param:method", "cycle"}}).start(in(60s));
    EXPECT_EQ(outcome.state, ResourceState::online);
    EXPECT_THAT(outcome.message, HasSubstr("action 'on' exited"));
}

TEST_F(FenceAgents, DeviceOfAPeerThatIsOffIsReady) {
    world.write("power", "off");
    EXPECT_EQ(dummy().probe(in(60s)).state, ResourceState::offline);
}

TEST_F(FenceAgents, RoutineCheckUsesStatusIfTheAgentListsIt) {
    Driver& device = script(R"(<action name="reboot"/><action name="monitor"/><action name="status"/>)", {{"param:plug", "3"}});
    EXPECT_EQ(device.probe(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(world.read("input"), "plug=3\naction=status\n");
}

TEST_F(FenceAgents, RoutineCheckOfFenceDummyUsesStatus) {
    world.write("power", "neither on nor off");
    DriverOutcome const outcome = dummy().probe(in(60s));
    EXPECT_EQ(outcome.state, ResourceState::failed);
    EXPECT_THAT(outcome.message, HasSubstr("action 'status' exited"));
}

TEST_F(FenceAgents, RoutineCheckUsesMonitorIfTheAgentHasNoStatus) {
    EXPECT_EQ(script(R"(<action name="reboot"/><action name="monitor"/>)").probe(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(world.read("input"), "action=monitor\n");
}

TEST_F(FenceAgents, ScriptWithoutMetadataIsSentNoActionButMonitor) {
    EXPECT_EQ(script("").probe(in(60s)).state, ResourceState::offline);
    EXPECT_THAT(world.read("input"), testing::MatchesRegex("(action=monitor\n)+"));
}

TEST_F(FenceAgents, RoutineCheckFailsIfTheAgentLacksTheConfiguredAction) {
    DriverOutcome const outcome = script(R"(<action name="off"/><action name="status"/>)").probe(in(60s));
    EXPECT_EQ(outcome.state, ResourceState::failed);
    EXPECT_THAT(outcome.message, HasSubstr("does not support the action reboot"));
}

TEST_F(FenceAgents, AnAgentWithoutRebootIsNotBelievedToHaveCutThePower) {
    std::string const actions = R"(<action name="off"/><action name="status"/>)";
    EXPECT_EQ(script(actions, {{"action", "off"}}).start(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(script(actions + R"(<action name="reboot"/>)", {{"action", "off"}}).start(in(60s)).state, ResourceState::online);
}

}  // namespace
}  // namespace clusterd

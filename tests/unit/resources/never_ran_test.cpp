// OCF agents and scripts that cannot run on the standby, and OCF agents that report a degraded resource.
#include "resources/commands/ocf.hpp"
#include "resources/commands/script.hpp"

#include "tests/unit/resources/driver_world.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

// An agent whose every action exits with the code that the test has chosen.
class OcfExitCodes : public testing::Test {
protected:
    OcfExitCodes() {
        setenv("CLUSTERD_OCF_ROOT", world.dir.c_str(), 1);
        std::filesystem::create_directories(world.dir + "/resource.d/test");
        world.write("resource.d/test/coded", "#!/bin/sh\nexit $(cat " + world.dir + "/code)\n", 0755);
    }
    ~OcfExitCodes() override { unsetenv("CLUSTERD_OCF_ROOT"); }
    Driver& agent(std::string const& every = "1h") {
        return world.make(make_ocf_driver, {{"agent", "ocf:test:coded"}, {"monitor-every", every}, {"monitor-timeout", "60s"}});
    }
    void exits_with(int code) const { world.write("code", std::to_string(code)); }
    DriverWorld world;
};

TEST_F(OcfExitCodes, DegradedResourceStaysOnlineAndItsRecoveryIsReported) {
    for (int const code : {190, 191}) {
        exits_with(code);
        ASSERT_EQ(agent("20ms").probe(in(60s)).state, ResourceState::online);
        DriverOutcome const degraded = world.wait_told();
        EXPECT_EQ(degraded.state, ResourceState::online);
        EXPECT_THAT(degraded.message, testing::HasSubstr("degraded (" + std::to_string(code) + ")"));
        exits_with(0);
        DriverOutcome const recovered = world.wait_told();
        EXPECT_EQ(recovered.state, ResourceState::online);
        EXPECT_EQ(recovered.message, "");
        world.driver.reset();
    }
}

TEST_F(OcfExitCodes, InvalidParametersOnTheStandbyMeanNotRunning) {
    for (int const code : {2, 6}) {
        exits_with(code);
        EXPECT_EQ(agent().probe(in(60s)).state, ResourceState::offline) << code;
        EXPECT_EQ(agent().kill(in(60s)).state, ResourceState::offline) << code;
    }
}

TEST_F(OcfExitCodes, InvalidParametersAfterAStartDoNotProveAStop) {
    Driver& driver = agent();
    exits_with(0);
    ASSERT_EQ(driver.start(in(60s)).state, ResourceState::online);
    exits_with(6);
    EXPECT_EQ(driver.probe(in(60s)).state, ResourceState::failed);
    EXPECT_EQ(driver.kill(in(60s)).state, ResourceState::unknown);
}

TEST(MissingScript, IsOfflineUnlessItWasStartedHere) {
    DriverWorld world;
    std::string const script = world.dir + "/service";
    Driver& driver =
        world.make(make_script_driver, {{"start", script}, {"stop", script}, {"status", script}, {"status-every", "1h"}});
    EXPECT_EQ(driver.probe(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(driver.start(in(60s)).state, ResourceState::failed);
    EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::offline);

    world.write("service", "#!/bin/sh\n", 0755);
    ASSERT_EQ(driver.start(in(60s)).state, ResourceState::online);
    std::filesystem::remove(script);
    EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::unknown);
    EXPECT_EQ(driver.kill(in(60s)).state, ResourceState::unknown);
}

TEST(ScriptBehindAnInterpreter, MissingOnTheStandbyMeansOffline) {
    DriverWorld world;
    std::string const script = "/bin/sh " + world.dir + "/service.sh ";
    Driver& driver =
        world.make(make_script_driver, {{"start", script + "start"}, {"stop", script + "stop"}, {"status", script + "status"}});
    EXPECT_EQ(driver.probe(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(driver.start(in(60s)).state, ResourceState::failed);
    EXPECT_EQ(driver.kill(in(60s)).state, ResourceState::offline);
}

}  // namespace
}  // namespace clusterd

// A check with patience tells a slow server from one that hangs.
#include "agents/patience.hpp"
#include "agents/unit_in_transit.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "tests/unit/agents/servers.hpp"
#include "tests/unit/os/support.hpp"
#include "tests/unit/resources/fake_systemd.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

class Patience : public testing::Test {
protected:
    AgentPtr patient_check(int port, char const* patience, char const* expected) {
        HealthSpec check;
        check.type = "tcp";
        check.timeout = std::chrono::milliseconds(20);
        check.attributes = {{"address", "127.0.0.1"}, {"port", std::to_string(port)}, {"patience", patience}};
        if (expected != nullptr) check.attributes["expect"] = expected;
        return with_patience(make_agent(check, ResourceSpec{}, guard_, events_), check, ResourceSpec{}, guard_);
    }

private:
    GuardEvents events_;
    SpawningGuard guard_{events_};
};

TEST_F(Patience, ASlowAnswerIsAWarning) {
    Server const slow([](int client) {
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        say(client, "hello");
    });
    AgentPtr const agent = patient_check(slow.port(), "30s", "hello");
    EXPECT_EQ(agent->check(within(20)).result, Health::ok);
    EXPECT_EQ(agent->check(within(20)).result, Health::degraded);
}

TEST_F(Patience, ARefusalIsAFailure) {
    RefusingPort const port;
    EXPECT_EQ(patient_check(port.port(), "30s", "hello")->check(within(20)).result, Health::failed);
}

TEST_F(Patience, AServerThatLeavesItsClientsWaitingFails) {
    std::atomic<Server const*> self = nullptr;
    Server const hanging([&self](int client) { self.load()->hold(client); });
    self = &hanging;
    Endpoint const address = endpoint("127.0.0.1", hanging.port());
    Connection served(address), waiting(address);
    for (Connection* const client : {&served, &waiting}) ASSERT_EQ(client->open(within(10'000)).result, Health::ok);
    AgentPtr const agent = patient_check(hanging.port(), "300ms", nullptr);
    CheckOutcome outcome{Health::ok, ""};
    for (Instant const end = within(30'000); outcome.result != Health::failed && boot_now() < end;) {
        outcome = agent->check(within(20));
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    EXPECT_NE(outcome.message.find("doing no work"), std::string::npos) << outcome.message;
}

TEST(UnitInTransit, ExcusesAFailureWhileSystemdStopsOrStartsTheUnit) {
    test::ScratchDirectory const folder;
    FakeSystemd systemd(folder / "");
    HealthSpec check;
    check.attributes["unit-rules"] = unit_rules_json({});
    ResourceSpec service;
    service.attributes["unit"] = "web.service";
    auto const result_in = [&systemd](UnitInTransit& transit, char const* state) {
        {
            std::lock_guard const lock(systemd.mutex);
            systemd.is["ActiveState"] = state;
        }
        return transit.review({Health::failed, "refused"}).result;
    };
    UnitInTransit patient(check, service, std::chrono::hours(1)), impatient(check, service, Duration{0});
    for (char const* state : {"deactivating", "inactive", "activating"}) EXPECT_EQ(result_in(patient, state), Health::unknown);
    for (char const* state : {"active", "reloading", "failed"}) EXPECT_EQ(result_in(patient, state), Health::failed);
    EXPECT_EQ(result_in(impatient, "inactive"), Health::unknown);
    EXPECT_EQ(result_in(impatient, "inactive"), Health::failed);
}

}  // namespace
}  // namespace clusterd

// A check with patience tells a slow server from one that hangs.
#include "agents/patience.hpp"
#include "agents/frozen_filesystem.hpp"
#include "agents/unit_in_transit.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "tests/loop_device.hpp"
#include "tests/unit/agents/servers.hpp"
#include "tests/unit/os/support.hpp"
#include "tests/unit/resources/fake_systemd.hpp"

#include <gtest/gtest.h>

#include <linux/fs.h>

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

    AgentPtr patient_page_check(Server const& server, char const* status) {
        HealthSpec check;
        check.type = "http";
        check.attributes = {{"url", server.url()}, {"status", status}, {"patience", "30s"}};
        check.timeout = std::chrono::seconds(30);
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

TEST_F(Patience, AWebServerMayCloseTheConnectionIfAnyAnswerCounts) {
    Server const choosy([](int client) {
        if (!hear(client, "\r\n\r\n").starts_with("GET")) say(client, "HTTP/1.1 400 Bad Request\r\n\r\n");
    });
    Server const mute([](int client) { hear(client, "\r\n\r\n"); });
    EXPECT_EQ(patient_page_check(choosy, "200-599")->check(within(20)).result, Health::ok);
    EXPECT_EQ(patient_page_check(choosy, "200-399")->check(within(20)).result, Health::failed);
    EXPECT_EQ(patient_page_check(mute, "200-599")->check(within(20)).result, Health::failed);
}

// The results of a check up to its first failure, one in each line.
std::string results_until_failure(Agent& agent) {
    std::string results;
    for (Instant const end = within(120'000); boot_now() < end; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
        CheckOutcome const outcome = agent.check(within(20));
        results += outcome.message + "\n";
        if (outcome.result == Health::failed) break;
    }
    return results;
}

// A freeze concerns every check on the machine, so the two cases must not run side by side.
TEST_F(Patience, AServerThatLeavesItsClientsWaitingFailsAndLaterDuringAFreeze) {
    std::atomic<Server const*> self = nullptr;
    Server const hanging([&self](int client) { self.load()->hold(client); });
    self = &hanging;
    Endpoint const address = endpoint("127.0.0.1", hanging.port());
    Connection served(address), waiting(address);
    for (Connection* const client : {&served, &waiting}) ASSERT_EQ(client->open(within(10'000)).result, Health::ok);
    std::string results = results_until_failure(*patient_check(hanging.port(), "300ms", nullptr));
    EXPECT_TRUE(results.contains("doing no work")) << results;

    test::ScratchDirectory const folder;
    LoopDevice const disk(folder / "image", "ext4");
    std::string const point = folder / "mounted";
    if (disk.path.empty() || !private_mounts()) GTEST_SKIP() << "the freeze needs root and a loop device";
    std::filesystem::create_directory(point);
    ASSERT_EQ(::mount(disk.path.c_str(), point.c_str(), "ext4", 0, nullptr), 0);
    UniqueFd const root(::open(point.c_str(), O_RDONLY | O_CLOEXEC));
    ::umount2(point.c_str(), MNT_DETACH);
    ASSERT_EQ(::ioctl(root.get(), FIFREEZE, 0), 0);
    std::jthread const writer([&root] { ::mkdirat(root.get(), "new", 0700); });
    for (Instant const end = within(30'000); !waits_for_frozen_filesystem({"self"}) && boot_now() < end;) std::this_thread::yield();
    results = results_until_failure(*patient_check(hanging.port(), "500ms", nullptr));
    ::ioctl(root.get(), FITHAW, 0);
    EXPECT_TRUE(results.contains("waiting: a filesystem is frozen") && results.contains("still waiting for a frozen")) << results;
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

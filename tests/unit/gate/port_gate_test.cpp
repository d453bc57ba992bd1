// The port gate against a real kernel. The server is the echo server of world.hpp. Needs root.
#include "clusterd/adapters/gate/port_gate.hpp"

#include "world.hpp"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

namespace clusterd {
namespace {

using namespace std::chrono_literals;

class PortGateTest : public testing::Test {
protected:
    static constexpr std::uint16_t port = 7;
    static constexpr char const* stranger = "10.91.0.250";
    static constexpr Duration open_for = 6s;  // After a delayed write, the gate closes earlier by twice the delay.

    void SetUp() override {
        if (!test::World::possible()) GTEST_SKIP() << "needs root: namespaces and nftables";
        setpriority(PRIO_PROCESS, 0, -15);
        world = std::make_unique<test::World>();
        options.nft_deadline = 30s;
        options.notify = [this](std::string const& message) { messages.push_back(message); };
    }

    void install(std::vector<std::string> const& peer = {stranger}) {
        gate.reset();
        gate = std::make_unique<PortGate>(loop, options);
        gate->configure({"db"}, peer);
        ASSERT_TRUE(loop.run_until([&] { return gate->is_installed(); }, 30s)) << gate->problem();
    }

    // Each check has a connection of its own, because TCP waits long after it has lost packets.
    std::vector<int> connections(int count, char const* address = test::World::address4) {
        std::vector<int> all;
        for (int i = 0; i < count; ++i) {
            all.push_back(world->connect(address));
            sockets.emplace_back(all.back());
        }
        return all;
    }
    bool passes(int connection) { return world->echoes(connection, 10s); }
    bool is_blocked(int connection) { return !world->echoes(connection, 200ms); }

    // A renewal that waits for an earlier renewal is sent only while the loop runs.
    bool passes_with_loop_running(int connection) {
        for (Instant const limit = boot_now() + 10s; boot_now() < limit;) {
            loop.run_for(10ms);
            if (world->echoes(connection, 200ms)) return true;
        }
        return false;
    }

    std::unique_ptr<test::World> world;
    test::PollLoop loop;
    GateOptions options;
    std::vector<std::string> messages;
    std::vector<UniqueFd> sockets;
    std::unique_ptr<PortGate> gate;
};

TEST_F(PortGateTest, TheKernelBlocksAnArmedPortWhenThePermitEnds) {
    install();
    auto const v4 = connections(3);
    auto const v6 = connections(2, test::World::address6);
    Instant const end = boot_now() + open_for;
    gate->permit(end);
    gate->arm("db", port, forever);
    EXPECT_TRUE(passes(v4[0]));
    EXPECT_TRUE(passes(v6[0]));
    std::this_thread::sleep_for(end - boot_now());  // The loop does not run: the worker is frozen.
    EXPECT_TRUE(is_blocked(v4[1]));
    EXPECT_TRUE(is_blocked(v6[1]));
    EXPECT_TRUE(world->comes_to_answer(test::World::address4)) << "UDP is not affected";
    world->node("timeout 10 bash -c 'exec 3<>/dev/tcp/10.91.0.100/7'");
    gate->disarm("db", port);
    EXPECT_TRUE(passes(v4[2]));
    EXPECT_EQ(messages, std::vector<std::string>{});
}

TEST_F(PortGateTest, AfterTheAdmissionLimitOnlyThePeerPasses) {
    install({stranger, "fd91::9"});
    auto const client = connections(4);
    auto const peer = connections(2, test::World::address6);
    gate->permit(boot_now() + 100s);
    Instant const limit = boot_now() + open_for;
    gate->arm("db", port, limit);
    EXPECT_TRUE(passes(client[0]));
    std::this_thread::sleep_for(limit - boot_now());
    EXPECT_TRUE(is_blocked(client[1]));
    EXPECT_TRUE(passes(peer[0]));
    gate->arm("db", port, boot_now() + 100s);
    EXPECT_TRUE(passes(client[2]));
    gate->arm("db", port, boot_now());
    EXPECT_TRUE(is_blocked(client[3]));
    gate->permit(long_ago);
    EXPECT_TRUE(is_blocked(peer[1]));
}

TEST_F(PortGateTest, ANewPermitDoesNotReopenWhatAnEmergencyStopHasClosed) {
    install();
    auto const client = connections(2);
    gate->permit(boot_now() + 100s);
    gate->arm("db", port, forever);
    gate->close_all();
    gate->permit(boot_now() + 200s);
    loop.run_for(2 * options.renew_every);
    EXPECT_TRUE(is_blocked(client[0]));
    gate->arm("db", port, forever);
    EXPECT_TRUE(passes(client[1]));
}

TEST_F(PortGateTest, ASealedPortRefusesEveryClientAlsoAfterANewWorkerAndAFlush) {
    install();
    auto const client = connections(4);
    auto const v6 = connections(1, test::World::address6);
    gate->seal({port});
    EXPECT_TRUE(is_blocked(client[0]));
    EXPECT_TRUE(is_blocked(v6[0]));
    world->node("timeout 10 bash -c 'exec 3<>/dev/tcp/10.91.0.100/7' 2>&1 | grep -q refused");
    install();
    EXPECT_TRUE(is_blocked(client[1]));
    world->node("nft flush ruleset");
    ASSERT_TRUE(loop.run_until([&] { return !messages.empty() && gate->is_installed(); }, 30s));
    EXPECT_TRUE(is_blocked(client[2]));
    gate->seal({});
    EXPECT_TRUE(passes(client[3]));
}

TEST_F(PortGateTest, ItIsRestoredAfterAFlush) {
    install();
    auto const client = connections(2);
    gate->permit(boot_now() + 100s);
    gate->arm("db", port, forever);
    world->node("nft flush ruleset");
    ASSERT_TRUE(loop.run_until([&] { return !messages.empty() && gate->is_installed(); }, 30s));
    EXPECT_EQ(messages.size(), 1U);
    EXPECT_TRUE(passes(client[0]));
    gate->permit(long_ago);
    EXPECT_TRUE(is_blocked(client[1]));
}

TEST_F(PortGateTest, ANewWorkerRenewsAnInheritedPortAndCanCloseIt) {
    install();
    auto const client = connections(4);
    gate->permit(boot_now() + 100s);
    gate->arm("db", port, forever);
    install();
    EXPECT_TRUE(passes(client[0]));
    Instant const end = boot_now() + 300ms;
    gate->permit(end);
    gate->permit(boot_now() + 100s);
    loop.run_for(end - boot_now());
    EXPECT_TRUE(passes_with_loop_running(client[1]));
    gate->close_all();
    EXPECT_TRUE(is_blocked(client[2]));
    gate->disarm("db", 0);
    EXPECT_TRUE(passes(client[3]));
}

TEST_F(PortGateTest, RemovingTheResourceReleasesItsPort) {
    install();
    auto const client = connections(2);
    gate->arm("db", port, forever);
    EXPECT_TRUE(is_blocked(client[0]));
    gate->configure({}, {stranger});
    EXPECT_TRUE(passes(client[1]));
}

TEST_F(PortGateTest, ALimitedPortIsOpenOnlyAtItsAddresses) {
    install();
    auto const v4 = connections(1);
    auto const v6 = connections(1, test::World::address6);
    gate->configure({"db"}, {stranger}, {{"db", port, {test::World::address4}}});
    ASSERT_TRUE(loop.run_until([&] { return gate->is_installed(); }, 30s)) << gate->problem();
    EXPECT_TRUE(passes(v4[0]));
    EXPECT_TRUE(is_blocked(v6[0]));
    EXPECT_TRUE(messages.empty());
}

TEST_F(PortGateTest, WithoutNftItWarnsOnce) {
    options.nft = "/nonexistent/nft";
    gate = std::make_unique<PortGate>(loop, options);
    gate->configure({"db"}, {stranger});
    gate->permit(boot_now() + 100s);
    gate->arm("db", port, forever);
    loop.run_for(200ms);
    ASSERT_EQ(messages.size(), 1U);
    EXPECT_NE(messages[0].find("/nonexistent/nft"), std::string::npos);
    EXPECT_EQ(gate->problem(), messages[0]);
}

}  // namespace
}  // namespace clusterd

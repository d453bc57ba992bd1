// The address gate and NAT, against a real kernel: redirected ports, a container behind DNAT, and a container on the standby.
#include "clusterd/adapters/gate/gate.hpp"

#include "world.hpp"

#include <gtest/gtest.h>

#include <unistd.h>

namespace clusterd {
namespace {

using namespace std::chrono_literals;

class GateWithNat : public testing::Test {
protected:
    void SetUp() override {
        if (!test::World::possible()) GTEST_SKIP() << "needs root: namespaces and nftables";
        world = std::make_unique<test::World>();
        container = std::make_unique<test::ClientThread>();
        world->node("ip link add bridge0 type veth peer name eth0 netns " + std::to_string(container->id()) +
                    " && ip address add 172.17.0.1/24 dev bridge0 && ip address add fd17::1/64 dev bridge0 nodad"
                    " && ip link set bridge0 up && sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1");
        ASSERT_TRUE(
            in_container("ip link set eth0 up && ip address add 172.17.0.2/24 dev eth0"
                         " && ip address add fd17::2/64 dev eth0 nodad"
                         " && ip route add default via 172.17.0.1 && ip route add default via fd17::1"));
        container->run([this] { server = std::make_unique<test::EchoServer>(); });
        // Clients keep sending to this node's MAC address, whether or not it responds to ARP.
        world->node("ip link set clg-n address 02:91:00:00:00:01");
        world->client("ip neighbour flush all");
        for (char const* address : addresses)
            world->client(std::string("ip neighbour replace ") + address + " lladdr 02:91:00:00:00:01 dev clg-c nud permanent");
        gate = std::make_unique<Gate>(loop, GateOptions{});
        ASSERT_TRUE(gate->set_addresses({addresses[0], addresses[1]}));
    }
    bool in_container(std::string const& command) {
        int status = -1;
        container->run([&] { status = std::system(command.c_str()); });
        return status == 0;
    }
    void nat(std::string const& hook, std::string const& rules) {
        std::string const priority = hook == "prerouting" ? "-100" : "100";
        world->node("nft 'table inet nat { chain " + hook + " { type nat hook " + hook + " priority " + priority + "; " + rules +
                    "; }; }'");
    }
    void publish_container() {
        nat("prerouting",
            "ip daddr 10.91.0.100 dnat ip to 172.17.0.2; ip6 daddr fd91::100 udp dport 7 dnat ip6 to fd17::2; "
            "ip6 daddr fd91::100 tcp dport 7 dnat ip6 to fd17::2");
    }
    void remove_addresses() { world->node("ip address del 10.91.0.100/24 dev clg-n && ip address del fd91::100/64 dev clg-n"); }
    void serve() {
        ASSERT_TRUE(gate->open());
        for (char const* address : addresses) ASSERT_TRUE(gate->allow(address));
        gate->permit(boot_now() + 1h);
        for (char const* address : addresses) ASSERT_TRUE(world->comes_to_answer(address)) << address;
    }
    // From here on only the kernel acts, as if all of clusterd were frozen.
    void let_permit_expire() {
        gate->permit(boot_now() + 100ms);
        std::this_thread::sleep_for(200ms);
    }
    void expect_silence_after_the_permit() {
        std::vector<int> connections;
        for (char const* address : addresses) connections.push_back(world->connect(address));
        for (int const connection : connections) ASSERT_TRUE(world->echoes(connection, 10s));
        let_permit_expire();
        for (char const* address : addresses) EXPECT_FALSE(world->answers(address)) << address;
        for (int const connection : connections) {
            EXPECT_FALSE(world->echoes(connection, 300ms));
            close(connection);
        }
    }
    bool container_reaches(std::string const& address, int seconds) {
        return in_container("ping -q -c 1 -i 0.2 -w " + std::to_string(seconds) + " " + address + " >/dev/null");
    }

    static constexpr char const* addresses[] = {test::World::address4, test::World::address6};
    std::unique_ptr<test::World> world;
    std::unique_ptr<test::ClientThread> container;
    std::unique_ptr<test::EchoServer> server;
    test::PollLoop loop;
    std::unique_ptr<Gate> gate;
};

TEST_F(GateWithNat, RedirectedPortIsSilentAfterThePermit) {
    nat("prerouting",
        "meta nfproto ipv4 meta l4proto { tcp, udp } th dport 7 redirect; "
        "meta l4proto { tcp, udp } th dport 7 dnat ip6 to fd91::1");
    serve();
    expect_silence_after_the_permit();
    EXPECT_TRUE(world->comes_to_answer("10.91.0.1")) << "the node's own address stays open";
}

TEST_F(GateWithNat, PublishedContainerIsSilentAfterThePermit) {
    publish_container();
    serve();
    expect_silence_after_the_permit();
}

TEST_F(GateWithNat, PublishedContainerReceivesNothingEvenAfterTheAddressIsRemoved) {
    publish_container();
    serve();
    let_permit_expire();
    remove_addresses();
    ASSERT_TRUE(in_container("nft 'table inet seen { chain in { type filter hook input priority 0; udp dport 7 counter; }; }'"));
    for (char const* address : addresses) EXPECT_FALSE(world->answers(address)) << address;
    EXPECT_TRUE(in_container("nft list table inet seen | grep -q 'packets 0 '"));
}

TEST_F(GateWithNat, SourceNatToTheAddressEndsWithThePermit) {
    nat("postrouting", "ip saddr 172.17.0.2 snat ip to 10.91.0.100; ip6 saddr fd17::2 snat ip6 to fd91::100");
    serve();
    for (char const* client : {"10.91.0.9", "fd91::9"}) ASSERT_TRUE(container_reaches(client, 20)) << client;
    let_permit_expire();
    world->client(
        "nft 'table inet seen { chain in { type filter hook input priority 0; "
        "icmp type echo-request counter; icmpv6 type echo-request counter; }; }'");
    for (char const* client : {"10.91.0.9", "fd91::9"}) EXPECT_FALSE(container_reaches(client, 1)) << client;
    world->client("[ $(nft list table inet seen | grep -c 'packets 0 ') = 2 ]");
}

TEST_F(GateWithNat, ContainerOnTheStandbyReachesTheOwner) {
    remove_addresses();
    ASSERT_TRUE(gate->open());
    // The client's namespace plays the owner.
    world->client(
        "ip neighbour flush nud all && ip address add 10.91.0.100/24 dev clg-c"
        " && ip address add fd91::100/64 dev clg-c nodad"
        " && ip route add 172.17.0.0/24 via 10.91.0.1 && ip route add fd17::/64 via fd91::1");
    for (char const* address : addresses) EXPECT_TRUE(container_reaches(address, 20)) << "routed, " << address;
    world->client("ip route del 172.17.0.0/24 && ip route del fd17::/64");
    nat("postrouting", "iifname bridge0 masquerade");
    for (char const* address : addresses) EXPECT_TRUE(container_reaches(address, 20)) << "masqueraded, " << address;
}

}  // namespace
}  // namespace clusterd

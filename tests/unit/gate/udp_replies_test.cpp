// A UDP server that ignores the address of a request, against a real kernel.
#include "clusterd/adapters/gate/udp_replies.hpp"

#include "clusterd/adapters/gate/gate.hpp"
#include "world.hpp"

#include <gtest/gtest.h>

#include <netdb.h>
#include <poll.h>
#include <array>

namespace clusterd::gate {
namespace {

using namespace std::chrono_literals;

class UdpReplySource : public testing::Test {
protected:
    void SetUp() override {
        if (!test::World::possible()) GTEST_SKIP() << "needs root: namespaces and nftables";
        world = std::make_unique<test::World>();
        world->node("ip address change fd91::100/64 dev clg-n nodad preferred_lft 0");
        server = bound_socket("1194");
        world->client_thread().run([this] { client = bound_socket("5000"); });
        replies = std::make_unique<UdpReplies>(loop, "test_udp", [](std::string const& problem) { EXPECT_EQ(problem, ""); });
    }

    static sockaddr_in6 endpoint(std::string const& host, char const* port) {
        addrinfo hints{};
        hints.ai_family = AF_INET6;
        hints.ai_flags = AI_NUMERICHOST | AI_V4MAPPED;
        addrinfo* found = nullptr;
        if (::getaddrinfo(host.c_str(), port, &hints, &found) != 0) throw std::runtime_error(host);
        sockaddr_in6 const result = *reinterpret_cast<sockaddr_in6*>(found->ai_addr);
        ::freeaddrinfo(found);
        return result;
    }

    static UniqueFd bound_socket(char const* port) {
        UniqueFd socket(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        sockaddr_in6 any = endpoint("::", port);
        EXPECT_EQ(::bind(socket.get(), reinterpret_cast<sockaddr*>(&any), sizeof any), 0);
        return socket;
    }

    // The datagram is larger than the link's MTU.
    static bool send(UniqueFd const& socket, sockaddr_in6 to) {
        std::string const data(3000, 'x');
        return ::sendto(socket.get(), data.data(), data.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to) > 0;
    }

    static sockaddr_in6 receive(UniqueFd const& socket) {
        pollfd waiting{socket.get(), POLLIN, 0};
        sockaddr_in6 from{};
        socklen_t size = sizeof from;
        if (::poll(&waiting, 1, 10'000) == 1) ::recvfrom(socket.get(), nullptr, 0, 0, reinterpret_cast<sockaddr*>(&from), &size);
        return from;
    }

    std::string source_of_reply(std::string const& address) {
        send(client, endpoint(address, "1194"));
        send(server, receive(server));
        sockaddr_in6 from = receive(client);
        std::array<char, NI_MAXHOST> host{};
        ::getnameinfo(reinterpret_cast<sockaddr*>(&from), sizeof from, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
        std::string const text = host.data();
        return text.starts_with("::ffff:") ? text.substr(7) : text;
    }

    void configure(std::vector<std::string> const& addresses) {
        UdpPorts ports;
        for (std::string const& address : addresses) ports[parse_address(address).value_or(Address{})] = {1194, 1812};
        replies->configure(ports);
    }

    bool comes_to_reply_from(std::string const& source) {
        return loop.run_until([&] { return source_of_reply("10.91.0.100") == source; }, 60s);
    }

    test::PollLoop loop;
    std::unique_ptr<test::World> world;
    UniqueFd server, client;
    std::unique_ptr<UdpReplies> replies;
};

TEST_F(UdpReplySource, IsTheAddressOfTheLatestRequest) {
    ASSERT_EQ(source_of_reply("10.91.0.100"), "10.91.0.1");
    ASSERT_EQ(source_of_reply("fd91::100"), "fd91::1");
    configure({"10.91.0.100", "10.91.0.101", "fd91::100"});
    ASSERT_TRUE(comes_to_reply_from("10.91.0.100"));
    for (char const* const address : {"10.91.0.100", "10.91.0.101", "10.91.0.1", "10.91.0.100", "fd91::100", "fd91::1"})
        EXPECT_EQ(source_of_reply(address), address);
}

TEST_F(UdpReplySource, OutlivesAFlushAndEndsWithItsAddress) {
    configure({"10.91.0.100"});
    ASSERT_TRUE(comes_to_reply_from("10.91.0.100"));
    world->node("nft flush ruleset");
    ASSERT_TRUE(comes_to_reply_from("10.91.0.100"));
    configure({});
    ASSERT_TRUE(comes_to_reply_from("10.91.0.1"));
    world->node("! nft list tables | grep test_udp");
}

TEST_F(UdpReplySource, DoesNotPassAClosedGate) {
    configure({"10.91.0.100"});
    ASSERT_TRUE(comes_to_reply_from("10.91.0.100"));
    Gate gate(loop, GateOptions{});
    ASSERT_TRUE(gate.set_addresses({"10.91.0.100"}));
    ASSERT_TRUE(gate.open());
    EXPECT_FALSE(send(server, endpoint("10.91.0.9", "5000")));
    EXPECT_TRUE(send(server, endpoint("10.91.0.9", "5001")));
}

}  // namespace
}  // namespace clusterd::gate

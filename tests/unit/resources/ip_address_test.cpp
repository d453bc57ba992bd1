// A cluster address, for real: on an interface of a namespace with a neighbour at the other end of the cable.
#include "resources/network/ip_address.hpp"
#include "clusterd/platform/net/routes.hpp"
#include "resources/network/lifetime.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "tests/unit/resources/fake_guard.hpp"
#include "tests/unit/resources/namespaces.hpp"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <poll.h>
#include <sys/socket.h>
#include <atomic>
#include <functional>

namespace clusterd {
namespace {

using namespace std::chrono_literals;

// What comes out of the cable's other end.
class Sniffer {
public:
    explicit Sniffer(std::string const& ns_b, std::string const& ns_a) {
        auto const enter = [](std::string const& n) {
            int const ns = open(("/run/netns/" + n).c_str(), O_RDONLY | O_CLOEXEC);
            setns(ns, CLONE_NEWNET);
            close(ns);
        };
        enter(ns_b);
        fd_ = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ALL));
        enter(ns_a);
    }
    ~Sniffer() { close(fd_); }
    // Counts packets that `wanted` likes until there are `enough` or `ms` are over.
    int count(int enough, int ms, std::function<bool(std::string const&, int protocol)> wanted) {
        Instant const end = boot_now() + std::chrono::milliseconds(ms);
        int n = 0;
        while (n < enough) {
            pollfd p{fd_, POLLIN, 0};
            if (poll(&p, 1, ms_left(end)) <= 0) break;
            char packet[2048];
            sockaddr_ll from{};
            socklen_t size = sizeof from;
            ssize_t const got = recvfrom(fd_, packet, sizeof packet, MSG_DONTWAIT, reinterpret_cast<sockaddr*>(&from), &size);
            if (got > 0 && from.sll_pkttype != PACKET_OUTGOING &&
                wanted(std::string(packet, static_cast<std::size_t>(got)), ntohs(from.sll_protocol)))
                ++n;
        }
        return n;
    }

private:
    int fd_ = -1;
};

bool is_arp(std::string const& p, int protocol, int operation, std::string const& sender) {
    in_addr want{};
    inet_pton(AF_INET, sender.c_str(), &want);
    return protocol == ETH_P_ARP && p.size() >= 28 && p[7] == operation &&
           p.compare(14, 4, std::string(reinterpret_cast<char const*>(&want), 4)) == 0;
}
bool is_na(std::string const& p, int protocol, std::string const& target) {
    in6_addr want{};
    inet_pton(AF_INET6, target.c_str(), &want);
    return protocol == ETH_P_IPV6 && p.size() >= 72 && p[6] == 58 && static_cast<unsigned char>(p[40]) == 136 &&
           p.compare(48, 16, std::string(reinterpret_cast<char const*>(&want), 16)) == 0;
}

class IpAddressDriverTest : public TwoMachines {
protected:
    DriverPtr make(std::string const& address, std::map<std::string, std::string> more = {},
                   std::string const& interface = "eth0") {
        ResourceSpec r;
        r.name = "web-ip";
        r.type = "ip-address";
        std::map<std::string, std::string> all{{"address", address}, {"interface", interface}, {"announce", "5"}};
        all.merge(more);
        r.attributes = std::move(all);
        return make_ip_address_driver(r, {.guard = guard_,
                                          .events = events_,
                                          .changed = [this](DriverOutcome o) { heard_.tell(std::move(o)); },
                                          .may_announce = [this] { return permit_.load(); },
                                          .permit_end = [this] { return Instant{permit_end_.load()}; },
                                          .peer_macs = [this] { return peer_macs_; }});
    }
    // As the worker's file says it, with and without a gate.
    DriverPtr make_with_lifetime(std::string const& address, bool gate) {
        std::map<std::string, std::string> more{{"permit", gate ? "1500ms" : "3s"}};
        if (!gate) more["gate"] = "no";
        return make(address, more);
    }
    void grant(Duration permit) { permit_end_ = (boot_now() + permit).ns; }
    static bool has_lifetime(std::string const& address) {
        auto const found = net::find_address(*parse_address(address));
        return found && found->size() == 1 && !found->front().lasts;
    }
    // The latest moment at which it surely stood: taken before the look, since this process may be kept waiting on a busy machine.
    static Instant last_seen(std::string const& address, Instant give_up) {
        Instant last{}, now = boot_now();
        for (; stands(address) != 0 && now < give_up; now = boot_now()) {
            last = now;
            usleep(2'000);
        }
        return last;
    }
    static std::size_t stands(std::string const& address) {
        auto const found = net::find_address(*parse_gateway(address));
        return found ? found->size() : 99;
    }
    std::string mac_of_b() {
        std::string const file = testing::TempDir() + "mac-" + std::to_string(getpid());
        EXPECT_TRUE(std::system(("ip netns exec " + b_ + " cat /sys/class/net/eth0/address >" + file + " 2>/dev/null").c_str()) ==
                    0);
        char mac[32] = {};
        FILE* const f = fopen(file.c_str(), "r");
        EXPECT_EQ(fscanf(f, "%31s", mac), 1);
        fclose(f);
        unlink(file.c_str());
        return mac;
    }
    AddressGuard guard_;
    GuardEvents events_;
    Heard heard_;
    std::vector<net::Mac> peer_macs_;
    std::atomic<bool> permit_{true};
    std::atomic<std::int64_t> permit_end_{long_ago.ns};
};

struct Case {
    char const* address;
    char const* prefix;
};
class IpAddressBoth : public IpAddressDriverTest, public testing::WithParamInterface<Case> {
protected:
    std::string address() const { return GetParam().address; }
    std::string with_prefix() const { return address() + "/" + GetParam().prefix; }
    // Is it one: who has this address?
    std::function<bool(std::string const&, int)> question() const {
        bool const v6 = address().find(':') != std::string::npos;
        return [v6, last = address().back() == '0' ? std::string("\x01\0", 2) : std::string("\x01\x01", 2)](std::string const& p, int protocol) {
            return v6 ? protocol == ETH_P_IPV6 && p.size() >= 64 && p[6] == 58 && static_cast<unsigned char>(p[40]) == 135 &&
                            p.compare(8, 16, std::string(16, '\0')) == 0 && p.compare(62, 2, last) == 0
                      : is_arp(p, protocol, 1, "0.0.0.0");
        };
    }
};
INSTANTIATE_TEST_SUITE_P(Families, IpAddressBoth,
                         testing::Values(Case{"10.77.0.100", "24"}, Case{"fd77::100", "64"}, Case{"10.77.0.101", "32"},
                                         Case{"fd77::101", "128"}),
                         [](auto const& given) {
                             return std::string(std::string(given.param.address).find(':') == std::string::npos ? "v4" : "v6") +
                                    "_" + given.param.prefix;
                         });

TEST_P(IpAddressBoth, GoesOnlineAndOffline) {
    auto d = make(with_prefix());
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::offline);
    DriverOutcome const started = d->start(in_time());
    EXPECT_EQ(started.state, ResourceState::online) << started.message;
    EXPECT_EQ(stands(address()), 1u);
    EXPECT_EQ(guard_.owned, std::set<std::string>{"web-ip " + with_prefix() + " eth0"});
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::online);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_EQ(stands(address()), 0u);
    EXPECT_TRUE(guard_.owned.empty());
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_TRUE(heard_.nothing()) << "taking it offline isn't a failure";
}

TEST_P(IpAddressBoth, StaysOfflineWhileAnotherMachineHasIt) {
    ASSERT_TRUE(ip_b("address add " + with_prefix() + " dev eth0" + (address().find(':') == std::string::npos ? "" : " nodad")));
    auto d = make(with_prefix());
    d->prepare(in_time());
    DriverOutcome const refused = d->start(in_time());
    EXPECT_EQ(refused.state, ResourceState::failed);
    EXPECT_NE(refused.message.find(mac_of_b()), std::string::npos) << refused.message;
    EXPECT_EQ(stands(address()), 0u);
    EXPECT_TRUE(guard_.owned.empty());
    // What was heard ahead of the start isn't held against it.
    ASSERT_TRUE(ip_b("address del " + with_prefix() + " dev eth0"));
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    // Unless the file says so.
    ASSERT_TRUE(ip_b("address add " + with_prefix() + " dev eth0" + (address().find(':') == std::string::npos ? "" : " nodad")));
    auto careless = make(with_prefix(), {{"probe-conflict", "no"}});
    EXPECT_EQ(careless->start(in_time()).state, ResourceState::online);
}

// As in a move: it is asked ahead while the other node still has the address, and answers.
TEST_P(IpAddressBoth, WhatThePeerAnswersAheadOfAMoveCostsNothing) {
    ASSERT_TRUE(ip_b("address add " + with_prefix() + " dev eth0" + (address().find(':') == std::string::npos ? "" : " nodad")));
    peer_macs_ = {*net::parse_mac(mac_of_b())};
    Sniffer sniffer(b_, a_);
    auto d = make(with_prefix());
    d->prepare(in_time());
    ASSERT_TRUE(ip_b("address del " + with_prefix() + " dev eth0"));
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(sniffer.count(99, 300, question()), 3) << "the three of prepare()";
}

TEST_P(IpAddressBoth, AStrangerWhoAnswersAheadOfAMoveIsFound) {
    ASSERT_TRUE(ip_b("address add " + with_prefix() + " dev eth0" + (address().find(':') == std::string::npos ? "" : " nodad")));
    peer_macs_ = {{2, 0, 0, 0, 0, 1}};
    auto d = make(with_prefix());
    d->prepare(in_time());
    DriverOutcome const refused = d->start(in_time());
    EXPECT_EQ(refused.state, ResourceState::failed);
    EXPECT_NE(refused.message.find(mac_of_b()), std::string::npos) << refused.message;
    EXPECT_EQ(stands(address()), 0u);
}

TEST_P(IpAddressBoth, PreparedItIsAddedWithoutAskingAgain) {
    auto const asked = question();
    Sniffer sniffer(b_, a_);
    auto d = make(with_prefix());
    d->prepare(in_time());
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_EQ(sniffer.count(99, 300, asked), 3) << "the three of prepare()";
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(sniffer.count(3, 2000, asked), 3) << "what was found out counts for one start";
}

TEST_P(IpAddressBoth, NeighboursAreToldAgainAndAgain) {
    bool const v6 = address().find(':') != std::string::npos;
    Sniffer sniffer(b_, a_);
    auto d = make(with_prefix());
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    int requests = 0;
    int const rounds = sniffer.count(5, 10'000, [&](std::string const& p, int protocol) {
        requests += is_arp(p, protocol, 1, address());
        return v6 ? is_na(p, protocol, address()) : is_arp(p, protocol, 2, address());
    });
    EXPECT_EQ(rounds, 5);
    EXPECT_EQ(requests, v6 ? 0 : 5);
    EXPECT_EQ(sniffer.count(1, 500,
                            [&](std::string const& p, int protocol) {
                                return is_na(p, protocol, address()) || is_arp(p, protocol, 2, address());
                            }),
              0)
        << "no more than asked for";
}

TEST_P(IpAddressBoth, NothingIsAnnouncedWithoutAPermit) {
    bool const v6 = address().find(':') != std::string::npos;
    auto const announced = [&](std::string const& p, int protocol) {
        return v6 ? is_na(p, protocol, address()) : is_arp(p, protocol, 1, address()) || is_arp(p, protocol, 2, address());
    };
    permit_ = false;
    Sniffer sniffer(b_, a_);
    auto d = make(with_prefix());
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(sniffer.count(1, 400, announced), 0);
    permit_ = true;
    EXPECT_EQ(sniffer.count(2, 10'000, announced), 2) << "put off, not forgotten";
}

TEST_P(IpAddressBoth, RemovedByHandIsKnownAtOnce) {
    auto d = make(with_prefix());
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("address add 10.99.0.1/24 dev eth0"));
    ASSERT_TRUE(ip_a("address del 10.99.0.1/24 dev eth0"));  // another's end isn't ours
    ASSERT_TRUE(ip_a("address del " + with_prefix() + " dev eth0"));
    auto const told = heard_.wait();
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::failed);
    EXPECT_TRUE(told->restart_here);
    EXPECT_NE(told->message.find("removed from eth0"), std::string::npos) << told->message;
    EXPECT_TRUE(heard_.nothing());
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online);  // a restart watches again
    ASSERT_TRUE(ip_a("address del " + with_prefix() + " dev eth0"));
    EXPECT_TRUE(heard_.wait());
}

TEST_P(IpAddressBoth, ALostCarrierIsAnObstacleAndNoFailure) {
    auto d = make(with_prefix());
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_b("link set eth0 down"));
    auto told = heard_.wait();
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::online);
    EXPECT_NE(told->obstacle.find("has no carrier"), std::string::npos) << told->obstacle;
    EXPECT_EQ(d->obstacle(in_time()), told->obstacle);
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::online);
    EXPECT_EQ(stands(address()), 1u);
    ASSERT_TRUE(ip_b("link set eth0 up"));
    told = heard_.wait();
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::online);
    EXPECT_EQ(told->obstacle, "");
    EXPECT_EQ(d->obstacle(in_time()), "");
}

TEST_P(IpAddressBoth, NeighboursAreToldWhenTheCarrierReturns) {
    auto const announced = [&](std::string const& p, int protocol) { return is_na(p, protocol, address()) || is_arp(p, protocol, 2, address()); };
    ASSERT_TRUE(ip_a("address add " + with_prefix() + " dev eth0" + (address().find(':') == std::string::npos ? "" : " nodad")));
    auto d = make(with_prefix());
    ASSERT_EQ(d->probe(in_time()).state, ResourceState::online);  // announces nothing
    Sniffer sniffer(b_, a_);
    ASSERT_TRUE(ip_b("link set eth0 down"));
    ASSERT_TRUE(heard_.wait());
    ASSERT_TRUE(ip_b("link set eth0 up"));
    EXPECT_EQ(sniffer.count(1, 10'000, announced), 1);
}

TEST_P(IpAddressBoth, ARepairDoesNotWaitForAConflictProbe) {
    auto d = make(with_prefix());
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("address del " + with_prefix() + " dev eth0"));
    ASSERT_TRUE(heard_.wait());
    Sniffer sniffer(b_, a_);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(sniffer.count(1, 100, question()), 0);
}

TEST_P(IpAddressBoth, WithoutAnInterfaceItIsFoundBySubnet) {
    auto d = make(with_prefix(), {}, "");
    ASSERT_TRUE(ip_a("link add other type bridge") && ip_a("address add fd78::1/64 dev other nodad"));
    EXPECT_NE(d->obstacle(in_time()).find("no interface of this node has an address in the same subnet"), std::string::npos);
    ASSERT_TRUE(ip_a("address add 10.0.0.1/8 dev other"));  // a shorter prefix loses
    ASSERT_TRUE(ip_a("address add 10.77.0.1/24 dev eth0") && ip_a("address add fd77::1/64 dev eth0 nodad"));
    EXPECT_EQ(d->obstacle(in_time()), "");
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(guard_.owned, std::set<std::string>{"web-ip " + with_prefix() + " eth0"});
    ASSERT_TRUE(ip_a("address del 10.0.0.1/8 dev other") && ip_a("address del 10.77.0.1/24 dev eth0") && ip_a("address del fd77::1/64 dev eth0"));
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::online) << "it keeps its interface without the node's own address";
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_TRUE(guard_.owned.empty());
}

TEST_P(IpAddressBoth, TheKernelTakesItOffByThePermitsEndWhenNobodyRenewsIt) {
    grant(3s);
    auto d = make_with_lifetime(with_prefix(), false);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_TRUE(has_lifetime(address()));
    // Renewed as long as the permit is: far longer than one lifetime.
    for (Instant const until = boot_now() + 5s; boot_now() < until; usleep(20'000)) {
        grant(3s);
        ASSERT_EQ(stands(address()), 1u);
    }
    EXPECT_TRUE(heard_.nothing()) << "a renewal isn't a removal";
    // No permit any more. What would take the address off is not asked to.
    Instant const end{permit_end_.load()};
    Instant const last = last_seen(address(), end + 2s);
    EXPECT_LE(last, end) << "it outlived the permit by " << to_ms(last - end) << " ms";
    auto const told = heard_.wait();
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::failed);
    EXPECT_NE(told->message.find("address's lifetime expired"), std::string::npos) << told->message;
    grant(3s);
    EXPECT_EQ(d->start(in_time()).state, ResourceState::online) << "and can come back";
}

TEST_P(IpAddressBoth, AHostThatIsGoneRenewsNothing) {
    grant(3s);
    auto d = make_with_lifetime(with_prefix(), false);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    Instant const end{permit_end_.load()};
    d.reset();
    EXPECT_LE(last_seen(address(), end + 2s), end);
}

TEST_P(IpAddressBoth, AWordToTheNeighboursIsRepeatedOnRequest) {
    bool const v6 = address().find(':') != std::string::npos;
    auto const announced = [&](std::string const& p, int protocol) {
        return v6 ? is_na(p, protocol, address()) : is_arp(p, protocol, 2, address());
    };
    Sniffer sniffer(b_, a_);
    auto d = make(with_prefix());
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_EQ(sniffer.count(5, 10'000, announced), 5);
    d->announce(1);
    EXPECT_EQ(sniffer.count(1, 10'000, announced), 1);
    EXPECT_EQ(sniffer.count(1, 300, announced), 0);
    d->announce(5);
    EXPECT_EQ(sniffer.count(5, 10'000, announced), 5);
    permit_ = false;
    d->announce(3);
    EXPECT_EQ(sniffer.count(1, 400, announced), 0) << "without a permit nothing leaves";
    ASSERT_EQ(d->stop(in_time()).state, ResourceState::offline);
    permit_ = true;
    d->announce(3);
    EXPECT_EQ(sniffer.count(1, 400, announced), 0) << "nor what is offline";
}

using IpAddress_ = IpAddressDriverTest;

TEST_F(IpAddress_, WithAGateItNeverExpiresWhileThePermitHolds) {
    grant(1600ms);
    auto d = make_with_lifetime("10.77.0.100/24", true);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    // A slow disk: what is left of the permit is always less than a lifetime can be.
    for (Instant const until = boot_now() + 3s; boot_now() < until; usleep(20'000)) {
        grant(600ms);
        ASSERT_EQ(stands("10.77.0.100"), 1u);
    }
    EXPECT_TRUE(heard_.nothing());
}

TEST_F(IpAddress_, WithoutAPermitThatSufficesItIsNotAdded) {
    grant(1200ms);  // lasts less than a second and the kernel's lateness
    auto d = make_with_lifetime("10.77.0.100/24", false);
    DriverOutcome const started = d->start(in_time());
    EXPECT_EQ(started.state, ResourceState::failed);
    EXPECT_NE(started.message.find("permit"), std::string::npos) << started.message;
    EXPECT_EQ(stands("10.77.0.100"), 0u);
}

TEST_F(IpAddress_, TheNodesOwnAddressKeepsItsRouteWhenTheLifetimeEnds) {
    ASSERT_TRUE(ip_a("address add fd77::1/64 dev eth0 nodad"));
    grant(3s);
    auto d = make_with_lifetime("fd77::100/64", false);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    for (Instant const until = boot_now() + 3s; boot_now() < until; usleep(20'000)) grant(3s);
    ASSERT_TRUE(heard_.wait());
    EXPECT_EQ(stands("fd77::100"), 0u);
    EXPECT_TRUE(sh("ip -n " + a_ + " -6 route show fd77::/64 | grep -q dev")) << "the route is gone";
    EXPECT_FALSE(sh("ip -n " + a_ + " -6 route show fd77::/64 | grep -q expires")) << "the route will be gone";
}

TEST_F(IpAddress_, AnAddressOfBeforeGetsALifetimeOnlyWhereTheRouteCantBeHurt) {
    ASSERT_TRUE(ip_a("address add fd77::100/64 dev eth0 nodad && ip -n " + a_ + " address add 10.77.0.100/24 dev eth0"));
    grant(5s);
    auto six = make_with_lifetime("fd77::100/64", true), four = make_with_lifetime("10.77.0.100/24", true);
    ASSERT_EQ(six->probe(in_time()).state, ResourceState::online);
    ASSERT_EQ(four->probe(in_time()).state, ResourceState::online);
    for (int i = 0; i < 2000 && !has_lifetime("10.77.0.100"); ++i) usleep(5'000);
    EXPECT_TRUE(has_lifetime("10.77.0.100"));
    EXPECT_FALSE(has_lifetime("fd77::100"));
    EXPECT_EQ(guard_.owned.size(), 2u) << "what is found online is known to the guard";
}

TEST_F(IpAddress_, AShortLifetimeIsRenewedBeforeItEnds) {
    grant(4s);  // Little is left of the permit, as after a pause of the machine.
    auto d = make("10.77.0.100/24", {{"permit", "60s"}});
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    for (Instant const until = boot_now() + 5s; boot_now() < until; usleep(20'000)) {
        grant(4s);
        ASSERT_EQ(stands("10.77.0.100"), 1u);
    }
}

TEST(Lifetime, FitsIntoThePermitOrIsNone) {
    EXPECT_EQ(net::lifetime_for(15s, true), 13u);
    EXPECT_EQ(net::lifetime_for(3s, true), 1u);
    EXPECT_EQ(net::lifetime_for(2250ms, true), 1u);
    EXPECT_EQ(net::lifetime_for(2249ms, true), 0u);
    EXPECT_EQ(net::lifetime_for(2249ms, false), 1u);
    EXPECT_EQ(net::lifetime_for(1ms, false), 1u);
    EXPECT_EQ(net::lifetime_for(0ms, false), 0u);
    EXPECT_EQ(net::lifetime_for(-5s, false), 0u);
    EXPECT_EQ(net::lifetime_for(11'250ms, true), 10u);
}

TEST_F(IpAddress_, AnInterfaceThatIsSetDownOrRemovedIsAnObstacle) {
    auto d = make("10.77.0.100/24");
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("link set eth0 down"));
    auto told = heard_.wait();
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::online) << "an IPv4 address stays on its interface";
    EXPECT_NE(told->obstacle.find("eth0 is down"), std::string::npos) << told->obstacle;
    ASSERT_TRUE(ip_a("link set eth0 up"));
    while (told && !told->obstacle.empty()) told = heard_.wait();
    ASSERT_EQ(d->stop(in_time()).state, ResourceState::offline);
    for (int i = 0; i < 200 && !(*net::find_link("eth0"))->carrier; ++i) usleep(10'000);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("link del eth0"));
    do told = heard_.wait();
    while (told && told->state == ResourceState::online);  // it goes down first
    ASSERT_TRUE(told);
    EXPECT_EQ(told->state, ResourceState::failed);
    EXPECT_FALSE(told->restart_here);
    EXPECT_NE(told->obstacle, "");
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::offline) << "where the interface is gone, so is the address";
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
}

TEST_F(IpAddress_, AnIpv6AddressReceivesPacketsAsSoonAsItIsOnline) {
    int const link = (*net::find_link("eth0"))->index;
    for (char const* text : {"fd77::100/64", "fd79::100/128", "fe80::100/64"}) {
        auto const driver = make(text);
        IpAddress const address = parse_address_prefix(text)->address;
        EXPECT_FALSE(net::is_delivered_here(address, link)) << text;
        ASSERT_EQ(driver->start(in_time()).state, ResourceState::online);
        EXPECT_TRUE(net::is_delivered_here(address, link)) << text;
        ASSERT_EQ(driver->stop(in_time()).state, ResourceState::offline);
    }
}

TEST_F(IpAddress_, AnIpv6AddressIsTheSourceOnlyUntilTheNodeHasItsOwn) {
    auto const source_is = [this](std::string const& source) { return sh("ip -n " + a_ + " -6 route get fd77::1ff | grep -q 'src " + source + " '"); };
    for (bool const with_lifetime : {false, true}) {
        grant(60s);
        auto d = with_lifetime ? make_with_lifetime("fd77::100/64", true) : make("fd77::100/64");
        ASSERT_TRUE(ip_a("address add fd78::1/64 dev lo"));  // the kernel would prefer it to a deprecated one
        ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
        EXPECT_TRUE(source_is("fd77::100"));
        ASSERT_TRUE(ip_a("address add fd77::1/64 dev eth0 nodad"));
        for (Instant const until = in_time(); !source_is("fd77::1") && boot_now() < until;) usleep(5'000);
        EXPECT_TRUE(source_is("fd77::1"));
        ASSERT_EQ(d->stop(in_time()).state, ResourceState::offline);
        ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
        EXPECT_TRUE(source_is("fd77::1"));
        EXPECT_EQ(has_lifetime("fd77::100"), with_lifetime);
        ASSERT_EQ(d->stop(in_time()).state, ResourceState::offline);
        ASSERT_TRUE(ip_a("address del fd77::1/64 dev eth0") && ip_a("address del fd78::1/64 dev lo"));
    }
}

TEST_F(IpAddress_, AnIpv4AddressIsTheSourceOnlyUntilTheNodeHasItsOwn) {
    auto const source_is = [this](std::string const& source) { return sh("ip -n " + a_ + " route get 10.77.0.9 | grep -q 'src " + source + " '"); };
    auto first = make("10.77.0.100/24"), second = make("10.77.0.101/24");
    ASSERT_EQ(first->start(in_time()).state, ResourceState::online);
    ASSERT_EQ(second->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("route add default via 10.77.0.254") && ip_a("address add 10.77.0.1/24 dev eth0"));
    for (Instant const until = in_time(); !source_is("10.77.0.1") && boot_now() < until;) usleep(5'000);
    EXPECT_TRUE(source_is("10.77.0.1"));
    EXPECT_EQ(first->probe(in_time()).state, ResourceState::online);
    EXPECT_EQ(second->probe(in_time()).state, ResourceState::online);
    EXPECT_TRUE(sh("ip -n " + a_ + " route show default | grep -q via"));
    EXPECT_TRUE(heard_.nothing());
}

TEST_F(IpAddress_, ALinkLocalAddressBelongsToItsInterfaceOnly) {
    ASSERT_TRUE(ip_a("link add docker0 type bridge") && ip_a("address add fe80::1/64 dev docker0 nodad"));
    auto d = make("fe80::1/64");
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::offline);
    ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
    EXPECT_EQ(stands("fe80::1"), 2u);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_EQ(stands("fe80::1"), 1u);
}

TEST_F(IpAddress_, AnnouncementsCarryTheRouterFlagIfTheNodeForwards) {
    for (bool const forwards : {false, true}) {
        ASSERT_TRUE(sh("ip netns exec " + a_ + " sysctl -qw net.ipv6.conf.all.forwarding=" + (forwards ? "1" : "0")));
        Sniffer sniffer(b_, a_);
        auto d = make("fe80::1/64");
        ASSERT_EQ(d->start(in_time()).state, ResourceState::online);
        bool router = !forwards;
        EXPECT_EQ(sniffer.count(1, 10'000, [&](std::string const& p, int protocol) {
            if (is_na(p, protocol, "fe80::1")) router = (p[44] & 0x80) != 0;
            return is_na(p, protocol, "fe80::1");
        }), 1);
        EXPECT_EQ(router, forwards);
        ASSERT_EQ(d->stop(in_time()).state, ResourceState::offline);
    }
}

TEST_F(IpAddress_, AMissingInterfaceIsNamedAndARestartCantHelp) {
    auto d = make("10.77.0.100/24", {}, "eth7");
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::offline);
    DriverOutcome const started = d->start(in_time());
    EXPECT_EQ(started.state, ResourceState::failed);
    EXPECT_FALSE(started.restart_here);
    EXPECT_NE(started.message.find("eth7"), std::string::npos);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
}

TEST_F(IpAddress_, WithoutTheGuardsWordNothingIsAdded) {
    guard_.refuse = true;
    auto d = make("10.77.0.100/24");
    DriverOutcome const started = d->start(in_time());
    EXPECT_EQ(started.state, ResourceState::failed);
    EXPECT_NE(started.message.find("no permit"), std::string::npos);
    EXPECT_EQ(stands("10.77.0.100"), 0u);
}

TEST_F(IpAddress_, WhereItStandsWronglyItFailsAndStopTakesItOff) {
    ASSERT_TRUE(ip_a("link add other type bridge && ip -n " + a_ + " address add 10.77.0.100/24 dev other"));
    auto d = make("10.77.0.100/24");
    DriverOutcome const probed = d->probe(in_time());
    EXPECT_EQ(probed.state, ResourceState::failed);
    EXPECT_NE(probed.message.find("other"), std::string::npos) << probed.message;
    EXPECT_EQ(d->start(in_time()).state, ResourceState::failed);
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
    EXPECT_EQ(stands("10.77.0.100"), 0u);
    ASSERT_TRUE(ip_a("address add 10.77.0.100/16 dev eth0"));
    EXPECT_EQ(d->probe(in_time()).state, ResourceState::failed) << "another prefix";
    EXPECT_EQ(d->stop(in_time()).state, ResourceState::offline);
}

TEST_F(IpAddress_, TheOthersOfItsNetworkStayWhenItGoes) {
    auto first = make("10.77.0.100/24");
    ASSERT_EQ(first->start(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("address add 10.77.0.7/24 dev eth0"));  // a secondary of ours
    ASSERT_EQ(first->stop(in_time()).state, ResourceState::offline);
    EXPECT_EQ(stands("10.77.0.7"), 1u);
}

TEST_F(IpAddress_, AnotherHostsProbeGoesOnWatching) {
    auto first = make("10.77.0.100/24");
    ASSERT_EQ(first->start(in_time()).state, ResourceState::online);
    first.reset();
    EXPECT_EQ(stands("10.77.0.100"), 1u) << "the end of a host isn't the end of the resource";
    auto second = make("10.77.0.100/24");
    EXPECT_EQ(second->probe(in_time()).state, ResourceState::online);
    ASSERT_TRUE(ip_a("address del 10.77.0.100/24 dev eth0"));
    EXPECT_TRUE(heard_.wait());
}

TEST_F(IpAddress_, AnAddressThatCantBeReadIsRefused) {
    DriverOutcome const started = make("10.77.0.300/24")->start(in_time());
    EXPECT_EQ(started.state, ResourceState::failed);
    EXPECT_FALSE(started.restart_here);
}

}  // namespace
}  // namespace clusterd

#include "clusterd/platform/net/netlink_monitor.hpp"

#include "clusterd/platform/os/unique_fd.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <optional>
#include <vector>

namespace clusterd {
namespace {

using Received = net::NetlinkMonitor::Received;

// Each test runs in a new network namespace, which has only a loopback interface.
class NetlinkMonitors : public testing::Test {
protected:
    void SetUp() override {
        if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "a network namespace needs root";
        auto opened = net::NetlinkMonitor::open({RTNLGRP_LINK});
        ASSERT_TRUE(opened) << opened.error();
        monitor = std::move(*opened);
    }
    void TearDown() override { ::setns(original_namespace_.get(), CLONE_NEWNET); }

    static void set_loopback(bool up) {
        UniqueFd const socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        ifreq request{};
        request.ifr_name[0] = 'l';
        request.ifr_name[1] = 'o';
        request.ifr_flags = up ? IFF_UP : 0;
        ASSERT_EQ(::ioctl(socket.get(), SIOCSIFFLAGS, &request), 0);
    }
    Received receive() {
        return monitor->receive([this](nlmsghdr const& message) { types.push_back(message.nlmsg_type); });
    }

    std::optional<net::NetlinkMonitor> monitor;
    std::vector<int> types;

private:
    UniqueFd original_namespace_{::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
};

TEST_F(NetlinkMonitors, OnlySubscribedGroupsArrive) {
    EXPECT_EQ(receive(), Received::all);
    EXPECT_THAT(types, testing::IsEmpty());
    set_loopback(true);  // This also adds addresses and routes.
    EXPECT_EQ(receive(), Received::all);
    EXPECT_THAT(types, testing::AllOf(testing::Not(testing::IsEmpty()), testing::Each(RTM_NEWLINK)));
}

TEST_F(NetlinkMonitors, ADumpEndsWithExactlyOneFinalMessage) {
    ASSERT_TRUE(monitor->request_dump(RTM_GETLINK));
    EXPECT_EQ(receive(), Received::all);
    ASSERT_GE(types.size(), 2U);
    EXPECT_EQ(types.back(), NLMSG_DONE);
    types.pop_back();
    EXPECT_THAT(types, testing::Each(RTM_NEWLINK));
}

TEST_F(NetlinkMonitors, LostMessagesAreReportedAndTheMonitorStaysUsable) {
    int const smallest_queue = 1;
    ASSERT_EQ(::setsockopt(monitor->fd(), SOL_SOCKET, SO_RCVBUF, &smallest_queue, sizeof smallest_queue), 0);
    for (int change = 0; change < 10; ++change) set_loopback(change % 2 == 0);
    EXPECT_EQ(receive(), Received::overrun);
    EXPECT_EQ(receive(), Received::all);
    types.clear();
    set_loopback(true);
    receive();
    EXPECT_THAT(types, testing::Contains(RTM_NEWLINK));
}

}  // namespace
}  // namespace clusterd

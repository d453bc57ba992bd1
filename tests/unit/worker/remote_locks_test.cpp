#include "clusterd/programs/worker/permit/remote_locks.hpp"

#include "clusterd/platform/os/unique_fd.hpp"

#include <gtest/gtest.h>

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <thread>

namespace clusterd {
namespace {

TEST(RemoteLocks, OnlyALockOnANetworkFilesystemCounts) {
    UniqueFd const file(memfd_create("locked", MFD_CLOEXEC));
    struct stat status{};
    ASSERT_EQ(fstat(file.get(), &status), 0);
    auto const found_on = [](dev_t device, char const* type) {
        return locked_network_mount(getpid(), {{.device = device, .mount_point = "/mnt/far", .type = type}});
    };
    EXPECT_EQ(found_on(status.st_dev, "nfs4"), "");
    ASSERT_EQ(flock(file.get(), LOCK_SH), 0);
    EXPECT_EQ(found_on(status.st_dev, "nfs4"), "/mnt/far");
    EXPECT_EQ(found_on(status.st_dev, "ext4"), "");
    EXPECT_EQ(found_on(status.st_dev + 1, "nfs4"), "");
}

void expect_only_outgoing_connections() {
    UniqueFd const listener(socket(AF_INET, SOCK_STREAM, 0)), local(socket(AF_INET, SOCK_STREAM, 0));
    ifreq loopback{.ifr_ifrn = {"lo"}, .ifr_ifru = {.ifru_flags = IFF_UP}};
    ASSERT_EQ(ioctl(listener.get(), SIOCSIFFLAGS, &loopback), 0);
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(5432), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    auto const* const any = reinterpret_cast<sockaddr const*>(&address);
    ASSERT_TRUE(bind(listener.get(), any, sizeof address) == 0 && listen(listener.get(), 1) == 0);
    ASSERT_EQ(connect(local.get(), any, sizeof address), 0);
    UniqueFd const accepted(accept(listener.get(), nullptr, nullptr));
    EXPECT_EQ(connected_machine(gettid()), "");

    // In repair mode, a socket is connected without a packet, so that no socket here is its other end.
    UniqueFd const remote(socket(AF_INET, SOCK_STREAM, 0));
    int const on = 1;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    ASSERT_EQ(setsockopt(remote.get(), IPPROTO_TCP, TCP_REPAIR, &on, sizeof on), 0);
    ASSERT_EQ(connect(remote.get(), any, sizeof address), 0);
    EXPECT_EQ(connected_machine(gettid()), "127.0.0.2");
}

TEST(RemoteLocks, OnlyAConnectionToAnotherMachineCounts) {
    if (geteuid() != 0) GTEST_SKIP() << "a network namespace needs root";
    std::jthread const in_own_network([] {
        ASSERT_EQ(unshare(CLONE_NEWNET), 0);
        expect_only_outgoing_connections();
    });
}

}  // namespace
}  // namespace clusterd

// A quorum file on a real NFS mount. Disabled, since it takes the network away from its machine: tests/vm/nfs_file runs it in a virtual one.
#include "tests/unit/quorum/support.hpp"

#include <csignal>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <thread>

using namespace clusterd;
using namespace clusterd::test;

namespace {

std::string mounted(char const* variable) {
    char const* const at = std::getenv(variable);
    return at ? at : throw std::runtime_error(std::string(variable) + " isn't set: see tests/vm/nfs_file");
}
// Until the kernel has put the thread to sleep amid a request ("D").
void wait_until_blocked(pid_t process, pid_t thread) {
    std::string const file = "/proc/" + std::to_string(process) + "/task/" + std::to_string(thread) + "/stat";
    for (int tries = 0; tries < 6000; ++tries) {
        std::string stat;
        std::getline(std::ifstream(file), stat);
        if (stat.find(") D ") != std::string::npos) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    ADD_FAILURE() << "nothing is waited for: " << file;
}
void network(char const* state) {
    if (std::system((std::string("ip link set lo ") + state).c_str()) != 0) throw std::runtime_error("lo can't be switched");
}

}  // namespace

TEST(Nfs, DISABLED_EachNodeReadsWhatTheOtherWrote) {
    std::string const mine = mounted("CLUSTERD_NFS") + "/disk", theirs = mounted("CLUSTERD_NFS_2") + "/disk";
    make_disk(mine);
    DiskSession a{settings_for(mine, NodeIndex::a)}, b{settings_for(theirs, NodeIndex::b)};
    expect_each_reads_the_other(a, b);
}

TEST(Nfs, DISABLED_AKilledProcessesWriteIsOverBeforeTheNextOneWrites) {
    std::string const path = mounted("CLUSTERD_NFS") + "/late";
    std::ofstream(path) << std::string(min_disk_bytes, '0');
    auto disk = open_disk(path, DiskAccess::read_write);
    ASSERT_TRUE(disk) << disk.error();
    network("down");
    pid_t const writer = ::fork();
    if (writer == 0) {
        (void)(*disk)->write(disk_block, BlockBuffer(std::string(disk_block, 'A')));
        ::_exit(0);
    }
    wait_until_blocked(writer, writer);  // its write is on the way, and can't arrive
    ::kill(writer, SIGKILL);
    ::waitpid(writer, nullptr, 0);  // that it ends at all shows that no lock of its says anything of the write
    std::atomic<bool> back{false};
    std::thread mender([&, opener = ::gettid()] {
        wait_until_blocked(::getpid(), opener);
        back = true;
        network("up");
    });
    auto next = open_disk(path, DiskAccess::read_write);
    EXPECT_TRUE(back) << "it was opened while a write was under way";
    mender.join();
    ASSERT_TRUE(next) << next.error();
    BlockBuffer block(disk_block);
    ASSERT_TRUE((*next)->read(disk_block, block));
    EXPECT_EQ(block.view()[0], 'A') << "the killed process's write, which landed late";
}

TEST(Nfs, DISABLED_ASoftMountIsRefused) {
    auto const disk = open_disk(mounted("CLUSTERD_NFS_SOFT") + "/late", DiskAccess::read_write);
    ASSERT_FALSE(disk);
    EXPECT_THAT(disk.error(), testing::HasSubstr("Mount the share with the option 'hard'"));
}

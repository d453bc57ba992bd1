// The file-share driver with the kernel's own NFS server and client. These tests change the machine's exports, so they run only in
// a virtual machine: sudo tests/vm/run tests/vm/kernel_nfs
#include "resources/shares/file_share.hpp"
#include "tests/loop_device.hpp"
#include "tests/unit/resources/driver_world.hpp"
#include "tests/unit/resources/programs.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

class KernelNfs : public testing::Test {
protected:
    void SetUp() override {
        std::filesystem::create_directory(data);
        std::filesystem::create_directory(client);
        ASSERT_EQ(mount(device.path.c_str(), data.c_str(), "ext4", 0, nullptr), 0);
        std::filesystem::create_directory(data + "/media");
        world.write("data/media/hello", "hello", 0666);
    }
    void TearDown() override {
        umount2(client.c_str(), MNT_FORCE | MNT_DETACH);
        umount2(data.c_str(), MNT_DETACH);
    }
    Driver& start_export(std::string const& path, char const* id) {
        Driver& driver = world.make(make_file_share_driver, {{"protocol", "nfs"},
                                                             {"server", "kernel"},
                                                             {"path", path},
                                                             {"export-id", id},
                                                             {"clients", "127.0.0.1"},
                                                             {"options", "no_subtree_check"}});
        DriverOutcome const started = driver.start(in(60s));
        EXPECT_EQ(started.state, ResourceState::online) << started.message;
        return driver;
    }
    void mount_on_client(std::string const& version, std::string const& remote) const {
        ASSERT_EQ(output_of("mount -t nfs -o soft,timeo=100,vers=" + version + " 127.0.0.1:" + remote + " " + client), "");
    }
    // The server closes some files in the background.
    bool can_unmount() const {
        for (Instant const until = in(10s); boot_now() < until; std::this_thread::sleep_for(100ms))
            if (umount(data.c_str()) == 0) return true;
        return false;
    }

    DriverWorld world;
    LoopDevice device{world.dir + "/image", "ext4"};
    std::string const data = world.dir + "/data", client = world.dir + "/client";
};

TEST_F(KernelNfs, DISABLED_OpenFileAndLockOfAnNfsv4ClientDoNotBlockTheUnmount) {
    Driver& driver = start_export(data + "/media", "0");
    mount_on_client("4.2", "/");
    int const file = open((client + "/hello").c_str(), O_RDWR | O_CLOEXEC);
    ASSERT_GE(file, 0);
    ASSERT_EQ(lockf(file, F_LOCK, 0), 0);
    EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::offline);
    EXPECT_TRUE(can_unmount());
    close(file);
}

TEST_F(KernelNfs, DISABLED_TrailingSlashOrSymbolicLinkIsExportedAndRemoved) {
    std::filesystem::create_directory_symlink("data/media", world.dir + "/link");
    for (std::string const& path : {data + "/media/", world.dir + "/link"}) {
        Driver& driver = start_export(path, "7");
        EXPECT_THAT(output_of("exportfs"), testing::HasSubstr(data + "/media"));
        EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::offline);
        EXPECT_EQ(output_of("exportfs"), "");
    }
}

TEST_F(KernelNfs, DISABLED_StartRepairsAnExportThatWasRemoved) {
    Driver& driver = start_export(data + "/media", "7");
    output_of("exportfs -ua");
    EXPECT_THAT(world.wait_told().message, testing::HasSubstr("has disappeared"));
    EXPECT_EQ(driver.start(in(60s)).state, ResourceState::online);
    mount_on_client("3,nolock", data + "/media");
    EXPECT_EQ(world.read("client/hello"), "hello");
    EXPECT_EQ(driver.stop(in(60s)).state, ResourceState::offline);
    EXPECT_TRUE(can_unmount());
}

}  // namespace
}  // namespace clusterd

// Mounts that the cluster did not make, on real filesystems in a mount namespace of the test's own.
#include "resources/storage/stray_mount.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/filesystem.hpp"
#include "tests/loop_device.hpp"
#include "tests/unit/resources/driver_world.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

using testing::HasSubstr;
using testing::Not;

// Keeps its record as the real guard does. The lab's scenarios in scenarios/strays.py use the real one.
class RecordingGuard : public LocalGuard {
public:
    Result<Done> own_mount(std::string const& resource, std::string const& point, unsigned major, unsigned minor,
                           bool /*to_start*/) override {
        std::ofstream(records + "/res-" + resource) << "mount " << point << ' ' << major << ' ' << minor << '\n';
        return Done{};
    }
    Result<Done> disown_mount(std::string const& resource) override {
        std::filesystem::remove(records + "/res-" + resource);
        return Done{};
    }
    std::string records;
};

class StrayMounts : public testing::TestWithParam<char const*> {
protected:
    using Action = MountPolicy::Action;

    void SetUp() override {
        if (geteuid() != 0 || !private_mounts()) GTEST_SKIP() << "mounting needs root";
        device = std::make_unique<LoopDevice>(world.dir + "/image", GetParam());
        if (device->path.empty()) GTEST_SKIP() << "this machine has no loop devices";
        for (std::string const& directory : {point, other, guard.records = world.dir + "/owned"})
            std::filesystem::create_directory(directory);
        setenv("CLUSTERD_RUN_DIR", world.dir.c_str(), 1);
        make_driver_anew();
    }
    void TearDown() override {
        driver.reset();
        unsetenv("CLUSTERD_RUN_DIR");
        umount2(point.c_str(), MNT_DETACH);
        umount2(other.c_str(), MNT_DETACH);
    }
    void make_driver_anew() {
        ResourceSpec resource;
        resource.name = "data";
        resource.attributes = {{"device", device->path}, {"mount", point}, {"type", GetParam()}};
        auto const report = [this](std::string const& message) {
            std::lock_guard const lock(world.mutex);
            world.told.push_back({ResourceState::offline, message});
            world.came.notify_all();
        };
        auto const changed = [this](DriverOutcome const& outcome) {
            std::lock_guard const lock(world.mutex);
            last_change = outcome.state;
            world.came.notify_all();
        };
        driver =
            make_filesystem_driver(resource, {.guard = guard, .events = guard.hub, .changed = changed, .report_stray = report});
    }
    bool reports(ResourceState state) {
        std::unique_lock lock(world.mutex);
        return world.came.wait_for(lock, 20s, [&] { return last_change == state; });
    }
    void set_policy(Action action, std::string uuid = "") const { MountPolicy{action, std::move(uuid)}.write(world.dir, "data"); }
    void mount_by_hand(std::string const& at) const {
        ASSERT_EQ(mount(device->path.c_str(), at.c_str(), GetParam(), 0, nullptr), 0);
    }
    bool mounted() const { return guard::is_mounted({device->major_number, device->minor_number}); }
    static bool accepts_writes(std::string const& at) {
        return static_cast<bool>(std::ofstream(at + "/probe") << "x" << std::flush);
    }
    std::string real_uuid() const {
        std::string bytes(identity_bytes, '\0');
        std::ifstream(device->path).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
        return identify_disk(bytes).uuid;
    }

    DriverWorld world;
    std::string const point = world.dir + "/mnt", other = world.dir + "/other place";
    RecordingGuard guard;
    std::unique_ptr<LoopDevice> device;
    ResourceState last_change = ResourceState::unknown;  // guarded by world.mutex
    DriverPtr driver;
};
INSTANTIATE_TEST_SUITE_P(Of, StrayMounts, testing::Values("ext4", "xfs"), [](auto const& p) { return std::string(p.param); });

TEST_P(StrayMounts, MountFromBootIsShutDownSoThatPendingWritesNeverReachTheDisk) {
    mount_by_hand(point);
    std::ofstream(point + "/pending") << "must not be written";
    set_policy(Action::shut_down);
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    EXPECT_THAT(world.wait_told().message, HasSubstr("The filesystem was shut down and unmounted"));
    EXPECT_FALSE(mounted());
    ASSERT_EQ(driver->start(in(60s)).state, ResourceState::online);
    EXPECT_EQ(world.read("mnt/pending"), "");
}

TEST_P(StrayMounts, MountOnTheStandbyIsNoticedWithoutAProbe) {
    set_policy(Action::shut_down);
    ASSERT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    for (int time = 0; time < 2; ++time) {
        mount_by_hand(point);
        EXPECT_THAT(world.wait_told().message, HasSubstr("The filesystem was shut down and unmounted"));
        EXPECT_FALSE(mounted());
    }
}

TEST_P(StrayMounts, StartMountsAgainAndKeepsPendingWritesIfThePeerDoesNotUseTheDisk) {
    mount_by_hand(point);
    std::ofstream(point + "/pending") << "kept";
    set_policy(Action::unmount);
    ASSERT_EQ(driver->start(in(60s)).state, ResourceState::online);
    EXPECT_THAT(world.wait_told().message, testing::AllOf(HasSubstr("filesystem was unmounted"), Not(HasSubstr("shut down"))));
    EXPECT_EQ(world.read("mnt/pending"), "kept");
}

TEST_P(StrayMounts, TheClustersOwnMountSurvivesANewDriverUnderAnyPolicy) {
    set_policy(Action::unmount);
    ASSERT_EQ(driver->start(in(60s)).state, ResourceState::online);
    set_policy(Action::shut_down);
    make_driver_anew();
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::online);
    std::ofstream(point + "/pending") << "kept";
    make_driver_anew();
    ASSERT_EQ(driver->stop(in(60s)).state, ResourceState::offline);
    ASSERT_EQ(driver->start(in(60s)).state, ResourceState::online);
    EXPECT_EQ(world.read("mnt/pending"), "kept");
    EXPECT_FALSE(world.has_told());
}

TEST_P(StrayMounts, AnotherResourcesMountOfTheDeviceIsNotShutDown) {
    ASSERT_TRUE(guard.own_mount("alias", other, device->major_number, device->minor_number, true));
    mount_by_hand(other);
    set_policy(Action::shut_down, real_uuid());
    driver->probe(in(60s));
    EXPECT_TRUE(mounted() && accepts_writes(other));
}

TEST_P(StrayMounts, MountDuringMaintenanceIsAdoptedAndStaysAfterwards) {
    set_policy(Action::adopt);
    ASSERT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    mount_by_hand(point);
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::online);
    set_policy(Action::unmount);
    make_driver_anew();
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::online);
    EXPECT_FALSE(world.has_told());
}

TEST_P(StrayMounts, MountDuringMaintenanceIsAdoptedWithoutAProbe) {
    set_policy(Action::adopt);
    ASSERT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    mount_by_hand(point);
    ASSERT_TRUE(reports(ResourceState::online));
    set_policy(Action::unmount);
    make_driver_anew();
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::online);
    EXPECT_FALSE(world.has_told());
}

TEST_P(StrayMounts, MountAfterAnUnmountDuringMaintenanceIsAdoptedWithoutAProbe) {
    set_policy(Action::adopt);
    ASSERT_EQ(driver->start(in(60s)).state, ResourceState::online);
    ASSERT_EQ(umount2(point.c_str(), MNT_DETACH), 0);
    ASSERT_TRUE(reports(ResourceState::failed));
    mount_by_hand(point);
    EXPECT_TRUE(reports(ResourceState::online));
}

TEST_P(StrayMounts, MountElsewhereIsLeftUntilItsUuidIsConfirmed) {
    mount_by_hand(other);
    set_policy(Action::shut_down);
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    EXPECT_THAT(world.wait_told().message, HasSubstr("clusterd did not unmount the device"));
    EXPECT_EQ(driver->stop(in(60s)).state, ResourceState::offline);
    EXPECT_TRUE(mounted() && accepts_writes(other));
    set_policy(Action::shut_down, real_uuid());
    EXPECT_THAT(world.wait_told().message, HasSubstr("The filesystem was shut down and unmounted"));
    EXPECT_FALSE(mounted());
}

TEST_P(StrayMounts, StartFailsAndLeavesAnUnidentifiedMountElsewhereAlone) {
    mount_by_hand(other);
    set_policy(Action::unmount);
    DriverOutcome const started = driver->start(in(60s));
    EXPECT_EQ(started.state, ResourceState::failed);
    EXPECT_THAT(started.message, HasSubstr("not at the configured mount point"));
    EXPECT_EQ(driver->stop(in(60s)).state, ResourceState::offline);
    EXPECT_THAT(mount_points_of({device->major_number, device->minor_number}), testing::ElementsAre(other));
    EXPECT_TRUE(std::filesystem::is_empty(guard.records)) << "an emergency stop would shut it down";
}

TEST_P(StrayMounts, LocalDiskWithTheSameNameIsNeverTouched) {
    mount_by_hand(point);
    set_policy(Action::shut_down, "01234567-89ab-cdef-0123-456789abcdef");
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    EXPECT_THAT(world.wait_told().message, HasSubstr("is not the cluster's filesystem"));
    EXPECT_EQ(driver->start(in(60s)).state, ResourceState::failed);
    EXPECT_EQ(driver->kill(in(60s)).state, ResourceState::offline);
    EXPECT_TRUE(mounted() && accepts_writes(point));
    EXPECT_TRUE(std::filesystem::is_empty(guard.records)) << "an emergency stop would shut it down";
}

TEST_P(StrayMounts, MountOnANodeThatCannotRunTheResourceIsIgnored) {
    mount_by_hand(point);
    set_policy(Action::ignore);
    EXPECT_EQ(driver->probe(in(60s)).state, ResourceState::offline);
    EXPECT_TRUE(mounted() && accepts_writes(point));
    EXPECT_FALSE(world.has_told());
}

}  // namespace
}  // namespace clusterd

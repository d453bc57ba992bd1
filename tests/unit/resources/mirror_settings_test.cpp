// The check of DRBD's settings, with Debian's drbdadm. Only drbdsetup, which needs the kernel module, is replaced by a script.
#include "resources/common/readiness.hpp"
#include "resources/storage/mirror.hpp"

#include "tests/unit/resources/driver_world.hpp"

#include <gmock/gmock.h>

#include <sched.h>
#include <sys/mount.h>
#include <sys/utsname.h>

namespace clusterd {
namespace {

using testing::HasSubstr;

constexpr char healthy_secondary[] = R"(#!/bin/sh
[ "$1" = events2 ] || exec "$(dirname "$REAL_DRBDSETUP")/drbdsetup" "$@"
echo "exists resource name:r0 role:Secondary suspended:no"
echo "exists connection name:r0 connection:Connected role:Secondary"
echo "exists device name:r0 volume:0 disk:UpToDate"
echo "exists peer-device name:r0 volume:0 peer-disk:UpToDate"
)";

// The parameter is the version of the kernel module, by which drbdadm chooses its grammar.
class DrbdCommonSection : public testing::TestWithParam<std::string> {
protected:
    void SetUp() override {
        if (geteuid() != 0 || access("/usr/sbin/drbdadm", X_OK) != 0) GTEST_SKIP() << "root and the package drbd-utils are needed";
        ASSERT_EQ(unshare(CLONE_NEWNS), 0);
        ASSERT_EQ(mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
        std::filesystem::copy_file("/usr/sbin/drbdsetup", world.dir + "/drbdsetup");
        setenv("REAL_DRBDSETUP", (world.dir + "/drbdsetup").c_str(), 1);
        setenv("DRBD_DRIVER_VERSION_OVERRIDE", GetParam().c_str(), 1);
        replace("/usr/sbin/drbdsetup", healthy_secondary);
    }
    void TearDown() override {
        for (std::string const& path : replaced) umount2(path.c_str(), MNT_DETACH);
        unsetenv("REAL_DRBDSETUP");
        unsetenv("DRBD_DRIVER_VERSION_OVERRIDE");
    }
    void replace(std::string const& path, std::string const& text) {
        std::string const name = "file" + std::to_string(replaced.size());
        world.write(name, text, 0755);
        ASSERT_EQ(mount((world.dir + "/" + name).c_str(), path.c_str(), nullptr, MS_BIND, nullptr), 0);
        replaced.push_back(path);
    }
    // Fencing and its handler are always in `common`.
    void configure(std::string const& common_net, std::string const& resource_net) {
        utsname machine{};
        uname(&machine);
        std::string const fencing = "fencing resource-and-stonith;";
        bool const is_9 = GetParam().starts_with("9");
        std::ostringstream text;
        text << "global { usage-count no; }\ncommon {\n"
             << "net { " << common_net << (is_9 ? fencing : "") << " }\ndisk { " << (is_9 ? "" : fencing) << " }\n"
             << "handlers { fence-peer \"/usr/bin/clusterctl mirror fence-peer\"; }\n}\n"
             << "resource r0 { device /dev/drbd0; disk /dev/null; meta-disk internal; net { " << resource_net << " }\n"
             << "on " << machine.nodename << " { address 127.0.0.1:7789; }\non other-node { address 127.0.0.2:7789; } }\n";
        replace("/etc/drbd.conf", text.str());
    }
    static std::string objections() {
        ResourceSpec mirror;
        mirror.type = "mirror";
        mirror.attributes = {{"drbd", "r0"}};
        std::string all;
        for (Finding const& each : lacks_of(mirror, {})) all += each.message + "\n";
        return all;
    }

    DriverWorld world;
    std::vector<std::string> replaced;
};

TEST_P(DrbdCommonSection, InheritedFencingIsAccepted) {
    configure("protocol C;", "");
    EXPECT_EQ(objections(), "");
}

TEST_P(DrbdCommonSection, ResourceOverridesAnUnsafeCommonSetting) {
    configure("protocol A;", "protocol C;");
    EXPECT_EQ(objections(), "");
}

TEST_P(DrbdCommonSection, InheritedUnsafeSettingsAreReportedAndPreventTheStart) {
    configure("protocol A; after-sb-0pri discard-younger-primary;", "");
    EXPECT_THAT(objections(), testing::AllOf(HasSubstr("protocol A"), HasSubstr("discard-younger-primary")));
    world.guard.no_permit = true;  // if the check let the start pass, `drbdadm primary` would still not be run
    DriverOutcome const outcome = world.make(make_mirror_driver, {{"drbd", "r0"}}).start(in(60s));
    EXPECT_EQ(outcome.state, ResourceState::failed);
    EXPECT_THAT(outcome.message, HasSubstr("protocol A"));
}

TEST_P(DrbdCommonSection, FencingInTheOtherVersionsSectionIsReportedInDrbdsWords) {
    std::string const section = GetParam().starts_with("9") ? "disk" : "net";
    replace("/etc/drbd.conf", "resource r0 { " + section + " { fencing resource-and-stonith; } }\n");
    EXPECT_THAT(objections(), testing::AllOf(HasSubstr("cannot load resource r0"), HasSubstr("Parse error")));
}

TEST_P(DrbdCommonSection, ResourceThatIsNotUpIsAnObstacle) {
    Driver& driver = world.make(make_mirror_driver, {{"drbd", "r0"}});
    EXPECT_EQ(driver.obstacle(in(60s)), "");
    replace("/usr/sbin/drbdsetup", "#!/bin/sh\necho 'exists -'\n");
    EXPECT_THAT(driver.obstacle(in(60s)), HasSubstr("DRBD resource r0 is not up"));
}

INSTANTIATE_TEST_SUITE_P(ModuleVersions, DrbdCommonSection, testing::Values("8.4.11", "9.1.0"));

}  // namespace
}  // namespace clusterd

// Defects that would make a takeover fail, planted one at a time. Those of Samba, nfs-ganesha and CUPS that need a running server
// are in those drivers' tests.
#include "clusterd/platform/machine/texts.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/storage/disk.hpp"
#include "resources/storage/filesystem.hpp"
#include "resources/storage/mirror_words.hpp"
#include "tests/loop_device.hpp"
#include "tests/unit/resources/driver_world.hpp"
#include "tests/unit/resources/fake_systemd.hpp"
#include "tests/unit/resources/inspected.hpp"

#include <gmock/gmock.h>

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

namespace clusterd {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

class Inspections : public testing::Test {
protected:
    void TearDown() override {
        for (char const* name : {"CLUSTERD_OCF_ROOT", "CLUSTERD_FSTAB", "CLUSTERD_CUPSD_CONF", "CLUSTERD_NFSD"}) unsetenv(name);
        umount2(point.c_str(), MNT_DETACH);
    }
    void provide(char const* variable, std::string const& name, std::string const& text) const {
        world.write(name, text);
        setenv(variable, (world.dir + "/" + name).c_str(), 1);
    }
    void install_agent(std::string const& body) const {
        std::filesystem::create_directories(world.dir + "/resource.d/test");
        world.write("resource.d/test/db", "#!/bin/sh\n" + body + "\n", 0755);
        setenv("CLUSTERD_OCF_ROOT", world.dir.c_str(), 1);
    }
    bool make_filesystem() {
        if (geteuid() != 0 || !private_mounts()) return false;
        device = std::make_unique<LoopDevice>(world.dir + "/image", "ext4");
        std::filesystem::create_directory(point);
        filesystem = {{"device", device->path}, {"mount", point}, {"type", "ext4"}};
        return !device->path.empty();
    }

    DriverWorld world;
    std::string const point = world.dir + "/mnt";
    std::unique_ptr<LoopDevice> device;
    std::map<std::string, std::string> filesystem;
};

TEST_F(Inspections, OcfProbeThatPredictsAFailedStartIsALack) {
    for (char const* code : {"2", "5", "6"}) {
        install_agent(std::string("echo \"no $OCF_RESKEY_config\"; exit ") + code);
        EXPECT_THAT(inspected("ocf", {{"agent", "test:db"}, {"param:config", "/etc/db.conf"}}).lacks,
                    HasSubstr(std::string("(") + code + "): no /etc/db.conf"));
    }
    install_agent("exit 7");
    EXPECT_EQ(inspected("ocf", {{"agent", "test:db"}}).lacks, "");
}

TEST_F(Inspections, OcfProbeThatMissesTheGroupsFilesIsOnlyARemark) {
    install_agent("exit 5");
    Inspected const found = inspected("ocf", {{"agent", "test:db"}, {"param:data", "/srv/db/main"}}, {.elsewhere = {"/srv/db"}});
    EXPECT_EQ(found.lacks, "");
    EXPECT_THAT(found.remarks, HasSubstr("is not installed (5)"));
}

TEST_F(Inspections, OcfAgentIsNotRunOnTheOwner) {
    install_agent("touch " + world.dir + "/ran");
    inspected("ocf", {{"agent", "test:db"}}, {.runs_here = true});
    EXPECT_FALSE(std::filesystem::exists(world.dir + "/ran"));
}

TEST_F(Inspections, MissingScriptOrInterpreterIsALack) {
    EXPECT_THAT(inspected("script", {{"start", "/bin/sh " + world.dir + "/up.sh"}}).lacks, HasSubstr("up.sh does not exist"));
    world.write("up.sh", "#!/usr/bin/env no-such-language\n", 0755);
    EXPECT_THAT(inspected("script", {{"start", world.dir + "/up.sh"}}).lacks, HasSubstr("needs the interpreter no-such-language"));
    EXPECT_EQ(inspected("script", {{"start", "/bin/sh -c /no/such/file"}, {"stop", "/bin/sh " + world.dir + "/up.sh"}}).lacks, "");
}

TEST_F(Inspections, PortOfAnHttpCheckIsNeededOnlyIfTheCheckAimsAtTheGroup) {
    int const listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(listen(listener, 1), 0);
    getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
    std::string const port = std::to_string(ntohs(address.sin_port));
    ResourceSpec server;
    server.type = "process";
    server.health.push_back({.type = "http", .attributes = {{"url", "http://127.0.0.1:" + port + "/"}}});
    EXPECT_EQ(inspect_resource(server, {}).lacks.size(), 1U);
    server.health[0].attributes["url"] = "http://192.0.2.9:" + port + "/";
    EXPECT_EQ(inspect_resource(server, {}).lacks.size(), 0U);
    close(listener);
}

TEST_F(Inspections, AccountOfAUnitIsReportedByBothNodes) {
    FakeSystemd systemd(world.dir);
    auto const set_user = [&systemd](char const* name) {
        std::lock_guard const lock(systemd.mutex);
        systemd.is["User"] = name;
    };
    set_user("root");
    for (bool const owner : {true, false})
        EXPECT_THAT(inspected("service", {{"unit", "web.service"}}, {.runs_here = owner}).settings,
                    Contains(Setting{Setting::user, "root", "0"}));
    set_user("no-such-user");
    EXPECT_THAT(inspected("service", {{"unit", "web.service"}}).lacks,
                HasSubstr("runs as user no-such-user, which does not exist"));
}

TEST_F(Inspections, OwnerReportsWhoOwnsTheFilesAndTheStandbyLooksThemUp) {
    if (!make_filesystem()) GTEST_SKIP() << "mounting needs root";
    ASSERT_EQ(mount(device->path.c_str(), point.c_str(), "ext4", 0, nullptr), 0);
    std::filesystem::create_directories(point + "/db/main");
    ASSERT_EQ(chown((point + "/db/main").c_str(), 1, 0), 0);
    auto const on_owner = inspected("filesystem", filesystem, {.runs_here = true}).settings;
    ASSERT_EQ(on_owner.size(), 2U);
    EXPECT_EQ(on_owner[0].kind, Setting::filesystem);
    EXPECT_EQ(on_owner[1].value, "1");
    EXPECT_THAT(inspected("filesystem", filesystem).lacks, HasSubstr("is mounted at " + point + " on this node"));
    ASSERT_EQ(umount(point.c_str()), 0);
    EXPECT_THAT(inspected("filesystem", filesystem, {.users = {on_owner[1].name, "no-such-user"}}).settings,
                ElementsAre(on_owner[0], on_owner[1], testing::_, Setting{Setting::user, "no-such-user", ""}));
}

TEST_F(Inspections, FilesystemThatCouldNotBeMountedIsALack) {
    if (!make_filesystem()) GTEST_SKIP() << "mounting needs root";
    provide("CLUSTERD_FSTAB", "fstab", device->path + " " + point + " ext4 noauto 0 0\n");
    EXPECT_EQ(inspected("filesystem", filesystem).lacks, "");
    provide("CLUSTERD_FSTAB", "fstab", device->path + " /mnt ext4 nofail 0 2\n");
    EXPECT_THAT(inspected("filesystem", filesystem).lacks, HasSubstr("/etc/fstab mounts"));
    ASSERT_EQ(mount("tmpfs", point.c_str(), "tmpfs", 0, nullptr), 0);
    EXPECT_THAT(inspected("filesystem", filesystem).lacks, HasSubstr("another filesystem is mounted"));
    std::filesystem::create_directory_symlink(point, filesystem["mount"] = world.dir + "/link");
    filesystem["type"] = "xfs";
    EXPECT_THAT(inspected("filesystem", filesystem).lacks, testing::AllOf(HasSubstr("symbolic link"), HasSubstr("holds no xfs")));
}

TEST_F(Inspections, DeviceThatADependencyProvidesIsOnlyARemark) {
    Inspected const found = inspected("disk", {{"device", world.dir + "/volume"}}, {.provided = true});
    EXPECT_EQ(found.lacks, "");
    EXPECT_THAT(found.remarks, HasSubstr("does not exist now"));
}

TEST_F(Inspections, DeviceThatIsNotThereYetIsAnObstacle) {
    for (auto* const maker : {make_disk_driver, make_filesystem_driver}) {
        Driver& driver = world.make(maker, {{"device", world.dir + "/late"}, {"mount", point}, {"type", "ext4"}});
        EXPECT_THAT(driver.obstacle(in(20s)), HasSubstr("/late does not exist on this node"));
        world.write("late", "");
        EXPECT_EQ(driver.obstacle(in(20s)), "");
        std::filesystem::remove(world.dir + "/late");
    }
}

// From now on, this thread's exclusive opens fail with `error`.
bool refuse_exclusive_opens(unsigned error) {
    constexpr unsigned flags_argument = offsetof(seccomp_data, args) + 2 * sizeof(std::uint64_t);
    std::array<sock_filter, 6> filter{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                       {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, SYS_openat},
                                       {BPF_LD | BPF_W | BPF_ABS, 0, 0, flags_argument},
                                       {BPF_JMP | BPF_JSET | BPF_K, 0, 1, O_EXCL},
                                       {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error},
                                       {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}}};
    sock_fprog const program{filter.size(), filter.data()};
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST_F(Inspections, FilesystemIsOfflineOnADrbd9SecondaryWithoutData) {
    if (!make_filesystem()) GTEST_SKIP() << "loop devices need root";
    struct ForgetfulGuard : LocalGuard {
        Result<Done> disown_mount(std::string const& /*resource*/) override { return Done{}; }
    } guard;
    ResourceSpec resource;
    resource.attributes = filesystem;
    DriverPtr const driver = make_filesystem_driver(resource, {guard, guard.hub, [](DriverOutcome const&) {}});
    std::thread([&driver] {
        ASSERT_TRUE(refuse_exclusive_opens(ENODATA));
        EXPECT_EQ(driver->probe(in(20s)).state, ResourceState::offline);
        EXPECT_EQ(driver->kill(in(20s)).state, ResourceState::offline);
    }).join();
}

TEST_F(Inspections, CupsThatClientsCouldNotUseIsALack) {
    if (access("/usr/sbin/lpadmin", X_OK) != 0) GTEST_SKIP() << "cups is needed";
    std::map<std::string, std::string> const queue{{"cups-socket", world.dir + "/none"}};
    InspectionRequest request{.provided = true, .addresses = {"10.0.0.100"}, .dns_names = {"Print.example.com."}};
    provide("CLUSTERD_CUPSD_CONF", "cupsd.conf", "Listen localhost:631\n<Location />\n  Order allow,deny\n</Location>\n");
    EXPECT_THAT(inspected("print-queue", queue, request).lacks,
                testing::AllOf(HasSubstr("would not listen on 10.0.0.100"), HasSubstr("does not allow access"),
                               HasSubstr("400 Bad Request\" to clients that use the name print.example.com")));
    provide("CLUSTERD_CUPSD_CONF", "cupsd.conf",
            "Port 631\nServerAlias a print.example.com\n<Location />\nAllow all\n</Location>\n");
    EXPECT_EQ(inspected("print-queue", queue, request).lacks, "");
    provide("CLUSTERD_CUPSD_CONF", "cupsd.conf", "Listen 0.0.0.0:631\n");
    Inspected const by_address = inspected("print-queue", queue, {.addresses = {"10.0.0.100"}});
    EXPECT_THAT(by_address.lacks, testing::StartsWith("CUPS is not running"));
    EXPECT_THAT(by_address.remarks, HasSubstr("no ServerAlias"));
}

TEST(ServerSettings, CommentsAreNotSettings) {
    EXPECT_THAT(machine::included_paths("; include = /a\n# include = /b\n\tInclude=/c \r\n"), ElementsAre("/c"));
    EXPECT_EQ(read_ganesha_settings("NFSv4 {\n# Server_Scope = a;\n}").server_scope, "");
    EXPECT_EQ(read_ganesha_settings("NFSv4 { server_scope =\n \"files\"; }").server_scope, "files");
    EXPECT_THAT(read_cups_settings("#Port 631\nListen [::1]:631\nListen /run/cups.sock\n").listen_hosts, ElementsAre("::1"));
    EXPECT_TRUE(read_cups_settings("<Location />\nOrder allow,deny\nAllow localhost # all\n</Location>\n").denies_remote_clients);
}

// In the form that drbd-utils prints for the module of version 9.
constexpr char drbd9_with_tiebreaker[] =
    "exists resource name:r0 role:Secondary suspended:no force-io-failures:no may_promote:no promotion_score:10102\n"
    "exists connection name:r0 peer-node-id:1 conn-name:beta connection:Connected role:Primary congested:no ap-in-flight:0\n"
    "exists connection name:r0 peer-node-id:2 conn-name:third connection:Connecting role:Unknown congested:no ap-in-flight:0\n"
    "exists device name:r0 volume:0 minor:0 backing_dev:/dev/vdb disk:UpToDate client:no open:no quorum:yes size:65496\n"
    "exists peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:Established peer-disk:UpToDate peer-client:no\n"
    "exists path name:r0 peer-node-id:1 conn-name:beta local:ipv4:10.0.0.1:7789 peer:ipv4:10.0.0.2:7789 established:yes\n"
    "exists peer-device name:r0 peer-node-id:2 conn-name:third volume:0 replication:Off peer-disk:DUnknown peer-client:yes\n"
    "exists -\n";

TEST(Drbd9, DisklessPeerDoesNotHideTheOtherNode) {
    MirrorState const state = read_mirror_state(drbd9_with_tiebreaker);
    EXPECT_TRUE(state.mirrored() && state.peer_primary && !state.frozen);
    EXPECT_EQ(mirror_obstacle(state, "r0"), "");
}

TEST(Drbd9, ResourceThatIsStillComingUpIsAnObstacle) {
    EXPECT_THAT(mirror_obstacle(read_mirror_state("exists -\n"), "r0"), HasSubstr("DRBD resource r0 is not up"));
    MirrorState const attaching =
        read_mirror_state("exists resource name:r0 role:Secondary suspended:no\nexists device name:r0 volume:0 disk:Attaching\n");
    EXPECT_THAT(mirror_obstacle(attaching, "r0"), HasSubstr("is Attaching"));
}

}  // namespace
}  // namespace clusterd

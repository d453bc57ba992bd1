// The clean-up after a killed clusterd must report whatever may still be running, because the peer then must not take over early.
#include "clusterd/programs/worker/farewell/remains.hpp"

#include "clusterd/platform/loop/loop_asio.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "tests/unit/quorum/support.hpp"
#include "tests/unit/resources/fake_systemd.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

// Returns the doubt about a configuration with this one resource, or nothing if the resource is verified as stopped.
std::string doubt_about(std::string const& type, decltype(ResourceSpec::attributes) attributes,
                        Duration patience = std::chrono::seconds(30)) {
    Spec spec;
    ResourceSpec& resource = spec.groups.emplace_back().resources.emplace_back();
    resource.name = "data";
    resource.type = type;
    resource.attributes = std::move(attributes);
    auto const loop = make_loop();
    gate::Netlink nftables;
    auto const verified = verify_all_stopped(spec, NodeIndex::a, *loop, nftables, boot_now() + patience);
    return verified ? "" : verified.error();
}

TEST(Remains, AFilesystemThatIsStillMountedIsDoubt) {
    EXPECT_EQ(doubt_about("filesystem", {{"type", "ext4"}, {"mount", "/proc"}}), "/proc is still mounted");
    EXPECT_EQ(doubt_about("filesystem", {{"type", "ext4"}, {"mount", "/proc/self"}}), "");
}

TEST(Remains, ATypeThatOnlyItsDriverCanCheckIsDoubt) {
    EXPECT_EQ(doubt_about("ocf", {}), "it cannot verify that the ocf resource data is stopped");
    EXPECT_NE(doubt_about("filesystem", {{"type", "btrfs"}, {"mount", "/proc/self"}}), "");
    EXPECT_NE(doubt_about("service", {{"unit", "web.socket"}}), "");
}

TEST(Remains, AUnitThatDoesNotStopIsDoubt) {
    test::TempDir const folder;
    FakeSystemd systemd(folder.path());
    EXPECT_EQ(doubt_about("service", {{"unit", "web.service"}}), "");
    for (char const* const state : {"active", "deactivating", "activating"}) {
        {
            std::lock_guard const lock(systemd.mutex);
            systemd.is["ActiveState"] = state;
        }
        EXPECT_NE(doubt_about("service", {{"unit", "web.service"}}, std::chrono::milliseconds(200)), "") << state;
    }
}

}  // namespace
}  // namespace clusterd

#include "clusterd/platform/os/mount_table.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace clusterd {
namespace {

TEST(MountTable, FieldsAreDecodedAndMalformedLinesAreSkipped) {
    auto const table = os::parse_mount_table(
        "20 1 8:1 / / rw,relatime shared:1 - ext4 /dev/root rw,errors=remount-ro\n"
        "nonsense\n"
        "36 20 0:52 / /mnt/two\\040words ro,noatime shared:7 master:2 - nfs4 server:/export rw,vers=4.2,soft\n");
    ASSERT_TRUE(table) << table.error();
    ASSERT_EQ(table->size(), 2U);
    EXPECT_EQ(table->front().device, makedev(8, 1));
    EXPECT_EQ(table->front().filesystem_options, "rw,errors=remount-ro");
    os::MountEntry const& share = table->back();
    EXPECT_EQ(share.device, makedev(0, 52));
    EXPECT_EQ(share.mount_point, "/mnt/two words");
    EXPECT_EQ(share.type, "nfs4");
    EXPECT_EQ(share.mount_options, "ro,noatime");
    EXPECT_EQ(share.filesystem_options, "rw,vers=4.2,soft");
}

TEST(MountTable, EmptyTextHasNoEntries) {
    EXPECT_THAT(*os::parse_mount_table(""), testing::IsEmpty());
}

TEST(MountTable, TheRealTableListsProcWithItsDevice) {
    struct stat proc{};
    ASSERT_EQ(::stat("/proc", &proc), 0);
    auto const table = os::read_mount_table();
    ASSERT_TRUE(table) << table.error();
    EXPECT_THAT(*table, testing::Contains(testing::AllOf(testing::Field(&os::MountEntry::mount_point, "/proc"),
                                                         testing::Field(&os::MountEntry::device, proc.st_dev))));
}

}  // namespace
}  // namespace clusterd

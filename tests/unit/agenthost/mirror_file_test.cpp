// The file below a mirror, with real loop devices. The suite drbd has DRBD's kernel module.
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/backing_file.hpp"
#include "resources/common/inspection_tools.hpp"
#include "tests/loop_device.hpp"

#include <gmock/gmock.h>

#include <sys/mount.h>
#include <sys/stat.h>
#include <filesystem>
#include <fstream>

namespace clusterd::mirrors {
namespace {

// The file lies on a filesystem of its own, which has 32 MiB.
class MirrorFile : public testing::Test {
protected:
    static constexpr std::int64_t bytes = 16 << 20;

    void SetUp() override {
        ASSERT_NE(mkdtemp(folder.data()), nullptr);
        if (geteuid() != 0) GTEST_SKIP() << "root is needed";
        ASSERT_TRUE(private_mounts());
        disk.emplace(folder + "/image", "ext4");
        if (disk->path.empty()) GTEST_SKIP() << "no loop device";
        ASSERT_EQ(::mount(disk->path.c_str(), folder.c_str(), "ext4", 0, nullptr), 0);
        path = folder + "/mirrors/files.img";
    }
    void TearDown() override {
        ::umount2(folder.c_str(), MNT_DETACH);
        disk.reset();
        std::filesystem::remove_all(folder);
    }

    std::int64_t allocated() const {
        struct stat facts{};
        ::stat(path.c_str(), &facts);
        return facts.st_blocks * 512;
    }

    std::string folder = "/tmp/mirror-file-XXXXXX", path;
    std::optional<LoopDevice> disk;
};

TEST_F(MirrorFile, NeedsRoomOnAFilesystemThatReservesIt) {
    check_place_of_file(path, bytes);
    EXPECT_THROW(check_place_of_file(path, 2 * bytes), std::runtime_error);
    EXPECT_THROW(check_place_of_file("/proc/mirrors/files.img", bytes), std::runtime_error);
    EXPECT_THROW(create_backing_file(path, 2 * bytes), std::runtime_error);
    EXPECT_FALSE(std::filesystem::exists(path));
}

TEST_F(MirrorFile, KeepsItsSpace) {
    create_backing_file(path, bytes);
    AttachedFile const file(path);
    run_for_inspection({"blkdiscard", "--force", file.device()});
    EXPECT_GE(allocated(), bytes);
    ASSERT_EQ(run_for_inspection({"fallocate", "--punch-hole", "--length", "4M", path}).exit_code, 0);
    ASSERT_LT(allocated(), bytes);
    fill_holes(path);
    EXPECT_GE(allocated(), bytes);
    reserve_room(path, bytes + 4 * mirror_file_unit);
    EXPECT_GE(allocated(), bytes + 4 * mirror_file_unit);
    reserve_room(path, 0);
    EXPECT_LT(allocated(), bytes + mirror_file_unit);
    EXPECT_EQ(std::filesystem::file_size(path), static_cast<std::uintmax_t>(bytes));
}

TEST_F(MirrorFile, MetadataIsFoundOnlyBehindZeros) {
    MirrorRecord const record{.id = "0102030405060708", .file_bytes = bytes};
    create_backing_file(path, bytes);
    AttachedFile const file(path);
    auto const write_at = [&](std::int64_t offset, std::string const& text) {
        std::fstream(path, std::ios::in | std::ios::out).seekp(offset) << text;
    };
    EXPECT_EQ(end_of_metadata(file.device(), record), std::nullopt);
    write_at(bytes - 4096 + 40, "\1\2\3\4\5\6\7\10............\x83\x74\x02\x6b");
    resize_backing_file(path, file.device(), bytes + 4 * mirror_file_unit);
    EXPECT_EQ(end_of_metadata(file.device(), record), bytes);
    write_at(bytes + 2 * mirror_file_unit - 100, "data");
    EXPECT_EQ(end_of_metadata(file.device(), record), std::nullopt);
}

TEST(MirrorRecords, NameOnlyTheMirrorsOwnFile) {
    MirrorRecord record{"files", "00a1b2c3d4e5f607", "secret", 3, 7790, {"127.0.0.1", "127.0.0.2"}};
    record.keep_in_files(64 << 20);
    EXPECT_TRUE(parse_mirror_record(mirror_json(record)));
    record.disk = "/srv/another.img";
    EXPECT_FALSE(parse_mirror_record(mirror_json(record)));
}

}  // namespace
}  // namespace clusterd::mirrors

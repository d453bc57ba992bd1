// The disk below a mirror, with loop devices and the real drbdmeta and drbdadm. The suite vm-file-server has DRBD's kernel module.
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/metadata_format.hpp"
#include "clusterd/features/data/job/mirrors/preconditions.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/mirror_words.hpp"
#include "tests/loop_device.hpp"

#include <gmock/gmock.h>

#include <sys/utsname.h>
#include <filesystem>
#include <fstream>

namespace clusterd::mirrors {
namespace {

using testing::ElementsAre;

MirrorRecord sample_record() {
    return {"files", "00a1b2c3d4e5f607", "secret", 3, 7790, {"127.0.0.1", "127.0.0.2"}, "/dev/vdb", "/dev/vdc", "/srv/files"};
}

class MirrorDisks : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_NE(mkdtemp(directory.data()), nullptr);
        if (geteuid() != 0 || find_program("drbdadm").empty()) GTEST_SKIP() << "root and the package drbd-utils are needed";
    }
    void TearDown() override { std::filesystem::remove_all(directory); }

    std::string directory = "/tmp/mirror-test-XXXXXX";
};

TEST_F(MirrorDisks, DataWithoutASignatureIsNotBlank) {
    LoopDevice const disk(directory + "/image", "");
    if (disk.path.empty()) GTEST_SKIP() << "no loop device";
    MirrorDisk const blank = examine_disk(disk.path);
    EXPECT_THAT(blank.contents, ElementsAre());
    std::ofstream(disk.path).seekp(3 << 20) << "ciphertext";
    EXPECT_THAT(examine_disk(disk.path).contents, ElementsAre("unknown data"));
    EXPECT_NE(examine_disk(disk.path).fingerprint, blank.fingerprint);
    overwrite_disk(disk.path, MirrorOverwrite::everything);
    EXPECT_EQ(examine_disk(disk.path).fingerprint, blank.fingerprint);
    EXPECT_THROW(check_disk_is_spare(disk.path, {.reserved_devices = {disk.path}}), std::runtime_error);
    EXPECT_THROW(examine_disk(directory + "/image"), std::runtime_error);
    EXPECT_THROW(check_mount_point(directory), std::runtime_error);
}

TEST_F(MirrorDisks, RemovingMetadataThatIsNotThereLeavesTheFilesystemAlone) {
    LoopDevice const disk(directory + "/image", "ext4");
    if (disk.path.empty()) GTEST_SKIP() << "no loop device";
    std::ofstream(disk.path).seekp((32 << 20) - 100) << "the last file";
    MirrorDisk const before = examine_disk(disk.path);
    EXPECT_THAT(before.contents, ElementsAre("ext4"));
    EXPECT_EQ(before.filesystem_bytes, before.bytes);
    overwrite_disk(disk.path, MirrorOverwrite::metadata);
    EXPECT_EQ(examine_disk(disk.path).fingerprint, before.fingerprint);
}

TEST_F(MirrorDisks, AConversionKeepsTheIdAndTheGenerations) {
    for (std::uint8_t own_id = 0; own_id < 2; ++own_id) {
        LoopDevice const disk(directory + "/" + std::to_string(own_id), "");
        if (disk.path.empty()) GTEST_SKIP() << "no loop device";
        MirrorRecord record = sample_record();
        record.node_id = own_id;
        auto const drbdmeta = [&](std::string const& format, std::vector<std::string> argv) {
            argv.insert(argv.begin(), {"drbdmeta", "--force", "-", format, disk.path, "internal"});
            return run_for_inspection(argv).output;
        };
        EXPECT_THROW(convert_metadata(disk.path, record), std::runtime_error);
        EXPECT_EQ(machine::drbd_format_on(disk.path), std::nullopt);
        std::string const generations = "00000000000000A0:00000000000000B0:00000000000000C0:0000000000000000:1:1:0:";
        drbdmeta("v08", {"create-md"});
        drbdmeta("v08", {"write-dev-uuid", record.id});
        drbdmeta("v08", {"set-gi", generations + "0:1:1:0"});  // The peer needs a full copy, and is outdated.

        convert_metadata(disk.path, record);
        EXPECT_EQ(machine::drbd_format_on(disk.path), machine::DrbdFormat::v09);
        EXPECT_THAT(drbdmeta("v09", {"--node-id=" + std::to_string(1 - own_id), "get-gi"}),
                    testing::AllOf(testing::StartsWith(generations), testing::HasSubstr(":0:1:1:1\n")));
        convert_metadata(disk.path, record);
        EXPECT_EQ(machine::drbd_format_on(disk.path), machine::DrbdFormat::v08);
        EXPECT_THAT(drbdmeta("v08", {"get-gi"}), testing::StartsWith(generations + "0:1:0:0"));
        EXPECT_EQ(examine_disk(disk.path).mirror_id, record.id);
    }
}

TEST_F(MirrorDisks, TheIdAndTheCapacityAgreeWithDrbdmeta) {
    for (std::string const format : {"v08", "v09"}) {
        LoopDevice const disk(directory + "/" + format, "");
        if (disk.path.empty()) GTEST_SKIP() << "no loop device";
        auto const drbdmeta = [&](std::vector<std::string> argv) {
            argv.insert(argv.begin(), {"drbdmeta", "--force", "-", format, disk.path, "internal"});
            return run_for_inspection(argv).output;
        };
        format == "v09" ? drbdmeta({"create-md", "1"}) : drbdmeta({"create-md"});
        drbdmeta({"write-dev-uuid", sample_record().id});
        EXPECT_EQ(examine_disk(disk.path).mirror_id, sample_record().id) << format;
        EXPECT_THAT(drbdmeta({"dump-md"}), testing::HasSubstr("bm_offset " + std::to_string(mirror_capacity(32 << 20))));
    }
}

TEST_F(MirrorDisks, BothVersionsOfDrbdadmAcceptTheFile) {
    utsname machine{};
    uname(&machine);
    for (std::string const version : {"8.4.11", "9.1.0"}) {
        std::ofstream(directory + "/drbd.conf") << "global { usage-count no; }\n"
                                                << drbd_file_text(sample_record(), {.links = {{"fd00::1", "fd00::2"}}},
                                                                  {machine.nodename, "/usr/bin/clusterctl", version[0] == '9'});
        auto const dump = run_for_inspection({"drbdadm", "-c", directory + "/drbd.conf", "-d", "dump", "files"},
                                             {"DRBD_DRIVER_VERSION_OVERRIDE=" + version});
        ASSERT_EQ(dump.exit_code, 0) << dump.output;
        EXPECT_TRUE(what_mirror_lacks(dump.output).empty()) << dump.output;
        EXPECT_THAT(dump.output, testing::HasSubstr("[fd00::2]:7790"));
        MirrorReply used;
        note_used_by_drbd(dump.output, used);
        EXPECT_THAT(used.used_names, ElementsAre("files"));
        EXPECT_THAT(used.used_numbers, testing::Contains(3));
        EXPECT_THAT(used.used_ports, testing::Contains(7790));
    }
}

// A peer of version 0.3.0 leaves the choice to drbdadm.
TEST_F(MirrorDisks, TheNodeIdsAreThoseThatDrbdadmDerives) {
    utsname machine{};
    uname(&machine);
    MirrorRecord record = sample_record();
    for (int host = 1; host <= 16; ++host) {
        std::string const network = host % 2 == 0 ? "192.0.2." : "fd00::";
        record.link = {network + std::to_string(host), network + std::to_string(7 * host)};
        std::string text = drbd_file_text(record, {}, {machine.nodename, "/usr/bin/clusterctl", true});
        for (std::string const setting : {" node-id 0;", " node-id 1;"}) text.erase(text.find(setting), setting.size());
        std::ofstream(directory + "/drbd.conf") << "global { usage-count no; disable-ip-verification; }\n" << text;
        auto const dry_run = run_for_inspection({"drbdadm", "-c", directory + "/drbd.conf", "-d", "up", "files"},
                                                {"DRBD_DRIVER_VERSION_OVERRIDE=9.1.0"});
        EXPECT_THAT(dry_run.output, testing::HasSubstr("new-resource files " + std::to_string(own_node_id(record))));
        EXPECT_EQ(own_node_id(record.for_peer()), 1 - own_node_id(record));
    }
    for (int const stored : {0, 1}) {
        record.node_id = static_cast<std::uint8_t>(stored);
        EXPECT_EQ(own_node_id(record.for_peer()), 1 - stored);
    }
}

TEST(MirrorSettings, DrbdNoticesALossBeforeALongPermitEnds) {
    for (auto const& [permit_ms, tenths] : {std::pair(1000, 10), {3000, 20}, {4000, 20}, {6000, 40}, {60000, 200}})
        EXPECT_THAT(drbd_file_text(sample_record(), {.permit_ms = permit_ms}, {"alpha", "clusterctl", false}),
                    testing::HasSubstr("ping-timeout " + std::to_string(tenths) + ";"));
}

// A released peer has no verify-alg, and DRBD would refuse to connect to it.
TEST(MirrorSettings, TheResyncRateYieldsToTheAdministratorsAndNoChecksumIsStored) {
    auto const text = [](char const* common) {
        return drbd_file_text(sample_record(), {}, {"alpha", "clusterctl", false, common});
    };
    EXPECT_THAT(text("common { disk {\n# c-min-rate\n} }"), testing::HasSubstr("c-min-rate 30M;"));
    EXPECT_THAT(text("common { disk { c-min-rate 4M; } }"), testing::Not(testing::HasSubstr("c-min-rate")));
    EXPECT_THAT(text("common { net { ping-timeout 9; } }"), testing::HasSubstr("timeout 5; ko-count 84;"));
    EXPECT_THAT(text("common { net {\tko-count 1; } }"), testing::Not(testing::HasSubstr("timeout 5; ko-count")));
    EXPECT_THAT(text(""), testing::Not(testing::HasSubstr("verify-alg")));
}

TEST(MirrorRequests, TextCannotBecomeAPathOrASetting) {
    MirrorRequest const good{.step = MirrorStep::prepare, .record = sample_record()};
    EXPECT_TRUE(parse_mirror_request(mirror_json(good)));
    for (char const* const word : {"../x", "a\"; }", "--force", "a\nb", ""})
        for (auto const member : {&MirrorRecord::name, &MirrorRecord::secret, &MirrorRecord::disk}) {
            MirrorRequest bad = good;
            bad.record.*member = word;
            EXPECT_FALSE(parse_mirror_request(mirror_json(bad))) << word;
        }
}

}  // namespace
}  // namespace clusterd::mirrors

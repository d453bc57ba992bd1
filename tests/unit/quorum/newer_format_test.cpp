// A quorum disk that a newer clusterd wrote is not damaged, so nothing may advise initialising or replacing it.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/seal.hpp"
#include "tests/unit/quorum/support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::test {
namespace {

class NewerDiskFormat : public testing::Test {
protected:
    static constexpr std::size_t format_offset = 8;

    static void append_hash(std::string& bytes, Hash const& hash) { bytes.append(hash.begin(), hash.end()); }

    void write_newer_header() {
        std::string bytes = encode_disk_header(header).substr(0, disk_block - sizeof(Hash));
        bytes[format_offset] = 2;
        append_hash(bytes, wire::blake2b(bytes));
        write_bytes(path, 0, bytes);
    }

    void write_newer_peer_slot() {
        Key const key = subkey(settings_for(path, NodeIndex::b).key, Purpose::quorum_disk);
        std::string bytes =
            encode_slot(slot_of(2, 1), header.binding(), NodeIndex::b, key).substr(0, slot_bytes - 2 * sizeof(Hash));
        bytes[format_offset] = 2;
        append_hash(bytes, wire::blake2b(bytes));
        append_hash(bytes, wire::mac_of("slot", header.binding(), NodeIndex::b, bytes, key));
        write_bytes(path, header.geometry.slot(NodeIndex::b), bytes);
    }

    // The diagnosis advises initialising or replacing a disk only if it is uninitialised or has a bad slot.
    void expect_a_version_mismatch() {
        auto const slots = session.read_slots();
        ASSERT_FALSE(slots);
        EXPECT_EQ(slots.failure().code, ReasonCode::newer_format) << slots.error();
        EXPECT_EQ(session.fault(), DiskFault::other);
        EXPECT_FALSE(session.uninitialised());
    }

    TempDir directory;
    std::string path = directory / "disk";
    DiskHeader header = make_disk(path);
    DiskSession session{settings_for(path, NodeIndex::a)};
};

TEST_F(NewerDiskFormat, ANewerSlotIsNotABadSlot) {
    write_newer_peer_slot();
    expect_a_version_mismatch();
}

TEST_F(NewerDiskFormat, ADamagedSlotIsABadSlot) {
    write_newer_peer_slot();
    flip_byte(path, header.geometry.slot(NodeIndex::b) + 40);
    ASSERT_FALSE(session.read_slots());
    EXPECT_EQ(session.fault(), DiskFault::bad_slot);
}

TEST_F(NewerDiskFormat, ANewerHeaderIsNotAnUninitialisedDisk) {
    write_newer_header();
    expect_a_version_mismatch();
}

TEST_F(NewerDiskFormat, InitIsRefusedWithoutSuggestingForce) {
    write_newer_header();
    auto const report = quorum_init({path, "shop", "", {}});
    ASSERT_FALSE(report);
    EXPECT_TRUE(was_refused(report.failure()));
    EXPECT_THAT(report.error(), testing::AllOf(testing::HasSubstr("format 2"), testing::Not(testing::HasSubstr("--force"))));
}

TEST_F(NewerDiskFormat, InitTellsRefusalsFromFailuresByTheirCodes) {
    EXPECT_TRUE(was_refused(quorum_init({path, "shop", "", {}}).failure()));
    EXPECT_TRUE(was_refused(quorum_init({path, "other", "", {}}).failure()));
    EXPECT_TRUE(was_refused(quorum_init({path, "shop", directory / "other", {}}).failure()));
    EXPECT_FALSE(was_refused(quorum_init({directory / "missing/disk", "shop", "", {}}).failure()));
}

}  // namespace
}  // namespace clusterd::test

#include "clusterd/features/data/model/growth.hpp"

#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "config/parse.hpp"
#include "config/text/sizes.hpp"
#include "tests/unit/procedures/configured_world.hpp"

#include <gmock/gmock.h>

namespace clusterd::procedures::model {
namespace {

constexpr std::int64_t old_size = 64 << 20, new_size = 128 << 20;

enum class GrownStorage : std::uint8_t { files, disks, shared };

class GrowthWorld final : public ConfiguredWorld {
public:
    explicit GrowthWorld(GrownStorage kind) : kind_(kind) {
        if (kind != GrownStorage::files) disk = {new_size, new_size};
        if (kind == GrownStorage::files) wanted = new_size;
    }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        std::size_t const node = machine.name == "alpha" ? 0 : 1;
        performer.offer<RescanDisk>([=, this](auto const&) { return DiskSize{disk[node]}; });
        performer.offer<MeasureMirror>([=, this](auto const&) { return MirrorSizes{disk[node], mirror[node], is_synchronised}; });
        performer.offer<ReadMirror>([=, this](auto const&) {
            MirrorReply reply{.record = MirrorRecord{}};
            if (kind_ == GrownStorage::files) reply.record->keep_in_files(disk[node]);
            return reply;
        });
        performer.offer<InspectMirrorRoom>([](auto const&) {});
        performer.offer<ReserveMirrorRoom>([=, this](auto const& action) { reserved[node] = action.bytes; });
        performer.offer<EnlargeMirrorFile>([=, this](auto const& action) {
            EXPECT_THAT(reserved, testing::Each(action.bytes)) << "A file grows before both nodes have the room.";
            disk[node] = action.bytes;
        });
        performer.offer<ResizeMirror>([=, this](auto const& action) { resize(node, action); });
        performer.offer<MeasureFilesystem>([this](auto const&) { return FilesystemSizes{device(), filesystem}; });
        performer.offer<GrowFilesystem>([=, this](auto const&) {
            EXPECT_EQ(node, 1U);
            filesystem = device();
        });
    }

    void command() override {
        settle_addition(*this, false);
        StorageGrowth const storage{"data", "beta", kind_ == GrownStorage::shared ? "" : "r0", {"/dev/x", "/srv", "ext4"}};
        GrowthSurvey const survey = survey_growth(*this, storage, wanted);
        say(survey.without_growth);
        if (survey.without_growth.empty()) run_procedure(*this, growth_procedure(survey.plan));
    }

    void check() override { EXPECT_LE(filesystem, std::min(disk[0], disk[1])) << "One node could not mount the filesystem."; }

    // Growth cannot be undone, so only the reserved room must return to its earlier state.
    std::string state() const override {
        return ConfiguredWorld::state() + (reserved[0] > disk[0] || reserved[1] > disk[1] ? "reserved" : "");
    }
    bool is_complete() const override { return filesystem >= mirror_capacity(new_size); }

    std::array<std::int64_t, 2> disk{old_size, old_size}, reserved{};
    std::int64_t filesystem = mirror_capacity(old_size), wanted = 0;
    std::array<std::int64_t, 2> mirror{filesystem, filesystem};
    bool is_synchronised = true, loses_link_in_resize = false;
    std::string resized_by;

private:
    std::int64_t device() const { return kind_ == GrownStorage::shared ? disk[1] : mirror[1]; }

    // The owner is beta.
    void resize(std::size_t node, ResizeMirror const& action) {
        if (node == 1 && action.by_standby) {
            is_expected_ = true;
            return;
        }
        EXPECT_TRUE(is_expected_) << "The owner's keeper could disconnect the standby while DRBD waits for the writes.";
        resized_by += node == 0 ? "alpha" : "beta";
        mirror[1] = mirror_capacity(std::min(disk[0], disk[1]));
        if (loses_link_in_resize)
            is_synchronised = false;
        else
            mirror[0] = mirror[1];
    }

    bool is_expected_ = false;
    GrownStorage kind_;
};

void expect_no_growth(GrowthWorld& world, bool succeeds, std::string const& text) {
    EXPECT_EQ(world.play({}), succeeds);
    EXPECT_THAT(world.transcript, testing::HasSubstr(text));
    EXPECT_EQ(world.filesystem, mirror_capacity(old_size));
    EXPECT_FALSE(world.has_journal());
}

TEST(Grow, SurvivesEveryMishap) {
    for (GrownStorage const kind : {GrownStorage::files, GrownStorage::disks, GrownStorage::shared})
        break_everywhere([kind] { return std::make_unique<GrowthWorld>(kind); });
}

TEST(Grow, TheStandbyResizesTheMirror) {
    GrowthWorld world(GrownStorage::files);
    EXPECT_TRUE(world.play({}));
    EXPECT_TRUE(world.is_complete());
    EXPECT_EQ(world.resized_by, "alpha");
}

TEST(Grow, TheFilesystemStaysUntilBothNodesHaveTheNewSize) {
    GrowthWorld world(GrownStorage::files);
    world.loses_link_in_resize = true;
    expect_no_growth(world, false, "is not synchronised");
}

TEST(Grow, RefusesWhileOneNodeSeesTheSmallerDisk) {
    GrowthWorld world(GrownStorage::shared);
    world.disk[0] = old_size;
    expect_no_growth(world, false, "128.0 MiB on beta, but only 64.0 MiB on alpha");
}

TEST(Grow, AMirrorNeedsBothDisksEnlargedAndSynchronised) {
    GrowthWorld world(GrownStorage::disks);
    world.disk[1] = old_size;
    expect_no_growth(world, true, "128.0 MiB on alpha and 64.0 MiB on beta");
    world.disk[1] = new_size;
    world.is_synchronised = false;
    expect_no_growth(world, false, "is not synchronised");
}

TEST(Grow, OnlyFilesTakeASizeAndTheyNeverShrink) {
    for (GrownStorage const kind : {GrownStorage::files, GrownStorage::disks, GrownStorage::shared}) {
        GrowthWorld world(kind);
        world.wanted = old_size / 2;
        expect_no_growth(world, false, kind == GrownStorage::files ? "cannot shrink" : "--size is only for");
    }
}

TEST(Grow, WithoutASizeTheSmallerFileFollowsTheLarger) {
    GrowthWorld world(GrownStorage::files);
    world.wanted = 0;
    expect_no_growth(world, true, "give a larger --size");
    world.disk[0] = new_size;
    EXPECT_TRUE(world.play({}));
    EXPECT_TRUE(world.is_complete());
}

TEST(Grow, EachNameLeadsToItsStorage) {
    std::string xml = pair_with_group("");
    xml.insert(xml.find("</cluster>"),
               "<group name='g'><mirror name='disk' drbd='r0'/><mirror name='bare' drbd='r1'/>"
               "<filesystem name='fs' device='/dev/drbd0' mount='/srv/fs' type='xfs' depends='disk'/>"
               "<data name='kept' path='/srv/a' storage='fs'/><dummy name='other'/></group>"
               "<group name='h'><data name='copied' path='/srv/b' storage='copy'/></group>");
    auto const spec = parse_config(xml, "").spec;
    ASSERT_TRUE(spec);
    Status status;
    status.nodes[1].name = "beta";
    status.groups.push_back({.name = "g", .owner = NodeIndex::b});
    EXPECT_THROW(storage_named(*spec, status, "fs"), Stop);
    for (char const* const name : {"fs", "bare"})
        status.groups[0].resources.emplace_back(ResourceStatus{.name = name}).report.state = ResourceState::online;
    for (char const* const name : {"kept", "fs", "disk"}) {
        StorageGrowth const storage = storage_named(*spec, status, name);
        EXPECT_EQ(storage.owner + " " + storage.mirror + " " + storage.filesystem.mount, "beta r0 /srv/fs");
    }
    EXPECT_EQ(storage_named(*spec, status, "bare").filesystem.mount, "");
    for (char const* const name : {"copied", "other", "g", "unknown"}) EXPECT_THROW(storage_named(*spec, status, name), Stop);
}

TEST(Grow, AVolumeStartsWithAQuarterAndDoublesUpToItsShareOfTheCeiling) {
    constexpr std::int64_t gib = 1 << 30;
    EXPECT_EQ(first_volume_size(gib, {40 * gib}, true), 10 * gib);
    EXPECT_EQ(first_volume_size(gib, {2 * gib}, true), gib);
    EXPECT_EQ(first_volume_size(gib, {400 * gib}, false), 16 * gib);
    EXPECT_EQ(next_volume_size(10 * gib, 40 * gib, 1, true), 20 * gib);
    EXPECT_EQ(next_volume_size(30 * gib, 40 * gib, 1, true), 40 * gib);
    EXPECT_EQ(next_volume_size(30 * gib, 40 * gib, 2, true), 35 * gib);
    EXPECT_EQ(next_volume_size(30 * gib, 20 * gib, 1, true), 30 * gib);
}

TEST(Grow, SizesNeedAUnit) {
    EXPECT_EQ(*parse_size("64M"), old_size);
    EXPECT_EQ(*parse_size("2TiB"), std::int64_t{2} << 40);
    for (char const* const text : {"", "64", "G", "0G", "-1G", "1.5G", "1GB", "1025T", "99999999999999999999M"})
        EXPECT_FALSE(parse_size(text)) << text;
}

}  // namespace
}  // namespace clusterd::procedures::model

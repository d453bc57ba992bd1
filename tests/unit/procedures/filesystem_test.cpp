#include "clusterd/features/data/model/filesystem_steps.hpp"
#include "tests/unit/procedures/configured_world.hpp"

namespace clusterd::procedures::model {
namespace {

// alpha has mounted the disk from /etc/fstab, and beta lacks the mount point.
class MountedDiskWorld final : public ConfiguredWorld {
public:
    MountedDiskWorld() { box(0).files = {{"mount", ""}, {"fstab", ""}, {"point", ""}}; }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        auto const set = [&machine](std::string const& file, bool exists) {
            machine.files.erase(file);
            if (exists) machine.files[file] = "";
        };
        performer.offer<ExamineSharedDisk>([&](auto const&) { return SharedDisk{.is_mounted = machine.files.contains("mount")}; });
        performer.offer<SetMountPoint>([=](auto const& action) { set("point", action.exists); });
        performer.offer<SetFstabLine>([=](auto const& action) { set("fstab", action.is_active); });
        performer.offer<SetMounted>([=](auto const& action) { set("mount", action.is_mounted); });
        performer.offer<WriteDiskToken>([](auto const&) { return DiskToken{}; });
        performer.offer<HasDiskToken>([this](auto const&) { return is_shared; });
    }

    Status status_on(Box& machine) override {
        Status status = ConfiguredWorld::status_on(machine);
        for (GroupStatus& group : status.groups) group.resources.emplace_back(ResourceStatus{.name = "added"}).report.state = mount;
        return status;
    }

    void command() override {
        settle_addition(*this, false);
        if (is_managed()) return;
        FilesystemAddition const plan{.filesystem = {"/dev/sdb", "/srv", "ext4"},
                                      .source = "alpha",
                                      .target = "beta",
                                      .resources = {"added"},
                                      .revision = revisions.size() - 1,
                                      .proposed = configuration_digest(with),
                                      .timeout = std::chrono::seconds(20),
                                      .was_mounted = true};
        FilesystemMeans const means{
            .source = {.is_in_fstab = true}, .lacking_mount_point = {"beta"}, .active = without, .proposed = with};
        run_procedure(*this, filesystem_procedure(plan, means));
    }

    void check() override {
        bool const alpha_may_mount = box(0).files.contains("mount") || box(0).files.contains("fstab");
        EXPECT_FALSE(is_managed() && alpha_may_mount) << "The disk has two managers.";
    }

    bool is_complete() const override { return is_managed() && box(1).files.contains("point"); }

    bool is_shared = true;
    ResourceState mount = ResourceState::online;
};

TEST(AddFilesystem, SurvivesEveryMishap) {
    break_everywhere([] { return std::make_unique<MountedDiskWorld>(); });
}

TEST(AddFilesystem, GivesTheMountBackIfTheDiskIsNotSharedOrTheStartFails) {
    for (bool const is_shared : {false, true}) {
        MountedDiskWorld world;
        world.is_shared = is_shared;
        world.mount = ResourceState::failed;
        std::string const before = world.state();
        EXPECT_FALSE(world.play({}));
        EXPECT_EQ(world.state(), before) << world.transcript;
    }
}

TEST(AddFilesystem, AnUndoDoesNotMountWhatThePeerHasMountedMeanwhile) {
    MountedDiskWorld world;
    world.box(0).files.erase("mount");
    world.box(1).files["mount"] = "";
    EXPECT_FALSE(world.play({}));
    EXPECT_FALSE(world.is_managed());
    EXPECT_FALSE(world.box(0).files.contains("mount"));
}

}  // namespace
}  // namespace clusterd::procedures::model

#include "clusterd/features/data/model/mirror_steps.hpp"
#include "tests/unit/procedures/configured_world.hpp"

namespace clusterd::procedures::model {
namespace {

class MirrorWorld : public ConfiguredWorld {
public:
    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        performer.offer<ReadMirror>([&](auto const&) {
            return MirrorReply{.disk_state = machine.files.contains("record") ? "UpToDate" : "", .connected = halves() == 2};
        });
        performer.offer<PrepareMirror>([&](PrepareMirror const& action) {
            machine.files["record"] = action.record.id;
            if (action.overwrite == MirrorOverwrite::everything) machine.files["disk"] = action.filesystem;
        });
        performer.offer<RemoveMirror>([&](RemoveMirror const& action) {
            EXPECT_FALSE(is_managed());
            if (machine.files.erase("record") != 0 && action.overwrite == MirrorOverwrite::everything) machine.files["disk"] = "";
        });
        performer.offer<MakeMirrorSource>([this](auto const&) { connected = true; });
        performer.offer<StartMirror>([this](auto const&) { connected = true; });
    }

    Status status_on(Box& machine) override {
        Status status = ConfiguredWorld::status_on(machine);
        for (GroupStatus& group : status.groups) group.resources.emplace_back(ResourceStatus{.name = "added"}).report.state = mount;
        return status;
    }

    // Clients write as soon as the cluster has the mirror.
    void react() override {
        if (is_managed() && connected && halves() == 2) box(0).files["disk"] = box(1).files["disk"] = "writes";
    }

    void check() override {
        for (std::size_t const node : {0U, 1U}) {
            bool const has_writes = box(node).files["disk"] == "writes";
            EXPECT_GE(has_writes, std::exchange(had_writes_[node], has_writes)) << "A disk has lost its data.";
            EXPECT_EQ(box(node).stored_journal.find(record.secret), std::string::npos);
        }
    }

    std::size_t halves() const { return box(0).files.count("record") + box(1).files.count("record"); }

    MirrorRecord const record{.name = "m", .id = "1", .secret = "the-secret"};
    ResourceState mount = ResourceState::online;
    bool connected = false;

private:
    std::array<bool, 2> had_writes_{};
};

class AddedMirrorWorld final : public MirrorWorld {
public:
    explicit AddedMirrorWorld(bool keeps_data) : keeps_data_(keeps_data) {
        box(0).files["disk"] = keeps_data ? "writes" : "";
        box(1).files["disk"] = "";
    }

    void command() override {
        settle_addition(*this, false);
        if (is_managed()) return;
        if (!keeps_data_ && !box(0).files["disk"].empty()) throw Stop{exit_refused, "the disk is not blank"};
        MirrorAddition const plan{"m",
                                  "1",
                                  "/srv",
                                  "alpha",
                                  "beta",
                                  {"added"},
                                  revisions.size() - 1,
                                  configuration_digest(with),
                                  std::chrono::seconds(20)};
        run_procedure(
            *this, mirror_procedure(
                       plan, {.source = {record, keeps_data_ ? MirrorOverwrite::metadata : MirrorOverwrite::everything, "", "ext4"},
                              .target = {record, MirrorOverwrite::everything},
                              .active = without,
                              .proposed = with}));
    }

    bool is_complete() const override { return is_managed() && halves() == 2 && connected; }

private:
    bool keeps_data_;
};

class RestoredMirrorWorld final : public MirrorWorld {
public:
    RestoredMirrorWorld() {
        revisions = {with};
        box(0).files = {{"disk", "writes"}, {"record", "1"}};
        box(1).files["disk"] = "";
    }

    void command() override {
        settle_addition(*this, false);
        if (halves() == 1)
            run_procedure(*this, restoration_procedure({"m", "beta"}, PrepareMirror{record, MirrorOverwrite::everything}));
    }

    bool is_complete() const override { return halves() == 2 && connected; }
};

class ReleasedMirrorWorld final : public MirrorWorld {
public:
    ReleasedMirrorWorld() { box(0).files = box(1).files = {{"disk", "writes"}, {"record", "1"}}; }

    void command() override {
        settle_addition(*this, false);
        RemoveMirror const removal{"m", "1", MirrorOverwrite::metadata};
        if (halves() == 2) run_procedure(*this, release_procedure({"m", {{"alpha", removal}, {"beta", removal}}}));
    }

    bool is_complete() const override { return halves() == 0; }
};

TEST(AddMirror, SurvivesEveryMishap) {
    for (bool const keeps_data : {false, true}) break_everywhere([&] { return std::make_unique<AddedMirrorWorld>(keeps_data); });
}

TEST(AddMirror, NoUndoErasesADiskThatHasTakenWrites) {
    AddedMirrorWorld undisturbed(false);
    undisturbed.mount = ResourceState::failed;
    EXPECT_FALSE(undisturbed.play({}));
    for (Mishap const mishap : {Mishap::error, Mishap::kill, Mishap::cut_first, Mishap::cut_second})
        for (int moment = 1; moment <= undisturbed.moments() && !HasFailure(); ++moment) {
            AddedMirrorWorld world(false);
            world.mount = ResourceState::failed;
            world.play({{mishap, moment}});
            EXPECT_FALSE(world.play({}));
            EXPECT_EQ(world.halves(), 0U) << world.transcript;
            EXPECT_EQ(world.box(0).files["disk"], "writes");
            EXPECT_EQ(world.box(1).files["disk"], "writes");
        }
}

TEST(RestoreMirror, SurvivesEveryMishap) {
    break_everywhere([] { return std::make_unique<RestoredMirrorWorld>(); });
}

TEST(ReleaseMirror, SurvivesEveryMishap) {
    break_everywhere([] { return std::make_unique<ReleasedMirrorWorld>(); });
}

}  // namespace
}  // namespace clusterd::procedures::model

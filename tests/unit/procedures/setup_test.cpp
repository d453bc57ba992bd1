// `setup` and `replace-node`, broken at every moment.
#include <gtest/gtest.h>

#include "clusterd/features/setup/model/replacement_steps.hpp"
#include "clusterd/features/setup/model/setup_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "clusterd/wire/key_news.hpp"
#include "tests/unit/procedures/helper_world.hpp"

namespace clusterd::procedures::model {

namespace {

// The application runs on alpha, and must never run beside a daemon, which could start it too.
class FirstDay : public HelperWorld {
public:
    explicit FirstDay(bool with_witness) {
        if (with_witness) witness = std::make_shared<Box>(*this, "gamma");
        box(0).running = box(0).enabled = {"app"};
        box(0).files["/etc/app"] = "edited";
        box(1).files["/etc/app"] = "packaged";
    }

    void command() override {
        NewPair order = new_pair();
        FirstGroup group{"web", {Texts{"app"}, Texts{"app"}}, false, false, {{.path = "/etc/app"}}, "Copy.", SetupTest::takeover};
        Procedure const procedure = setup_procedure(order, group);
        settle_procedure(*this, procedure);
        if (having(configuration_path) > 0) return;
        clear_witness(*this, order.stored);
        run_procedure(*this, procedure);
    }

    void check() override {
        EXPECT_FALSE(running("app") + enabled("app") > 0 && running(daemon_unit) + enabled(daemon_unit) > 0) << state();
        EXPECT_EQ(box(0).files.at("/etc/app"), "edited");
        EXPECT_EQ((box(0).stored_journal + box(1).stored_journal).find("s3same"), std::string::npos);
        // A running daemon would copy the restored tree back.
        bool const was_copied = std::exchange(copied_, box(1).files.at("/etc/app") == "edited");
        EXPECT_FALSE(was_copied && !copied_ && box(1).running.contains(daemon_unit));
    }

    bool is_complete() const override { return is_a_pair() && copied_; }

private:
    bool copied_ = false;
};

class LostBeta : public HelperWorld {
public:
    LostBeta() {
        vote = "uuid";
        box(0).running = box(0).enabled = {daemon_unit};
        box(0).files = {{key_path, "old"}, {usual_state_directory, "xml"}, {"/etc/app", "edited"}, {"/etc/password", "s3same"}};
        box(1).running = box(1).enabled = {"app"};
    }

    void equip(Box& machine, Performer& performer) override {
        HelperWorld::equip(machine, performer);
        performer.offer<QueryDaemon>([](auto const&) { return key_info_json({}); });
        performer.offer<RunClusterctl>([this](RunClusterctl const& action) {
            std::string const& verb = action.arguments.at(0);
            if (verb == "pause") box(0).files["paused"] = "beta";
            if (verb == "resume") box(0).files.erase("paused");
            if (verb == "key") box(0).files[key_path] = box(1).files[key_path] = "new";
            return ProgramOutcome{verb == "files" && having("/etc/app") < 2 ? 1 : 0};
        });
    }

    void command() override {
        auto const head = unfinished_procedure(*this);
        order_ = {head ? unpack<StoredSetup>(head->plan) : StoredSetup()};
        order_.is_resumed = true;
        if (head) settle_procedure(*this, replacement_procedure(order_));
        if (having(usual_state_directory) < 2) {
            order_ = {new_pair().stored, {"/etc/password"}, {"app"}, "xml", VotePlace()};
            order_.stored.replacement = {
                .rotates_key = true, .has_files = true, .has_mirror = true, .pauses = true, .had_permit = true};
            run_procedure(*this, replacement_procedure(order_));
        }
        // A failed copy or check leaves the node paused, and the command names the remaining steps.
        if (!order_.remaining.empty()) advised_ = true;
    }

    void react() override {
        if (box(1).running.contains(daemon_unit)) box(1).files[usual_state_directory] = "xml";
    }

    void check() override {
        EXPECT_TRUE(box(0).files.contains(usual_state_directory) && box(0).enabled.contains(daemon_unit));
        EXPECT_EQ(box(0).running.contains(daemon_unit), box(0).on);
        EXPECT_FALSE(box(1).running.contains("app") && box(1).running.contains(daemon_unit));
        joined_ = joined_ || running(daemon_unit) == 2;
        EXPECT_TRUE(!joined_ || box(1).files.contains(usual_state_directory));
    }

    bool is_complete() const override {
        return is_a_pair() && box(1).files.at(key_path) == "new" &&
               (advised_ || (having("/etc/app") == 2 && having("paused") == 0));
    }

private:
    NodeReplacement order_;
    bool joined_ = false, advised_ = false;
};

TEST(SetupProcedure, SurvivesEveryAccidentWithADisk) {
    break_everywhere([] { return std::make_unique<FirstDay>(false); });
}

TEST(SetupProcedure, SurvivesEveryAccidentWithAWitness) {
    break_everywhere([] { return std::make_unique<FirstDay>(true); });
}

TEST(SetupProcedure, KeepsAPairThatAnOperatorHasPutIntoService) {
    FirstDay whole(false), world(false);
    whole.play({});
    world.play({{Mishap::cut_both, whole.moments() * 2 / 3}});
    ASSERT_EQ(world.having(usual_state_directory), 2);
    world.box(0).running = world.box(0).enabled = {daemon_unit};
    world.box(0).files[usual_state_directory] = "a year of changes";
    EXPECT_FALSE(world.play({}));
    world.box(1).running = world.box(1).enabled = {daemon_unit};
    EXPECT_TRUE(world.play({}));
    EXPECT_EQ(world.box(0).files[usual_state_directory], "a year of changes");
}

TEST(ReplacementProcedure, ALaterRunKeepsTheNewNodesEditsAndSurvivesABlankSurvivor) {
    LostBeta whole;
    whole.play({});
    for (int moment = 1; moment < whole.moments(); ++moment) {
        LostBeta edited, blank;
        for (LostBeta* const world : {&edited, &blank}) world->play({{Mishap::cut_first, moment}});
        if (edited.running(daemon_unit) < 2) continue;
        edited.box(1).files["/etc/app"] = "newer";
        EXPECT_TRUE(edited.play({}));
        EXPECT_EQ(edited.box(1).files["/etc/app"], "newer");
        blank.box(0).stored_journal.clear();
        std::string const before = blank.state();
        EXPECT_TRUE(blank.play({}));
        EXPECT_EQ(blank.state(), before);
        EXPECT_FALSE(blank.has_journal());
    }
}

TEST(ReplacementProcedure, SurvivesEveryAccident) {
    break_everywhere([] { return std::make_unique<LostBeta>(); });
}

}  // namespace

}  // namespace clusterd::procedures::model

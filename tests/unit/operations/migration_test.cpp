// The part of an update that installs an application's own packages.
#include "model_pair.hpp"

namespace clusterd::ops {
namespace {

struct MigratingPair : ModelPair {
    explicit MigratingPair(char const* affected = "web") {
        ResourceSpec& app = spec.groups[0].resources[0];
        app.type = "service";
        app.attributes["unit"] = "app.service";
        app.traits.shares_data = true;
        results["survey alpha"] = {State::done, affected};
        results["provide beta"] = {State::done, ""};
        results["fetch alpha"] = results["fetch beta"] = {State::done, "nothing"};
        EXPECT_EQ(begin("update"), "");
    }
};

TEST(Migration, TheStandbyInstallsFirstAndTheGroupIsPinnedMeanwhile) {
    MigratingPair pair;
    pair.run();
    EXPECT_THAT(pair.acts, ::testing::ElementsAre("survey alpha", "provide beta", "pin", "stage beta", "migrate alpha", "unpin",
                                                  "fetch beta", "fetch alpha"));
    EXPECT_EQ(pair.record().message, "the applications in web were updated with their data");
}

TEST(Migration, NothingIsPinnedWithoutNewPackages) {
    MigratingPair pair("");
    pair.run();
    EXPECT_THAT(pair.acts, ::testing::ElementsAre("survey alpha", "provide beta", "fetch beta", "fetch alpha"));
}

TEST(Migration, ThePinWaitsForACopyOfTheMigratedFiles) {
    MigratingPair pair;
    pair.web().data.push_back({.path = "/srv/app", .storage = "copy", .standby_age_ms = 600'000});
    pair.run(30);
    EXPECT_TRUE(pair.pinned);
    pair.web().data[0].standby_age_ms = 1000;
    pair.run(30);
    EXPECT_FALSE(pair.pinned);
}

TEST(Migration, AFailureKeepsThePinUntilTheAbort) {
    MigratingPair pair;
    pair.results["migrate alpha"] = {State::failed, "dpkg failed"};
    pair.run();
    EXPECT_TRUE(pair.pinned);
    EXPECT_THAT(pair.record().next, ::testing::HasSubstr("cannot fail over"));
    request_abort(pair.record(), pair.view(0));
    pair.run();
    EXPECT_FALSE(pair.pinned);
    EXPECT_THAT(pair.record().next, ::testing::HasSubstr("different versions"));
}

TEST(Migration, NoPowerCutLeavesDifferentVersionsWithoutAPin) {
    for (int moment = 0; moment < 24; ++moment) {
        MigratingPair pair;
        pair.run(moment / 2);
        pair.cut_power(moment % 2, 10);
        for (int tick = 0; tick < 300; ++tick) {
            pair.run(1);
            ASSERT_TRUE(pair.pinned || pair.has_new_application[0] == pair.has_new_application[1]) << moment;
            if (tick == 150 && pair.record().state == State::stopped) resume_update(pair.record(), pair.view(0));
        }
        EXPECT_FALSE(pair.pinned) << moment << ": " << pair.record().message;
    }
}

}  // namespace
}  // namespace clusterd::ops

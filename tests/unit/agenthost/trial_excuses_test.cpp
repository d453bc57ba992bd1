// Which failures in a trial are blamed on the sandbox.
#include "clusterd/programs/agent/trial/excuses.hpp"

#include <gtest/gtest.h>

namespace clusterd::trial {

TEST(TrialExcuses, ATypoOfAKnownServerIsRealEvenAfterALookup) {
    EXPECT_EQ(excuse_for_start({.text = "Invalid command 'Lisen'", .reached_out = true, .explains_itself = true}, {}), "");
    EXPECT_NE(excuse_for_start({.text = "host not found in upstream", .reached_out = true, .explains_itself = true}, {}), "");
}

TEST(TrialExcuses, AnUnknownProgramIsExcusedOnlyIfItTriedTheNetwork) {
    EXPECT_EQ(excuse_for_start({.text = "exited with status 1"}, {}), "");
    EXPECT_NE(excuse_for_start({.text = "exited with status 1", .reached_out = true}, {}), "");
}

TEST(TrialExcuses, AHiddenPathMustBeNamedWhole) {
    EXPECT_EQ(excuse_for_start({.text = "cannot open /srv/data/key"}, {"/srv/data"}), "/srv/data");
    EXPECT_EQ(excuse_for_start({.text = "cannot open /srv/database or /opt/srv/data"}, {"/srv/data"}), "");
    EXPECT_EQ(excuse_for_start({.text = "cannot open /var/run/app.sock"}, {"/run/app.sock"}), "/run/app.sock");
}

TEST(TrialExcuses, MissingBackEndsDoNotExcuseAClosedPortOrAForbiddenPage) {
    EXPECT_EQ(excuse_for_check({.text = "Connection refused", .reached_out = true}, {}), "");
    EXPECT_EQ(excuse_for_check({.text = "status 403, expected 200", .reached_out = true}, {}), "");
    EXPECT_NE(excuse_for_check({.text = "status 502, expected 200"}, {}), "");
    EXPECT_NE(excuse_for_check({.text = "Couldn't connect to server", .reached_out = true, .check_left_sandbox = true}, {}), "");
}

}  // namespace clusterd::trial

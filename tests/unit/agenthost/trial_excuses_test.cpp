// Which failures in a trial are blamed on the sandbox.
#include "clusterd/features/standby/job/trial/excuses.hpp"

#include <gtest/gtest.h>

namespace clusterd::trial {

TEST(TrialExcuses, AQuotationHasTheCauseAndNoStackTrace) {
    EXPECT_EQ(last_words("Starting\nTraceback (most recent call last):\n  File \"/opt/app\", line 3\n    open(x)\nOSError: no\n"),
              "OSError: no");
    std::string const chatter = std::string(100, 'x') + "\n" + std::string(101, 'y') + "\n" + std::string(102, 'z') + "\n";
    std::string const words = last_words("/etc/app.conf:3: unknown word 'lisen'\n" + chatter + "exiting\n");
    EXPECT_TRUE(words.starts_with("/etc/app.conf:3: unknown word 'lisen' | ") && words.ends_with("exiting")) << words;
    EXPECT_LT(words.size(), 260U);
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
    EXPECT_TRUE(is_server_error("status 502, expected 200"));
    EXPECT_NE(excuse_for_check({.text = "Couldn't connect to server", .reached_out = true, .check_left_sandbox = true}, {}), "");
}

}  // namespace clusterd::trial

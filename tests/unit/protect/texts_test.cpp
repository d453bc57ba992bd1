// Cron files, and the paths in a configuration.
#include "clusterd/adapters/applications/cron_text.hpp"
#include "clusterd/adapters/applications/places.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

TEST(CronGuard, PrecedesEachCommandOnce) {
    std::string const guarded =
        "A=b\n# 1 2 3 4 5 x y\n*/5 * * * *\twww /bin/systemctl -q is-active 'a.service' || exit 0; b; c\n"
        "@daily root /bin/systemctl -q is-active 'a.service' || exit 0; d\n";
    EXPECT_EQ(with_cron_guard("A=b\n# 1 2 3 4 5 x y\n*/5 * * * *\twww b; c\n@daily root d", CronFormat::system_table, "a.service"),
              guarded);
    EXPECT_EQ(with_cron_guard(guarded, CronFormat::system_table, "other.service"), guarded);
    EXPECT_EQ(with_cron_guard("1 2 3 4 5 b c\n", CronFormat::user_table, "a.service"),
              "1 2 3 4 5 /bin/systemctl -q is-active 'a.service' || exit 0; b c\n");
}

TEST(CronGuard, FitsOnlyAShellScript) {
    EXPECT_EQ(with_cron_guard("#!/bin/sh -e\nb\n", CronFormat::script, "a.service"),
              "#!/bin/sh -e\n/bin/systemctl -q is-active 'a.service' || exit 0\nb\n");
    EXPECT_EQ(with_cron_guard("#!/usr/bin/perl\nb\n", CronFormat::script, "a.service"), std::nullopt);
}

TEST(Places, ASharedDirectoryBelongsToNoApplication) {
    EXPECT_EQ(application_root("/var/lib/shop/db/orders"), "/var/lib/shop");
    EXPECT_EQ(application_root("/var/lib/private/shop/a"), "/var/lib/private/shop");
    EXPECT_EQ(application_root("/data/a"), "/data");
    EXPECT_EQ(application_root("/usr/bin/shop"), "/usr/bin/shop");
    for (char const* const path : {"/", "/var/lib", "/usr/bin", "/home", "/etc"}) EXPECT_EQ(application_root(path), "") << path;
}

TEST(Places, AConfigurationNamesPathsOutsideItsComments) {
    EXPECT_THAT(paths_in("# /srv/old\nmail = mbox:/var/mail/%u\nfile \"/srv/a/\";\nroot /\n"),
                testing::ElementsAre("/srv/a", "/var/mail"));
}

}  // namespace
}  // namespace clusterd::applications

// Profiles, cron files, and the paths in a configuration.
#include "clusterd/adapters/applications/cron_text.hpp"
#include "clusterd/adapters/applications/places.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "config/profiles/profile.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

TEST(ApplicationProfile, EveryShippedOneIsValid) {
    auto const paths = machine::paths_matching(source_dir() + "/config/applications/*.xml");
    ASSERT_FALSE(paths.empty());
    for (std::string const& path : paths) EXPECT_TRUE(parse_profile(machine::text_of_file(path))) << path;
}

TEST(ApplicationProfile, AMistakeIsNamedWithItsLine) {
    auto const error = [](std::string const& element) {
        auto const profile = parse_profile("<application units='a.service'>\n" + element + "</application>");
        return profile ? "" : profile.error();
    };
    EXPECT_EQ(error("<data path='/srv/a'/>"), "");
    EXPECT_EQ(error("<data path='srv'/>"), "line 2: the path must be absolute");
    EXPECT_EQ(error("<data path='/srv/a' size='1'/>"), "line 2: <data> takes only the attribute 'path'");
    EXPECT_THAT(error("<date path='/srv/a'/>"), testing::StartsWith("line 2: unknown element"));
    EXPECT_THAT(error("<health port='0'/>"), testing::HasSubstr("from 1 to 65535"));
    EXPECT_THAT(error(std::string(longest_profile, ' ')), testing::HasSubstr("16 KiB"));
}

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

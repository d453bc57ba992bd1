// The paths in a configuration.
#include "clusterd/features/protect/machine/places.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

TEST(Places, ASharedDirectoryBelongsToNoApplication) {
    EXPECT_EQ(application_root("/var/lib/shop/db/orders"), "/var/lib/shop");
    EXPECT_EQ(application_root("/var/lib/private/shop/a"), "/var/lib/private/shop");
    EXPECT_EQ(application_root("/data/a"), "/data");
    EXPECT_EQ(application_root("/usr/bin/shop"), "/usr/bin/shop");
    for (char const* const path : {"/", "/var/lib", "/usr/bin", "/home", "/etc"}) EXPECT_EQ(application_root(path), "") << path;
}

TEST(Places, AProtectedDirectoryIsNoClueAboutTheTreeAroundIt) {
    std::vector<std::string> const places{"/srv/files/office/scans", "/srv/files/office", "/var"};
    EXPECT_EQ(narrowed_root("/srv/files", "/srv/files/office/scans/a", places), "/srv/files/office");
    EXPECT_EQ(narrowed_root("/srv/files", "/srv/files/office2/a", places), "/srv/files");
    EXPECT_EQ(narrowed_root("/var/lib/shop", "/var/lib/shop/a", places), "/var/lib/shop");
}

TEST(Places, AConfigurationNamesPathsOutsideItsComments) {
    EXPECT_THAT(paths_in("# /srv/old\nmail = mbox:/var/mail/%u\nfile \"/srv/a/\";\nroot /\n"),
                testing::ElementsAre("/srv/a", "/var/mail"));
}

}  // namespace
}  // namespace clusterd::applications

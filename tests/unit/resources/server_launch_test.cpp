#include "resources/replication/server_launch.hpp"

#include "clusterd/platform/os/server_unit.hpp"
#include "resources/replication/postgres/formats.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(ServerLaunch, KeepsOnlyTheSettingsOfTheProcess) {
    std::string const text =
        server_unit_text("db", {" [Unit]\nWants=a\n[Service]\nRestart=always\nNice=\\", "[Install]\r\nAlias=b\n"},
                         {{"/bin/server"}, "mysql"}, {"/run/start", "/run/environment", ""});
    EXPECT_NE(text.find("[X-Unused]\nWants=a\n[Service]\nRestart=always\nNice=\\\n\n"), std::string::npos);
    EXPECT_NE(text.find("[X-Unused]\nAlias=b\n"), std::string::npos);
    EXPECT_EQ(text.rfind("\nRestart="), text.find("\nRestart=no\n"));
}

TEST(ServerLaunch, ArgumentsStayText) {
    ServerLaunch const launch{{"/bin/server", "$HOME %n\n\"\\ ;"}, "mysql", {}, -1, "OPTIONS"};
    EXPECT_NE(server_unit_text("db", {}, launch, {}).find(R"(ExecStart="/bin/server" $OPTIONS "$$HOME %%n\x0a\x22\x5c ;")"),
              std::string::npos);
    EXPECT_EQ(environment_file_text(postgres::variables_in("# A = 1\n\nKey = 'a \"b'\n")), "Key=\"a \\\"b\"\n");
}

TEST(ServerLaunch, TheUnitNamesItsResource) {
    for (char const* const packaged : {"mariadb.service", "postgresql@9.6-main.service"})
        EXPECT_EQ(os::resource_of_server_unit(os::server_unit_for("shop.db", packaged)), "shop.db");
    EXPECT_EQ(os::resource_of_server_unit("clusterd-hold-db.service"), "");
}

}  // namespace
}  // namespace clusterd

// `clusterctl report`, with scripts in place of ssh and the system's tools; and what a read-only caller sees of secrets.
#include "clusterd/adapters/api/routes.hpp"
#include "shop_daemon.hpp"

namespace clusterd::report_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using testing::ShopDaemon;

class Report : public ::testing::Test {
protected:
    Report() {
        tool("gzip", "PATH=/usr/bin:/bin exec gzip");  // report() has only these tools in its PATH
        tool("journalctl", "echo 'srv: swordfish was rejected'");
        tool("systemctl", "echo 'srv --password swordfish'; exit 3");
        tool("ssh", "echo 'Connection refused' >&2; exit 255");
        shop.on_loop([&] { shop.record({"e1", 1'764'000'000'000, "beta", "error", "", "", "bad password swordfish"}); });
    }
    void tool(std::string const& name, std::string const& script) const {
        std::ofstream(shop.directory() + "/" + name) << "#!/bin/sh\n" << script << "\n";
        std::filesystem::permissions(shop.directory() + "/" + name, std::filesystem::perms::owner_all);
    }
    Ran report(std::string const& options = "") const { return shop.shell("cd $1 && PATH=$1 $0 report r.tgz " + options); }
    std::string names() const { return shop.shell("tar -tzf $1/r.tgz").out; }
    std::string contents() const { return shop.shell("tar -xzOf $1/r.tgz").out; }

    ShopDaemon shop{"srv --password swordfish"};
};

TEST_F(Report, HasBothNodesAndNoSecrets) {
    ShopDaemon peer("srv --password swordfish");
    peer.on_loop([&] { peer.backend.shown.self = NodeIndex::b; });
    // The peer's name does not resolve, but its link address works.
    tool("ssh",
         "[ $6 = 192.168.50.2 ] || exit 255; shift 7; exec " + binary_dir() + "/bin/clusterctl --socket " + peer.socket() + " $*");
    Ran const ran = report();
    ASSERT_EQ(ran.code, 0) << ran.err;
    EXPECT_THAT(ran.out, AllOf(HasSubstr("alpha and beta"), Not(HasSubstr("no files, because"))));
    EXPECT_THAT(names(), AllOf(HasSubstr("/README.txt"), HasSubstr("/alpha/status.txt"), HasSubstr("/beta/journal.txt")));
    EXPECT_THAT(contents(),
                AllOf(Not(HasSubstr("swordfish")), HasSubstr("bad password REDACTED"), HasSubstr("REDACTED was rejected")));
    EXPECT_EQ(shop.shell("stat -c %a $1/r.tgz").out, "600\n");
    EXPECT_THAT(report().err, HasSubstr("File exists"));
}

TEST_F(Report, SaysWhyThePeerIsMissing) {
    Ran const ran = report("--json");
    EXPECT_EQ(ran.code, 0) << ran.err;
    EXPECT_THAT(ran.out, AllOf(HasSubstr(R"("nodes":["alpha"])"), HasSubstr("ssh beta failed (Connection refused)")));
    EXPECT_THAT(contents(), HasSubstr("Connection refused"));
}

TEST_F(Report, WorksWithoutADaemon) {
    shop.end_server();
    Ran const ran = report("--local");
    EXPECT_EQ(ran.code, 0) << ran.err;
    EXPECT_THAT(ran.out, HasSubstr("cannot reach the daemon"));
    EXPECT_THAT(names(), AllOf(HasSubstr("/cluster.xml"), HasSubstr("/journal.txt")));
    EXPECT_THAT(contents(), Not(HasSubstr("swordfish")));
}

TEST_F(Report, RejectsAPathFromThePeer) {
    tool("ssh", R"(echo '{"node":"beta","files":[{"name":"../../x","text":""}],"missing":[]}')");
    EXPECT_THAT(report().out, HasSubstr("invalid name"));
    EXPECT_THAT(names(), Not(HasSubstr("..")));
}

TEST(LesserRoles, SeeNoSecretOnAnyRoute) {
    testing::FakeBackend backend;
    backend.xml = testing::shop_xml("srv --password swordfish");
    backend.kept = {{0, 0, "ann", "", "00", testing::shop_xml("srv --password old-swordfish-1 --token carpcarp")},
                    {1, 5, "ann", "carpcarp became swordfish", "01", backend.xml}};
    backend.shown.groups[0].resources[1].report.message = "srv: swordfish was rejected";
    backend.shown.warnings = {"cannot reach redis://:swordfish@db"};
    backend.recorded = {{"e1", 1, "alpha", "error", "", "", "srv: carpcarp was rejected", "note", "swordfish"}};
    backend.moves = {{"0", "web", "alpha", "beta", "srv: swordfish was rejected", 1, {}}};
    backend.ready.own =
        Readiness{"alpha", "1", 1, 1, {}, {{.message = "cannot run srv --password swordfish", .resource = "web-server"}}};
    api::CommandLog commands(10, 10, std::chrono::minutes(1));
    commands.open("0", {});
    commands.update({"0", Outcome::failed, "srv: swordfish was rejected"}, {});
    api::Routes routes(backend, commands);
    int routes_with_secrets = 0;
    for (api::Route const& route : api::Routes::all()) {
        if (route.needs != api::Access::look) continue;
        std::string path(route.path);
        if (path.ends_with("{id}")) path.replace(path.size() - 4, 4, "0");
        api::Request const request = *api::parse_target(route.method, path);
        auto const body_for = [&](api::Access access) { return routes.answer(request, {"ann", access}, {}, true, true)->body; };
        for (api::Access const access : {api::Access::look, api::Access::operate})
            EXPECT_THAT(body_for(access), AllOf(Not(HasSubstr("swordfish")), Not(HasSubstr("carpcarp")))) << path;
        routes_with_secrets += body_for(api::Access::all).find("swordfish") != std::string::npos ? 1 : 0;
    }
    EXPECT_GE(routes_with_secrets, 9);
}

TEST(LesserRoles, OnlyAnOperatorSeesALineOfALog) {
    testing::FakeBackend backend;
    backend.shown.groups[0].resources[1].report.message = "it has exited (the unit logged: no row for ann); see journalctl";
    backend.shown.warnings = {"web on alpha: it keeps logging this error: no row for ann.", "web: it has logged: no row for ann"};
    api::CommandLog commands(10, 10, std::chrono::minutes(1));
    api::Routes routes(backend, commands);
    api::Request const request = *api::parse_target(api::Routes::all().front().method, "/v1/status");
    auto const status_for = [&](api::Access access) { return routes.answer(request, {"bob", access}, {}, true, true)->body; };
    EXPECT_THAT(status_for(api::Access::look), AllOf(HasSubstr("it has exited"), Not(HasSubstr("no row"))));
    EXPECT_THAT(status_for(api::Access::operate), HasSubstr("no row for ann"));
}

}  // namespace
}  // namespace clusterd::report_test

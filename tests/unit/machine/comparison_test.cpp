// Surveys one directory in two states, as if it were on two machines, and compares the results.
#include "clusterd/features/standby/model/machine_differences.hpp"
#include "clusterd/platform/machine/first_copy.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd::machine {
namespace {

using Texts = std::vector<std::string>;

class TwoMachines : public testing::Test {
protected:
    void SetUp() override {
        ASSERT_NE(::mkdtemp(root.data()), nullptr);
        spec.nodes[0].name = "alpha";
        spec.nodes[1].name = "beta";
        spec.groups.emplace_back().name = "web";
        ResourceSpec& server = spec.groups[0].resources.emplace_back();
        server.name = "server";
        server.attributes = {{"config", root + "/etc"}, {"mount", root + "/shared"}};
        decision.groups["web"].owner = NodeIndex::a;
        std::filesystem::create_directory(root + "/etc");
    }
    void TearDown() override { std::filesystem::remove_all(root); }

    void write(std::string const& name, std::string const& text) const { std::ofstream(root + name) << text; }
    Survey survey(std::string const& node) const { return *from_json<Survey>(to_json(survey_machine(spec, node))); }

    Texts reported(Survey const& alpha, Survey const& beta) const {
        Texts names;
        for (Difference const& each : compare_surveys(alpha, beta, spec, decision).differences)
            if (needs_attention(each)) names.push_back(each.name.substr(each.name.rfind('/') + 1));
        return names;
    }

    std::string root = "/tmp/clusterd-compare-XXXXXX";
    Spec spec;
    Decision decision;
};

TEST_F(TwoMachines, WebContentIsReportedExceptForNodeNamesAndCaches) {
    std::filesystem::create_directories(root + "/www/cache");
    write("/etc/main.conf", "server { root " + root + "/www/; }\n");
    write("/www/style.css", "filter: alpha(opacity=50)");
    write("/www/index.html", "beta\n");
    Survey const beta = survey("beta");
    write("/www/index.html", "alpha\n");
    write("/www/cache/page", "cached");
    EXPECT_EQ(reported(survey("alpha"), beta), Texts{});
    write("/www/offer.html", "new");
    EXPECT_EQ(reported(survey("alpha"), beta), Texts{"www"});
    spec.groups[0].files.push_back({.path = root + "/www"});
    EXPECT_EQ(reported(survey("alpha"), beta), Texts{});
}

TEST_F(TwoMachines, ASettingAndItsCertificateAreReportedUnlessFilesCoversThem) {
    write("/etc/main.conf", "ssl_certificate " + root + "/site.crt;\n");
    Survey const beta = survey("beta");
    write("/site.crt", "new");
    write("/etc/more.conf", "listen 81;\n");
    EXPECT_EQ(reported(survey("alpha"), beta), (Texts{"more.conf", "site.crt"}));
    spec.groups[0].files.push_back({.path = root + "/etc/more.conf"});
    EXPECT_EQ(reported(survey("alpha"), beta), Texts{"site.crt"});
}

TEST_F(TwoMachines, HarmlessDifferencesAreQuiet) {
    std::filesystem::create_symlink("../shared/site.conf", root + "/etc/site.conf");
    std::filesystem::create_symlink("loop", root + "/etc/loop");
    write("/etc/main.conf", "name beta;\n");
    write("/etc/postgresql.auto.conf", "a = 1\nb = 2\nprimary_conninfo = 'host=alpha'\n");
    Survey const beta = survey("beta");
    std::filesystem::create_directory(root + "/shared");
    write("/shared/site.conf", "listen 80;\n");
    write("/etc/main.conf", "# A comment\n  name alpha;\n");
    write("/etc/main.conf.dpkg-old", "old");
    write("/etc/postgresql.auto.conf", "b = 2\nsynchronous_standby_names = 'x'\na = 1\n");
    EXPECT_EQ(reported(survey("alpha"), beta), Texts{});
}

TEST_F(TwoMachines, AnAcknowledgementEndsWhenTheDifferenceChanges) {
    Survey alpha{.facts = {{FactKind::file, "a", "hash-1", Need::equal, "1", false, "web"}}};
    Comparison const found = compare_surveys(alpha, {}, spec, decision);
    EXPECT_EQ(to_json(found).find("hash-1"), std::string::npos);
    alpha.acknowledged = {{"file:a", found.differences.at(0).checksum}};
    EXPECT_EQ(reported(alpha, {}), Texts{});
    alpha.facts[0].value = "hash-2";
    EXPECT_EQ(reported(alpha, {}), Texts{"a"});
    EXPECT_EQ(reported(alpha, {.unknown = {FactKind::file}}), Texts{});
    alpha.acknowledged[0].values.clear();
    EXPECT_EQ(reported(alpha, {}), Texts{});
}

TEST_F(TwoMachines, TheStandbyMayHaveMoreAndNewerThingsThanTheOwner) {
    Survey const less{.facts = {{FactKind::package, "db", "10.6.1", Need::not_older, "10.6", false, "web"},
                                {FactKind::user, "www", "1", Need::all_words, "www", true, "web"}}};
    Survey const more{.facts = {{FactKind::package, "db", "10.11.1", Need::not_older, "10.11", false, "web"},
                                {FactKind::user, "www", "2", Need::all_words, "ssl-cert www", true, "web"}}};
    EXPECT_EQ(reported(less, more), Texts{});
    EXPECT_EQ(reported(more, less), (Texts{"db", "www"}));
}

TEST_F(TwoMachines, AServiceNeedsNoAdministratorsGroup) {
    Survey const owner{.facts = {{FactKind::user, "ann", "1", Need::all_words, "ann sudo", true, "web"}}};
    Survey const standby{.facts = {{FactKind::user, "ann", "2", Need::all_words, "ann", true, "web"}}};
    EXPECT_EQ(reported(owner, standby), Texts{});
}

TEST(MachineTexts, FindsCertificatesButNoContent) {
    EXPECT_EQ(references_in({"crt-base /srv/tls", "bind :443 ssl crt a.pem", "root /var/www; # ssl_key /a/b",
                             "alias_maps = hash:/etc/aliases"}),
              (std::vector<Reference>{{"/srv/tls/a.pem", true}, {"/etc/aliases", false}}));
}

TEST(MachineTexts, LeavesOutTheRulesAndRoutesOfClusterd) {
    EXPECT_EQ(firewall_rules(
                  "table inet clusterd_0 {\n chain in {\n drop\n }\n}\ntable ip f {\n chain in {\n tcp dport 80 accept\n }\n}\n"),
              Texts{"ip f in: tcp dport 80 accept"});
    auto const routes = configured_routes("default via 10.0.0.1 dev eth0\n10.1.0.0/16 via 10.0.0.2 dev eth0 proto 79\n", "all");
    ASSERT_EQ(routes.size(), 1U);
    EXPECT_EQ(routes.at("all").gateway, "10.0.0.1");
}

TEST(FirstCopyPlan, NamesEveryChangeAndKeepsFilesWithOwnAddresses) {
    Proposal const source{.sets = {{"/e"}},
                          .files = {{"/e/same", "1"}, {"/e/new", "1"}, {"/e/other", "1"}, {"/e/own one", "1", true}}};
    Proposal const target{.sets = {{"/e"}},
                          .files = {{"/e/same", "1"}, {"/e/old", "1"}, {"/e/other", "2"}, {"/e/own one", "2", true}}};
    FirstCopy const copy = plan_first_copy(source, target, {});
    EXPECT_EQ(copy.added, Texts{"/e/new"});
    EXPECT_EQ(copy.removed, Texts{"/e/old"});
    EXPECT_EQ(copy.replaced, Texts{"/e/other"});
    EXPECT_EQ(copy.sets.at(0).exclude, Texts{"own?one"});
    EXPECT_TRUE(plan_first_copy(source, target, copy.sets).sets.empty());
}

}  // namespace
}  // namespace clusterd::machine

// What `clusterctl protect` decides for the observed facts.
#include "clusterd/features/protect/command/plan_form.hpp"
#include "clusterd/features/protect/machine/separations.hpp"
#include "config/parse.hpp"
#include "config/resource_types/reach.hpp"

#include <gmock/gmock.h>

namespace clusterd::tool::protect {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ProtectPlan : public testing::Test {
protected:
    Plan plan(std::string const& group = "shop") const {
        return make_plan(facts, requested, parse_config(xml, "").spec.value(), group);
    }

    Texts at_risk(std::string const& group = "shop") const {
        Texts names;
        for (LeftBehind const& each : plan(group).left) names.push_back(each.name);
        return names;
    }

    Texts files() const {
        Texts paths;
        for (FilesSpec const& each : plan().files) paths.push_back(each.path);
        return paths;
    }

    void apply() {
        editing::Addition address;
        address.kind = editing::Addition::Kind::address;
        address.subject = "10.0.0.100/24";
        address.group = "shop";
        auto const extended = with_address_and_files(xml, plan(), address);
        ASSERT_TRUE(extended) << extended.error();
        auto const edit = with_application(*extended, plan(), requested.address, "copy", {"shop-data"});
        ASSERT_TRUE(edit) << edit.error();
        xml = edit->xml;
    }

    std::string xml = R"(<cluster name="site">
  <node name="alpha"><link address="10.0.0.11"/></node>
  <node name="beta"><link address="10.0.0.12"/></node>
  <quorum disk="/dev/disk/by-id/scsi-1"/>
</cluster>
)";
    ProtectOptions requested{.address = "10.0.0.100"};
    Facts facts{.units = {{.name = "shop.service", .listeners = {{"", 8080}}}},
                .paths = {{"/etc/shop", {.clue = Clue::configured}},
                          {"/opt/shop", {.clue = Clue::used}},
                          {"/var/lib/shop", {.clue = Clue::used, .is_writable = true, .has_local_files = false}},
                          {"/var/log/shop", {.clue = Clue::written}},
                          {"/usr/bin/python3", {.clue = Clue::used, .is_directory = false, .has_local_files = false}}}};
};

TEST_F(ProtectPlan, ANeighbourIsARiskOnlyIfItWouldMove) {
    facts.paths["/var/www"] = {.clue = Clue::written};
    facts.paths["/data/books"] = {.clue = Clue::written};
    facts.siblings = {{"/var/www/archive", "/var/www", "the account archive", false},
                      {"/data/photos", "/data", "the account ann", true},
                      {"/mnt/old/logs", "/mnt/old", "the account ann", false}};
    EXPECT_THAT(at_risk(), ElementsAre("/var/www/archive"));
    EXPECT_THAT(plan().notes, testing::Contains("/data/photos stays here, because it belongs to the account ann."));
}

TEST_F(ProtectPlan, RenamesAndHardLinksNeedOneMount) {
    facts.paths["/srv/a"] = facts.paths["/srv/b"] = {.clue = Clue::written, .linked_files = {{1, 7}}};
    facts.renames = {{"/srv/a", "/srv/a/.recycle"}, {"/srv/a", "/srv/bin"}};
    auto const found = separations_among(facts, plan().data);
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0].name, "setting:apart:/srv/bin");
    EXPECT_THAT(found[1].reason, HasSubstr("hard links"));
    facts.paths["/srv"] = {.is_wanted = true};
    EXPECT_THAT(separations_among(facts, plan().data), IsEmpty());
}

TEST_F(ProtectPlan, AFormOffersOnlyTheChoicesThatTakeEffectAndNamesNoOption) {
    facts.paths["/srv/doubt"] = {.clue = Clue::suspected};
    facts.paths["/srv/busy"] = {.clue = Clue::written, .obstacle = "it is a mount"};
    facts.units.push_back({.name = "helper.service", .reason = "it is part of shop.service"});
    auto const form = [this] { return plan_form(plan(), facts, {}, requested).text(); };
    for (char const* const part :
         {R"(shop.service, watched by systemd","included":true,"toggle":null)", R"("included":true,"toggle":"-helper.service")",
          R"("included":true,"toggle":"-/opt/shop")", R"("included":false,"toggle":"+/var/log/shop")",
          R"("text":"it may hold state","protect":"+/srv/doubt","dismiss":"-/srv/doubt")",
          R"("text":"it is a mount","protect":null,"dismiss":null)"})
        EXPECT_THAT(form(), HasSubstr(part));
    EXPECT_THAT(form(), testing::Not(HasSubstr("--with")));

    requested.without = {"/opt/shop", "/var/lib/shop"};
    EXPECT_THAT(form(), HasSubstr(R"("included":false,"toggle":"=/opt/shop")"));
    EXPECT_THAT(form(), HasSubstr(R"("protect":"=/var/lib/shop","dismiss":null)"));
}

TEST(DatabaseReach, KeepsWhatTheServerHasListenedOn) {
    EXPECT_EQ(reach_of_listener({"localhost", "127.0.1.1", "::1"}), "nodes");
    EXPECT_EQ(reach_of_listener({"127.0.0.1", "::*"}), "all");
    EXPECT_EQ(published_reach(reach_of_listener({"127.0.0.1", "10.0.0.11"})), "group 10.0.0.11");
    EXPECT_FALSE(objection_to_reach("group 10.0.0.11"));
    for (char const* const wrong : {"", "nodes group", "10.0.0.0/24"}) EXPECT_TRUE(objection_to_reach(wrong)) << wrong;
}

TEST_F(ProtectPlan, StateIsDataEvenWhileItIsEmpty) {
    EXPECT_THAT(plan().data, ElementsAre("/var/lib/shop"));
    EXPECT_THAT(files(), ElementsAre("/etc/shop", "/opt/shop"));
    EXPECT_THAT(plan().local, ElementsAre("/var/log/shop"));
    EXPECT_THAT(at_risk(), IsEmpty());
}

TEST_F(ProtectPlan, AProfileSetsUpItsServerAndAWarmStartEndsWithTheFirstData) {
    facts = {.units = {{.name = "nginx.service", .listeners = {{"", 80}}}}, .paths = {{"/etc/nginx", {.clue = Clue::configured}}}};
    apply();
    for (char const* const part : {R"(stop-signal="TERM")", R"(warm="yes")", R"(url="http://10.0.0.100/")", R"( reload="nginx)"})
        EXPECT_THAT(xml, HasSubstr(part));
    facts.paths["/srv/uploads"] = {.clue = Clue::written};
    apply();
    EXPECT_THAT(xml, testing::AllOf(HasSubstr("<data "), testing::Not(HasSubstr("warm"))));
}

TEST_F(ProtectPlan, StateThatCannotFollowIsNamed) {
    facts.paths["/srv/common"] = {.clue = Clue::written, .other_user = "other.service"};
    facts.paths["/srv/disk"] = {.clue = Clue::written, .obstacle = "it is a mount point"};
    facts.paths["/srv/one.db"] = {.clue = Clue::written, .is_directory = false};
    facts.paths["/var/lib/docker"] = {.clue = Clue::written};
    EXPECT_THAT(at_risk(), ElementsAre("/srv/common", "/srv/disk", "/srv/one.db", "/var/lib/docker"));
    EXPECT_THAT(plan().data, ElementsAre("/var/lib/shop"));
}

TEST_F(ProtectPlan, DataThatIsLeftOutIsStillAtRisk) {
    requested.without = {"/var/lib/shop", "/etc/shop", "/srv/mistake"};
    EXPECT_THAT(at_risk(), ElementsAre("/var/lib/shop"));
    EXPECT_THAT(files(), ElementsAre("/opt/shop"));
    EXPECT_THAT(plan().notes, ElementsAre(HasSubstr("/srv/mistake")));
}

TEST_F(ProtectPlan, TheUserSettlesADoubt) {
    facts.paths["/root/.ssh"] = {.clue = Clue::mentioned};
    facts.paths["/srv/linked"] = {.clue = Clue::suspected, .is_writable = true};
    EXPECT_THAT(at_risk(), ElementsAre("/root/.ssh", "/srv/linked"));
    facts.paths["/srv/linked"].is_wanted = true;
    requested.without = {"/root/.ssh"};
    EXPECT_THAT(at_risk(), IsEmpty());
    EXPECT_THAT(plan().data, ElementsAre("/srv/linked", "/var/lib/shop"));
}

TEST_F(ProtectPlan, PasswordsAndHomesOfUnixUsersAreAtRisk) {
    facts.login_rules = "/etc/pam.d/shop";
    facts.people = {{1001, "scanner"}};
    facts.paths["/home/scanner"] = {.clue = Clue::suspected, .is_home = true};
    EXPECT_THAT(at_risk(), ElementsAre("/home/scanner", "/etc/pam.d/shop"));
}

TEST_F(ProtectPlan, AccountsFollowAServerThatNeedsThemUnlessTheyAreDeclined) {
    EXPECT_FALSE(plan().adds_accounts);
    facts.followers = Followers{.ids = "equal"};
    EXPECT_TRUE(plan().adds_accounts);
    EXPECT_EQ(plan().account_ids, "equal");
    requested.without = {"accounts"};
    EXPECT_FALSE(plan().adds_accounts);
}

TEST_F(ProtectPlan, OnlyADatabaseThatIsUsedIsAdopted) {
    facts.servers = {{"mariadb.service", "mariadb", true}, {"redis-server.service", "redis", false}, {"php-fpm.service", "", true}};
    EXPECT_THAT(plan().databases, ElementsAre("mariadb.service"));
    EXPECT_THAT(at_risk(), ElementsAre("redis-server.service", "php-fpm.service"));
}

TEST_F(ProtectPlan, ASecondRunAddsOnlyWhatIsNew) {
    facts.jobs = {{.name = "shop.timer", .files = {"/etc/systemd/system/shop.timer"}}, {.name = "/etc/cron.d/shop"}};
    apply();
    EXPECT_THAT(xml, HasSubstr(R"(<data name="shop-data-2" path="/var/lib/shop" storage="copy"/>)"));
    EXPECT_THAT(xml, HasSubstr(R"(<health type="tcp" address="10.0.0.100" port="8080"/>)"));
    EXPECT_THAT(xml, HasSubstr(R"(unit="shop.timer" affects-group="no" depends="shop-server")"));
    EXPECT_THAT(xml, HasSubstr(R"(unit="clusterd-cron@shop.service" affects-group="no" depends="shop-ip")"));
    EXPECT_FALSE(plan().changes());
    EXPECT_THAT(at_risk(), IsEmpty());
    facts.paths["/srv/uploads"] = {.clue = Clue::written};
    EXPECT_THAT(plan().data, ElementsAre("/srv/uploads"));
    EXPECT_THAT(plan().services, IsEmpty());
}

TEST_F(ProtectPlan, DataOfAnotherGroupDoesNotFollow) {
    apply();
    EXPECT_THAT(at_risk("other"), ElementsAre("/var/lib/shop"));
}

}  // namespace
}  // namespace clusterd::tool::protect

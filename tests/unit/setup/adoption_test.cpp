#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/setup/command/answers.hpp"
#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd::tool {
namespace {

class DatabaseAdoptionPlan : public testing::Test {
protected:
    PackagedDatabase& add(std::size_t node, DatabaseContent content, std::string const& name = "main") {
        survey_.found[node].installed_series = {"15"};
        return survey_.found[node].servers.emplace_back(PackagedDatabase{.type = "postgres",
                                                                         .unit = "postgresql@15-" + name + ".service",
                                                                         .series = "15",
                                                                         .cluster = "15/" + name,
                                                                         .data = "/data/" + name,
                                                                         .port = name == "main" ? "5432" : "5433",
                                                                         .user = "postgres",
                                                                         .running = true,
                                                                         .content = content});
    }
    AdoptionPlan plan() const { return plan_adoption(desired_, survey_).value(); }
    bool is_refused_with(char const* text) const { return plan().refusal.find(text) != std::string::npos; }

    DatabaseSurvey survey_{{"alpha", "beta"}};
    AdoptionOptions desired_{.type = "postgres"};
};

TEST_F(DatabaseAdoptionPlan, StoppedDataWinsOverARunningEmptyServer) {
    add(0, DatabaseContent::empty);
    add(1, DatabaseContent::data).running = false;
    EXPECT_EQ(plan().primary, "beta");
    EXPECT_EQ(plan().refusal, "");
    EXPECT_FALSE(plan().sets_data_aside());
}

TEST_F(DatabaseAdoptionPlan, WithoutDataThisNodeIsThePrimary) {
    add(0, DatabaseContent::empty).running = false;
    add(1, DatabaseContent::empty);
    EXPECT_EQ(plan().primary, "alpha");
}

TEST_F(DatabaseAdoptionPlan, TwoDatabasesNeedAChoice) {
    add(0, DatabaseContent::data);
    add(1, DatabaseContent::data).running = false;
    EXPECT_TRUE(is_refused_with("--primary beta"));
    desired_.primary = "beta";
    EXPECT_EQ(plan().refusal, "");
    EXPECT_EQ(plan().primary, "beta");
    EXPECT_TRUE(plan().sets_data_aside());
}

TEST_F(DatabaseAdoptionPlan, ARunningServerOfUnknownContentNeedsAChoice) {
    add(0, DatabaseContent::data).running = false;
    add(1, DatabaseContent::unknown);
    EXPECT_TRUE(is_refused_with("--primary beta"));
    desired_.primary = "alpha";
    EXPECT_EQ(plan().refusal, "");
}

TEST(DatabaseAdoptionWish, ValkeyDoesNotMeanRedis) {
    AdoptionOptions const desired = adoption_options("valkey", "", "");
    EXPECT_TRUE(is_wanted_server({.type = "redis", .unit = "valkey-server.service"}, desired));
    EXPECT_FALSE(is_wanted_server({.type = "redis", .unit = "redis-server.service"}, desired));
}

TEST(DatabaseAdoptionWish, RedHatsUnitsAreRecognised) {
    EXPECT_TRUE(is_wanted_server({.type = "redis", .unit = "valkey.service"}, adoption_options("valkey", "", "")));
    EXPECT_TRUE(is_wanted_server({.type = "redis", .unit = "redis.service"}, adoption_options("redis-server", "", "")));
    EXPECT_FALSE(is_wanted_server({.type = "redis", .unit = "redis.service"}, adoption_options("valkey", "", "")));
    EXPECT_EQ(database_type_of("postgresql-16.service"), "postgres");
    EXPECT_EQ(database_type_of("postgresql-exporter"), "");
}

TEST(DatabaseVersions, AreComparedAsNumbers) {
    for (auto const& [type, series] : {std::pair("postgres", "9.6"), {"postgres", "14"}, {"mariadb", "10.6"}, {"redis", "6.2"}})
        EXPECT_NE(obstacle_in_version(type, series), "") << series;
    for (auto const& [type, series] : {std::pair("postgres", "15"), {"mariadb", "10.11"}, {"mariadb", "11.4"}, {"redis", "7.0"}})
        EXPECT_EQ(obstacle_in_version(type, series), "") << series;
}

TEST_F(DatabaseAdoptionPlan, AMissingServerIsNamedByItsRpmPackage) {
    PackagedDatabase& server = add(0, DatabaseContent::data);
    desired_.family = layouts::Family::red_hat;
    server.program = "/usr/pgsql-15/bin";
    EXPECT_TRUE(is_refused_with("dnf install postgresql15-server"));
    server.program = "/usr/bin";
    EXPECT_TRUE(is_refused_with("dnf install postgresql-server"));
}

TEST_F(DatabaseAdoptionPlan, SeveralServersNeedAChoice) {
    add(0, DatabaseContent::data);
    add(0, DatabaseContent::data, "shop");
    EXPECT_TRUE(is_refused_with("postgresql@15-shop"));
    desired_.attributes = {{"cluster", "15/shop"}};
    EXPECT_TRUE(is_refused_with("apt install postgresql-15"));
    add(1, DatabaseContent::empty).port = "5433";
    EXPECT_TRUE(is_refused_with("uses port 5433 on beta"));
    desired_.attributes = {{"data", "/data/main"}};
    EXPECT_FALSE(plan_adoption(desired_, survey_));
}

TEST_F(DatabaseAdoptionPlan, TheWaitingAddressDependsOnTheDatabase) {
    add(0, DatabaseContent::data, "shop");
    std::string const xml = R"(<cluster name="c" version="1"><node name="alpha"><link address="10.0.0.1"/></node>
        <node name="beta"><link address="10.0.0.2"/></node><quorum disk="/dev/q"/>
        <group name="g"><ip-address name="ip" address="10.0.0.9/24"/></group></cluster>)";
    editing::Addition addition = completed_addition({}, plan(), {});
    addition.address = "10.0.0.9";
    auto const edit = editing::with_addition(xml, parse_config(xml, "old").spec.value(), addition);
    ASSERT_TRUE(edit);
    EXPECT_TRUE(parse_config(edit->xml, "new").spec);
    EXPECT_NE(edit->xml.find(R"(/24" depends="postgres-db"/>)"), std::string::npos);
    EXPECT_NE(edit->xml.find(R"(cluster="15/shop" port="5433" password-file=)"), std::string::npos);
}

TEST(DatabaseAsService, IsReplicatedUnlessItsDataIsShared) {
    for (char const* const unit : {"postgresql", "postgresql@15-main.service", "mariadb", "mysql", "redis-server"}) {
        setup::Answers answers;
        answers.services = {unit};
        answers.shares_data = "yes";
        recognise_database(answers);
        EXPECT_EQ(answers.database, "");
        answers.shares_data.clear();
        recognise_database(answers);
        EXPECT_EQ(answers.database, unit);
        EXPECT_FALSE(check_answers(answers));
        answers.services = {"nginx"};
        recognise_application(answers);
        EXPECT_EQ(answers.protect, (std::vector<std::string>{"nginx", unit}));
        EXPECT_TRUE(answers.services.empty() && answers.database.empty());
    }
    EXPECT_EQ(database_type_of("redis-sentinel"), "");
}

}  // namespace
}  // namespace clusterd::tool

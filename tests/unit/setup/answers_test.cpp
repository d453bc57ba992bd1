// The validation of setup's options.
#include "tests/unit/setup/sample_machines.hpp"

namespace clusterd::tool::setup {
namespace {

using testing::HasSubstr;

TEST(SetupAnswers, AHostCannotBeAnOptionOrContainShellSyntax) {
    for (char const* const host : {"beta", "admin@beta.example.com", "10.0.0.12", "fd00::12"})
        EXPECT_FALSE(check_host(host)) << host;
    for (char const* const host :
         {"", "-oProxyCommand=x", "a@-b", "a b", "a;b", "$(x)", "`x`", "a'b", "a%h", "a@", "@a", "a@b@c", "a\n"})
        EXPECT_TRUE(check_host(host)) << host;
}

Answers interpreted(Answers answers) {
    interpret_options(answers);
    return answers;
}

TEST(SetupAnswers, TheServiceNoneMovesOnlyTheAddress) {
    Answers const answers = interpreted({.services = {"none"}});
    EXPECT_TRUE(answers.no_service && answers.services.empty());
    EXPECT_FALSE(check_answers(answers));
    EXPECT_FALSE(interpreted({}).no_service);
    EXPECT_THAT(check_answers(interpreted({.services = {"none", "nginx"}})).value().message, HasSubstr("--service none"));
    EXPECT_FALSE(check_answers(interpreted({.services = {"shop"}, .no_protect = true})));
    EXPECT_THAT(check_answers(interpreted({.protect = {"shop"}, .no_protect = true})).value().message, HasSubstr("--no-protect"));
}

TEST(SetupAnswers, OnlyTheOptionDatabaseAsksForReplication) {
    EXPECT_EQ(interpreted({.services = {"apache2"}, .database = "mariadb"}).replicate, "yes");
    EXPECT_EQ(interpreted({.services = {"apache2"}, .database = "mariadb", .replicate = "no"}).replicate, "no");
    EXPECT_EQ(interpreted({.protect = {"apache2", "mariadb"}}).replicate, "");
    EXPECT_FALSE(check_answers(interpreted({.database = "mariadb"})));
}

TEST(SetupAnswers, OneLineChoosesTheThirdVote) {
    auto const after = [](char const* line) {
        Answers answers;
        EXPECT_TRUE(take_vote_choice(line, answers)) << line;
        return answers;
    };
    EXPECT_EQ(after(" Witness  ann@gamma ").witness, "ann@gamma");
    EXPECT_EQ(after("2 /dev/sdb").quorum_disk, "/dev/sdb");
    EXPECT_EQ(after("etcd http://a:1 http://b:1").etcd, "http://a:1 http://b:1");
    EXPECT_EQ(after("gateway 10.0.0.1").gateway, "10.0.0.1");
    EXPECT_THAT(after("fence fence_x alpha:ip=a user=b").fence_parameters, testing::ElementsAre("alpha:ip=a", "user=b"));
    EXPECT_EQ(after("witness").vote(), ThirdVote::none);
    for (char const* const line : {"", "6", "10.0.0.1", "witness a;b", "witness a b", "disk sdb", "fence fence_x action=off"}) {
        Answers answers;
        EXPECT_FALSE(take_vote_choice(line, answers)) << line;
        EXPECT_EQ(answers.vote(), ThirdVote::none) << line;
    }
}

TEST(SetupAnswers, AServiceCannotBeAPatternOrAnOption) {
    for (char const* const name : {"nginx", "nginx.service", "postgresql@15-main"}) EXPECT_FALSE(check_service(name)) << name;
    for (char const* const name : {"", "*", "--all", "a b", "../x", "cups.socket", "clusterd"})
        EXPECT_TRUE(check_service(name)) << name;
    EXPECT_THAT((Answers{.services = {"nginx", "nginx.service", "php8.2-fpm"}}.units()),
                testing::ElementsAre("nginx.service", "php8.2-fpm.service"));
}

TEST(SetupAnswers, AnErrorNamesTheOption) {
    EXPECT_THAT(error_text(check_answers({.address = "10.0.0.256"})), HasSubstr("--address '10.0.0.256'"));
    EXPECT_THAT(error_text(check_answers({.port = "65536"})), HasSubstr("--port"));
    EXPECT_THAT(error_text(check_answers({.timing = "3"})), HasSubstr("--timing"));
    EXPECT_THAT(error_text(check_answers({.links = {"10.0.0.1"}})), HasSubstr("--link"));
    EXPECT_THAT(error_text(check_answers({.quorum_disk = "sdb"})), HasSubstr("--quorum-disk"));
    EXPECT_THAT(error_text(check_answers({.witness = "gamma", .gateway = "10.0.0.1"})), HasSubstr("only one of"));
}

TEST(SetupAnswers, NoThirdVoteIsChosenByDefault) {
    Answers answers{.peer = "beta", .address = "10.0.0.100", .services = {"nginx"}};
    EXPECT_THAT(error_text(check_complete(answers)), HasSubstr("the third vote is missing"));
    answers.gateway = "10.0.0.1";
    EXPECT_THAT(error_text(check_complete(answers)), HasSubstr("--shares-data is missing"));
    answers.shares_data = "no";
    EXPECT_FALSE(check_complete(answers));
}

TEST(SetupAnswers, EtcdUrlsGetTheClustersNameUnlessTheyHaveAPath) {
    EXPECT_EQ(*etcd_urls("http://a:2379, https://b:2379/", "shop"), "http://a:2379/shop https://b:2379/shop");
    EXPECT_EQ(*etcd_urls("http://a:2379/other", "shop"), "http://a:2379/other");
    EXPECT_FALSE(etcd_urls("a:2379", "shop"));
    EXPECT_FALSE(etcd_urls(",", "shop"));
}

TEST(SetupAnswers, AFenceParameterCannotChooseTheAgentsAction) {
    auto const parameter = parse_fence_parameter("alpha:ip=fd00::1=x");
    ASSERT_TRUE(parameter);
    EXPECT_EQ(parameter->node + "|" + parameter->name + "|" + parameter->value, "alpha|ip|fd00::1=x");
    for (char const* const text : {"action=off", "ip=x\naction=off", "ip", "=x", "ip="})
        EXPECT_FALSE(parse_fence_parameter(text)) << text;
}

}  // namespace
}  // namespace clusterd::tool::setup

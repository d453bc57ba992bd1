// When setup proposes that connections finish on the old owner.
#include "tests/unit/setup/sample_machines.hpp"

namespace clusterd::tool::setup {
namespace {

TEST(SetupFinishing, IsProposedForWebServersThatAlreadyRunOnBothMachines) {
    PairFacts facts = sample_machines();
    Profiles const profiles = sample_profiles();
    Answers answers;
    facts[0].units[0].running = true;
    EXPECT_EQ(time_to_finish_connections(answers, facts, profiles), Duration{0});
    facts[1].units[0].running = true;
    Plan plan = sample_plan(facts);
    plan.finish_connections = time_to_finish_connections(answers, facts, profiles);
    EXPECT_EQ(parsed_plan(plan).groups.at(0).finish_connections, std::chrono::seconds(60));
    EXPECT_EQ(time_to_finish_connections({.yes = true}, facts, profiles), std::chrono::seconds(60));
    EXPECT_EQ(time_to_finish_connections({.dry_run = true}, facts, profiles), std::chrono::seconds(60));
    EXPECT_EQ(time_to_finish_connections({.finish_connections = "0s", .yes = true}, facts, profiles), Duration{0});
    answers.shares_data = "yes";
    EXPECT_EQ(time_to_finish_connections(answers, facts, profiles), Duration{0});
    answers.shares_data = "no";
    facts[0].units[0].real_name = "shop.service";
    EXPECT_EQ(time_to_finish_connections(answers, facts, profiles), Duration{0});
    answers.finish_connections = "5min";
    EXPECT_EQ(time_to_finish_connections(answers, facts, profiles), std::chrono::minutes(5));
}

TEST(SetupProposal, NamesTheServersThatMayRunWarmWithTheStatelessOnesFirst) {
    EXPECT_THAT(usual_services(sample_profiles()), testing::ElementsAre("nginx.service", "apache2.service", "httpd.service"));
}

}  // namespace
}  // namespace clusterd::tool::setup

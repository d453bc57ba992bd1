// When setup proposes that connections finish on the old owner.
#include "tests/unit/setup/sample_machines.hpp"

namespace clusterd::tool::setup {
namespace {

TEST(SetupFinishing, IsProposedForWebServersThatAlreadyRunOnBothMachines) {
    PairFacts facts = sample_machines();
    Answers answers;
    facts[0].units[0].running = true;
    EXPECT_EQ(time_to_finish_connections(answers, facts), Duration{0});
    facts[1].units[0].running = true;
    Plan plan = sample_plan(facts);
    plan.finish_connections = time_to_finish_connections(answers, facts);
    EXPECT_EQ(parsed_plan(plan).groups.at(0).finish_connections, std::chrono::seconds(60));
    Answers of_script = answers;
    of_script.yes = true;
    EXPECT_TRUE(proposes_finishing(of_script, facts));
    EXPECT_EQ(time_to_finish_connections(of_script, facts), Duration{0});
    answers.shares_data = "yes";
    EXPECT_EQ(time_to_finish_connections(answers, facts), Duration{0});
    answers.shares_data = "no";
    facts[0].units[0].real_name = "shop.service";
    EXPECT_EQ(time_to_finish_connections(answers, facts), Duration{0});
    answers.finish_connections = "5min";
    EXPECT_EQ(time_to_finish_connections(answers, facts), std::chrono::minutes(5));
}

}  // namespace
}  // namespace clusterd::tool::setup

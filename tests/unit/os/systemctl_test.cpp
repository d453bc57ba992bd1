// Tests systemctl.hpp and run_program.hpp, with a script in the place of systemctl.
#include "clusterd/platform/os/systemctl.hpp"

#include "tests/unit/os/support.hpp"

#include <gtest/gtest.h>

namespace clusterd::test {
namespace {

class FakeSystemctl : public testing::Test {
protected:
    FakeSystemctl() { ::setenv("PATH", (directory_ / "").c_str(), 1); }
    ~FakeSystemctl() override { ::setenv("PATH", former_path_.c_str(), 1); }

    void answer_with(std::string const& script) const {
        std::ofstream(directory_ / "systemctl") << "#!/bin/sh\n" << script << "\n";
        std::filesystem::permissions(directory_ / "systemctl", std::filesystem::perms::owner_all);
    }

private:
    ScratchDirectory directory_;
    std::string former_path_ = std::getenv("PATH") != nullptr ? std::getenv("PATH") : "/usr/bin:/bin";
};

TEST_F(FakeSystemctl, RepeatedPropertiesAreJoined) {
    answer_with(R"(printf 'Id=a.service\nExecStart={ one }\nExecStart={ two }\nEnvironment=A=b\n')");
    auto const properties = systemctl::properties("a.service", "");
    ASSERT_TRUE(properties);
    EXPECT_EQ(*properties, (systemctl::Properties{{"Id", "a.service"}, {"ExecStart", "{ one } { two }"}, {"Environment", "A=b"}}));
}

TEST_F(FakeSystemctl, AnEmptyLineSeparatesUnits) {
    answer_with(R"(printf 'Id=a.service\nUser=\n\nId=b.service\nUser=bob\n')");
    auto const units = systemctl::properties_of_all("*.service", "Id,User");
    ASSERT_TRUE(units);
    ASSERT_EQ(units->size(), 2U);
    EXPECT_EQ(units->back().at("User"), "bob");
}

TEST_F(FakeSystemctl, AListHasNamesAndDescriptions) {
    answer_with("echo 'web.service   loaded active running The web server'");
    auto const units = systemctl::list({"list-units"});
    ASSERT_TRUE(units);
    ASSERT_EQ(units->size(), 1U);
    EXPECT_EQ(units->front().name, "web.service");
    EXPECT_EQ(units->front().description, "The web server");
}

TEST_F(FakeSystemctl, AFailedOrderQuotesTheCauseWithoutTheAdvice) {
    answer_with(R"(printf 'Job failed.\nSee the journal.\n' >&2; exit 1)");
    auto const done = systemctl::order({"start", "--", "web"});
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error(), "'systemctl start web' failed: Job failed");
}

TEST(RunProgram, OutputDependsOnTheWorstAcceptedCode) {
    std::vector<std::string> const command{"sh", "-c", "echo $LC_ALL; exit 1"};
    EXPECT_FALSE(os::run_program(command, os::system_query).output());
    EXPECT_EQ(os::run_program(command, os::system_query).output(1), "C\n");
}

TEST(RunProgram, AnErrorNamesTheProgramOnce) {
    EXPECT_EQ(os::output_of({"sh", "-c", "echo first >&2; echo last >&2; exit 2"}, {}).error(), "sh failed: last");
    EXPECT_EQ(os::output_of({"no-such-program"}, os::system_query).error(), "no-such-program is not installed");
}

}  // namespace
}  // namespace clusterd::test

#include "clusterd/features/standby/duty/clients/condition_watch.hpp"
#include "clusterd/platform/os/log_lines.hpp"

#include <gmock/gmock.h>

namespace clusterd::clients {
namespace {

class Conditions : public testing::Test {
protected:
    std::vector<std::string> round(int lines, int seconds = 3) {
        now = now + std::chrono::seconds(seconds);
        service.condition.complaints.clear();
        if (lines > 0) service.condition.complaints.push_back({"/etc/mail/users", "cannot open /etc/mail/users", lines});
        verdicts.found.clear();
        watch.judge(verdicts, service, true, now);
        std::vector<std::string> messages;
        for (Suspicion const& each : verdicts.found) messages.push_back(each.finding.message);
        return messages;
    }

    Service service{.group = "office", .resource = "mail"};
    Instant now{0};
    SurveyPlan plan;
    Notes notes;
    Verdicts verdicts{plan, notes, NodeIndex::a, "alpha", "beta"};
    ConditionWatch watch;
};

TEST_F(Conditions, OnlyAnErrorThatGoesOnIsNamed) {
    round(0);
    EXPECT_THAT(round(50), testing::IsEmpty());
    EXPECT_TRUE(watch.is_curious(now));
    for (int count = 0; count < 30; ++count) EXPECT_THAT(round(0), testing::IsEmpty());
    EXPECT_FALSE(watch.is_curious(now));
    round(1);
    round(1);
    EXPECT_THAT(round(1), testing::ElementsAre("mail on alpha: it keeps logging this error: cannot open /etc/mail/users."));
    EXPECT_THAT(round(0, 16), testing::IsEmpty());
}

TEST_F(Conditions, AnErrorFromBeforeTheClusterIsUsual) {
    for (int count = 0; count < 9; ++count) EXPECT_THAT(round(5), testing::IsEmpty());
}

TEST_F(Conditions, AnUncertainTroubleIsOnlyACause) {
    service.condition.troubles = {{"/etc/key", "its user can no longer read /etc/key", "", false}};
    EXPECT_THAT(round(0), testing::IsEmpty());
    EXPECT_EQ(watch.cause_for("mail", now), "its user can no longer read /etc/key");
}

TEST_F(Conditions, OneComplaintMakesALostFileCertainUntilItIsBack) {
    round(0);
    std::vector<Trouble> const lost{{"/etc/mail/users", "its user can no longer read /etc/mail/users", "", false}};
    service.condition.troubles = lost;
    round(1);
    EXPECT_THAT(round(0, 600), testing::ElementsAre("mail on alpha: its user can no longer read /etc/mail/users."));
    service.condition.troubles.clear();
    EXPECT_THAT(round(0), testing::IsEmpty());
    service.condition.troubles = lost;
    EXPECT_THAT(round(0), testing::IsEmpty());
}

TEST(LogLines, TellTheServersTroublesFromThoseOfItsClients) {
    auto const nginx = os::read_log_line(R"(2026/01/02 03:04:05 [error] 7#7: *9 open() "/var/www/a" failed (2: No such file or )"
                                         R"(directory), client: 10.0.0.9, request: "GET /a HTTP/1.1")");
    EXPECT_EQ(nginx.text, R"(open() "/var/www/a" failed (2: No such file or directory))");
    EXPECT_TRUE(nginx.is_for_client);
    EXPECT_THAT(os::absolute_paths_in(nginx.text), testing::ElementsAre("/var/www/a"));
    EXPECT_EQ(os::read_log_line(R"(10.0.0.9 - "GET /no space left HTTP/1.1" 404)").kind, os::LogKind::other);
    EXPECT_NE(os::read_log_line("421 too many connections from 10.0.0.9").kind, os::LogKind::exhaustion);
    EXPECT_EQ(os::most_telling_line("1798586054: Error: database is locked.\nrequest failed\nstarted\n"),
              "Error: database is locked");
}

}  // namespace
}  // namespace clusterd::clients

// When a PostgreSQL copy may follow its primary, and how clusterd edits the server's files. The lab runs the real server.
#include "resources/replication/postgres/history.hpp"

#include <gtest/gtest.h>

namespace clusterd::postgres {
namespace {

// It left timeline 2 at the position 500.
PrimaryLog primary_on_timeline_three() {
    return {.end = {"77", 3, 900, {{2, 0xa}, {3, 0xb}}}, .switch_points = {{1, 100}, {2, 500}}, .oldest = 200};
}

WayBack way_for(LogEnd const& own) {
    return way_back(own, own.timeline, primary_on_timeline_three());
}

TEST(PostgresHistory, ACopyThatEndsAtOrBeforeTheSwitchFollows) {
    EXPECT_EQ(way_for({"77", 2, 500, {{2, 0xa}}}), WayBack::follow);
    EXPECT_EQ(way_for({"77", 2, 300, {{2, 0xa}}}), WayBack::follow);
    EXPECT_EQ(way_for({"77", 3, 900, {{2, 0xa}, {3, 0xb}}}), WayBack::follow);
}

TEST(PostgresHistory, ACopyThatPassedTheSwitchIsRewound) {
    EXPECT_EQ(way_for({"77", 2, 501, {{2, 0xa}}}), WayBack::rewind);
}

TEST(PostgresHistory, ATimelineOfAnotherPromotionNeedsABaseBackup) {
    LogEnd const other{"77", 3, 600, {{2, 0xa}, {3, 0xc}}};
    EXPECT_EQ(way_for(other), WayBack::base_backup);
    EXPECT_NE(other.history(), primary_on_timeline_three().end.history());
    EXPECT_NE(other.replica_name(), primary_on_timeline_three().end.replica_name());
}

TEST(PostgresHistory, APromotionThatNeverHappenedCountsOnlyIfItLeftAHistoryFile) {
    LogEnd const own{"77", 2, 400, {{2, 0xa}, {3, 0xc}}};
    EXPECT_EQ(way_back(own, 2, primary_on_timeline_three()), WayBack::follow);
    EXPECT_EQ(way_back(own, 3, primary_on_timeline_three()), WayBack::base_backup);
}

TEST(PostgresHistory, AnotherDatabaseOrAMissingLogNeedsABaseBackup) {
    EXPECT_EQ(way_for({"78", 2, 400, {{2, 0xa}}}), WayBack::base_backup);
    EXPECT_EQ(way_for({"77", 2, 199, {{2, 0xa}}}), WayBack::base_backup);
    EXPECT_EQ(way_for({"77", 3, 901, {{2, 0xa}, {3, 0xb}}}), WayBack::base_backup);
}

TEST(PostgresHistory, OnlyLogThatThePrimaryHasLostMakesACopyAhead) {
    PrimaryLog const primary = primary_on_timeline_three();
    EXPECT_TRUE(is_ahead_of({"77", 2, 501, {{2, 0xa}}}, false, primary));
    EXPECT_TRUE(is_ahead_of({"77", 3, 901, {{2, 0xa}, {3, 0xb}}}, false, primary));
    EXPECT_TRUE(is_ahead_of({"77", 3, 600, {{2, 0xa}, {3, 0xc}}}, true, primary));
    EXPECT_FALSE(is_ahead_of({"77", 2, 501, {{2, 0xa}}}, true, primary));
    EXPECT_FALSE(is_ahead_of({"77", 2, 500, {{2, 0xa}}}, false, primary));
    EXPECT_FALSE(is_ahead_of({"77", 2, 501, {{1, 0xd}, {2, 0xa}}}, false, primary));  // It was given up.
}

TEST(PostgresFormats, TextStaysText) {
    EXPECT_EQ(sql_literal(R"(a'b\)"), R"(E'a''b\\')");
    EXPECT_EQ(connection_value(R"(/a b'\)"), R"('/a b\'\\')");
    EXPECT_EQ(password_file_line("r", R"(a:b\)"), "*:*:*:r:a\\:b\\\\\n");
}

TEST(PostgresFormats, ARewindNeedsTheSegmentOfTheLastCommonCheckpoint) {
    std::string const label = "START WAL LOCATION: 0/482C0F0 (file 000000670000000000000048)\nCHECKPOINT LOCATION: 0/4AD0000\n";
    EXPECT_TRUE(has_first_segment(label, {"000000670000000000000048", "00000069000000000000004A"}));
    EXPECT_TRUE(has_first_segment(label, {"000000680000000000000048"}));
    EXPECT_FALSE(has_first_segment(label, {"00000068.history", "00000069000000000000004A"}));
    EXPECT_FALSE(has_first_segment("(file 0000", {"000000670000000000000048"}));
}

TEST(PostgresFormats, TheLastValueOfASettingCounts) {
    EXPECT_EQ(setting_in("port = 1\n#port = 3\nPort 2 # why\n", "port"), "2");
    EXPECT_EQ(setting_in("data_directory='/it''s # here'\n", "data_directory"), "/it's # here");
    EXPECT_EQ(with_settings("a = 1\nB='x'\n", {{"b", ""}}), "a = 1\nb = ''\n");
}

TEST(PostgresFormats, AccessLinesComeFirstAndReplaceEarlierOnes) {
    std::string const earlier = with_access_lines("host all all all reject", "r", {"10.0.0.9"});
    EXPECT_EQ(with_access_lines(earlier, "r", {"fd00::2", "10.0.0.1"}),
              "host postgres,replication r 10.0.0.1/32 scram-sha-256 # managed by clusterd\n"
              "host postgres,replication r fd00::2/128 scram-sha-256 # managed by clusterd\n"
              "host all all all reject\n");
}

TEST(PostgresFormats, ARefusedClientIsNotTheCauseOfAFailure) {
    EXPECT_EQ(failure_in("1 LOG:  starting\n2 FATAL:  no space\n3 FATAL:  the database system is starting up\n"), "no space");
    EXPECT_EQ(failure_in("1 LOG:  unrecognized configuration parameter \"wrok_mem\" in file \"a.conf\" line 9\n"
                         "1 HINT:  a hint\n2 FATAL:  configuration file \"a.conf\" contains errors\n"),
              "unrecognized configuration parameter \"wrok_mem\" in file \"a.conf\" line 9");
}

}  // namespace
}  // namespace clusterd::postgres

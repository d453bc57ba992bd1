// What the Redis engine reads from its server, and what it writes for it. The lab tests the engine with real servers.
#include "resources/replication/redis/config_text.hpp"
#include "resources/replication/redis/info.hpp"

#include <gtest/gtest.h>

namespace clusterd::redis {
namespace {

TEST(RedisInfo, CountsOnlyTheNewestConnectionOfThePeersReplica) {
    std::string const others =
        "slave0:ip=10.0.0.2,port=6379,state=online,offset=10,lag=9\r\n"
        "slave1:ip=10.0.0.22,port=6379,state=online,offset=90,lag=0\r\n"
        "slave2:ip=10.0.0.2,port=6380,state=online,offset=91,lag=0\r\n";
    EXPECT_EQ(Info(others).acknowledged_by("10.0.0.2", 6379), 10U);
    EXPECT_EQ(Info(others).acknowledged_by("10.0.0.3", 6379), std::nullopt);
    EXPECT_EQ(Info(others + "slave3:ip=10.0.0.2,port=6379,state=online,offset=50\r\n").acknowledged_by("10.0.0.2", 6379), 50U);
    EXPECT_EQ(Info(others + "slave3:ip=10.0.0.2,port=6379,state=wait_bgsave,offset=0\r\n").acknowledged_by("10.0.0.2", 6379),
              std::nullopt);
}

TEST(RedisInfo, PredictsAPartialResynchronisation) {
    Info const primary(
        "master_replid:new\r\nmaster_replid2:old\r\nmaster_repl_offset:300\r\nsecond_repl_offset:201\r\n"
        "repl_backlog_active:1\r\nrepl_backlog_first_byte_offset:101\r\nrepl_backlog_histlen:200\r\n");
    EXPECT_TRUE(primary.can_continue_from({"new", 300}));
    EXPECT_TRUE(primary.can_continue_from({"old", 200}));
    EXPECT_TRUE(primary.can_continue_from({"old", 100}));
    EXPECT_FALSE(primary.can_continue_from({"old", 201}));  // The old primary wrote more before it failed.
    EXPECT_FALSE(primary.can_continue_from({"old", 99}));   // The backlog does not reach back that far.
    EXPECT_FALSE(primary.can_continue_from({"new", 301}));
    EXPECT_FALSE(primary.can_continue_from({"other", 200}));
}

TEST(RedisInfo, KeysOfAllDatabasesAndFunctionsAreData) {
    EXPECT_EQ(Info("db0:keys=2,expires=1\r\ndb7:keys=3,expires=0\r\n").keys(), 5U);
    EXPECT_TRUE(Info("number_of_functions:1\r\n").has_data());
    EXPECT_FALSE(Info("number_of_functions:0\r\n# Keyspace\r\n").has_data());
}

TEST(RedisSettings, TextCannotAddALineToTheConfiguration) {
    EXPECT_EQ(config_argument("a b\"\nreplicaof no one\\"), R"("a b\x22\x0areplicaof no one\x5c")");
}

TEST(RedisSettings, TheLastLineWins) {
    EXPECT_EQ(last_setting("logfile /a\n logfile \"/b c\"\n# logfile /d\n", "logfile", "none"), "/b c");
    EXPECT_EQ(last_setting("port 1\n", "logfile", "none"), "none");
}

}  // namespace
}  // namespace clusterd::redis

// What the Redis engine reads from its server, and what it writes for it. The lab tests the engine with real servers.
#include "clusterd/platform/databases/redis_configuration.hpp"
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

TEST(RedisSettings, LinesAreSplitAsRedisSplitsThem) {
    using Words = std::vector<std::string>;
    EXPECT_EQ(redis_configuration_words(R"( a "b \x41\n\"" 'c\'\n' "" #d)"), (Words{"a", "b A\n\"", "c'\\n", "", "#d"}));
    EXPECT_EQ(redis_configuration_words(" # dir /a"), Words{});
    EXPECT_EQ(redis_configuration_words("dir \"/a"), Words{});
}

TEST(RedisInfo, AnUnknownAnswerIsNotTakenForAValue) {
    std::string const known = "role:slave\nmaster_replid:a\nmaster_repl_offset:0\nloading:0\nsync_full:0\n# Keyspace\n";
    EXPECT_TRUE(Info(known).is_understood());
    EXPECT_FALSE(Info(known + "role:primary\n").is_understood());
    EXPECT_FALSE(Info(known + "master_repl_offset:1k\n").is_understood());
    EXPECT_TRUE(Info("number_of_functions:0\ndb0:entries=3\n").has_data());
}

TEST(RedisInfo, OnlyUntestedVersionsGetAWarning) {
    EXPECT_EQ(Info("redis_version:8.8.0\n").version_warning(), "");
    EXPECT_EQ(Info("redis_version:7.2.4\nvalkey_version:8.1.1\n").version_warning(), "");
    EXPECT_EQ(Info("redis_version:7.2.4\nvalkey_version:9.1.0\n").version_warning(), "");
    EXPECT_TRUE(Info("redis_version:9.0.0\n").version_warning().starts_with("Redis 9.0.0 has not"));
    EXPECT_TRUE(Info("redis_version:7.2.4\nvalkey_version:10.0.0\n").version_warning().starts_with("Valkey 10.0.0 has not"));
}

}  // namespace
}  // namespace clusterd::redis

// How the Redis and MariaDB engines find changed settings, save them, and measure a replica's backlog.
#include "resources/replication/mariadb/backlog_meter.hpp"
#include "resources/replication/redis/setting_lines.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(RedisSettingLines, OwnedSettingsAreLeftOutUnderAnyName) {
    redis::SettingValues values;
    for (char const* const name : {"SLAVEOF", "replicaof", "masterauth", "slave-read-only", "port"})
        redis::add_setting(values, {name, "1"});
    redis::add_acl_lines(values, "user clusterd_replication on\nuser shop on ~a\"b\n");
    ASSERT_EQ(values.size(), 1U);
    EXPECT_EQ(redis::command_for_setting("user shop", values["user shop"]),
              (redis::Words{"ACL", "SETUSER", "shop", "reset", "on", "~a\"b"}));
}

TEST(RedisSettingLines, SavePointsAddUp) {
    redis::SettingValues values;
    for (char const* const points : {"1 1", "", "2 2", "3 3"}) redis::add_setting(values, {"save", points});
    EXPECT_EQ(redis::command_for_setting("save", values["save"]).back(), "2 2 3 3");
}

TEST(RedisSettingLines, ASavedSettingReplacesItsLines) {
    redis::SettingValues const changes{{"maxmemory", "2"}, {"user old", ""}};
    std::string const saved = redis::with_saved_settings("# maxmemory 0\nMaxMemory 1\nuser old on\nhz 5", changes);
    EXPECT_EQ(redis::without_settings(saved, changes), "# maxmemory 0\nhz 5\n");
    EXPECT_NE(saved.find("\nmaxmemory 2\n"), std::string::npos);
    EXPECT_EQ(saved.find("\nuser old"), std::string::npos);
    EXPECT_EQ(redis::saved_setting_names(saved), (std::set<std::string>{"maxmemory", "user old"}));
}

TEST(MariadbBacklogMeter, OnlyALastingBacklogIsReported) {
    mariadb::BacklogMeter meter;
    CopyState state;
    for (unsigned second = 1; second <= 10; ++second)
        meter.observe(Instant{} + std::chrono::seconds(second), second * 100UL + 5, second * 100UL);
    meter.describe(1, state);
    EXPECT_TRUE(state.attributes.empty());
    for (unsigned second = 11; second <= 13; ++second)
        meter.observe(Instant{} + std::chrono::seconds(second), 2000, second * 100UL);
    meter.describe(1, state);
    EXPECT_EQ(state.attributes[replay_lag_ms_key], "2000");
    EXPECT_EQ(state.attributes[replay_ms_key], "7000");
}

}  // namespace
}  // namespace clusterd

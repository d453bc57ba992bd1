// What the Redis engine does to the files in the server's data directory.
#include "resources/replication/redis/data_directory.hpp"
#include "resources/replication/redis/server_output.hpp"

#include <gtest/gtest.h>

#include <pwd.h>
#include <filesystem>
#include <fstream>
#include <set>

namespace clusterd::redis {
namespace {

class RedisDirectory : public testing::Test {
protected:
    void SetUp() override {
        std::string name = std::filesystem::temp_directory_path() / "clusterd-test-XXXXXX";
        settings.data = mkdtemp(name.data());
        settings.user = getpwuid(geteuid())->pw_name;
        std::filesystem::create_directory(directory.path("aof"));
        std::ofstream(directory.path("dump.rdb")) << "snapshot";
        std::ofstream(directory.path("aof/appendonly.aof.1.incr.aof")) << std::string("log\0\0", 5);
    }
    void TearDown() override { std::filesystem::remove_all(settings.data); }

    std::set<std::string> files() const {
        std::set<std::string> all;
        for (auto const& entry : std::filesystem::recursive_directory_iterator(settings.data))
            if (entry.is_regular_file()) all.insert(entry.path().lexically_relative(settings.data));
        return all;
    }

    Settings settings{ResourceSpec{.name = "cache", .type = "redis"}};
    DataDirectory directory{settings};
};

TEST_F(RedisDirectory, ASecondRebuildDoesNotReplaceTheDataThatTheFirstOneKept) {
    ASSERT_TRUE(directory.set_data_aside("dump.rdb", "aof"));
    std::ofstream(directory.path("dump.rdb")) << "half of a transfer";
    ASSERT_TRUE(directory.set_data_aside("dump.rdb", "aof"));
    EXPECT_EQ(files(), (std::set<std::string>{"clusterd-old/appendonly.aof.1.incr.aof", "clusterd-old/dump.rdb"}));
    EXPECT_EQ(directory.read("clusterd-old/dump.rdb", 100), "snapshot");
    directory.discard_old_data();
    EXPECT_EQ(files(), std::set<std::string>{});
}

TEST_F(RedisDirectory, ArchivedDataIsNotDiscardedLater) {
    ASSERT_TRUE(directory.set_data_aside("dump.rdb", "aof"));
    directory.archive_old_data();
    EXPECT_FALSE(directory.has_old_data());
    directory.discard_old_data();
    EXPECT_EQ(files().size(), 2U);
}

TEST_F(RedisDirectory, ARestoredSnapshotEndsTheRecordOfTheCleanStop) {
    ASSERT_TRUE(directory.record_clean_stop({.id = 7, .snapshot = "dump.rdb"}));
    EXPECT_TRUE(directory.clean_stop());
    std::ofstream(directory.path("dump.rdb")) << "an older backup";
    EXPECT_FALSE(directory.clean_stop());
}

TEST_F(RedisDirectory, ZerosThatAPowerCutLeftAreRemoved) {
    directory.trim_unwritten_end("aof");
    EXPECT_EQ(directory.read("aof/appendonly.aof.1.incr.aof", 100), "log");
}

// That is what the engine sees if the server's user has replaced the directory with a link to another one.
TEST_F(RedisDirectory, NothingIsChangedInADirectoryOfAnotherUser) {
    settings.user = "daemon";
    std::set<std::string> const before = files();
    EXPECT_FALSE(directory.set_data_aside("dump.rdb", "aof"));
    EXPECT_FALSE(directory.record_clean_stop({.snapshot = "dump.rdb"}));
    EXPECT_FALSE(directory.write_for_server(configuration_file, "port 1"));
    EXPECT_FALSE(ServerOutput(directory).begin("", 0));
    EXPECT_EQ(files(), before);
}

}  // namespace
}  // namespace clusterd::redis

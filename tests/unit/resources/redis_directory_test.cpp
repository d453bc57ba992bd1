// What the Redis engine does to the files in the server's data directory.
#include "resources/replication/redis/data_directory.hpp"
#include "resources/replication/redis/server_output.hpp"
#include "resources/replication/redis/start_checks.hpp"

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
    directory.discard(old_data_directory);
    EXPECT_EQ(files(), std::set<std::string>{});
}

TEST_F(RedisDirectory, ArchivedDataIsNotDiscardedLater) {
    ASSERT_TRUE(directory.set_data_aside("dump.rdb", "aof"));
    directory.archive(old_data_directory);
    EXPECT_FALSE(directory.has_old_data());
    directory.discard(old_data_directory);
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

TEST_F(RedisDirectory, IncludedConfigurationFilesAreRead) {
    std::ofstream(directory.path("main")) << "appendonly no\ninclude " << directory.path("*.conf") << "\ndbfilename last\n";
    std::ofstream(directory.path("a.conf")) << "AppendOnly YES\ndbfilename first\n";
    auto const own = read_redis_configuration(directory.path("main"));
    ASSERT_TRUE(own);
    EXPECT_TRUE(DataLayout(*own).loads_log);
    EXPECT_EQ(DataLayout(*own).snapshot, "last");
    std::ofstream(directory.path("b.conf")) << "include " << directory.path("main");
    EXPECT_FALSE(read_redis_configuration(directory.path("main")));
}

class RedisProvenance : public RedisDirectory {
protected:
    bool is_foreign() const { return !provenance.foreign_files(layout).empty(); }
    void append(std::string const& text) const { std::ofstream(directory.path(log), std::ios::app) << text; }

    std::string const log = "aof/appendonly.aof.1.incr.aof";
    DataLayout layout{RedisConfiguration{"", {{"appenddirname", "aof"}}}};
    Provenance provenance{directory};
};

TEST_F(RedisProvenance, FilesWithoutARecordAreOursOnlyIfVersion020StartedTheServer) {
    EXPECT_TRUE(is_foreign());
    std::ofstream(directory.path(configuration_file)) << configuration_heading;
    EXPECT_TRUE(is_foreign());
    std::ofstream(directory.path(configuration_file)) << "# clusterd writes this file at each start of the server.\n";
    EXPECT_FALSE(is_foreign());
    ASSERT_TRUE(directory.record_clean_stop({.id = 7, .snapshot = "dump.rdb"}));
    EXPECT_FALSE(is_foreign());
    std::ofstream(directory.path("dump.rdb")) << "an older backup";
    EXPECT_TRUE(is_foreign());
}

TEST_F(RedisProvenance, AnUnreadableCopyIsNeitherForeignNorEmpty) {
    std::filesystem::create_directory(directory.path("clusterd.files"));
    EXPECT_FALSE(examine_data(settings, directory, layout));
    EXPECT_FALSE(provenance.is_marked());
    std::filesystem::remove_all(settings.data);
    EXPECT_TRUE(directory.has_data_files());
}

TEST_F(RedisProvenance, ARecordFromABackupProvesNothing) {
    provenance.record(layout, Provenance::Phase::stopped);
    std::filesystem::copy_file(directory.path("clusterd.files"), directory.path("backup"));
    EXPECT_FALSE(is_foreign());
    std::filesystem::rename(directory.path("backup"), directory.path("clusterd.files"));
    EXPECT_TRUE(is_foreign());
}

TEST_F(RedisProvenance, ACrashedServersLogMayBeRepairedButNotExtended) {
    provenance.record(layout, Provenance::Phase::crashed);
    directory.trim_unwritten_end("aof");
    EXPECT_FALSE(is_foreign());
    append("more commands");
    EXPECT_TRUE(is_foreign());
}

TEST_F(RedisProvenance, ASecondServerIsFoundInTheLogAfterAnUnseenCrash) {
    std::string const select = "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n";
    provenance.record(layout, Provenance::Phase::running);
    append(select + "*2\r\n$3\r\nDEL\r\n$23\r\n" + select + "\r\n");
    EXPECT_FALSE(is_foreign());
    append(select);
    EXPECT_TRUE(is_foreign());
}

TEST_F(RedisProvenance, DataThatWouldNotBeLoadedStopsTheStart) {
    auto const refusal = [this] {
        auto const examined = examine_data(settings, directory, layout);
        return examined ? "" : examined.error();
    };
    EXPECT_NE(refusal().find("'appendonly' is no"), std::string::npos);
    layout.loads_log = true;
    EXPECT_NE(refusal().find("manifest"), std::string::npos);
    std::filesystem::remove_all(directory.path("aof"));
    std::ofstream(directory.path("dump.rdb")) << "REDIS0010";
    EXPECT_EQ(refusal(), "");
    EXPECT_EQ(directory.read("appendonly.aof", 100), "REDIS0010");
    std::filesystem::remove(directory.path("appendonly.aof"));
    layout.loads_log = false;
    EXPECT_EQ(refusal(), "");
    layout.snapshot = "other.rdb";
    EXPECT_NE(refusal().find("'dbfilename'"), std::string::npos);
}

}  // namespace
}  // namespace clusterd::redis

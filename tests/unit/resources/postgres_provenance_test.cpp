// Which traces in a data directory make a PostgreSQL copy foreign. The lab makes the same traces with the real server.
#include "resources/replication/postgres/history.hpp"
#include "resources/replication/postgres/provenance.hpp"

#include <gtest/gtest.h>

#include <unistd.h>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace clusterd::postgres {
namespace {

class PostgresProvenance : public testing::Test {
public:
    static constexpr std::uint64_t shut_down = 1;
    static constexpr std::uint64_t in_production = 6;
    static constexpr char const* slot = "pg_replslot/clusterd_000000000000000a/state";
    static constexpr char const* segment = "pg_wal/000000020000000000000001";

    // It makes the copy of a primary that version 0.2.0 has stopped.
    void SetUp() override {
        ASSERT_NE(mkdtemp(root.data()), nullptr);
        Account const owner{"tester", geteuid(), getegid()};
        found.resource = "provenance";
        found.pair.node = "alpha";
        found.data = DataDirectory(root + "/pg", owner);
        found.work = DataDirectory(root + "/pg.clusterd", owner);
        put(id_file, "42 alpha\n");
        put(promotions_file, "2 a\n");
        put(slot, numbers({{0, 0x1051CA1}, {96, 100}}));
        put(segment, std::string(64, ' '));
        serve(R"(recovery_target_xid=" "wal_retrieve_retry_interval=1s" "-c" "wal_receiver_timeout=10s)");
        checkpoint(shut_down);
    }
    void TearDown() override { std::filesystem::remove_all(root); }

    static std::string numbers(std::map<std::size_t, std::uint64_t> const& by_offset) {
        std::string bytes(128, '\0');
        for (auto const& [offset, number] : by_offset) std::memcpy(&bytes[offset], &number, sizeof number);
        return bytes;
    }
    std::filesystem::path file(std::string const& name) const { return root + "/pg/" + name; }
    void put(std::string const& name, std::string const& content) const {
        std::filesystem::create_directories(file(name).parent_path());
        std::ofstream(file(name)) << content;
    }
    void checkpoint(std::uint64_t state) { put("global/pg_control", numbers({{0, 77}, {16, state}, {32, ++position}, {48, 2}})); }
    void serve(std::string const& option) {
        put("postmaster.opts", "postgres \"" + option + "\"\n");
        last_start += std::chrono::seconds(1);
        std::filesystem::last_write_time(file("postmaster.opts"), last_start);
        checkpoint(in_production);
    }
    std::string start() {
        std::string option = *provenance.before_start();
        serve(option);
        provenance.note(Seal::Phase::running);
        return option;
    }
    void stop() {
        checkpoint(shut_down);
        provenance.note(Seal::Phase::stopped);
    }
    void copy(std::string const& from, std::string const& to) const {
        using Options = std::filesystem::copy_options;
        std::filesystem::copy(root + from, root + to, Options::recursive | Options::overwrite_existing);
    }
    std::string verdict() const {
        Provenance::Verdict const seen = provenance.inspect(false);
        return (seen.foreign ? "foreign " : "ours ") + (seen.id == 0 || seen.id == 42 ? std::to_string(seen.id) : "new");
    }

    std::string root = testing::TempDir() + "provenance-XXXXXX";
    Installation found;
    Provenance provenance{found};
    Lsn position = 100;
    std::filesystem::file_time_type last_start = std::filesystem::file_time_type::clock::now();
};

TEST_F(PostgresProvenance, APowerCutAtAnyStepLeavesTheCopyOurs) {
    EXPECT_EQ(verdict(), "ours 42");
    std::string const option = *provenance.before_start();
    EXPECT_EQ(verdict(), "ours 42");
    checkpoint(shut_down);
    EXPECT_EQ(verdict(), "ours 42");
    put("postmaster.opts", "");
    EXPECT_EQ(verdict(), "ours 42");
    serve(option);
    EXPECT_EQ(verdict(), "ours 42");
    provenance.note(Seal::Phase::running);
    checkpoint(in_production);
    EXPECT_EQ(verdict(), "ours 42");
    provenance.note(Seal::Phase::stopping);
    checkpoint(shut_down);
    EXPECT_EQ(verdict(), "ours 42");
    provenance.note(Seal::Phase::stopped);
    EXPECT_EQ(verdict(), "ours 42");
    ASSERT_TRUE(provenance.before_rewind());
    EXPECT_EQ(verdict(), "ours 0");
}

TEST_F(PostgresProvenance, ARestoredCopyStaysForeignUntilItIsClaimedAndSharesNoHistory) {
    start();
    copy("/pg", "/backup");
    stop();
    copy("/backup", "/pg");
    EXPECT_EQ(verdict(), "foreign 0");
    start();
    stop();
    EXPECT_EQ(verdict(), "foreign new");
    ASSERT_TRUE(provenance.claim(false));
    EXPECT_EQ(verdict(), "ours new");
    PrimaryLog const restored{.end = {"77", 2, 900, found.data.promotions()}, .switch_points = {}, .oldest = 0};
    EXPECT_EQ(way_back({"77", 2, 100, {{2, 0xa}}}, 2, restored), WayBack::base_backup);
}

TEST_F(PostgresProvenance, ABackupFromBeforeTheUpgradeIsForeign) {
    copy("/pg", "/backup");
    start();
    copy("/backup", "/pg");
    EXPECT_EQ(verdict(), "foreign 0");
    ASSERT_TRUE(found.data.remove("clusterd.seal"));
    EXPECT_EQ(verdict(), "foreign 0");
}

TEST_F(PostgresProvenance, ARestartedPrimaryKeepsItsIdWhileItHasTheReplicasLog) {
    serve(start());
    stop();
    EXPECT_EQ(verdict(), "foreign 42");
    ASSERT_TRUE(found.data.remove(segment));
    EXPECT_EQ(verdict(), "foreign 0");
}

TEST_F(PostgresProvenance, SingleUserModeAfterACrashIsNoticed) {
    start();
    checkpoint(shut_down);
    EXPECT_EQ(verdict(), "foreign 42");
    ASSERT_TRUE(found.data.remove(slot));
    EXPECT_EQ(verdict(), "foreign 0");
}

TEST_F(PostgresProvenance, ARollbackThatRestoresTheInodesIsNoticed) {
    setenv("CLUSTERD_STATE_DIR", root.c_str(), 1);
    start();
    std::filesystem::create_hard_link(file("clusterd.seal"), root + "/snapshot");
    provenance.note(Seal::Phase::stopped);
    std::filesystem::rename(root + "/snapshot", file("clusterd.seal"));
    EXPECT_EQ(verdict(), "foreign 0");
    unsetenv("CLUSTERD_STATE_DIR");
}

TEST_F(PostgresProvenance, AnUnreadableCopyIsNeitherForeignNorReplaceable) {
    start();
    EXPECT_TRUE(provenance.check_replaceable());
    ASSERT_TRUE(found.data.remove("global/pg_control"));
    std::filesystem::create_directory(file("global/pg_control"));
    EXPECT_EQ(verdict(), "ours 0");
    EXPECT_FALSE(provenance.check_replaceable());
    EXPECT_FALSE(provenance.before_start());
    std::filesystem::remove_all(root + "/pg");
    EXPECT_EQ(verdict(), "ours 0");
    EXPECT_FALSE(provenance.check_replaceable());
}

TEST(PostgresSnapshot, OnlyACompleteAndNewerSnapshotIsTransplanted) {
    std::string const replica = "pid:1\ndbid:5\nxmin:4294967290\nsof:0\nrec:1\n";
    EXPECT_EQ(transplanted_snapshot(replica, "pid:2\ndbid:5\nxmin:7\nsof:0\nrec:0\n"), "pid:1\ndbid:5\nxmin:7\nsof:0\nrec:0\n");
    EXPECT_FALSE(transplanted_snapshot(replica, "pid:2\ndbid:5\nxmin:4294967289\nsof:0\nrec:0\n"));
    EXPECT_FALSE(transplanted_snapshot(replica, "pid:2\ndbid:5\nxmin:7\nsof:1\nrec:0\n"));
    EXPECT_FALSE(transplanted_snapshot(replica, "pid:2\ndbid:5\nxmin:7\nsof:0\nrec:0\nmore:1\n"));
}

TEST_F(PostgresProvenance, AHalfRewoundCopyHasNoIdUntilARestoreMakesItForeign) {
    put("PG_VERSION", "15\n");
    start();
    stop();
    copy("/pg", "/backup");
    ASSERT_TRUE(provenance.before_rewind());
    for (auto const condition : {DataDirectory::Condition::unusable, DataDirectory::Condition::recovering}) {
        ASSERT_TRUE(found.data.set_condition(condition, 15));
        put("clusterd.seal", "of the peer");
        EXPECT_EQ(found.data.version(), 15U);
        EXPECT_EQ(provenance.inspect(false).id, 0U);
        EXPECT_TRUE(provenance.check_replaceable());
    }
    copy("/backup", "/pg");
    EXPECT_FALSE(found.data.is_incomplete());
    EXPECT_TRUE(provenance.inspect(false).foreign);
}

}  // namespace
}  // namespace clusterd::postgres

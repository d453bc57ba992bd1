// The parts of the MariaDB engine that need no server. The lab's scenarios (tests/lab/scenarios/mariadb.py) test the rest.
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/gtid.hpp"
#include "resources/replication/mariadb/session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <pwd.h>
#include <fstream>

namespace clusterd::mariadb {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

GtidList gtids(std::string_view text) {
    return *parse_gtids(text);
}

TEST(MariadbGtid, PositionNamesTheLastPromotionAndCountsAllDomains) {
    EXPECT_EQ(log_position(gtids("3-9-5,0-4000000000-17")), (LogPosition{"4000000000", 22}));
    EXPECT_FALSE(log_position(gtids("0-7-15")).reaches(log_position(gtids("0-8-12"))));
}

TEST(MariadbGtid, OldPrimaryWithUnsentTransactionsIsNotIncluded) {
    GtidList const new_primary = gtids("0-7-10,0-8-20");
    EXPECT_TRUE(includes(new_primary, gtids("0-7-10")));
    EXPECT_FALSE(includes(new_primary, gtids("0-7-11")));
    EXPECT_FALSE(includes(new_primary, gtids("0-9-1")));
    EXPECT_FALSE(includes(new_primary, gtids("0-7-10,1-7-1")));
}

TEST(MariadbGtid, LaterPositionIsChosenForEachDomain) {
    EXPECT_EQ(format_gtids(later_of(gtids("0-1-5,1-1-9"), gtids("0-2-6,1-2-9,2-2-1"))), "0-2-6,1-1-9,2-2-1");
}

TEST(MariadbGtid, InvalidTextIsRefused) {
    for (char const* const text : {"0-1", "0-1-2,", "0-4294967296-1", "0-1--2", "0-1-2 "}) EXPECT_FALSE(parse_gtids(text)) << text;
}

TEST(MariadbSession, LiteralQuotesApostrophesAndBackslashes) {
    EXPECT_EQ(literal(R"(a'; \)"), R"('a''; \\')");
}

class MariadbData : public testing::Test {
protected:
    static fs::path temporary_directory() {
        std::string name = fs::temp_directory_path() / "clusterd-test-XXXXXX";
        return mkdtemp(name.data());
    }
    void TearDown() override { fs::remove_all(root); }

    void put(std::string const& name, std::string const& content) const {
        fs::create_directories((root / name).parent_path());
        std::ofstream(root / name) << content;
    }
    std::string get(std::string const& name) const {
        auto const content = os::read_file(root / name, 100);
        return content ? *content : "(missing)";
    }
    void put_database(std::string const& place, std::string const& content) const {
        for (char const* const name : {"mysql/db.MAD", "shop/orders.ibd", "ibdata1", "clusterd-bin.000001"})
            put(place + name, content);
    }
    void expect_replaced() const {
        for (char const* const name : {"mysql/db.MAD", "shop/orders.ibd", "ibdata1"}) EXPECT_EQ(get(name), "new") << name;
        EXPECT_EQ(get(".clusterd/replaced-binlogs/clusterd-bin.000001"), "old");
        EXPECT_FALSE(directory.has_unfinished_work());
    }

    fs::path const root = temporary_directory();
    DataDirectory const directory{root, getpwuid(geteuid())->pw_name};
};

TEST_F(MariadbData, NewInstallationHasNoUserData) {
    for (char const* const name : {"mysql/db.MAD", "sys/db.opt", "performance_schema/db.opt", "test/db.opt", "lost+found/1"})
        put(name, "");
    EXPECT_FALSE(directory.has_user_databases());
    put("test/orders.frm", "");
    EXPECT_TRUE(directory.has_user_databases());
}

TEST_F(MariadbData, IdEndsWithTheSystemDatabase) {
    put_database("", "old");
    ASSERT_TRUE(directory.store({INT64_MAX, true}));
    EXPECT_TRUE(directory.identity().ends_with_process);
    ASSERT_TRUE(directory.store({5, false}));
    EXPECT_EQ(directory.identity().id, 5U);
    EXPECT_FALSE(directory.identity().ends_with_process);
    fs::remove_all(root / "mysql");
    EXPECT_EQ(directory.identity().id, 0U);
}

TEST_F(MariadbData, ForeignOrMissingDirectoryIsRefused) {
    EXPECT_TRUE(directory.check());
    put("letters.txt", "");
    EXPECT_THAT(directory.check().error(), HasSubstr("is not empty"));
    EXPECT_THAT(DataDirectory(root / "none", "mysql").check().error(), HasSubstr("install -d -o mysql"));
    EXPECT_THAT(DataDirectory(root, "no-such-user").check().error(), HasSubstr("does not exist"));
}

TEST_F(MariadbData, ReplacementDropsTheIdAndKeepsThePackagesFlag) {
    put_database("", "old");
    put("debian-10.11.flag", "flag");
    ASSERT_TRUE(directory.store({5, false}));
    ASSERT_TRUE(directory.begin_staging());
    put_database(".clusterd/new/", "new");
    ASSERT_TRUE(directory.commit_staging());
    expect_replaced();
    EXPECT_EQ(directory.identity().id, 0U);
    EXPECT_EQ(get("debian-10.11.flag"), "flag");
}

TEST_F(MariadbData, IncompleteRebuildLeavesTheOldData) {
    put_database("", "old");
    put_database(".clusterd/new/", "new");
    put(".clusterd/dump.sql", "");
    ASSERT_TRUE(directory.recover());
    EXPECT_EQ(get("shop/orders.ibd"), "old");
    EXPECT_FALSE(directory.has_unfinished_work());
}

TEST_F(MariadbData, ReplacementContinuesWhileOldDataMovesOut) {
    put_database(".clusterd/old/", "old");
    put_database(".clusterd/complete/", "new");
    fs::rename(root / ".clusterd/old/ibdata1", root / "ibdata1");
    EXPECT_TRUE(directory.check());
    EXPECT_TRUE(directory.has_user_databases());
    ASSERT_TRUE(directory.recover());
    expect_replaced();
}

TEST_F(MariadbData, ReplacementContinuesWhileNewDataMovesIn) {
    put_database(".clusterd/old/", "old");
    put_database(".clusterd/incoming/", "new");
    fs::rename(root / ".clusterd/incoming/shop", root / "shop");
    ASSERT_TRUE(directory.recover());
    expect_replaced();
}

}  // namespace
}  // namespace clusterd::mariadb
